package rules

import (
	"cmp"
	"fmt"
	"maps"
	"net/netip"
	"regexp"
	"slices"
	"strconv"
	"strings"

	"restate-lint/analyze/lint"
	"restate-lint/analyze/message"
	"restate-lint/snapshots"
	"restate-lint/snapshots/cluster"
	"restate-lint/snapshots/serverconfig"
	"restate-lint/snapshots/text"
)

var _ = register(lint.Rule{
	ID:       "settings-contradictory",
	Severity: lint.Error,
	Category: lint.Nodes,
	Run: func(pass *lint.Pass) {
		if !pass.Snapshot.OnlySettings() {
			return // running nodes know better
		}
		for _, config := range pass.Snapshot.Configs {
			checkProbes(pass, config)
			if !config.Mounted {
				checkRelations(pass, config)
			}
		}
	},
})

func checkRelations(pass *lint.Pass, config *serverconfig.Server) {
	special := []contradiction{{
		setting: sharedPort(config), says: "has a port that the server uses already", expected: "three different ports",
		do: say("Choose another port: 5122 is for nodes, 9070 for the admin API, 8080 for requests."),
	}, {
		setting: slowHeartbeat(config), says: "is wrong: raft-heartbeat-tick must be below raft-election-tick", expected: "fewer ticks for a heartbeat, such as 2 and 10",
		do: say("Raise raft-election-tick, or lower raft-heartbeat-tick."),
	}}
	for _, c := range slices.Concat(special, contradictions) {
		if c.setting != "" && config.Has(c.setting) && c.in(config) {
			reportSetting(pass, config, c.setting, lint.Finding{Severity: c.severity, Phrase: c.says, Expected: c.expected, Why: cmp.Or(c.why, stops), Steps: []lint.Step{{Do: c.do}}})
		}
	}
}

// A contradiction is a setting that is wrong while others have certain values. Unless it says why, the server ends at the start.
type contradiction struct {
	setting, is         string
	while               values
	severity            lint.Severity
	says, expected, why string
	do                  message.Message
}

// values are patterns by settings or variables, as fits takes them. What nobody set is "none".
type values map[string]string

func (c contradiction) in(config *serverconfig.Server) bool {
	for other, pattern := range c.while {
		if !fits(config, other, pattern) {
			return false
		}
	}
	return fits(config, c.setting, c.is)
}

// fits reports whether the value of a setting is known and matches a pattern, or does not match one that begins with "!".
func fits(config *serverconfig.Server, setting, pattern string) bool {
	value, wanted := "none", true
	switch {
	case config.Refused(setting):
		return false // nothing follows from it
	case config.Get(setting) != nil:
		value = config.Value(setting)
	case strings.HasSuffix(setting, "aws-allow-http") && config.Reads("AWS_ALLOW_HTTP"):
		value = "true"
	case config.Has(setting) || config.Reads(setting) || config.Container != nil && config.Container.Open:
		return false // it comes from elsewhere
	case config.Container == nil && serverconfig.Find(setting) == nil:
		return false // a file does not tell of variables
	}
	if rest, ok := strings.CutPrefix(pattern, "!"); ok {
		pattern, wanted = rest, false
	}
	return !serverconfig.Placeholder.MatchString(value) && regexp.MustCompile(pattern).MatchString(value) == wanted
}

const (
	snapshotsIn = "worker.snapshots."
	metadataIn  = "metadata-client."
	// azureAccount is a variable: no setting has the account.
	azureAccount = "AZURE_STORAGE_ACCOUNT_NAME"
	unset        = "^none$"
	inS3         = "^(?i:s3a?)://"
	stops        = "The server ends at the start."
	bucket       = `^(?i:s3a?|gs|adl|az|azure|abfss?)://.|^https://[^/]*(?:amazonaws|windows|cloudflarestorage|microsoft)\.(?:com|net)(?:/|$)`
	levels       = `\[|^(?:[^=,]*|[^=,]+=\s*(?i:error|warn|info|debug|trace|off|[0-5])?\s*)(?:,(?:[^=,]*|[^=,]+=\s*(?i:error|warn|info|debug|trace|off|[0-5])?\s*))*$`
)

