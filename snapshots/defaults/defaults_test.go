package defaults

import "testing"

func TestLookup_AnswersOnlyForListedRelease(t *testing.T) {
	for _, test := range []struct{ name, release, want string }{
		{"default-num-partitions", "1.7.12", "24"},
		{"default-num-partitions", "1.7.99", ""},
		{"log-server.rocksdb-statistics-level", "1.7.12", "except-timers"},
		{"log-server.rocksdb-statistics-level", "1.8.1", "except-detailed-timers"},
		{"no-such-setting", "1.8.1", ""},
		{"log-server.rocksdb-statistics-level", "1.8.2", "except-detailed-timers"},
		{"networking.disable-compression", "1.8.1", "false"},
		{"networking.disable-compression", "1.8.2", "true"},
		{"admin.reconfiguration-grace-period", "1.8.1", ""},
		{"admin.reconfiguration-grace-period", "1.8.2", "5m"},
		{"log-server.rocksdb-disable-l0-l1-compression", "1.8.1", "false"},
		{"log-server.rocksdb-disable-l0-l1-compression", "1.8.2", ""},
		{"default-num-partitions", "1.8.99", ""},
	} {
		t.Run(test.name+" in "+test.release, func(t *testing.T) {
			got, ok := Lookup(test.name, test.release)
			if want := test.want != ""; ok != want {
				t.Errorf("Lookup() found a default: %t, want %t", ok, want)
			}
			if got != test.want {
				t.Errorf("Lookup() = %q, want %q", got, test.want)
			}
		})
	}
}
