package analyze_test

import (
	"testing"

	"restate-lint/analyze"
)

func TestConfigNotice_StringOmitsUnknownLine(t *testing.T) {
	for line, want := range []string{"lint.toml: unused", "lint.toml:1: unused"} {
		notice := analyze.ConfigNotice{File: "lint.toml", Line: line, Message: "unused"}
		if got := notice.String(); got != want {
			t.Errorf("got %q, want %q", got, want)
		}
	}
}
