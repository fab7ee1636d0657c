//go:build live && unix

package livecluster

import (
	"bytes"
	"cmp"
	"context"
	"encoding/json"
	"fmt"
	"io"
	"net"
	"net/http"
	"net/http/httptest"
	"slices"
	"strings"
	"sync"
	"testing"
	"time"
)

// manifest describes a service with one handler, which returns the same text for every key. It uses
// service protocol 5 in request-response mode, so the response is a fixed byte sequence.
const manifest = `{"protocolMode": "REQUEST_RESPONSE", "minProtocolVersion": 5, "maxProtocolVersion": 5, "services": [
	{"name": "Greeter", "ty": "VIRTUAL_OBJECT", "handlers": [{"name": "greet", "ty": "EXCLUSIVE"}]}]}`

// greeting is an output command with the JSON value "hi", followed by the end message. Each message
// has a header with its type, flags and length.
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

// Serve starts the service, registers it, and waits until it responds through every node.
func (c *Cluster) Serve() {
	c.t.Helper()
	server := listen(c.t, cmp.Or(c.serviceHost, c.network.host(gateway)), http.HandlerFunc(serve))
	body, _ := json.Marshal(map[string]any{"uri": server.URL, "use_http_11": true})
	c.Eventually("register the service", func() error {
		return post(c.running()[0].host, c.running()[0].admin, "/deployments", body)
	})
	c.Eventually("reach the service from every node", func() error {
		if failed := c.Load(len(c.running())); len(failed) > 0 {
			return fmt.Errorf("no answer for %v", failed)
		}
		return nil
	})
}

// listen starts an HTTP server on a free port of host, until the test ends.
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

// Load sends one request for each of keys keys, eight at a time, and returns the keys that got no
// response within 30 s.
func (c *Cluster) Load(keys int) (failed []string) {
	var (
		nodes   = slices.DeleteFunc(c.running(), func(n *node) bool { return !n.hasRole("http-ingress") })
		sending sync.WaitGroup
		lock    sync.Mutex
		turns   = make(chan struct{}, 8)
	)
	for i := range keys {
		turns <- struct{}{}
		sending.Go(func() {
			defer func() { <-turns }()
			key := fmt.Sprintf("key-%d", i)
			if err := post(nodes[i%len(nodes)].host, nodes[i%len(nodes)].ingress, "/Greeter/"+key+"/greet",
				[]byte(`"hello`+strings.Repeat("!", c.padding)+`"`)); err != nil {
				lock.Lock()
				defer lock.Unlock()
				failed = append(failed, key)
			}
		})
	}
	sending.Wait()
	return failed
}

// post sends JSON to a port of a node. Any status but 2xx is an error.
func post(host string, port int, path string, body []byte) error {
	return sendJSON(http.MethodPost, host, port, path, body)
}

// sendJSON is like post, with any method.
func sendJSON(method, host string, port int, path string, body []byte) error {
	ctx, cancel := context.WithTimeout(context.Background(), 30*time.Second)
	defer cancel()
	request, err := http.NewRequestWithContext(ctx, method, fmt.Sprintf("http://%s:%d%s", host, port, path), bytes.NewReader(body))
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