// ofS3 are the contradictions among the settings for S3 in a table. They count only while the server uses S3 there.
func ofS3(table string, used values) []contradiction {
	while := func(more values) values {
		maps.Copy(more, used)
		return more
	}
	return []contradiction{{
		setting: table + "aws-endpoint-url", is: "^(?i:http):", while: while(values{table + "aws-allow-http": "^(none|false)$"}),
		says: "begins with http://, which aws-allow-http must allow", expected: table + "aws-allow-http = true", do: say("Set {}aws-allow-http to true.", table),
	}, {
		setting: table + "aws-access-key-id", while: while(values{table + "aws-secret-access-key": unset}),
		says: "has no aws-secret-access-key beside it", expected: "both, or none of them", do: say("Set {}aws-secret-access-key as well.", table),
	}, {
		setting: table + "aws-endpoint-url", severity: lint.Warning,
		while: while(values{table + "aws-region": unset, table + "aws-profile": unset, "AWS_REGION": unset, "AWS_DEFAULT_REGION": unset, "AWS_PROFILE": unset}),
		says:  "has no aws-region beside it", expected: "a region", why: "The server ends at the start, unless it runs in AWS.", do: say("Set {}aws-region as well.", table),
	}}
}

// needsDestination is the contradiction of an interval for snapshots without a place for them.
func needsDestination(interval string) contradiction {
	return contradiction{
		setting: snapshotsIn + interval, while: values{snapshots.SnapshotDestination: unset},
		says: "needs a destination", expected: "worker.snapshots.destination as well", do: say("Set worker.snapshots.destination, or take the interval out."),
	}
}

var contradictions = slices.Concat(
	ofS3(snapshotsIn, values{snapshots.SnapshotDestination: inS3}),
	ofS3(metadataIn, values{snapshots.MetadataStore: "^object-store$", metadataIn + "path": inS3}),
	[]contradiction{needsDestination("snapshot-interval"), needsDestination("snapshot-interval-num-records"), {
		setting: snapshots.SnapshotDestination, is: "!" + bucket,
		says: "leads to no bucket", expected: "an address that begins with s3://, gs:// or az://", do: say("Write the address of a bucket, such as s3://bucket/path."),
	}, {
		setting: snapshots.SnapshotDestination, is: `^(?i:adl|az|azure|abfss?)://[^/.]*(?:/|$)`, while: values{azureAccount: unset},
		says: "needs " + azureAccount, expected: "the name of the storage account in " + azureAccount, do: say("Set {} in the environment of the container.", azureAccount),
	}, {
		setting: metadataIn + "path", is: "!^(s3|gs)://.", while: values{snapshots.MetadataStore: "^object-store$"},
		says: "leads to no bucket", expected: "an address that begins with s3:// or gs://", do: say("Write the address of a bucket, such as s3://bucket/path."),
	}, {
		setting: metadataIn + "path", while: values{snapshots.MetadataStore: unset},
		says: "is ignored without metadata-client.type: the server keeps its metadata on its own disk", expected: `metadata-client.type = "object-store"`,
		why: "Without a type, the server takes its own store, and says nothing.", do: say(`Set metadata-client.type to "object-store", or take the path out.`),
	}, {
		setting: snapshots.MetadataStore, is: "^(object-store|etcd|dynamo-db)$", while: values{"roles": "none|metadata-server"},
		says: "does not go with the role metadata-server, which nodes have by default", expected: "roles without metadata-server",
		do: say(`Set roles = ["http-ingress", "admin", "worker", "log-server"].`),
	}, {
		setting: metadataIn + "address", while: values{snapshots.MetadataAddresses: "!" + unset},
		says: "stands beside metadata-client.addresses", expected: "one of them", do: say("Take metadata-client.address out."),
	}, {
		setting: "tls.require-client-auth", is: "true", while: values{"tls.allowed-subject-names": unset},
		says: "needs tls.allowed-subject-names", expected: "the names of the clients", do: say("Set tls.allowed-subject-names."),
	}, {
		setting: "advertised-address", is: `^:?\d+$`,
		says: "has a port, and no host", expected: "an address such as http://host:5122", why: "Nobody reaches the node there.", do: say("Write the whole address, such as http://host:5122."),
	}, {
		setting: "advertised-address", is: "^(?i:http):", while: values{"tls.mode": "^require$"},
		says: "begins with http://, and tls.mode is require", expected: "an address that begins with https://", do: say("Write https:// in advertised-address."),
	}, {
		setting: "advertised-address", is: "^(?i:https):", while: values{"tls.mode": "^(off|none)$"},
		says: "begins with https://, and TLS is off", expected: "http://, or [tls] with a mode, cert-file, key-file and ca-files", why: "The server runs, and answers on no port.",
		do: say("Write http:// in advertised-address, or set tls.mode to require and the files of the certificate in [tls]."),
	}, {
		setting: "tls.ca-files", is: `^\[\]$`, while: values{"tls.mode": "!^(off|none)$"},
		says: "is empty", expected: "the certificate of whoever signed those of the nodes", do: say("Write the file of that certificate in tls.ca-files."),
	}, {
		setting: "bifrost.default-provider", is: "in-memory",
		says: "is in-memory, which keeps nothing", expected: "replicated", why: "The partitions do not start.", do: say("Set bifrost.default-provider to replicated."),
	}, {
		setting: "log-filter", is: "!" + levels,
		says: "has a level that does not exist", expected: "error, warn, info, debug, trace or off", do: say("Write levels as in warn,restate=info."),
	}, {
		setting: "tracing-endpoint", is: `!^[\w+.-]+://`,
		says: "is no URL", expected: "an address such as http://host:4317", do: say("Write the address with http:// or https://."),
	}, {
		setting: "default-thread-stack-size", is: `^(\d{1,4}|[1-6]?\d ?[kK]i?[bB]?)$`,
		says: "is too small", expected: "a stack such as 2MB", why: "The server crashes at the start.", do: say("Set it to 2MB, or take it out."),
	}},
)

