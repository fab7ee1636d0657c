package serverconfig_test

import (
	"testing"

	"restate-lint/snapshots/evidence/serverconfig"
	"restate-lint/snapshots/text"
)

// The expected strings are what restate-server 1.8.1 prints for each input.
func TestParseDuration_FormatsLikeRestate(t *testing.T) {
	for written, want := range map[string]string{
		"300s": "5m", "90s": "1m 30s", "1h30m": "1h 30m", "36h": "1d 12h", "1.5s": "1s 500ms", "100us": "100µs",
		"30days": "30d", "2 minutes": "2m", "5m 0s": "5m",
		"0": "0s", // from the source
	} {
		t.Run(written, func(t *testing.T) {
			duration, ok := serverconfig.ParseDuration(written)
			if !ok {
				t.Fatalf("ParseDuration(%q) failed, want %s", written, want)
			}
			if got := text.FormatDuration(duration); got != want {
				t.Errorf("ParseDuration(%q) = %s, want %s", written, got, want)
			}
		})
	}
}

func TestParseDuration_RejectsInvalidText(t *testing.T) {
	for _, written := range []string{"300", "1month", "5 m x", "s", "-1s", "999999999d"} {
		if duration, ok := serverconfig.ParseDuration(written); ok {
			t.Errorf("ParseDuration(%q) = %v, want it rejected", written, duration)
		}
	}
}

// The expected strings are what restate-server 1.8.1 prints for each size.
func TestFormatSize_FormatsLikeRestate(t *testing.T) {
	for bytes, want := range map[uint64]string{
		256e6:   "244.1 MiB",
		1 << 30: "1.0 GiB",
		10e3:    "9.8 KiB",
		1e12:    "931.3 GiB",
		1 << 63: "8192.0 PiB",
		500:     "500 B",
	} {
		if got := serverconfig.FormatSize(bytes); got != want {
			t.Errorf("FormatSize(%d) = %s, want %s", bytes, got, want)
		}
	}
}

func TestParseSize(t *testing.T) {
	for text, want := range map[string]uint64{"1500": 1500, "512MB": 512e6, "2.5 GiB": 5 << 29, "8Gi": 8 << 30, "1g": 1e9} {
		if got, ok := serverconfig.ParseSize(text); !ok {
			t.Errorf("ParseSize(%q) failed, want %d", text, want)
		} else if got != want {
			t.Errorf("ParseSize(%q) = %d, want %d", text, got, want)
		}
	}
	for _, text := range []string{"", "5e9", "500m5", "-1", "999999999999999999P", "1.5"} {
		if got, ok := serverconfig.ParseSize(text); ok {
			t.Errorf("ParseSize(%q) = %d, want it rejected", text, got)
		}
	}
}
