package valuejson

import (
	"bytes"
	"encoding/binary"
	"errors"
	"runtime"
	"testing"

	"restate-lint/internal/testing/property"
)

// exponentialPayload returns a FlexBuffers payload of n nested vectors, each of which refers to the
// previous one twice, so that its JSON has about 2^n elements.
func exponentialPayload(n int) []byte {
	const vector = 10 << 2
	b := []byte{'a', 0}
	b = append(b, 0) // an empty vector
	at := len(b)
	for range n {
		b = append(b, 2)
		next := len(b)
		b = append(b, byte(next-at), byte(next+1-at), vector, vector)
		at = next
	}
	b = append(b, 1)
	keys := len(b)
	if keys > 255 {
		b = append(b, byte(keys), byte(keys>>8)) // the key offset needs two bytes
	} else {
		b = append(b, byte(keys))
	}
	width := byte(len(b) - keys)
	b = append(b, byte(len(b)-keys), width, 1) // the map header
	root := len(b)
	b = append(b, byte(root-at), vector)
	b = append(b, byte(len(b)-root), 9<<2, 1)
	payload := binary.LittleEndian.AppendUint32([]byte{codecFlexBuffers}, uint32(len(b)))
	return append(payload, b...)
}

func TestRender_LimitsExponentialOutput(t *testing.T) {
	t.Run("small", func(t *testing.T) {
		v := mustRender(t, "nodes_config", exponentialPayload(3))
		if v.Err != nil {
			t.Errorf("Render().Err = %v, want nil", v.Err)
		}
		if len(v.Text) < 100 {
			t.Errorf("Render() returned %d bytes, want at least 100", len(v.Text))
		}
	})
	t.Run("too large", func(t *testing.T) {
		if v := mustRender(t, "nodes_config", exponentialPayload(100)); !errors.Is(v.Err, errOutputTooLarge) {
			t.Errorf("Render().Err = %v, want %v", v.Err, errOutputTooLarge)
		}
	})
	t.Run("too deep", func(t *testing.T) {
		v := mustRender(t, "nodes_config", exponentialPayload(maxDepth+10))
		if v.Err == nil {
			t.Error("Render().Err = nil, want an error")
		}
		if limit := 2 * maxOutputSize(len(exponentialPayload(maxDepth))); len(v.Text) > limit {
			t.Errorf("Render() returned %d bytes, want at most %d", len(v.Text), limit)
		}
	})
}

// Rendering a hostile payload of about 1 KiB allocates at most 1 MiB.
func TestRender_BoundsAllocation(t *testing.T) {
	nested := append([]byte{codecJSON}, bytes.Repeat([]byte(`{"a":`), 120)...)
	nested = append(append(nested, '1'), bytes.Repeat([]byte("}"), 120)...)
	wide := append([]byte{codecJSON}, `{"a":[`...)
	wide = append(append(wide, bytes.Repeat([]byte("[],"), 330)...), "0]}"...)
	rules := append([]byte{codecBilrost, 4, 1, 5, 0xf8, 6}, make([]byte, 1016)...)
	fields := append([]byte{codecBilrost}, bytes.Repeat([]byte{20, 0}, 500)...)
	payloads := map[string][]byte{"shared": exponentialPayload(100), "nested": nested, "wide": wide, "rules": rules, "fields": fields}
	values, _ := loadEtcdFixtures(t)
	for key, payload := range values {
		random := property.Rand(2)
		damaged := bytes.Clone(payload)
		for range 8 {
			damaged[5+random.IntN(len(payload)-5)] = byte(random.Uint32())
		}
		payloads["damaged "+key] = damaged
	}
	valid := map[string]bool{"rules": true, "fields": true, "wide": true}
	for name, payload := range payloads {
		t.Run(name, func(t *testing.T) {
			var before, after runtime.MemStats
			runtime.ReadMemStats(&before)
			_, err := Render(ruleBookKey, payload)
			runtime.ReadMemStats(&after)
			if err != nil && valid[name] {
				t.Errorf("Render() failed: %v", err)
			}
			if got := after.TotalAlloc - before.TotalAlloc; got > 1<<20 {
				t.Errorf("Render() allocated %d bytes for a payload of %d, want at most 1 MiB", got, len(payload))
			}
		})
	}
}

// Render returns an error for payloads that Restate cannot have written.
func TestRender_RejectsInvalidPayloads(t *testing.T) {
	for name, payload := range map[string][]byte{
		"empty":          {},
		"codec only":     {codecFlexBuffers},
		"protobuf":       {1, 1, 2, 3},
		"codec 9":        {9, 1, 2, 3},
		"truncated":      {codecFlexBuffers, 9, 0, 0, 0, 1, 4, 1},
		"trailing bytes": {codecFlexBuffers, 3, 0, 0, 0, 1, 4, 1, 0},
		"not a map":      {codecFlexBuffers, 3, 0, 0, 0, 1, 4, 1},
		"invalid JSON":   []byte("\x05{"),
		"JSON array":     []byte("\x05[1]"),
		"deep JSON":      append([]byte{codecJSON}, bytes.Repeat([]byte("["), 1000)...),
		"bilrost":        {codecBilrost, 4, 1},
		"bilrost, text":  []byte("\x06nonsense"),
	} {
		t.Run(name, func(t *testing.T) {
			if v, err := Render("nodes_config", payload); err == nil {
				t.Errorf("Render() = %q, want an error", v.Text)
			}
		})
	}
}
