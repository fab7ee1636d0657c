package services

import (
	"fmt"
	"slices"
	"strings"

	"restate-lint/analyze/actions"
	"restate-lint/analyze/diagnosis"
	"restate-lint/analyze/lint"
	"restate-lint/rules/internal/advice"
	"restate-lint/rules/internal/inspect"
	"restate-lint/snapshots/documents"
	"restate-lint/snapshots/evidence"
	"restate-lint/snapshots/evidence/schema"
	"restate-lint/snapshots/text"
)

// SubscriptionDangling reports that the Kafka cluster, service or handler of a subscription does
// not exist.
var SubscriptionDangling = &lint.Rule{
	ID:        "subscription-dangling",
	Severity:  lint.Warning,
	Category:  lint.Services,
	Requires:  []documents.Kind{documents.SchemaRegistry},
	WithModel: diagnosis.Checks{Run: checkSubscriptionDangling},
}

func checkSubscriptionDangling(pass *diagnosis.Pass) {
	registry := pass.Capture.Registry
	services := make(map[text.Untrusted]*schema.ServiceRevision)
	for _, list := range registry.ServicesByDeployment() {
		for _, service := range list {
			services[service.Name] = service
		}
	}
	kafkaClusters, isComplete := knownKafkaClusters(pass)
	for i := range registry.Subscriptions {
		subscription := &registry.Subscriptions[i]
		isUnlisted := subscription.KafkaCluster != "" && !kafkaClusters[subscription.KafkaCluster]
		if isUnlisted && pass.RequireKnown(isComplete, "the capture does not show all Kafka clusters") {
			reportMissingKafkaCluster(pass, subscription)
		}
		if !pass.Require(subscription.Service != "", documents.SchemaRegistry) {
			continue
		}
		missing := describeMissingSink(subscription, services[subscription.Service])
		if missing == "" {
			continue
		}
		pass.Report(lint.Finding{
			Subject: lint.DocumentSubject(documents.SchemaRegistry, subscription.ID.String()),
			Title: fmt.Sprintf("Kafka subscription %s delivers to %s, which does not exist",
				subscription.ID, missing),
			Observed: "no " + missing,
			Expected: "a registered service and handler",
			Why:      "The topic's records are not delivered.",
			Pos:      subscription.Pos,
			Actions: advice.Inspect("Look up the source and the sink of the subscription.",
				"restate subscriptions list"),
		})
	}
}

// describeMissingSink names the service or handler of subscription that does not exist, or returns
// "". service is nil if it is not registered.
func describeMissingSink(subscription *schema.Subscription, service *schema.ServiceRevision) string {
	if service == nil {
		return "service " + subscription.Service.String()
	}
	areHandlersKnown := subscription.Handler != "" && len(service.Handlers) > 0
	if areHandlersKnown && !service.HasHandler(subscription.Handler) {
		return fmt.Sprintf("handler %s of service %s", subscription.Handler, subscription.Service)
	}
	return ""
}

func reportMissingKafkaCluster(pass *diagnosis.Pass, subscription *schema.Subscription) {
	name := subscription.KafkaCluster
	pass.Report(lint.Finding{
		Subject: lint.DocumentSubject(documents.SchemaRegistry, subscription.ID.String()+"/source"),
		Title: fmt.Sprintf("Kafka subscription %s reads from Kafka cluster %s, which does not exist",
			subscription.ID, name),
		Observed: "no Kafka cluster " + name.String(),
		Expected: "a Kafka cluster in the schema registry or in restate.toml",
		Why: "The topic's records are not delivered. " +
			"A rollback to Restate 1.6 erases Kafka clusters that the admin API created.",
		Pos: subscription.Pos,
		Actions: advice.New(actions.ManageServices,
			"Create Kafka cluster {} again, through the admin API or in [[ingress.kafka-clusters]] of restate.toml. "+
				"If the subscription is obsolete, delete it instead.", name),
	})
}

// knownKafkaClusters returns the names of the Kafka clusters in the schema registry and in the
// server configurations. isComplete is false if a node may have further ones.
func knownKafkaClusters(pass *diagnosis.Pass) (names map[text.Untrusted]bool, isComplete bool) {
	const setting = "ingress.kafka-clusters"
	capture := pass.Capture
	names = make(map[text.Untrusted]bool)
	for _, kafka := range capture.Registry.KafkaClusters {
		names[kafka.Name] = true
	}
	nodes := inspect.RegisteredNodes(pass)
	running := capture.Live.SettingsOf(setting)
	if len(nodes) == 0 || !capture.Registry.Document.Complete {
		return names, false
	}
	// Running nodes report either an empty list or a redacted one.
	runsWithClusters := slices.ContainsFunc(running, func(row *evidence.Setting) bool { return !row.HasValue("[]") })
	if len(running) >= len(nodes) && !runsWithClusters {
		return names, true
	}
	var configured []string
	for _, config := range capture.Configs {
		tables, _ := config.Get(setting).([]any)
		for _, table := range tables {
			fields, _ := table.(map[string]any)
			name, _ := fields["name"].(string)
			names[text.Untrusted(name)] = true
			configured = append(configured, name)
		}
	}
	hasAllConfigs := len(capture.Configs) >= len(nodes) && !slices.Contains(capture.EnvOverrides, setting)
	isRedactedOrPlaceholder := func(name string) bool { return name == "" || strings.ContainsAny(name, "<$") }
	hasOtherSource := runsWithClusters && len(configured) == 0
	return names, hasAllConfigs && !hasOtherSource && !slices.ContainsFunc(configured, isRedactedOrPlaceholder)
}
