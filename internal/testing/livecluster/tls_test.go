//go:build live && unix

package livecluster

import (
	"bytes"
	"crypto/ecdsa"
	"crypto/elliptic"
	"crypto/rand"
	"crypto/x509"
	"crypto/x509/pkix"
	"encoding/pem"
	"errors"
	"fmt"
	"io"
	"net"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"sync/atomic"
	"testing"
	"time"

	"restate-lint/internal/commands"
)

// A certificate is a key pair for 127.0.0.1, in memory and in PEM files.
type certificate struct {
	template          *x509.Certificate
	key               *ecdsa.PrivateKey
	certFile, keyFile string
}

// newCertificate returns a certificate that issuer has signed, or that of a new CA if issuer is nil.
func newCertificate(t *testing.T, name string, issuer *certificate) *certificate {
	t.Helper()
	return newCertificateUntil(t, name, issuer, time.Now().Add(24*time.Hour))
}

// newCertificateUntil is like newCertificate, for a certificate that expires at notAfter.
func newCertificateUntil(t *testing.T, name string, issuer *certificate, notAfter time.Time) *certificate {
	t.Helper()
	key, err := ecdsa.GenerateKey(elliptic.P256(), rand.Reader)
	if err != nil {
		t.Fatal(err)
	}
	dir := t.TempDir()
	c := &certificate{key: key, certFile: filepath.Join(dir, "cert.pem"), keyFile: filepath.Join(dir, "key.pem")}
	c.template = &x509.Certificate{
		Subject:  pkix.Name{CommonName: name},
		DNSNames: []string{name}, IPAddresses: []net.IP{net.IPv4(127, 0, 0, 1)},
		NotBefore: time.Now().Add(-time.Hour), NotAfter: notAfter,
		BasicConstraintsValid: true, IsCA: issuer == nil,
	}
	if issuer == nil {
		issuer = c
	}
	signed, signErr := x509.CreateCertificate(rand.Reader, c.template, issuer.template, key.Public(), issuer.key)
	private, keyErr := x509.MarshalPKCS8PrivateKey(key)
	err = errors.Join(signErr, keyErr,
		os.WriteFile(c.certFile, pem.EncodeToMemory(&pem.Block{Type: "CERTIFICATE", Bytes: signed}), 0o600),
		os.WriteFile(c.keyFile, pem.EncodeToMemory(&pem.Block{Type: "PRIVATE KEY", Bytes: private}), 0o600))
	if err != nil {
		t.Fatal(err)
	}
	return c
}

// useCertificates gives restatectl a CA and a client certificate. Either may be nil.
func useCertificates(t *testing.T, ca, client *certificate) {
	for _, name := range []string{"RESTATECTL_TLS_CA", "RESTATECTL_TLS_CERT", "RESTATECTL_TLS_KEY"} {
		t.Setenv(name, "") // restores the variable after the test
		os.Unsetenv(name)
	}
	if ca != nil {
		t.Setenv("RESTATECTL_TLS_CA", ca.certFile)
	}
	if client != nil {
		t.Setenv("RESTATECTL_TLS_CERT", client.certFile)
		t.Setenv("RESTATECTL_TLS_KEY", client.keyFile)
	}
}

// forwardSlowly passes each connection of listener on to target, after delay nanoseconds. That slows
// down a handshake, but not the connections that the nodes already have.
func forwardSlowly(listener net.Listener, target string, delay *atomic.Int64) {
	for {
		client, err := listener.Accept()
		if err != nil {
			return
		}
		go func() {
			defer client.Close()
			time.Sleep(time.Duration(delay.Load()))
			server, err := net.Dial("tcp", target)
			if err != nil {
				return
			}
			go func() {
				io.Copy(server, client)
				server.Close()
			}()
			io.Copy(client, server)
		}()
	}
}

// A tlsCluster has three nodes that require TLS and client certificates. Each advertises a proxy.
type tlsCluster struct {
	*Cluster
	own            *certificate // that of all nodes
	proxies        []net.Listener
	handshakeDelay atomic.Int64 // in nanoseconds
}

// startWithTLS starts a cluster that accepts the certificates "node" and "operator" of ca.
func startWithTLS(t *testing.T, ca *certificate) *tlsCluster {
	c := &tlsCluster{Cluster: newCluster(nil, t, "1.8.1", 3)}
	c.own = newCertificate(t, "node", ca)
	settings := fmt.Sprintf(`tls.mode = "require"
tls.cert-file = %q
tls.key-file = %q
tls.ca-files = [%q]
tls.refresh-interval = "1s"
tls.require-client-auth = true
tls.allowed-subject-names = ["node", "operator"]
`, c.own.certFile, c.own.keyFile, ca.certFile)
	var nodes []*node
	for range 3 {
		proxy, err := net.Listen("tcp", fmt.Sprint("127.0.0.1:", freePort(t)))
		if err != nil {
			t.Fatal(err)
		}
		t.Cleanup(func() { proxy.Close() })
		c.proxies = append(c.proxies, proxy)
		nodes = append(nodes, &node{fixedSettings: settings, advertised: fmt.Sprintf("https://%v/", proxy.Addr())})
	}
	c.addNodes(nodes)
	for i, n := range nodes {
		go forwardSlowly(c.proxies[i], fmt.Sprint(n.host, ":", n.port), &c.handshakeDelay)
	}
	c.provision("--num-partitions", fmt.Sprint(partitions), "--log-replication", "2", "--partition-replication", "2")
	c.WaitHealthy()
	return c
}

