package valuejson

import (
	"bytes"
	"encoding/hex"
	"math"
	"os"
	"path/filepath"
	"strings"
	"testing"

	"github.com/google/go-cmp/cmp"
	"github.com/tidwall/gjson"
)

// loadEtcdFixtures returns the raw values of a real store and the output of `restatectl metadata
// get` (Restate 1.7.12) for each, by key.
func loadEtcdFixtures(t testing.TB) (values, printed map[string][]byte) {
	t.Helper()
	files, err := filepath.Glob("testdata/etcd/*.bin")
	if err != nil {
		t.Fatal(err)
	}
	if len(files) != 8 {
		t.Fatalf("testdata has the values %q, want 8", files)
	}
	values, printed = make(map[string][]byte), make(map[string][]byte)
	for _, file := range files {
		key := strings.TrimSuffix(filepath.Base(file), ".bin")
		if values[key], err = os.ReadFile(file); err != nil {
			t.Fatal(err)
		}
		if printed[key], err = os.ReadFile(filepath.Join("testdata/etcd", key+".json")); err != nil {
			t.Fatal(err)
		}
	}
	return values, printed
}

// mustRender renders payload, and fails the test if it is rejected. The result may be partial.
func mustRender(t *testing.T, key string, payload []byte) *Value {
	t.Helper()
	v, err := Render(key, payload)
	if err != nil {
		t.Fatalf("Render(%s) failed: %v", key, err)
	}
	return v
}

func TestRender_MatchesRestatectlOutput(t *testing.T) {
	values, printed := loadEtcdFixtures(t)
	for key, payload := range values {
		t.Run(key, func(t *testing.T) {
			if diff := cmp.Diff(string(printed[key]), string(mustRender(t, key, payload).Text)); diff != "" {
				t.Errorf("Render() mismatch (-restatectl +got):\n%s", diff)
			}
		})
	}
}

// A JSON payload renders as restatectl prints it, whatever its original whitespace and key order.
func TestRender_NormalizesJSONPayloads(t *testing.T) {
	_, printed := loadEtcdFixtures(t)
	for key, text := range printed {
		for name, layout := range map[string]string{
			"as it is": string(text),
			"compact":  gjson.GetBytes(text, "@ugly").Raw,
			"indented": gjson.GetBytes(text, `@pretty:{"indent":"\t","sortKeys":true}`).Raw,
		} {
			t.Run(key+"/"+name, func(t *testing.T) {
				got := mustRender(t, key, append([]byte{codecJSON}, layout...))
				if diff := cmp.Diff(string(text), string(got.Text)); diff != "" {
					t.Errorf("Render() mismatch (-restatectl +got):\n%s", diff)
				}
			})
		}
	}
}

func TestRender_RuleBook(t *testing.T) {
	payload, err := hex.DecodeString("0604010517012a14040109" + "02040a0505" + "68656c6c6f" + "0884d2dcaf9f33")
	if err != nil {
		t.Fatal(err)
	}
	v := mustRender(t, ruleBookKey, payload)
	const want = `{
  "version": 1,
  "rules": [
    [
      "*",
      {
        "description": "hello",
        "disabled": false,
        "last_modified": 1795398527364,
        "limits": {
          "concurrency": 10
        },
        "version": 1
      }
    ]
  ]
}
`
	if diff := cmp.Diff(want, string(v.Text)); diff != "" {
		t.Errorf("Render() mismatch (-want +got):\n%s", diff)
	}
	if !gjson.ValidBytes(v.Text) {
		t.Errorf("Render() = %s, want valid JSON", v.Text)
	}
	for n := range len(payload) - 1 {
		if v, err := Render(ruleBookKey, payload[:n+1]); err == nil && !gjson.Valid(string(v.Text)) {
			t.Errorf("Render(first %d bytes) = %s, want valid JSON or an error", n+1, v.Text)
		}
	}
	if _, err := Render("nodes_config", payload); err == nil {
		t.Error("Bilrost was accepted for a key other than rule_book")
	}
}

