package rules

import (
	"slices"

	"restate-lint/analyze/lint"
	"restate-lint/snapshots"
	"restate-lint/snapshots/serverconfig"
	"restate-lint/snapshots/text"
)

var _ = register(lint.Rule{
	ID:       "node-finds-no-cluster",
	Severity: lint.Warning,
	Category: lint.Nodes,
	Run: func(pass *lint.Pass) {
		for _, together := range plannedClusters(pass) {
			first := slices.IndexFunc(together, func(c *serverconfig.Server) bool { _, several := servers(c); return c.Provisions() && !several })
			owners := make(map[endpoint]int)
			for _, config := range together {
				for _, at := range endpoints(config, "advertised-address") {
					owners[at]++
				}
			}
			for i, config := range together {
				name, several := servers(config)
				joins := i != first && (len(together) > 1 || several || copiesOf(config) > 1) && knowsOnlyItself(config, several, owners)
				never := knowsNobody(config)
				if !joins && !never || metadataElsewhere(config) {
					continue
				}
				written := config.Written(snapshots.MetadataAddresses)
				f := lint.Finding{
					Subject:  subjectServer(config, snapshots.MetadataAddresses),
					Title:    name + " would not find the other nodes",
					Observed: "no address in " + snapshots.MetadataAddresses + " but its own",
					Expected: "the addresses of all metadata servers",
					Why:      "It waits for a cluster, and looks for it only at itself.",
					At:       config.At(snapshots.MetadataAddresses),
					Steps:    do("Set {} to the addresses of all metadata servers.", written),
				}
				if never {
					f.Why = "It has no metadata of its own without the role metadata-server, and crashes at the start."
				}
				if config.Container != nil {
					f.Severity = lint.Error // nothing else sets it
				}
				if several {
					f.Title = name + " would not find each other"
					f.Steps = do("Set {} to the addresses of all metadata servers, or to one name that leads to all of them.", written)
				}
				pass.Report(f)
			}
		}
	},
})

// knowsNobody reports whether a node without a metadata server has no address of another one.
func knowsNobody(config *serverconfig.Server) bool {
	return config.Container != nil && fits(config, "roles", "!none|metadata-") && !config.Has("metadata-client.address") &&
		fits(config, snapshots.MetadataAddresses, "^none$")
}

func knowsOnlyItself(config *serverconfig.Server, several bool, owners map[endpoint]int) bool {
	if !config.Has(snapshots.MetadataAddresses) {
		return config.Container != nil && !config.Container.Open
	}
	addresses := config.Texts(snapshots.MetadataAddresses)
	return len(addresses) > 0 && every(addresses, func(address string) bool { return leadsToItself(config, address, several, owners) })
}

// leadsToItself reports whether an address is that of the server. Several nodes may share one name. An address that several servers advertise does
// not tell whose it is: owners counts them.
func leadsToItself(config *serverconfig.Server, address string, several bool, owners map[endpoint]int) bool {
	at, ok := parseEndpoint(text.Untrusted(address))
	port := "5122"
	for _, own := range slices.Concat(config.Texts("bind-address"), config.Texts("advertised-address")) {
		if own, ok := parseEndpoint(text.Untrusted(own)); ok {
			port = own.port
			if own.host == at.host && own.port == at.port && !several && owners[own] < 2 {
				return true
			}
		}
	}
	return ok && at.port == port && (at.local() || !several && config.Container != nil && at.host == string(config.Container.Name))
}
