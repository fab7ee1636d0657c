package services

import "restate-lint/analyze/lint"

// Rules lists the rules of this package.
var Rules = []*lint.Rule{
	DeploymentAddressLocal,
	DeploymentProtocolUnsupported,
	SchemaUnreadable,
	SubscriptionDangling,
}
