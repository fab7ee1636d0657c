package wording

import "testing"

func TestQuotePath(t *testing.T) {
	for name, test := range map[string]struct{ path, goos, want string }{
		"backslashes on Windows": {`C:\captures\prod`, "windows", `C:/captures/prod`},
		"a space on Windows":     {`My Files\prod`, "windows", `"My Files/prod"`},
		"a command on Windows":   {`$(reboot)`, "windows", `'$(reboot)'`},
		"a backslash on Linux":   {`a\b`, "linux", `'a\b'`},
	} {
		t.Run(name, func(t *testing.T) {
			if got := quotePath(test.path, test.goos); got != test.want {
				t.Errorf("quotePath(%q, %q) = %s, want %s", test.path, test.goos, got, test.want)
			}
		})
	}
}
