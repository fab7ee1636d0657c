//go:build live && unix

package livecluster

import (
	"bytes"
	"encoding/json"
	"net/http"
	"os"
	"slices"
	"strings"
	"testing"

	"github.com/google/go-cmp/cmp"
	"github.com/tidwall/gjson"

	"restate-lint/snapshots/cluster"
)

// Each secret contains the word "hidden". The capture includes the server's log and configuration.
func TestCapture_MasksSecretsOfRegistry(t *testing.T) {
	for _, version := range []string{"1.6.2", "1.7.12", "1.8.1"} {
		t.Run(version, func(t *testing.T) {
			c := Start(t, version, 1, `[[ingress.kafka-clusters]]
				name = "static"
				brokers = ["PLAINTEXT://127.0.0.1:1"]`)
			registerSecrets(t, c, version)
			script := c.captureScript("--server-config", c.Config(1), "--server-log", c.Log(1))
			capture := func(script []byte) (archive []byte, report gjson.Result) {
				archive, err := c.runScript("sh", os.Getenv("PATH"), script)
				if err != nil {
					t.Fatal(err)
				}
				return archive, gjson.Parse(runLint(archive, "check", "--format", "json", "-")).Get("captures.0")
			}
			_, plain := capture(bytes.Replace(script, []byte("mask=mask_registry"), []byte("mask=cat"), 1))
			archive, masked := capture(script)
			if at := bytes.Index(archive, []byte("hidden")); at >= 0 {
				t.Errorf("the capture contains %q, want no secret", archive[max(at-300, 0):at+100])
			}
			const onSecrets = `findings.#(rule=="secrets-in-snapshot")#`
			if got := len(plain.Get(onSecrets).Array()); got < 2 {
				t.Errorf("without masks, %d secrets are reported, want at least 2", got)
			}
			if got := masked.Get(onSecrets).Array(); len(got) > 0 {
				t.Errorf("with masks, the report has %v, want no secret", got)
			}
			for _, path := range []string{
				`findings.#(rule!="secrets-in-snapshot")#.title`, "unchecked", "gaps", "outcome",
				"health.service", "health.data",
			} {
				if !masked.Get(path).Exists() {
					t.Errorf("the report lacks %s", path)
				}
				if diff := cmp.Diff(plain.Get(path).Value(), masked.Get(path).Value()); diff != "" {
					t.Errorf("%s mismatch (-without +with masks):\n%s", path, diff)
				}
			}
		})
	}
}

// registerSecrets adds a deployment, a subscription and, where the release can, a Kafka cluster.
func registerSecrets(t *testing.T, c *Cluster, version string) {
	t.Helper()
	server := listen(t, "127.0.0.1", http.HandlerFunc(serve))
	type object = map[string]any
	type request struct {
		path string
		body object
	}
	requests := []request{
		{"/deployments", object{
			"uri": strings.Replace(server.URL, "://", "://me:hidden1@", 1), "use_http_11": true,
			"additional_headers": object{"authorization": `Bearer "hidden2\`, "x-tenant": "hidden3"},
		}},
		{"/subscriptions", object{
			"source": "kafka://static/topic", "sink": "service://Greeter/greet",
			"options": object{"sasl.password": "hidden4"},
		}},
	}
	if release, _ := cluster.ParseRelease(version); release.Minor >= 7 {
		requests = slices.Insert(requests, 0, request{"/kafka-clusters", object{
			"name": "events", "properties": object{"bootstrap.servers": "127.0.0.1:1", "sasl.password": "hidden5"},
		}})
	}
	for _, request := range requests {
		body, _ := json.Marshal(request.body)
		c.Eventually("post to "+request.path, func() error {
			return post(c.node(1).host, c.node(1).admin, request.path, body)
		})
	}
}
