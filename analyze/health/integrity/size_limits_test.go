package integrity_test

import (
	"testing"

	"github.com/google/go-cmp/cmp"

	"restate-lint/analyze/health/integrity"
	"restate-lint/internal/testing/given"
	"restate-lint/snapshots/evidence"
)

func TestStoreDefects_SizeLimit_Decisions(t *testing.T) {
	type limits = []integrity.SizeLimit
	const network, client, mib = "networking.message-size-limit", "metadata-client.message-size-limit", 1 << 20
	store := func(store evidence.MetadataStore) given.Fact {
		return given.Capture(func(c *evidence.Capture) { c.MetadataStore = store })
	}
	reported := given.Setting(network, "1.0 MiB")
	raised := given.Capture(func(c *evidence.Capture) {
		for _, setting := range c.Live.Settings { // the list stays sorted by key
			setting.Key, setting.Value = network, "64.0 MiB"
			c.Live.Settings = append(c.Live.Settings, setting)
		}
	})
	for _, row := range []struct {
		name string
		fact given.Fact
		size int64
		want limits
	}{
		{"at 94%", reported, mib * 945 / 1000, nil},
		{"at 95%", reported, mib * 955 / 1000, limits{{Bytes: mib, Setting: network}}},
		{"limit of the client", given.Setting(client, "1.0 MiB"), mib, limits{{Bytes: mib, Setting: client}}},
		{"the client inherits the default", given.Setting(client, "32.0 MiB"), 32 * mib,
			limits{{Bytes: 32 * mib, Setting: network}}},
		{"the client has the default of a raised limit", given.All(given.Setting(client, "32.0 MiB"), raised), 32 * mib,
			limits{{Bytes: 32 * mib, Setting: client}}},
		{"assumed limit", nil, 40 * mib, nil},
		{"Restate 1.5", given.Release("1.5.3"), 4 * mib, limits{{Bytes: 4 * mib}}},
		{"DynamoDB", store(evidence.MetadataStore{Type: evidence.DynamoDB}), 390 << 10,
			limits{{Kind: integrity.LimitOnDynamoDBItems, Bytes: 400 << 10}}},
		{"default request limit of etcd", store(evidence.MetadataStore{Type: evidence.Etcd}), 1536 << 10, nil},
	} {
		t.Run(row.name, func(t *testing.T) {
			capture := given.Cluster(t, row.fact)
			document := capture.Logs.Document
			document.CompactSize = row.size * 8 / 7
			document.Source.Size = document.CompactSize
			var got limits
			for _, defect := range integrity.StoreDefects(capture) {
				got = append(got, defect.Limit)
			}
			if diff := cmp.Diff(row.want, got); diff != "" {
				t.Errorf("limits of StoreDefects() mismatch (-want +got):\n%s", diff)
			}
		})
	}
}
