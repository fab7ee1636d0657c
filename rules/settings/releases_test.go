package settings

import (
	"strings"
	"testing"

	"restate-lint/analyze/lint"
	"restate-lint/internal/testing/ruletest"
	"restate-lint/internal/testing/testpath"
	"restate-lint/snapshots/cluster"
)

// The expected findings for Restate 1.8.2 were read from its source, and not measured. An input that
// names no release is judged like the newest one.
func TestSettings_DecisionsByRelease(t *testing.T) {
	const (
		inBucket   = "[worker.snapshots]\ndestination = 's3://bucket'\n"
		requireTLS = "\n[tls]\nmode = 'require'\ncert-file = 'a'\nkey-file = 'b'\nca-files = ['c']\n"
		flows      = "[worker.self-proposer-congestion-control]\n"
		rejects    = "\nreject-misdirected-requests = true"
		container  = "services:\n  n1:\n    image: restatedev/restate:latest\n    command: "

		unusable, ignored       = "error setting-unusable", "warning setting-ignored"
		contradictory, doubtful = "error settings-contradictory", "warning settings-contradictory"
	)
	for name, test := range map[string]struct{ file, before, since string }{
		"added setting":   {"admin.reconfiguration-grace-period = '0'", ignored, ""},
		"added option":    {"experimental-enable-indexes = true", ignored, ""},
		"removed setting": {"log-server.always-commit-in-background = true", "", ignored},
		"removed table":   {"bifrost.replicated-loglet.sequencer-retry-policy.type = 'none'", "", ignored},
		"without effect":  {"worker.cleanup-max-in-flight-purges = 4", "", ignored},
		"withheld list":   {"rocksdb-compression = ['<REDACTED>', '<REDACTED>']", ignored, ""},
		"deprecated":      {"rocksdb-disable-l0-l1-compression = true", "", ""},
		"no style":        {"log-server.rocksdb-compaction.size-ratio = 2", ignored, unusable},

		"unquoted zero":                {inBucket + "snapshot-interval = 0", unusable, ""},
		"quoted zero":                  {inBucket + "snapshot-interval = '0'", doubtful, ""},
		"zero beside records":          {inBucket + "snapshot-interval = '0s'\nsnapshot-interval-num-records = 9", "", doubtful},
		"interval beside records":      {inBucket + "snapshot-interval = '10m'\nsnapshot-interval-num-records = 9", "", ""},
		"zero without a bucket":        {"worker.snapshots.snapshot-interval = '0s'", contradictory, ""},
		"unquoted zero without bucket": {"worker.snapshots.snapshot-interval = 0", unusable, ""},
		"interval without a bucket":    {"worker.snapshots.snapshot-interval = '10m'", contradictory, contradictory},

		"host with a port":       {"advertised-host = 'n1:5122'", "", unusable},
		"unknown scheme":         {"advertised-address = 'grpc://n1:5122'", "", unusable},
		"list without TLS":       {"advertised-addresses = ['eu@http://n1']" + requireTLS, ignored, contradictory},
		"list with TLS":          {"ctrl-advertised-addresses = ['eu@https://n1']" + requireTLS, ignored, ""},
		"threshold below a part": {"worker.snapshots.upload-single-put-threshold = '8MiB'", ignored, contradictory},
		"threshold of one part": {
			inBucket + "upload-single-put-threshold = '8MiB'\nupload-part-size = '8MiB'", ignored + ", " + ignored, "",
		},

		"address without a scheme":    {"advertised-address = 'n1:5122'" + requireTLS, contradictory, contradictory},
		"socket under TLS":            {"advertised-address = 'unix:/run/n1.sock'" + requireTLS, contradictory, contradictory},
		"address with TLS":            {"advertised-address = 'HTTPS://[::1]:5122/'" + requireTLS, "", ""},
		"withheld address":            {"advertised-address = '<REDACTED>'" + requireTLS, "", ""},
		"no scheme and no TLS":        {"advertised-address = 'n1:5122'", "", ""},
		"last entry without a scheme": {"advertised-addresses = ['https://a', 'eu@n1:5122']" + requireTLS, ignored, contradictory},
		"first entry without one":     {"ctrl-advertised-addresses = ['n1', 'eu@https://a']" + requireTLS, ignored, contradictory},
		"two entries with TLS":        {"advertised-addresses = ['eu.a@https://a', 'https://[::1]']" + requireTLS, ignored, ""},
		"two entries in a string":     {"advertised-addresses = 'eu@https://a, https://b'" + requireTLS, ignored, ""},
		"empty list under TLS":        {"advertised-addresses = []" + requireTLS, ignored, ""},

		"flow in both lists":       {flows + "latency-flows = ['timer']\nbackground-flows = ['shuffle', 'timer']", ignored, contradictory},
		"flows in one list each":   {flows + "latency-flows = ['cleaner']\nbackground-flows = ['network-service']", ignored, ""},
		"default background flow":  {flows + "latency-flows = ['cleaner']", ignored, contradictory},
		"default latency flow":     {flows + "background-flows = ['network-service']", ignored, contradictory},
		"flow beside the defaults": {flows + "latency-flows = ['timer']", ignored, ""},

		"name that no header can carry": {"cluster-name = 'zürich'" + rejects, ignored, contradictory},
		"name that a header can carry":  {"cluster-name = 'zurich 1'" + rejects, ignored, ""},
		"name that needs no header":     {"cluster-name = 'zürich'", "", ""},

		"removed flag":     {container + "--metadata-store-address http://n1:5122", "", unusable},
		"added flag":       {container + "--advertised-addresses eu@http://a us@http://b", unusable, ""},
		"flag of a script": {container + "start.sh --metadata-store-address http://n1:5122", "", ""},
	} {
		file := "restate.toml"
		if strings.HasPrefix(test.file, container) {
			file = "compose.yml"
		}
		for target, want := range map[string]string{
			"1.8.0": test.before, "1.8.1": test.before, "1.8.2": test.since, "none": test.since,
		} {
			t.Run(name+"/"+target, func(t *testing.T) {
				release, _ := cluster.ParseRelease(target)
				var found []string
				for _, rule := range []*lint.Rule{SettingUnusable, SettingIgnored, SettingsContradictory} {
					result, _ := ruletest.Check(t, rule, testpath.MapFS(map[string]string{file: test.file}), release, nil)
					for _, finding := range result.Findings {
						found = append(found, finding.Severity.String()+" "+rule.ID)
					}
				}
				if got := strings.Join(found, ", "); got != want {
					t.Errorf("the rules report %q, want %q", got, want)
				}
			})
		}
	}
}
