package rules

import (
	"cmp"
	"maps"
	"regexp"
	"slices"
	"strings"

	"restate-lint/internal/wording"
	"restate-lint/snapshots"
	"restate-lint/snapshots/settings"
)

var _ = register(Rule{
	ID:       "setting-unusable",
	Severity: Error,
	Category: Nodes,
	Run: func(pass *Pass) {
		for _, config := range pass.Snapshot.Configs {
			if !config.Mounted { // else it counts with its container
				checkValues(pass, config)
			}
		}
	},
})

func checkValues(pass *Pass, config *settings.Server) {
	release := releaseOf(pass, config)
	if config.NoTOML.Source != nil {
		reportSetting(pass, config, "syntax", Finding{Title: "The configuration is not valid TOML", Expected: "TOML", At: config.NoTOML, Steps: do("Correct this line. Texts need quotes, and a name may stand only once.")})
	}
	for setting, value := range config.All() {
		if slices.Contains(filledIn, setting) && hasPlaceholder(pass, config, setting) {
			continue
		}
		if known := settings.Find(setting); config.Refused(setting) && known.ReadBy(release) {
			expected := cmp.Or(known.Instead(value, !config.InFile(setting)), known.Takes())
			reportSetting(pass, config, setting, dropsKind(config, setting, Finding{Says: "must be " + expected, Expected: expected}))
		}
	}
	if config.Container != nil && config.Container.Open {
		return
	}
	missing := config.Missing()
	for _, setting := range slices.Sorted(maps.Keys(missing)) {
		if settings.Ignored(setting, release) == "" {
			names := wording.And(mapped(missing[setting], func(name string) string { return config.Spelt(name, setting) }))
			f := Finding{Says: "needs " + names, Expected: names + " as well", Steps: do("Set {} as well.", names)}
			reportSetting(pass, config, setting, dropsKind(config, setting, f))
		}
	}
}

// ofBuckets are the settings that only a metadata store in a bucket or in DynamoDB has.
var ofBuckets = regexp.MustCompile(`^metadata-client\.(?:type|path|table|key-prefix|aws-|object-store-retry-policy)`)

// dropsKind adds to a finding what a server does with a mistake beside the place of its metadata.
func dropsKind(config *settings.Server, setting string, f Finding) Finding {
	if ofBuckets.MatchString(setting) && metadataElsewhere(config) && config.Get(snapshots.MetadataStore) != "etcd" {
		f.Says += ", or the server keeps its metadata on its own disk"
		f.Why = "It ignores " + snapshots.MetadataStore + " after any mistake beside it, without a word."
	}
	return f
}

const unreached = "The server does not start with it, or nobody reaches it."

// hasPlaceholder reports a placeholder in a setting.
func hasPlaceholder(pass *Pass, config *settings.Server, setting string) bool {
	for _, text := range config.Texts(setting) {
		if found := settings.Placeholder.FindString(text); found != "" {
			f := Finding{Says: "has a placeholder that nobody filled in: " + settings.ShownPlaceholder(found), Expected: "the real value", Why: unreached}
			if variable, ok := strings.CutPrefix(found, "$("); ok && !config.InFile(setting) && settings.Searchable.MatchString(found) {
				f.Steps = do("Declare {} in env, and {} below it. Kubernetes fills in variables only there.", strings.TrimSuffix(variable, ")"), config.Written(setting))
			}
			reportSetting(pass, config, setting, f)
			return true
		}
		if strings.Contains(text, "example.") && exampleHost.MatchString(text) { // the first is much quicker
			found := exampleHost.FindString(text)
			reportSetting(pass, config, setting, Finding{Severity: Warning, Says: "leads to " + found + ", which stands for nobody", Expected: "the real value", Why: unreached})
			return true
		}
	}
	return false
}

// filledIn are settings that documentation shows with placeholders.
var filledIn = []string{"node-name", "cluster-name", "advertised-address", "advertised-host", snapshots.MetadataAddresses, "metadata-client.path", snapshots.SnapshotDestination,
	"admin.advertised-admin-endpoint", "ingress.advertised-ingress-endpoint"}

var exampleHost = regexp.MustCompile(`\bexample\.(?:com|org|net)\b`)
