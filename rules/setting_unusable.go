package rules

import (
	"cmp"
	"maps"
	"regexp"
	"slices"
	"strings"

	"restate-lint/analyze/lint"
	"restate-lint/snapshots"
	"restate-lint/snapshots/serverconfig"
	"restate-lint/snapshots/wording"
)

var _ = register(lint.Rule{
	ID:       "setting-unusable",
	Severity: lint.Error,
	Category: lint.Nodes,
	Run: func(pass *lint.Pass) {
		for _, config := range pass.Snapshot.Configs {
			if !config.Mounted { // else it counts with its container
				checkValues(pass, config)
			}
		}
	},
})

func checkValues(pass *lint.Pass, config *serverconfig.Server) {
	release := releaseOf(pass, config)
	if config.NoTOML.Source != nil {
		reportSetting(pass, config, "syntax", lint.Finding{Title: "The configuration is not valid TOML", Expected: "TOML", At: config.NoTOML, Steps: do("Correct this line. Texts need quotes, and a name may stand only once.")})
	}
	for setting, value := range config.All() {
		if slices.Contains(filledIn, setting) && hasPlaceholder(pass, config, setting) {
			continue
		}
		if known := serverconfig.Find(setting); config.Refused(setting) && known.ReadBy(release) {
			expected := cmp.Or(known.Instead(value, !config.InFile(setting)), known.Takes())
			reportSetting(pass, config, setting, dropsKind(config, setting, lint.Finding{Phrase: "must be " + expected, Expected: expected}))
		}
	}
	if config.Container != nil && config.Container.Open {
		return
	}
	missing := config.Missing()
	for _, setting := range slices.Sorted(maps.Keys(missing)) {
		if serverconfig.Ignored(setting, release) == "" {
			names := wording.And(mapped(missing[setting], func(name string) string { return config.Spelt(name, setting) }))
			f := lint.Finding{Phrase: "needs " + names, Expected: names + " as well", Steps: do("Set {} as well.", names)}
			reportSetting(pass, config, setting, dropsKind(config, setting, f))
		}
	}
}

// ofBuckets are the settings that only a metadata store in a bucket or in DynamoDB has.
var ofBuckets = regexp.MustCompile(`^metadata-client\.(?:type|path|table|key-prefix|aws-|object-store-retry-policy)`)

// dropsKind adds to a finding what a server does with a mistake beside the place of its metadata.
func dropsKind(config *serverconfig.Server, setting string, f lint.Finding) lint.Finding {
	if ofBuckets.MatchString(setting) && metadataElsewhere(config) && config.Get(snapshots.MetadataStore) != "etcd" {
		f.Phrase += ", or the server keeps its metadata on its own disk"
		f.Why = "It ignores " + snapshots.MetadataStore + " after any mistake beside it, without a word."
	}
	return f
}

const unreached = "The server does not start with it, or nobody reaches it."

// hasPlaceholder reports a placeholder in a setting.
func hasPlaceholder(pass *lint.Pass, config *serverconfig.Server, setting string) bool {
	for _, text := range config.Texts(setting) {
		if found := serverconfig.Placeholder.FindString(text); found != "" {
			f := lint.Finding{Phrase: "has a placeholder that nobody filled in: " + serverconfig.ShownPlaceholder(found), Expected: "the real value", Why: unreached}
			if variable, ok := strings.CutPrefix(found, "$("); ok && !config.InFile(setting) && serverconfig.Searchable.MatchString(found) {
				f.Steps = do("Declare {} in env, and {} below it. Kubernetes fills in variables only there.", strings.TrimSuffix(variable, ")"), config.Written(setting))
			}
			reportSetting(pass, config, setting, f)
			return true
		}
		if strings.Contains(text, "example.") && exampleHost.MatchString(text) { // the first is much quicker
			found := exampleHost.FindString(text)
			reportSetting(pass, config, setting, lint.Finding{Severity: lint.Warning, Phrase: "leads to " + found + ", which stands for nobody", Expected: "the real value", Why: unreached})
			return true
		}
	}
	return false
}

// filledIn are settings that documentation shows with placeholders.
var filledIn = []string{"node-name", "cluster-name", "advertised-address", "advertised-host", snapshots.MetadataAddresses, "metadata-client.path", snapshots.SnapshotDestination,
	"admin.advertised-admin-endpoint", "ingress.advertised-ingress-endpoint"}

var exampleHost = regexp.MustCompile(`\bexample\.(?:com|org|net)\b`)
