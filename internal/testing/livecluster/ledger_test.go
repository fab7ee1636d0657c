//go:build live && unix

package livecluster

import (
	"cmp"
	"errors"
	"fmt"
	"net/http"
	"sync"
	"testing"
	"time"

	"restate-lint/snapshots/cluster"
)

// A ledger tracks acknowledged requests. Their idempotency keys count from 0 in each partition.
type ledger struct {
	*trial
	sent int // requests per partition
	// acknowledged lists, by partition, the requests of offer that got a response.
	acknowledged [partitions][]int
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
		var found bool
		l.Eventually("ask for an earlier answer", func() (err error) {
			found, err = l.hasResult(l.running()[0], uint64(id), i)
			return err
		})
		if !found {
			lost++
		} else if lost > 0 {
			l.Errorf("partition %d knows request %d, and not all before it", id, i)
		}
	}
	return lost
}

// errLostWrite means that a partition responds, and lacks a write that it has acknowledged.
var errLostWrite = errors.New("an acknowledged write is lost")

// offer sends one more request to each partition, like send, but gives up after a few seconds. It
// returns an error if a partition did not acknowledge its request.
func (l *ledger) offer() error {
	request := l.sent
	l.sent++
	return l.eachPartition(func(partition uint64, n *node) error {
		_, err := l.invoke(n, l.keys[partition][0], "idempotency-key", fmt.Sprint(request))
		if err == nil {
			l.acknowledged[partition] = append(l.acknowledged[partition], request)
		}
		return err
	})
}

// verify asks for the result of every request that offer got acknowledged. The error wraps
// errLostWrite if a result is missing. Any other error means that a partition did not respond.
func (l *ledger) verify() error {
	return l.eachPartition(func(partition uint64, n *node) error {
		for _, request := range l.acknowledged[partition] {
			if found, err := l.hasResult(n, partition, request); err != nil {
				return err
			} else if !found {
				return fmt.Errorf("%w: request %d of %v", errLostWrite, request, l.acknowledged[partition])
			}
		}
		return nil
	})
}

// eachPartition calls do concurrently for all partitions, with a running node, and joins the errors.
func (l *ledger) eachPartition(do func(partition uint64, n *node) error) error {
	nodes := l.running()
	if len(nodes) == 0 {
		return errors.New("no node is running")
	}
	var calls sync.WaitGroup
	errs := make([]error, partitions)
	for partition := range uint64(partitions) {
		calls.Go(func() {
			if err := do(partition, nodes[0]); err != nil {
				errs[partition] = fmt.Errorf("partition %d: %w", partition, err)
			}
		})
	}
	calls.Wait()
	return errors.Join(errs...)
}

// hasResult asks node n whether a partition has the result of a request.
func (l *ledger) hasResult(n *node, partition uint64, request int) (bool, error) {
	client := &http.Client{Timeout: cmp.Or(l.patience, 10*time.Second)}
	response, err := client.Get(fmt.Sprintf("http://%s:%d/restate/invocation/Greeter/%s/greet/%d/output", n.host,
		n.ingress, l.keys[partition][0], request))
	if err != nil {
		return false, err
	}
	defer response.Body.Close()
	if response.StatusCode != http.StatusOK && response.StatusCode != http.StatusNotFound {
		return false, fmt.Errorf("status %s", response.Status)
	}
	return response.StatusCode == http.StatusOK, nil
}