// The expected strings are the output of Rust's serde_json.
func TestAppendFloat_MatchesSerdeJSON(t *testing.T) {
	for want, f := range map[string]float64{
		"0.0":                    0,
		"-0.0":                   math.Copysign(0, -1),
		"1.0":                    1,
		"2.0":                    2,
		"-2.5":                   -2.5,
		"0.1":                    0.1,
		"0.30000001192092896":    0.30000001192092896,
		"1000000000000000.0":     1e15,
		"1e16":                   1e16,
		"1.2345678901234568e17":  123456789012345680,
		"1234567890123456.0":     1234567890123456,
		"0.00001":                0.00001,
		"1e-6":                   0.000001,
		"1.2e-6":                 0.0000012,
		"0.00012":                0.00012,
		"5e-324":                 5e-324,
		"1.7976931348623157e308": math.MaxFloat64,
	} {
		if got := string(appendFloat(nil, f)); got != want {
			t.Errorf("appendFloat(%g) = %s, want %s", f, got, want)
		}
	}
	for _, f := range []float64{math.Inf(1), math.NaN()} {
		if got := string(appendFloat(nil, f)); got != "null" {
			t.Errorf("appendFloat(%g) = %s, want null", f, got)
		}
	}
}

func TestAppendNumber_MatchesSerdeJSON(t *testing.T) {
	for raw, want := range map[string]string{
		"18446744073709551615": "18446744073709551615", "-9223372036854775808": "-9223372036854775808",
		"18446744073709551616": "1.8446744073709552e19",
		"1E2":                  "100.0", "2.50": "2.5", "-0": "-0.0", "1e999": "1e999",
	} {
		if got := string(appendNumber(nil, raw)); got != want {
			t.Errorf("appendNumber(%s) = %s, want %s", raw, got, want)
		}
	}
}

func TestAppendString_MatchesSerdeJSON(t *testing.T) {
	const text = "\x00\x1f\b\t\n\f\r\"\\/\x7f<é\u2028"
	const want = `"\u0000\u001f\b\t\n\f\r\"\\/` + "\x7f<é\u2028\""
	if got := string(appendString(nil, text)); got != want {
		t.Errorf("appendString(%q) = %s, want %s", text, got, want)
	}
}

func TestRender_RejectsTruncatedPayloads(t *testing.T) {
	values, _ := loadEtcdFixtures(t)
	for key, payload := range values {
		for n := range payload {
			if v, err := Render(key, payload[:n]); err == nil {
				t.Errorf("Render(first %d bytes of %s) = %s, want an error", n, key, v.Text)
			}
		}
	}
}

// After a bit flip, the result is an error, valid JSON, or a partial rendering with Err set.
func TestRender_CorruptPayloads(t *testing.T) {
	values, printed := loadEtcdFixtures(t)
	for key, payload := range values {
		t.Run(key, func(t *testing.T) {
			whole, reasons := 0, make(map[string]bool)
			for bit := range 8 * len(payload) {
				damaged := bytes.Clone(payload)
				damaged[bit/8] ^= 1 << (bit % 8)
				switch v, err := Render(key, damaged); {
				case err != nil:
					reasons[err.Error()] = true
				case v.Err != nil:
					reasons[v.Err.Error()] = true
					if bytes.Equal(v.Text, printed[key]) {
						t.Errorf("bit %d flipped: Render().Err = %v, want nil for the complete text", bit, v.Err)
					}
				default:
					whole++
					if !gjson.ValidBytes(v.Text) {
						t.Fatalf("bit %d flipped: Render() = %s, want valid JSON", bit, v.Text)
					}
				}
			}
			if whole == 0 {
				t.Error("every bit flip caused an error, want some complete renderings")
			}
			if len(reasons) < 3 {
				t.Errorf("the bit flips caused the errors %v, want at least 3 different ones", reasons)
			}
		})
	}
}

func FuzzRender(f *testing.F) {
	values, _ := loadEtcdFixtures(f)
	for key, payload := range values {
		f.Add(key, payload)
		f.Add(key, payload[:len(payload)/2])
		flipped := bytes.Clone(payload)
		flipped[len(flipped)*2/3] ^= 4
		f.Add(key, flipped)
	}
	f.Add(ruleBookKey, []byte("\x06\x04\x01\x05\x17\x01*\x14\x04\x01\x09\x02\x04\x0a\x05\x05hello\x08\x84\xd2\xdc\xaf\x9f\x33"))
	f.Add("nodes_config", []byte("\x05{\"version\":1,\"a\":[1.50,{}],\"version\":2}"))
	f.Fuzz(func(t *testing.T, key string, payload []byte) {
		v, err := Render(key, payload)
		if err != nil {
			return
		}
		if got := string(v.Text); v.Err == nil && !gjson.Valid(got) {
			t.Errorf("Render() = %s, want valid JSON", got)
		}
		if limit := 6 * maxOutputSize(len(payload)); len(v.Text) > limit {
			t.Errorf("Render() returned %d bytes for a payload of %d, want at most %d", len(v.Text), len(payload), limit)
		}
	})
}
