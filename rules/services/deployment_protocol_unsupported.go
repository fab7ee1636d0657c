package services

import (
	"cmp"
	"fmt"
	"slices"

	"restate-lint/analyze/actions"
	"restate-lint/analyze/diagnosis"
	"restate-lint/analyze/lint"
	"restate-lint/analyze/message"
	"restate-lint/rules/internal/inspect"
	"restate-lint/snapshots/base/lists"
	"restate-lint/snapshots/base/wording"
	"restate-lint/snapshots/cluster"
	"restate-lint/snapshots/documents"
	"restate-lint/snapshots/evidence/schema"
	"restate-lint/snapshots/text"
)

// minServiceProtocol is the lowest service protocol version with which Restate 1.6 and later start
// new invocations.
const minServiceProtocol = 5

// maxServiceProtocolByMinor holds the highest service protocol version of Restate 1.0, 1.1 and so
// on. The source is service_protocol.rs of each release up to 1.7. For Restate 1.8.1, it is the
// error META0012, which lists the supported versions when a deployment offers only a higher one.
var maxServiceProtocolByMinor = []uint64{1, 2, 4, 5, 5, 6, 6, 7, 7}

// DeploymentProtocolUnsupported reports that a deployment's SDK uses a service protocol that the
// Restate release does not support.
var DeploymentProtocolUnsupported = &lint.Rule{
	ID:        "deployment-protocol-unsupported",
	Severity:  lint.Error,
	Category:  lint.Services,
	Requires:  []documents.Kind{documents.SchemaRegistry},
	WithModel: diagnosis.Checks{Run: checkDeploymentProtocolUnsupported},
}

func checkDeploymentProtocolUnsupported(pass *diagnosis.Pass) {
	registry := pass.Capture.Registry
	release := inspect.EffectiveRelease(pass).Exact()
	maxProtocol := uint64(0) // 0 if the release is not in the table
	if release.Major == 1 && release.Minor < len(maxServiceProtocolByMinor) {
		maxProtocol = maxServiceProtocolByMinor[release.Minor]
	}
	releaseName := "Restate " + release.String()
	if release.IsZero() {
		releaseName = "Restate 1.6"
	}
	servicesOf := registry.ServicesByDeployment()
	for i := range registry.Deployments {
		deployment := &registry.Deployments[i]
		finding := lint.Finding{
			Subject:      lint.Subject{Deployment: deployment.ID.String()},
			ShowObserved: true,
			Observed: fmt.Sprintf("protocol %s, %s",
				formatProtocolRange(deployment), cmp.Or(deployment.SDK, "an unknown SDK")),
			Pos:           deployment.ProtocolPos,
			IsRestartSafe: true,
		}
		switch {
		case !pass.Require(deployment.MaxProtocol > 0, documents.SchemaRegistry):
			continue
		case maxProtocol > 0 && deployment.MinProtocol > maxProtocol:
			finding.Title = fmt.Sprintf("%s is too old for deployment %s", releaseName, deployment.ID)
			finding.Expected = fmt.Sprintf("protocol V%d or lower", maxProtocol)
			finding.Why = "All requests to the deployment fail."
			finding.Actions = replaceDeployments(servicesOf,
				"Rebuild the services of deployment {} with an older SDK, and register them again.", *deployment)
		case deployment.MaxProtocol >= minServiceProtocol || !release.MayHave(cluster.DiscoveryNeedsProtocolV5):
			isSupported := deployment.MinProtocol <= highestKnownProtocol(release) && !release.IsNewerThanKnown()
			pass.RequireKnown(isSupported, "the service protocols of the release are unknown")
			continue
		default:
			finding.Title = fmt.Sprintf("The SDK of deployment %s is too old for %s", deployment.ID, releaseName)
			finding.Expected = fmt.Sprintf("protocol V%d or higher", minServiceProtocol)
			finding.Actions = replaceDeployments(servicesOf,
				"Rebuild the services of deployment {} with a newer SDK, and register them again.", *deployment)
			explainOldSDK(release, deployment, servicesOf[deployment.ID], &finding)
		}
		pass.Report(finding)
	}
}

// explainOldSDK fills in the finding for a deployment whose service protocol is too old, with the
// effect that this has on the given Restate release. The argument services lists the services whose
// latest revision is in this deployment.
func explainOldSDK(
	release cluster.Release, deployment *schema.Deployment, services []*schema.ServiceRevision, finding *lint.Finding,
) {
	public := slices.ContainsFunc(services, func(s *schema.ServiceRevision) bool { return s.Public })
	switch {
	case !release.Has(cluster.RejectsOldProtocols):
		finding.Severity = lint.Warning
		finding.Title = fmt.Sprintf("The SDK of deployment %s is too old for Restate 1.6", deployment.ID)
		finding.Why = "The deployment still works, but cannot be registered again."
	case !public:
		finding.Severity = lint.Warning
		finding.Why = "The deployment receives no new external requests, and completes its running invocations."
	default:
		names := lists.Map(services, func(s *schema.ServiceRevision) text.Untrusted { return s.Name })
		finding.Why = "New requests to " + wording.JoinAnd(names) + ` fail with status 400 ("deprecated deployment").`
	}
}

// replaceDeployments returns the actions that replace the given old deployments, of which there
// must be at least one. The last action removes them.
//
// If some of them have not been superseded yet, an earlier action asks the operator to register new
// deployments. The second argument is the template for that action's text, and is filled in with
// the ids of the deployments that are not superseded. servicesOf is the result of
// schema.Registry.ServicesByDeployment.
func replaceDeployments(
	servicesOf map[text.Untrusted][]*schema.ServiceRevision, register message.Template, old ...schema.Deployment,
) (list actions.List) {
	current := lists.Filter(old, func(d schema.Deployment) bool {
		return len(servicesOf[d.ID]) > 0 || len(d.Services) == 0 // its services may be unreadable
	})
	if len(current) > 0 {
		list = actions.List{actions.ManageServices.Described(register, joinIDs(current))}
		list[0].Command = message.New("restate deployments register URI")
	}
	id := "ID"
	if len(old) == 1 && shellSafeIDPattern().MatchString(string(old[0].ID)) {
		id = string(old[0].ID)
	}
	remove := actions.ManageServices.Described(
		"Remove {} once no running invocation needs it. On Lambda, the status Drained does not prove that.",
		wording.Plural(len(old), "the old deployment", "each of "+joinIDs(old)))
	remove.Command = message.New("restate deployments remove {}", id)
	return append(list, remove)
}

func joinIDs(deployments []schema.Deployment) string {
	return wording.JoinAnd(lists.Map(deployments, func(d schema.Deployment) text.Untrusted { return d.ID }))
}

// highestKnownProtocol returns the highest service protocol version that release is known to
// support. The zero release stands for Restate 1.3 to 1.5.
func highestKnownProtocol(release cluster.Release) uint64 {
	if release.IsZero() {
		return minServiceProtocol
	}
	return maxServiceProtocolByMinor[min(release.Minor, len(maxServiceProtocolByMinor)-1)]
}

// formatProtocolRange returns the service protocol versions that a deployment supports, as in "V1
// to V4".
func formatProtocolRange(d *schema.Deployment) string {
	if d.MinProtocol == d.MaxProtocol {
		return fmt.Sprintf("V%d", d.MaxProtocol)
	}
	return fmt.Sprintf("V%d to V%d", d.MinProtocol, d.MaxProtocol)
}

// shellSafeIDPattern matches an id that can be inserted into a shell command without quoting.
var shellSafeIDPattern = text.LazyRegexp(`^\w*$`)
