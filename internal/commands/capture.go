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

// captureScript captures a cluster. The command fills in what its flags say, and the settings that hold no secret.
//
//go:embed capture.sh
var captureScript string

// captureFiles are the flags that name files for the capture. The script has a function for each, called like the flag.
var captureFiles = []struct{ name, usage string }{
	{"server-config", "add the configuration `FILE` of a server, without secrets and comments"},
	{"data-dir", "add the cluster marker and a list of the files in the data directory `DIR` of a server"},
	{"snapshots", "add the names of all partition snapshots in `BUCKET`, such as s3://bucket/prefix or a directory, and what describes them"},
	{"server-log", "add the last 2 MB of the log `FILE`"},
}

func captureCommand() command {
	flags := []cli.Flag{&cli.StringFlag{Name: "address", Usage: "ask the nodes at `URL,...` (default: RESTATECTL_ADDRESS, or http://localhost:5122/)"}}
	for _, files := range captureFiles {
		flags = append(flags, &cli.StringSliceFlag{Name: files.name, Usage: files.usage})
	}
	return command{name: "capture", flags: flags, run: func(c *call) error {
		var calls strings.Builder
		for _, files := range captureFiles {
			for _, name := range c.StringSlice(files.name) {
				calls.WriteString("\t" + strings.ReplaceAll(files.name, "-", "_") + " " + wording.ShellWord(format.Clean(name)) + "\n")
			}
		}
		c.print(strings.NewReplacer( // at once: no value can pass for a part of the script
			"address=''\n", "address="+wording.ShellWord(format.Clean(c.String("address")))+"\n",
			"settings=''\n", "settings='"+strings.Join(format.Wrap(strings.Join(redact.PlainSettings(), " "), 73), "\n")+"'\n",
			"files() {\n\t:\n", "files() {\n"+cmp.Or(calls.String(), "\t:\n"),
		).Replace(captureScript))
		return nil
	}}
}
