package commands_test

import (
	"os/exec"
	"path/filepath"
	"strings"
	"testing"

	"restate-lint/internal/testing/testpath"
)

// The copy of a configuration lacks comments, line breaks and secrets, so it must not hide a mistake
// on which Restate exits. The expected value is the script's error.
func TestCaptureScript_RefusesInvalidTOML(t *testing.T) {
	testpath.RequireTool(t, "awk")
	t.Parallel()
	_, script, _ := runCLI(t, nil, "capture")
	_, program, _ := strings.Cut(script, "print_toml_redactor() {\n\tcat <<-'AWK'\n")
	program, _, _ = strings.Cut(program, "\tAWK\n")
	programFile := filepath.Join(t.TempDir(), "copy.awk")
	addFile(t, programFile, []byte(program))

	const inLine2 = "invalid TOML in line 2 for the node n3\n"
	for name, test := range map[string]struct{ line, want string }{
		"values of each type":           {`a = [1_000, -0.5e3, 0xff, inf, true, 1979-05-27 07:32:00Z, "\u00e4\\e", '\e']`, ""},
		"list in an inline table":       {"a = { b = [\n1, # c\n] }", ""},
		"quotes in a long string":       {`a = ''''b'''' # ä` + "\r", ""},
		"missing quote":                 {`a = "b`, inLine2},
		"secret without quotes":         {`password = hidden`, inLine2},
		"number with a unit":            {`a = 5GiB`, inLine2},
		"line break in an inline table": {"a = { b = 1,\nc = 2 }", inLine2},
		"comma at its end":              {"a = { b = 1, }", inLine2},
		"escape of TOML 1.1":            {`a = "\e"`, inLine2},
		"unknown escape":                {`a = """c:\data"""`, inLine2},
		"comment in Latin-1":            {"# \xe4", inLine2},
	} {
		t.Run(name, func(t *testing.T) {
			var stderr strings.Builder
			command := exec.Command("awk", "-f", programFile)
			command.Env = []string{"LC_ALL=C", "user_keyed_tables=headers"}
			command.Stdin = strings.NewReader("roles = []\n" + test.line + "\nnode-name = 'n3'\n")
			command.Stderr = &stderr
			if err := command.Run(); (err != nil) != (test.want != "") {
				t.Errorf("awk returned %v, want a failure: %t", err, test.want != "")
			}
			if got := stderr.String(); got != test.want {
				t.Errorf("awk printed the error %q, want %q", got, test.want)
			}
		})
	}
}
