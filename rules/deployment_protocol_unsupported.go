package rules

import (
	"cmp"
	"fmt"
	"regexp"
	"slices"

	"restate-lint/analyze/lint"
	"restate-lint/snapshots/documents"
	"restate-lint/snapshots/schema"
	"restate-lint/snapshots/text"
	"restate-lint/snapshots/wording"
)

// firstProtocol is the lowest service protocol that Restate 1.6 and later start new invocations with.
const firstProtocol = 5

// highestProtocols are the highest service protocols of Restate 1.0, 1.1 and so on (service_protocol.rs of each).
var highestProtocols = []uint64{1, 2, 4, 5, 5, 6, 6, 7}

var _ = register(lint.Rule{
	ID:       "deployment-protocol-unsupported",
	Severity: lint.Error,
	Category: lint.Services,
	Requires: []documents.Kind{documents.SchemaRegistry},
	Run: func(pass *lint.Pass) {
		registry := pass.Snapshot.Registry
		release := effectiveRelease(pass)
		highest := uint64(0)
		if release.Major == 1 && release.Minor < len(highestProtocols) {
			highest = highestProtocols[release.Minor]
		}
		name := "Restate " + release.String()
		if release.IsZero() {
			name = "Restate 1.6"
		}
		latest := registry.Serving()
		for i := range registry.Deployments {
			deployment := &registry.Deployments[i]
			services, id := latest[deployment.ID], "ID"
			if typeable.MatchString(string(deployment.ID)) {
				id = string(deployment.ID)
			}
			f := lint.Finding{
				Subject:  lint.Subject{Deployment: deployment.ID.String()},
				Observed: fmt.Sprintf("protocol %s, %s", protocols(deployment), cmp.Or(deployment.SDK, "an unknown SDK")),
				At:       deployment.ProtocolAt,
				Steps:    []lint.Step{{Do: say("Register the services with a newer SDK."), Command: say("restate deployments register URI")}, {Do: say("Remove the old deployment once it is drained."), Command: say("restate deployments remove {}", id)}},
			}
			switch {
			case !pass.Requires(deployment.ProtocolEnd > 0, documents.SchemaRegistry):
				continue
			case highest > 0 && deployment.ProtocolStart > highest:
				f.Title = fmt.Sprintf("%s is too old for deployment %s", name, deployment.ID)
				f.Expected = fmt.Sprintf("protocol V%d or lower", highest)
				f.Why = "All its requests fail."
				f.Steps = []lint.Step{{Do: say("Register the services with an older SDK."), Command: say("restate deployments register URI")}}
			case deployment.ProtocolEnd >= firstProtocol || !release.IsZero() && !release.AtLeast(1, 5, 0):
				continue
			default:
				f.Title = fmt.Sprintf("The SDK of deployment %s is too old for %s", deployment.ID, name)
				f.Expected = fmt.Sprintf("protocol V%d or higher", firstProtocol)
				public := slices.ContainsFunc(services, func(s *schema.ServiceRevision) bool { return s.Public })
				switch {
				case !release.AtLeast(1, 6, 0):
					f.Severity = lint.Warning
					f.Title = fmt.Sprintf("The SDK of deployment %s is too old for Restate 1.6", deployment.ID)
					f.Why = "It works, but cannot be registered again."
				case !public:
					f.Severity = lint.Warning
					f.Why = "It gets no new requests from outside, and finishes what it has begun."
				default:
					f.Why = "New requests to " + wording.And(mapped(services, func(s *schema.ServiceRevision) text.Untrusted { return s.Name })) + " fail with RT0020."
				}
			}
			pass.Report(f)
		}
	},
})

// protocols is the range of service protocols that a deployment speaks: "V1 to V4".
func protocols(d *schema.Deployment) string {
	if d.ProtocolStart == d.ProtocolEnd {
		return fmt.Sprintf("V%d", d.ProtocolEnd)
	}
	return fmt.Sprintf("V%d to V%d", d.ProtocolStart, d.ProtocolEnd)
}

// typeable matches an id that is safe in a command.
var typeable = regexp.MustCompile(`^\w*$`)
