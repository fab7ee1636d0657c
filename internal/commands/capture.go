package commands

import (
	"cmp"
	_ "embed"
	"strings"

	"github.com/urfave/cli/v2"

	"restate-lint/analyze/format"
	"restate-lint/internal/redact"
	"restate-lint/snapshots/wording"
)

// captureScript is the shell script that captures a cluster. The capture command fills in the flag
// values and the names of the settings that are known to hold no secrets.
//
//go:embed capture.sh
var captureScript string

// captureFileFlags are the flags that add local files to a capture. Each has a shell function of
// the same name in capture.sh, with underscores for hyphens.
var captureFileFlags = []struct{ name, usage string }{
	{"server-config", "add the configuration `FILE` of a server, without secrets and comments"},
	{"data-dir", "add the cluster marker and a list of the files in the data directory `DIR` of a server"},
	{"snapshots", "add the names of all partition snapshots in `BUCKET`, such as s3://bucket/prefix or a directory, and what describes them"},
	{"server-log", "add the last 2 MB of the log `FILE`"},
}

func captureCommand() commandSpec {
	flags := []cli.Flag{&cli.StringFlag{
		Name:  "address",
		Usage: "ask the nodes at `URL,...` (default: RESTATECTL_ADDRESS, or http://localhost:5122/)",
	}}
	for _, files := range captureFileFlags {
		flags = append(flags, &cli.StringSliceFlag{Name: files.name, Usage: files.usage})
	}
	return commandSpec{name: "capture", flags: flags, run: func(c *invocation) error {
		var calls strings.Builder
		for _, files := range captureFileFlags {
			for _, name := range c.StringSlice(files.name) {
				calls.WriteString("\t" + strings.ReplaceAll(files.name, "-", "_") + " " + wording.ShellQuote(format.Sanitize(name)) + "\n")
			}
		}
		// a single pass, so a flag value is never taken for a placeholder
		c.print(strings.NewReplacer(
			"address=''\n", "address="+wording.ShellQuote(format.Sanitize(c.String("address")))+"\n",
			"settings=''\n", "settings='"+strings.Join(format.Wrap(strings.Join(redact.NonSecretSettings(), " "), 73), "\n")+"'\n",
			"files() {\n\t:\n", "files() {\n"+cmp.Or(calls.String(), "\t:\n"),
		).Replace(captureScript))
		return nil
	}}
}
