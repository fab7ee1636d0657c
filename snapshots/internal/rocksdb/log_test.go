package rocksdb

import (
	"bytes"
	"errors"
	"io"
	"slices"
	"testing"

	"restate-lint/internal/testing/testrocksdb"
)

// The expectations follow RocksDB's log reader in the recovery mode that Restate selects,
// kTolerateCorruptedTailRecords. Only zeros before further records differ: RocksDB silently loses
// the writes that they replaced.
func TestLogReader_Tail_Decisions(t *testing.T) {
	first := []byte("first")
	intact := testrocksdb.Log{}.Encode(first)
	short := testrocksdb.Log{}.Encode(first, bytes.Repeat([]byte("x"), 100))
	long := testrocksdb.Log{}.Encode(first, bytes.Repeat([]byte("x"), logBlockSize))
	zeros := func(n int) []byte { return make([]byte, n) }
	tests := map[string]struct {
		log  []byte
		want string
	}{
		"ends after a record":             {intact, "intact"},
		"ends in a header":                {short[:len(intact)+3], "torn"},
		"ends in a payload":               {short[:len(short)-50], "torn"},
		"ends between two fragments":      {long[:logBlockSize], "torn"},
		"a header of zeros follows":       {slices.Concat(intact, zeros(recordHeaderSize)), "torn"},
		"blocks of zeros follow":          {slices.Concat(intact, zeros(3*logBlockSize)), "torn"},
		"half of the last record is zero": {slices.Concat(short[:len(short)-50], zeros(50)), "damaged"},
		"zeros follow that record":        {slices.Concat(short[:len(short)-50], zeros(4096)), "damaged"},
		"the last fragment is zero":       {slices.Concat(long[:logBlockSize], zeros(4096)), "damaged"},
		"a record follows the zeros":      {slices.Concat(intact, zeros(logBlockSize-len(intact)), intact), "damaged"},
	}
	for name, test := range tests {
		t.Run(name, func(t *testing.T) {
			records := newLogReader(bytes.NewReader(test.log), 0, new(readBudget(1<<20)))
			if _, err := records.next(); err != nil {
				t.Fatalf("reading the first record failed: %v", err)
			}
			_, err := records.next()
			got := "damaged"
			switch {
			case err == nil:
				got = "read"
			case errors.Is(err, io.EOF):
				got = "intact"
			case errors.Is(err, errTornRecord):
				got = "torn"
			}
			if got != test.want {
				t.Errorf("the tail is %s (%v), want %s", got, err, test.want)
			}
		})
	}
}
