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
		if got, ok := Lookup(test.name, test.release); got != test.want || ok != (test.want != "") {
			t.Errorf("%+v: got %q, %t", test, got, ok)
		}
	}
}
