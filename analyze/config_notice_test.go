package analyze_test

import (
	"testing"

	"restate-lint/analyze"
)

func TestConfigNotice_StringOmitsUnknownLine(t *testing.T) {
	for _, test := range []struct {
		name string
		line int
		want string
	}{
		{"unknown line", 0, "lint.toml: unused"},
		{"first line", 1, "lint.toml:1: unused"},
	} {
		t.Run(test.name, func(t *testing.T) {
			notice := analyze.ConfigNotice{File: "lint.toml", Line: test.line, Message: "unused"}
			if got := notice.String(); got != test.want {
				t.Errorf("String() = %q, want %q", got, test.want)
			}
		})
	}
}