// replaceCertificate moves the files of next into the place of those that the nodes use.
func (c *tlsCluster) replaceCertificate(next *certificate) {
	if err := errors.Join(os.Rename(next.certFile, c.own.certFile), os.Rename(next.keyFile, c.own.keyFile)); err != nil {
		c.t.Fatal(err)
	}
}

// awaitHandshake waits until restatectl gets a connection to every node, or to none.
func (c *tlsCluster) awaitHandshake(succeeds bool) {
	for _, n := range c.nodes {
		c.Eventually("see the new certificate", func() error {
			probe := exec.Command(c.restatectl, "--single-address", n.advertised, "metadata", "get", "--key", "nodes_config")
			if hasSucceeded := probe.Run() == nil; hasSucceeded != succeeds {
				return fmt.Errorf("a request to %s succeeds: %t, want %t", n.advertised, hasSucceeded, succeeds)
			}
			return nil
		})
	}
}

// expect runs a capture script, and fails the test unless check exits with wantExit and prints all
// phrases.
func (c *tlsCluster) expect(situation string, script []byte, wantExit int, phrases ...string) {
	c.t.Helper()
	archive, _ := c.runScript("sh", os.Getenv("PATH"), script) // which fails if no node responds
	var output bytes.Buffer
	exit := commands.Run([]string{"check", "-"},
		commands.Environment{Stdin: bytes.NewReader(archive), Stdout: &output, Stderr: &output, Getenv: os.Getenv})
	c.t.Logf("%s:\n%s", situation, &output)
	if exit != wantExit {
		c.t.Errorf("%s: check exits with %d, want %d", situation, exit, wantExit)
	}
	for _, phrase := range phrases {
		if !strings.Contains(strings.Join(strings.Fields(output.String()), " "), phrase) {
			c.t.Errorf("%s: the report lacks %q", situation, phrase)
		}
	}
}

func TestTLS_ClusterIsJudgedLikeAnyOther(t *testing.T) {
	ca := newCertificate(t, "ca", nil)
	operator := newCertificate(t, "operator", ca)
	useCertificates(t, ca, operator)
	c := startWithTLS(t, ca)
	c.Serve()
	script := c.captureScript()

	useCertificates(t, nil, nil)
	c.expect("no CA", script, 3, "RESTATECTL_TLS_CA", "without TLS enabled")
	useCertificates(t, newCertificate(t, "other-ca", nil), operator)
	c.expect("another CA", script, 3, "RESTATECTL_TLS_CA", "UnknownIssuer")
	useCertificates(t, ca, nil)
	c.expect("no client certificate", script, 3, "RESTATECTL_TLS_CERT")
	useCertificates(t, ca, newCertificate(t, "stranger", ca))
	c.expect("a name that is not allowed", script, 3, "RESTATECTL_TLS_CERT")
	aMinuteAgo := time.Now().Add(-time.Minute)
	useCertificates(t, ca, newCertificateUntil(t, "operator", ca, aMinuteAgo))
	c.expect("an expired client certificate", script, 3, "RESTATECTL_TLS_CERT")
	useCertificates(t, ca, operator)

	c.replaceCertificate(newCertificateUntil(t, "node", ca, aMinuteAgo))
	c.awaitHandshake(false)
	c.expect("expired certificates on all nodes", script, 3, "Renew the expired TLS certificate", "Do not restart any node")
	c.replaceCertificate(newCertificate(t, "node", ca))
	c.awaitHandshake(true)

	c.handshakeDelay.Store(int64(1200 * time.Millisecond))
	impatient := bytes.ReplaceAll(script, []byte("--connect-timeout 10000"), []byte("--connect-timeout 1000"))
	c.expect("slow handshakes, with the timeout for plain connections", impatient, 3, "connection timed out")
	for i := range 10 {
		assertAvailable(t, c.Cluster, "with slow handshakes")
		c.expect(fmt.Sprint("slow handshakes, capture ", i+1), script, 0, " AVAILABLE")
	}

	stop := func(id int) {
		c.Kill(id)
		c.proxies[id-1].Close()
		c.settle()
	}
	stop(1)
	c.expect("N1 is stopped", script, 0, "DEGRADED: N1 is down")
	c.handshakeDelay.Store(0)
	useCertificates(t, ca, nil)
	c.expect("N1 is stopped, no client certificate", script, 3, "RESTATECTL_TLS_CERT")
	useCertificates(t, ca, operator)
	stop(2)
	c.expect("N1 and N2 are stopped", script, 1, "OUTAGE", "N1 and N2 are down")
	stop(3)
	c.expect("all nodes are stopped", script, 1, "OUTAGE")
}
