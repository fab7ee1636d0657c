package commands

import (
	"fmt"
	"maps"
	"slices"
	"strings"

	"github.com/urfave/cli/v2"

	"restate-lint/analyze/redact"
	"restate-lint/internal/committed"
	"restate-lint/internal/wording"
	"restate-lint/snapshots"
	"restate-lint/snapshots/reading"
)

func redactCommand(env *Environment) *cli.Command {
	return &cli.Command{
		Name:      "redact",
		Usage:     "write a capture without names and texts, to share it",
		ArgsUsage: "SNAPSHOT",
		Description: `Replaces names, addresses, zones, buckets and free texts: the same one by the same replacement, in all files. What stays is decided by its
place, not by what it looks like: ids, numbers, states and times stay where Restate has them, and the words that it uses there. The list of
these places is analyze/redact/places.txt in the source. Passwords, comments and everything else that restate-lint does not read are left out.

Before anything is written, restate-lint checks both captures. It writes nothing if the reports differ in more than names.`,
		Flags: []cli.Flag{
			&cli.StringFlag{Name: "output", Aliases: []string{"o"}, Usage: "write to `FILE`, a tar archive (default: standard output)"},
			&cli.StringFlag{Name: "keep", Usage: "leave some names as they are: `KINDS` are " + redact.Nodes + ", " + redact.Services + ", or both with a comma"},
			&cli.StringFlag{Name: "names", Usage: "write to `FILE` what each name was. Do not share it"},
		},
		Action: func(c *cli.Context) error {
			keep := strings.FieldsFunc(c.String("keep"), func(r rune) bool { return r == ',' })
			for _, kind := range keep {
				if !slices.Contains([]string{redact.Nodes, redact.Services}, kind) {
					return notOneOf("keep", kind, []string{redact.Nodes, redact.Services})
				}
			}
			if c.String("output") == "" && isTerminal(env.Stdout) {
				return usagef("redact writes an archive: --output shared.tar")
			}
			if names := c.String("names"); names != "" && resolved(names) == resolved(c.String("output")) {
				return usagef("--names and --output are the same file: the names must not be shared")
			}
			return env.redacted(c, keep, func(capture reading.Capture, r *redact.Capture) error {
				archive, err := redact.Archive(r.Files)
				if err != nil {
					return err
				}
				if c.String("names") != "" {
					var names []byte
					for _, name := range slices.Sorted(maps.Keys(r.Names)) {
						names = fmt.Appendf(names, "%s\t%v\n", name, snapshots.Untrusted(r.Names[name]))
					}
					if err := env.writeFile(capture, c.String("names"), names); err != nil {
						return err
					}
				}
				if err := env.writeFile(capture, c.String("output"), archive); err != nil {
					return err
				}
				text := fmt.Sprintf("%s replaced, %s left out", wording.Count(len(r.Names), "name"), wording.Count(r.LeftOut, "field"))
				if r.Stores > 0 {
					text += "; of " + wording.Count(r.Stores, "database") + ", only the documents are there"
				}
				env.complain("%s", text)
				return nil
			})
		},
	}
}

func minimizeCommand(env *Environment) *cli.Command {
	return &cli.Command{
		Name:      "minimize",
		Usage:     "print the smallest part of a capture that still gives a finding",
		ArgsUsage: "SNAPSHOT",
		Description: `Removes names and texts as redact does, and then everything without which the finding stays. The result is a text with small files
(txtar). Paste it into an issue, or put it into rules/testdata/RULE.`,
		Flags: []cli.Flag{
			&cli.StringFlag{Name: "keep", Usage: "the `FINDING` that has to stay: a rule, a fingerprint, or " + redact.Verdict, Value: redact.Verdict},
			&cli.StringFlag{Name: "output", Aliases: []string{"o"}, Usage: "write to `FILE` (default: standard output)"},
		},
		Action: func(c *cli.Context) error {
			return env.redacted(c, nil, func(capture reading.Capture, r *redact.Capture) error {
				small, err := r.Minimize(c.String("keep"))
				if err != nil {
					return usagef("--keep: %s", err)
				}
				return env.writeFile(capture, c.String("output"), small)
			})
		},
	}
}

// redacted redacts the one capture that an argument names, and does something with it.
func (env *Environment) redacted(c *cli.Context, keep []string, do func(reading.Capture, *redact.Capture) error) error {
	arguments, err := captureArguments(c, 1)
	if err != nil {
		return err
	}
	return env.withCapture(c, arguments[0], func(capture reading.Capture, _ *snapshots.Snapshot) (exitCode, error) {
		r, err := redact.New(capture, Name+" "+Version, keep...)
		if err != nil {
			return clean, &exit{code: unreadable, message: fmt.Sprintf("%s: nothing was written: %s", shown(capture.Name), err)}
		}
		return clean, do(capture, r)
	})
}

// writeFile writes a whole file that only the user can read, or standard output if it has no name.
func (env *Environment) writeFile(capture reading.Capture, name string, text []byte) error {
	if name == "" {
		return write(env.Stdout, text)
	}
	capture.Path = directoryOf(capture)
	if err := apart([]reading.Capture{capture}, name); err != nil {
		return err
	}
	if err := committed.WriteTo(name, text, 0o600); err != nil {
		return fmt.Errorf("%s: %w", shown(name), committed.Reason(err))
	}
	return nil
}
