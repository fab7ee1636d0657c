//go:build live && unix

package livecluster

import (
	"context"
	"errors"
	"fmt"
	"io"
	"math/big"
	"math/bits"
	"net/http"
	"slices"
	"strings"
	"sync"
	"sync/atomic"
	"time"

	"restate-lint/internal/testing/recording"
	"restate-lint/snapshots/cluster"
)

// The timing of the client.
const (
	// promptResponse is the longest time in which an available partition acknowledges a write.
	promptResponse = 2 * time.Second
	// clientPatience is the time after which a write has failed.
	clientPatience = 10 * time.Second
	// writeInterval is the time between two writes to a partition, while the client watches.
	writeInterval = 250 * time.Millisecond
)

// errLostWrite means that a partition responds, and lacks a write that it has acknowledged.
var errLostWrite = errors.New("an acknowledged write is lost")

// A ledger is a client that remembers its acknowledged writes. A write is an invocation with an
// idempotency key, whose result the cluster retains.
type ledger struct {
	cluster *Cluster
	// keys has several object keys of each partition, because requests with one key queue behind
	// each other, even behind those that timed out.
	keys         [][]string
	sent         atomic.Int64
	lock         sync.Mutex
	acknowledged [][]write // in the order of acknowledgement
}

type write struct {
	key, idempotencyKey, invocation string
	acknowledgedAt                  time.Time
}

// newLedger registers the service with c, and writes to every partition.
func newLedger(c *Cluster) *ledger {
	c.Serve()
	l := &ledger{cluster: c, keys: make([][]string, c.numPartitions()), acknowledged: make([][]write, c.numPartitions())}
	for i := 0; slices.ContainsFunc(l.keys, func(keys []string) bool { return len(keys) < 8 }); i++ {
		key := fmt.Sprint("ledger-", i)
		c.Eventually("find the partition of a key", func() error {
			id, err := invoke(c.ingresses()[0], key, "first", clientPatience)
			if err == nil {
				partition := l.partitionOf(id)
				l.keys[partition] = append(l.keys[partition], key)
			}
			return err
		})
	}
	c.Eventually("write to all partitions", l.offer)
	return l
}

// partitionOf returns the partition of an invocation id, which begins with the hash of its key,
// little-endian and in base 62.
func (l *ledger) partitionOf(invocation string) uint64 {
	hash, _ := new(big.Int).SetString(strings.TrimPrefix(invocation, "inv_1")[:11], 62)
	partition, _ := bits.Mul64(bits.ReverseBytes64(hash.Uint64()), uint64(len(l.keys)))
	return partition
}

// ingresses returns the URLs of the ingresses of the running nodes.
func (c *Cluster) ingresses() (urls []string) {
	for _, n := range c.running() {
		if n.hasRole("http-ingress") {
			urls = append(urls, fmt.Sprintf("http://%s:%d", n.host, n.ingress))
		}
	}
	return urls
}

// invoke sends one request, and returns the invocation id.
func invoke(ingress, key, idempotencyKey string, timeout time.Duration) (string, error) {
	request, err := http.NewRequest(http.MethodPost, ingress+"/Greeter/"+key+"/greet", strings.NewReader(`"hello"`))
	if err != nil {
		return "", err
	}
	request.Header = http.Header{"Content-Type": {"application/json"}, "Idempotency-Key": {idempotencyKey}}
	response, err := (&http.Client{Timeout: timeout}).Do(request)
	if err != nil {
		return "", err
	}
	defer response.Body.Close()
	text, err := io.ReadAll(response.Body)
	if err == nil && response.StatusCode != http.StatusOK {
		err = fmt.Errorf("%s: %s", response.Status, text)
	}
	return response.Header.Get("X-Restate-Id"), err
}

// write sends one write to a partition. Until it is acknowledged or patience has passed, it repeats
// the request through one ingress after the other.
func (l *ledger) write(partition int, ingresses []string, patience time.Duration) error {
	if len(ingresses) == 0 {
		return errors.New("no ingress is running")
	}
	number, keys := int(l.sent.Add(1)), l.keys[partition]
	w := write{key: keys[number/len(l.keys)%len(keys)], idempotencyKey: fmt.Sprint(number)}
	invocation, deadline := make(chan string), time.After(patience)
	done := make(chan struct{})
	defer close(done)
	for turn := 1; ; turn++ {
		go func() {
			if id, err := invoke(ingresses[(number+turn)%len(ingresses)], w.key, w.idempotencyKey, promptResponse); err == nil {
				select {
				case invocation <- id:
				case <-done:
				}
			}
		}()
		select {
		case w.invocation = <-invocation:
			l.lock.Lock()
			defer l.lock.Unlock()
			w.acknowledgedAt = time.Now()
			l.acknowledged[partition] = append(l.acknowledged[partition], w)
			return nil
		case <-deadline:
			return fmt.Errorf("no acknowledgement within %v through %v", patience, ingresses)
		case <-time.After(2 * writeInterval):
		}
	}
}

