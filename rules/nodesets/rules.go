package nodesets

import "restate-lint/analyze/lint"

// Rules lists the rules of this package.
var Rules = []*lint.Rule{
	RemovedNode,
	UnknownNode,
	AbsentNodeReferenced,
}