// A listener is a part of the server with a port of its own.
type listener struct {
	table, port string
	// role is what a node needs to have the part; empty if all have it.
	role string
	// health is the path at which it says that it is well.
	health string
}

var listeners = []listener{{"", "5122", "", "/health"}, {"admin.", "9070", "admin", "/health"}, {"ingress.", "8080", "http-ingress", "/restate/health"}}

// at returns where a part listens, and the setting that says so; no setting where that is the default. Without a host, it listens at all addresses.
func (l listener) at(config *serverconfig.Server) (setting, host, port string) {
	for _, own := range []string{"bind-address", "bind-port"} {
		setting = l.table + own
		if !config.Has(setting) {
			continue
		}
		address, err := netip.ParseAddrPort(config.Value(setting))
		if err != nil {
			return setting, "", config.Value(setting)
		}
		if !address.Addr().IsUnspecified() {
			host = address.Addr().String()
		}
		return setting, host, strconv.Itoa(int(address.Port()))
	}
	return "", "", l.port
}

// sharedPort returns a setting with a port at which another part of the server listens; empty if there is none.
func sharedPort(config *serverconfig.Server) string {
	if config.Has("use-random-ports") || config.Has("listen-mode") {
		return ""
	}
	used := make(map[string]string) // the settings by the ports
	for _, l := range listeners {
		setting, host, port := l.at(config)
		other, taken := used[port]
		switch {
		case fits(config, "roles", "!none|"+l.role):
		case host != "" || port == "0" || setting != "" && config.Get(setting) == nil: // other addresses can share a port
		case taken:
			return cmp.Or(setting, other)
		default:
			used[port] = setting
		}
	}
	return ""
}

// askedForHealth matches the paths that people ask to learn whether a server is well. Others may be those of services.
var askedForHealth = regexp.MustCompile(`^/(?:restate/)?(?:[\w-]*(?:health|ready|live|ping|status)\w*)?$`)

// answers reports whether a part of the server answers a probe. The admin API of Restate 1.7 knows one path more.
func (l listener) answers(path string, release cluster.Release) bool {
	path, _, _ = strings.Cut(path, "?")
	more := l.table == "admin." && (path == "/" || path == "/cluster-health" && !release.AtLeast(1, 8, 0))
	return path == l.health || more || !askedForHealth.MatchString(path)
}

// checkProbes looks whether the server answers those who ask whether it is well.
func checkProbes(pass *lint.Pass, config *serverconfig.Server) {
	if config.Container == nil {
		return
	}
	release := releaseOf(pass, config)
	for _, probe := range config.Container.Probes {
		for _, l := range listeners {
			if _, _, port := l.at(config); port != probe.Port || l.answers(probe.Path, release) {
				continue
			}
			pass.Report(lint.Finding{
				Subject:  subjectServer(config, "health"),
				Title:    fmt.Sprintf("%s does not answer %s at port %s", serverName(config), text.Untrusted(probe.Path), probe.Port),
				Observed: fmt.Sprintf("Restate %v does not know the path there", release),
				Expected: l.health + " at port " + probe.Port,
				Why:      "The container never counts as healthy. It is restarted again and again, or gets no requests.",
				At:       config.Source.At(probe.Start, ""),
				Steps:    do("Ask for {} at port {} instead.", l.health, probe.Port),
			})
		}
	}
}

// slowHeartbeat returns a setting with which leaders of the metadata store are given up before they say that they live; empty if all is well.
func slowHeartbeat(config *serverconfig.Server) string {
	const election, heartbeat = "metadata-server.raft-election-tick", "metadata-server.raft-heartbeat-tick"
	ticks := map[string]int64{election: 10, heartbeat: 2}
	setting := ""
	for name := range ticks {
		if given, ok := config.Get(name).(int64); ok {
			ticks[name], setting = given, max(setting, name)
		}
	}
	if ticks[election] > ticks[heartbeat] {
		return ""
	}
	return setting
}
