//go:build live && unix

package livecluster

import (
	"fmt"
	"net/http"
	"testing"

	"restate-lint/snapshots/cluster"
)

// A ledger tracks acknowledged requests. Their idempotency keys count from 0 in each partition.
type ledger struct {
	*trial
	sent int // requests per partition
}

func newLedger(t *testing.T, c *Cluster) *ledger {
	l := &ledger{trial: &trial{T: t, Cluster: c, partitions: partitions, keys: make(map[uint64][]string)}}
	l.findKeys()
	return l
}

// send sends more idempotent requests to each partition. The cluster retains their results.
func (l *ledger) send(more int) {
	for range more {
		for _, keys := range l.keys {
			key := keys[0]
			l.Eventually("get an answer for "+key, func() error {
				_, err := l.invoke(l.running()[0], key, "idempotency-key", fmt.Sprint(l.sent))
				return err
			})
		}
		l.sent++
	}
}

// lost counts the trailing requests whose results partition id no longer has. A missing result
// before a retained one fails the test.
func (l *ledger) lost(id cluster.PartitionID) (lost int) {
	for i := range l.sent {
		n, status := l.running()[0], 0
		l.Eventually("ask for an earlier answer", func() error {
			response, err := http.Get(fmt.Sprintf("http://%s:%d/restate/invocation/Greeter/%s/greet/%d/output", n.host,
				n.ingress, l.keys[uint64(id)][0], i))
			if err != nil {
				return err
			}
			defer response.Body.Close()
			if status = response.StatusCode; status != http.StatusOK && status != http.StatusNotFound {
				return fmt.Errorf("status %s", response.Status)
			}
			return nil
		})
		if status == http.StatusNotFound {
			lost++
		} else if lost > 0 {
			l.Errorf("partition %d knows request %d, and not all before it", id, i)
		}
	}
	return lost
}
