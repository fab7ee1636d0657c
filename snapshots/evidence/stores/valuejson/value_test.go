package valuejson

import (
	"bytes"
	"encoding/hex"
	"math"
	"os"
	"path/filepath"
	"strings"
	"testing"

	"github.com/tidwall/gjson"
)

// loadEtcdFixtures returns the raw values of a real store and the output of `restatectl metadata
// get` (Restate 1.7.12) for each, by key.
func loadEtcdFixtures(t testing.TB) (values, printed map[string][]byte) {
	t.Helper()
	files, err := filepath.Glob("testdata/etcd/*.bin")
	if err != nil || len(files) != 8 {
		t.Fatal(files, err)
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

func TestRender_MatchesRestatectlOutput(t *testing.T) {
	values, printed := loadEtcdFixtures(t)
	for key, payload := range values {
		v, err := Render(key, payload)
		if err != nil {
			t.Fatalf("%s: %v", key, err)
		}
		if got := string(v.Text); got != string(printed[key]) {
			t.Errorf("%s is printed as\n%s\nwant\n%s", key, got, printed[key])
		}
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
			got, err := Render(key, append([]byte{codecJSON}, layout...))
			if err != nil || string(got.Text) != string(text) {
				t.Errorf("%s, %s: %v\n%s", key, name, err, got.Text)
			}
		}
		v, err := Render(key, append([]byte{codecJSON}, text...))
		if err != nil || len(v.Text) != len(text) {
			t.Errorf("%s in JSON: %v, %v", key, v, err)
		}
	}
}

func TestRender_RuleBook(t *testing.T) {
	payload, err := hex.DecodeString("0604010517012a14040109" + "02040a0505" + "68656c6c6f" + "0884d2dcaf9f33")
	if err != nil {
		t.Fatal(err)
	}
	v, err := Render(ruleBookKey, payload)
	if err != nil {
		t.Fatal(err)
	}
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
	if got := string(v.Text); got != want {
		t.Errorf("got\n%s", got)
	}
	if !gjson.Valid(want) {
		t.Error("not JSON")
	}
	for n := range len(payload) - 1 {
		if v, err := Render(ruleBookKey, payload[:n+1]); err == nil && !gjson.Valid(string(v.Text)) {
			t.Errorf("cut at %d: %s", n, string(v.Text))
		}
	}
	if _, err := Render("nodes_config", payload); err == nil {
		t.Error("Bilrost was accepted for a key other than rule_book")
	}
}

// The expected strings are the output of Rust's serde_json.
func TestAppendFloat_MatchesSerdeJSON(t *testing.T) {
	for f, want := range map[float64]string{
		0: "0.0", math.Copysign(0, -1): "-0.0", 1: "1.0", 2: "2.0", -2.5: "-2.5", 0.1: "0.1", 0.30000001192092896: "0.30000001192092896",
		1e15: "1000000000000000.0", 1e16: "1e16", 123456789012345680: "1.2345678901234568e17", 1234567890123456: "1234567890123456.0",
		0.00001: "0.00001", 0.000001: "1e-6", 0.0000012: "1.2e-6", 0.00012: "0.00012", 5e-324: "5e-324",
		math.MaxFloat64: "1.7976931348623157e308",
		math.Inf(1):     "null", math.NaN(): "null",
	} {
		if got := string(appendFloat(nil, f)); got != want {
			t.Errorf("%g is printed as %s, want %s", f, got, want)
		}
	}
	for raw, want := range map[string]string{
		"18446744073709551615": "18446744073709551615", "-9223372036854775808": "-9223372036854775808",
		"18446744073709551616": "1.8446744073709552e19",
		"1E2":                  "100.0", "2.50": "2.5", "-0": "-0.0", "1e999": "1e999",
	} {
		if got := string(appendNumber(nil, raw)); got != want {
			t.Errorf("%s is printed as %s, want %s", raw, got, want)
		}
	}
}

func TestAppendString_MatchesSerdeJSON(t *testing.T) {
	if got, want := string(appendString(nil, "\x00\x1f\b\t\n\f\r\"\\/\x7f<é\u2028")), `"\u0000\u001f\b\t\n\f\r\"\\/`+
		"\x7f<é\u2028\""; got != want {
		t.Errorf("%s, want %s", got, want)
	}
}

// A truncated payload is rejected. After a bit flip, the result is an error, valid JSON, or a
// partial rendering with Err set.
func TestRender_CorruptPayloads(t *testing.T) {
	values, printed := loadEtcdFixtures(t)
	for key, payload := range values {
		for n := range payload {
			if v, err := Render(key, payload[:n]); err == nil {
				t.Errorf("%s cut at %d of %d is read: %v", key, n, len(payload), v)
			}
		}
		whole, errors := 0, make(map[string]bool)
		for i := range payload {
			for bit := 0; bit < 8; bit += 1 {
				damaged := bytes.Clone(payload)
				damaged[i] ^= 1 << bit
				v, err := Render(key, damaged)
				if err != nil {
					errors[err.Error()] = true
					continue
				}
				got := string(v.Text)
				if v.Err == nil {
					whole++
					if !gjson.Valid(got) {
						t.Fatalf("%s, bit %d of byte %d: this is no JSON:\n%s", key, bit, i, got)
					}
				} else if errors[v.Err.Error()] = true; got == string(printed[key]) {
					t.Errorf("%s, bit %d of byte %d: everything is printed, and yet %v", key, bit, i, v.Err)
				}
			}
		}
		if whole == 0 || len(errors) < 3 {
			t.Errorf("%s: %d whole, errors %v", key, whole, errors)
		}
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
			t.Errorf("invalid JSON: %s", got)
		}
		if len(v.Text) > 6*maxOutputSize(len(payload)) {
			t.Errorf("%d bytes become %d", len(payload), len(v.Text))
		}
	})
}
