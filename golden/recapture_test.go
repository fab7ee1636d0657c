package golden_test

import (
	"bytes"
	"encoding/json"
	"fmt"
	"io/fs"
	"math/rand/v2"
	"slices"
	"strings"
	"testing"
	"testing/fstest"

	"github.com/google/go-cmp/cmp"
	"pgregory.net/rapid"

	"restate-lint/analyze/statediff"
	"restate-lint/golden"
	"restate-lint/internal/testing/property"
	"restate-lint/snapshots/cluster"
	"restate-lint/snapshots/load"
)

// Capturing an unchanged cluster again can reorder files, lists and keys, and change whitespace.
// None of that may change the golden.
func TestFromResult_StableAcrossRecaptures(t *testing.T) {
	all := findTestCaptures(t)
	want := make([]string, len(all))
	for i, capture := range all {
		want[i] = encodeFullState(t, capture)
		for seed := range uint64(2) { // cover every capture, before the random sampling below
			got := encodeFullState(t, simulateRecapture(t, capture, rand.New(rand.NewPCG(seed, uint64(i)))))
			if diff := cmp.Diff(want[i], got); diff != "" {
				t.Errorf("%s, seed %d: the state differs (-original +recaptured):\n%s", capture.Name, seed, diff)
			}
		}
	}
	if t.Failed() {
		return
	}
	property.Check(t, func(t *rapid.T) {
		i := rapid.IntRange(0, len(all)-1).Draw(t, "capture")
		seed := rapid.Uint64().Draw(t, "seed")
		got := encodeFullState(t, simulateRecapture(t, all[i], rand.New(rand.NewPCG(seed, 0))))
		if diff := cmp.Diff(want[i], got); diff != "" {
			t.Fatalf("%s: the state differs (-original +recaptured):\n%s", all[i].Name, diff)
		}
	})
}

// encodeFullState returns the golden file of capture, extended by its volatile facts and nodesets.
func encodeFullState(t failer, capture load.CaptureRef) string {
	t.Helper()
	result := checkCapture(t, capture)
	g := &golden.Golden{Capture: string(result.Name), State: statediff.StateOf(&result.Result)}
	nodesets := make(map[cluster.LogletID][]cluster.NodeID)
	for id, log := range g.Chains {
		for _, segment := range log.Segments {
			if segment.Placement != nil {
				members := slices.Sorted(slices.Values(segment.Placement.Nodeset))
				nodesets[cluster.NewLogletID(id, segment.Index)] = members
			}
		}
	}
	return string(fmt.Appendln(g.Encode(), nodesets))
}

// selfIdentifyingFiles are the documents that the loader recognizes by content, whatever the file
// name.
var selfIdentifyingFiles = []string{"nodes_config.json", "bifrost_config.json", "partition_table.json"}

// simulateRecapture returns an equivalent capture with shuffled files, lists and keys, different
// whitespace, and possibly renamed files.
func simulateRecapture(t failer, capture load.CaptureRef, random *rand.Rand) load.CaptureRef {
	t.Helper()
	files := fstest.MapFS{}
	var names []string
	renamed := random.IntN(2) == 0
	for _, name := range capture.Files {
		text, err := fs.ReadFile(capture.FS, name)
		if err != nil {
			t.Fatal(err)
		}
		if strings.HasSuffix(name, ".json") {
			text = shuffleJSON(text, random)
		}
		needsNoName := slices.Contains(selfIdentifyingFiles, strings.TrimPrefix(name, "metadata/"))
		if renamed && needsNoName && json.Valid(text) {
			name = fmt.Sprintf("metadata/%d.json", random.Uint32())
		}
		names = append(names, name)
		files[name] = &fstest.MapFile{Data: text}
	}
	capture.FS = files
	capture.Files = names
	random.Shuffle(len(capture.Files), func(i, k int) {
		capture.Files[i], capture.Files[k] = capture.Files[k], capture.Files[i]
	})
	return capture
}

// shuffleJSON reorders the keys and unordered lists of a JSON document and randomizes its
// whitespace. Invalid JSON is returned unchanged.
func shuffleJSON(document []byte, random *rand.Rand) []byte {
	decoder := json.NewDecoder(bytes.NewReader(document))
	decoder.UseNumber()
	var value any
	if decoder.Decode(&value) != nil || decoder.More() {
		return document
	}
	shuffle := func(list []any) {
		random.Shuffle(len(list), func(i, k int) { list[i], list[k] = list[k], list[i] })
	}
	switch value := value.(type) {
	case []any: // rows of an SQL query result
		shuffle(value)
	case map[string]any:
		for _, name := range []string{"logs", "nodes", "partitions"} {
			if entries, ok := value[name].([]any); ok {
				shuffle(entries)
			}
		}
	}
	w := &randomJSONWriter{random: random, addWhitespace: random.IntN(2) == 0}
	w.writeValue(value)
	return w.text
}

// A randomJSONWriter encodes JSON with keys in random order and, optionally, random whitespace.
type randomJSONWriter struct {
	random        *rand.Rand
	addWhitespace bool
	text          []byte
}

func (w *randomJSONWriter) writeSpace() {
	if w.addWhitespace && w.random.IntN(3) == 0 {
		w.text = append(w.text, []string{" ", "\n", "\t", "\r\n", "        "}[w.random.IntN(5)]...)
	}
}

func (w *randomJSONWriter) writeToken(token string) {
	w.writeSpace()
	w.text = append(w.text, token...)
	w.writeSpace()
}

func (w *randomJSONWriter) writeValue(value any) {
	switch value := value.(type) {
	case map[string]any:
		keys := make([]string, 0, len(value))
		for key := range value {
			keys = append(keys, key)
		}
		slices.Sort(keys)
		w.random.Shuffle(len(keys), func(i, k int) { keys[i], keys[k] = keys[k], keys[i] })
		w.writeToken("{")
		for i, key := range keys {
			if i > 0 {
				w.writeToken(",")
			}
			w.writeScalar(key)
			w.writeToken(":")
			w.writeValue(value[key])
		}
		w.writeToken("}")
	case []any:
		w.writeToken("[")
		for i, entry := range value {
			if i > 0 {
				w.writeToken(",")
			}
			w.writeValue(entry)
		}
		w.writeToken("]")
	default:
		w.writeScalar(value)
	}
}

func (w *randomJSONWriter) writeScalar(value any) {
	text, err := json.Marshal(value)
	if err != nil {
		panic(fmt.Sprint(err)) // unreachable: value was decoded from JSON
	}
	w.writeToken(string(text))
}
