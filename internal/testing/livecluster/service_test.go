//go:build unix

package livecluster

import (
	"bytes"
	"context"
	"encoding/json"
	"fmt"
	"io"
	"net"
	"net/http"
	"net/http/httptest"
	"strings"
	"sync"
	"testing"
	"time"
)

// The service has one handler, which answers every key with the same text. It speaks Restate's service protocol 5 with one
// response for each request, which leaves next to nothing of the protocol: the response is a fixed sequence of messages.
const manifest = `{"protocolMode": "REQUEST_RESPONSE", "minProtocolVersion": 5, "maxProtocolVersion": 5, "services": [
	{"name": "Greeter", "ty": "VIRTUAL_OBJECT", "handlers": [{"name": "greet", "ty": "EXCLUSIVE"}]}]}`

// greeting is an output command with the value "hi", in quotes as it is JSON, and the end of the invocation. Each message has
// its type, flags and length before it.
const greeting = "\x04\x01\x00\x00\x00\x00\x00\x08" + "\x72\x06\x0a\x04\"hi\"" + "\x00\x03\x00\x00\x00\x00\x00\x00"

func serve(w http.ResponseWriter, r *http.Request) {
	_, _ = io.Copy(io.Discard, r.Body)
	if r.URL.Path == "/discover" {
		w.Header().Set("Content-Type", "application/vnd.restate.endpointmanifest.v1+json")
		_, _ = io.WriteString(w, manifest)
		return
	}
	w.Header().Set("Content-Type", "application/vnd.restate.invocation.v5")
	_, _ = io.WriteString(w, greeting)
}

// Serve starts a service, registers it with the cluster, and waits until every node knows it.
func (c *Cluster) Serve() {
	c.t.Helper()
	server := listen(c.t, c.network.host(gateway), http.HandlerFunc(serve))
	body, _ := json.Marshal(map[string]any{"uri": server.URL, "use_http_11": true})
	c.Eventually("register the service", func() error {
		return post(c.running()[0].host, c.running()[0].admin, "/deployments", body)
	})
	c.Eventually("reach the service from every node", func() error {
		if silent := c.Load(len(c.running())); len(silent) > 0 {
			return fmt.Errorf("no answer for %v", silent)
		}
		return nil
	})
}

// listen starts a server at a free port of an address. It ends with the test.
func listen(t testing.TB, host string, handler http.Handler) *httptest.Server {
	t.Helper()
	listener, err := net.Listen("tcp", host+":0")
	if err != nil {
		t.Fatal(err)
	}
	server := &httptest.Server{Listener: listener, Config: &http.Server{Handler: handler, ReadHeaderTimeout: time.Minute}}
	server.Start()
	t.Cleanup(server.Close)
	return server
}

// Load sends a request for each key, eight at a time, and returns the keys that got no answer within half a minute.
func (c *Cluster) Load(keys int) (silent []string) {
	var (
		nodes   = c.running()
		sending sync.WaitGroup
		lock    sync.Mutex
		turns   = make(chan struct{}, 8)
	)
	for i := range keys {
		turns <- struct{}{}
		sending.Go(func() {
			defer func() { <-turns }()
			key := fmt.Sprintf("key-%d", i)
			if err := post(nodes[i%len(nodes)].host, nodes[i%len(nodes)].ingress, "/Greeter/"+key+"/greet", []byte(`"hello`+strings.Repeat("!", c.padding)+`"`)); err != nil {
				lock.Lock()
				defer lock.Unlock()
				silent = append(silent, key)
			}
		})
	}
	sending.Wait()
	return silent
}

// post sends JSON to a port of a node. Everything but success is an error.
func post(host string, port int, path string, body []byte) error {
	ctx, cancel := context.WithTimeout(context.Background(), 30*time.Second)
	defer cancel()
	request, err := http.NewRequestWithContext(ctx, http.MethodPost, fmt.Sprintf("http://%s:%d%s", host, port, path), bytes.NewReader(body))
	if err != nil {
		return err
	}
	request.Header.Set("Content-Type", "application/json")
	response, err := http.DefaultClient.Do(request)
	if err != nil {
		return err
	}
	defer response.Body.Close()
	text, err := io.ReadAll(io.LimitReader(response.Body, 1<<12))
	if err == nil && response.StatusCode/100 != 2 {
		err = fmt.Errorf("%s: %s", response.Status, text)
	}
	return err
}
