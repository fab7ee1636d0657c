package commands

import (
	"cmp"
	_ "embed"
	"strings"

	"restate-lint/analyze/format"
	"restate-lint/analyze/redact"
	"restate-lint/internal/wording"

	"github.com/urfave/cli/v2"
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

func captureCommand(env *Environment) *cli.Command {
	flags := []cli.Flag{
		&cli.StringFlag{Name: "address", Usage: "ask the nodes at `URL,...` (default: RESTATECTL_ADDRESS, or http://localhost:5122/)"},
	}
	for _, files := range captureFiles {
		flags = append(flags, &cli.StringSliceFlag{Name: files.name, Usage: files.usage})
	}
	return &cli.Command{
		Name:  "capture",
		Usage: "print a shell script that captures a running cluster",
		Description: `Run the script where restatectl reaches the cluster. It changes nothing, and prints a tar archive:

  restate-lint capture | sh > capture.tar
  restate-lint capture | kubectl exec -i POD -- sh > capture.tar
  restate-lint capture | sh | restate-lint check -

restate-lint itself never uses the network. The script reads the files that you name with flags on the machine where it runs.

Settings that may hold a secret lose their values. Logs and the schema registry stay as they are, with the headers of deployments.
Run redact before you share a capture.`,
		Flags: flags,
		Action: func(c *cli.Context) error {
			if c.Args().Present() {
				return usagef("capture takes no arguments; unexpected %q", c.Args().First())
			}
			var calls strings.Builder
			for _, files := range captureFiles {
				for _, name := range c.StringSlice(files.name) {
					calls.WriteString("\t" + strings.ReplaceAll(files.name, "-", "_") + " " + wording.ShellWord(format.Clean(name)) + "\n")
				}
			}
			plain := strings.Join(format.Hanging(strings.Join(redact.PlainSettings(), " "), 0), "\n")
			filled := strings.NewReplacer( // at once: no value can pass for a part of the script
				"address=''\n", "address="+wording.ShellWord(format.Clean(c.String("address")))+"\n",
				"settings=''\n", "settings='"+plain+"'\n",
				"files() {\n\t:\n", "files() {\n"+cmp.Or(calls.String(), "\t:\n"),
			)
			return write(env.Stdout, []byte(filled.Replace(captureScript)))
		},
	}
}