// offer sends one write to each partition, and returns an error unless all are acknowledged promptly.
func (l *ledger) offer() error { return l.offerThrough(l.cluster.ingresses()...) }

func (l *ledger) offerThrough(ingresses ...string) error {
	return l.eachPartition(func(partition int) error { return l.write(partition, ingresses, promptResponse) })
}

// watch writes to every partition from a second before during until a second after it. It returns
// what the client saw, and the number of writes that failed. Each partition has one write at a time:
// at a fixed rate, requests pile up during a failover, and starve the servers of a small machine.
func (l *ledger) watch(during func()) (view recording.ClientView, failed int) {
	var (
		ingresses, nodes         = l.cluster.ingresses(), l.cluster.running()
		writing                  sync.WaitGroup
		count                    = len(l.keys)
		sent, prompt, unanswered = make([]int, count), make([]int, count), make([]int, count)
		interval                 = writeInterval * time.Duration(count) / partitions // keeps the total rate
	)
	ctx, stop := context.WithCancel(context.Background())
	defer stop() // if during ends the attempt
	for id := range count {
		writing.Go(func() {
			for ; ctx.Err() == nil; time.Sleep(interval) {
				sent[id]++
				if began := time.Now(); l.write(id, ingresses, clientPatience) != nil {
					unanswered[id]++
					l.cluster.sendControlRequest(nodes)
				} else if time.Since(began) < promptResponse {
					prompt[id]++
				}
			}
		})
	}
	time.Sleep(time.Second)
	during()
	time.Sleep(time.Second)
	stop()
	writing.Wait()
	for id := range cluster.PartitionID(count) {
		failed += unanswered[id]
		switch sent[id] {
		case prompt[id]:
			view.Available = append(view.Available, id)
		case unanswered[id]:
			view.Unavailable = append(view.Unavailable, id)
		}
	}
	return view, failed
}

// count returns the number of acknowledged writes.
func (l *ledger) count() int {
	l.lock.Lock()
	defer l.lock.Unlock()
	return len(slices.Concat(l.acknowledged...))
}

// longestPause returns the longest time for which a partition waited for its next acknowledgement.
// It counts from since, and includes a wait that began before until and ended later.
func (l *ledger) longestPause(since, until time.Time) (longest time.Duration) {
	l.lock.Lock()
	defer l.lock.Unlock()
	for _, writes := range l.acknowledged {
		previous := since
		for _, w := range writes {
			if w.acknowledgedAt.After(since) && previous.Before(until) {
				longest = max(longest, w.acknowledgedAt.Sub(previous))
				previous = w.acknowledgedAt
			}
		}
	}
	return longest
}

// verify asks for the result of every acknowledged write. A missing result is a product fault. It
// returns an error if a partition did not respond.
func (l *ledger) verify() error {
	ingresses := l.cluster.ingresses()
	if len(ingresses) == 0 {
		return errors.New("no ingress is running")
	}
	l.lock.Lock()
	acknowledged := slices.Clone(l.acknowledged)
	l.lock.Unlock()
	err := l.eachPartition(func(partition int) error {
		for i, w := range acknowledged[partition] {
			if err := w.lookUp(ingresses[0]); err != nil {
				return fmt.Errorf("write %d of %d: %w", i+1, len(acknowledged[partition]), err)
			}
		}
		return nil
	})
	if errors.Is(err, errLostWrite) {
		productFault("%w", err)
	}
	return err
}

// lookUp asks for the result of the write. It uses the invocation id, because an ingress that has
// just started may not know the service yet.
func (w write) lookUp(ingress string) error {
	response, err := (&http.Client{Timeout: promptResponse}).Get(ingress + "/restate/invocation/" + w.invocation + "/output")
	if err != nil {
		return err
	}
	defer response.Body.Close()
	text, err := io.ReadAll(response.Body)
	switch response.StatusCode {
	case http.StatusOK:
		return err
	case http.StatusNotFound:
		return fmt.Errorf("%w: %s: %s", errLostWrite, w.invocation, text)
	}
	return fmt.Errorf("%s: %s", response.Status, text)
}

// eachPartition calls do concurrently for all partitions, and joins the errors.
func (l *ledger) eachPartition(do func(partition int) error) error {
	var calls sync.WaitGroup
	errs := make([]error, len(l.keys))
	for partition := range errs {
		calls.Go(func() {
			if err := do(partition); err != nil {
				errs[partition] = fmt.Errorf("partition %d: %w", partition, err)
			}
		})
	}
	calls.Wait()
	return errors.Join(errs...)
}
