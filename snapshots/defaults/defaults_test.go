package defaults

import "testing"

func TestLookup_AnswersOnlyForMeasuredRelease(t *testing.T) {
	for _, test := range []struct{ name, release, want string }{
		{"default-num-partitions", "1.7.12", "24"},
		{"default-num-partitions", "1.7.99", ""},
		{"log-server.rocksdb-statistics-level", "1.7.12", "except-timers"},
		{"log-server.rocksdb-statistics-level", "1.8.1", "except-detailed-timers"},
		{"no-such-setting", "1.8.1", ""},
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
