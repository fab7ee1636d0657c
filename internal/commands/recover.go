package commands

import (
	"bytes"
	"cmp"
	"errors"
	"fmt"
	"io"
	"io/fs"
	"maps"
	"os"
	"path/filepath"
	"slices"
	"strings"

	"github.com/urfave/cli/v2"

	"restate-lint/analyze/format"
	"restate-lint/analyze/recovery"
	"restate-lint/internal/committed"
	"restate-lint/internal/wording"
	"restate-lint/snapshots"
	"restate-lint/snapshots/reading"
)

func recoverCommand(env *Environment) *cli.Command {
	return &cli.Command{
		Name:      "recover",
		Usage:     "plan how to recover a cluster that lost most of its disks for good",
		ArgsUsage: "SNAPSHOT",
		Description: `Copy what is left into one directory: the data directories of the nodes, and the snapshot repository as its folder snapshots.
If the metadata is in a bucket, add a copy of it; if it is in etcd, add what "etcdctl snapshot save" writes.
Name that directory here, and say with --lost which nodes are gone for good. Folders may have any name. Copies of running nodes and
backups count, too. If the other nodes are enough, the plan is to start them. If no disk is left at all, name the copy of the snapshot
repository alone.

A metadata store that lives is kept. If most metadata servers are gone, the plan makes a new store in a bucket or in etcd.

Nothing is done and nothing is changed: you do the steps. --output writes the files that they need. A NODE is an id or a
name.

Afterwards, --verify compares a capture of the cluster with the plan, and says what to tell the users of which partitions.`,
		Flags: []cli.Flag{
			choiceFlag("format", "how to print the plan", "text", "json"),
			&cli.StringSliceFlag{Name: "lost", Usage: "the `NODES` whose disks are gone for good"},
			&cli.BoolFlag{Name: "new-store", Usage: "etcd or the bucket with the metadata is gone, too: its copy is a backup"},
			&cli.StringFlag{Name: "output", Usage: "write the files for the steps to `DIR`, which must not exist"},
			&cli.StringFlag{Name: "verify", Usage: "compare the cluster with the plan in `DIR`, which --output wrote"},
			colourFlag(),
		},
		Action: func(c *cli.Context) error {
			arguments, err := captureArguments(c, 1)
			if err != nil {
				return err
			}
			if c.IsSet("verify") && (c.IsSet("lost") || c.IsSet("new-store") || c.IsSet("output")) {
				return usagef("--verify goes without --lost, --new-store and --output: the plan has them")
			}
			if dir := c.String("output"); format.Clean(dir) != dir {
				return usagef("--output: commands will name this directory: leave out what a terminal cannot show")
			}
			lost, err := nodeWords("--lost", c.StringSlice("lost"))
			if err != nil {
				return err
			}
			return env.withCapture(c, arguments[0], func(capture reading.Capture, s *snapshots.Snapshot) (exitCode, error) {
				if c.IsSet("verify") {
					return env.verify(c, s, c.String("verify"))
				}
				dir := c.String("output")
				request := recovery.Request{Lost: lost, NewStore: c.Bool("new-store"), Dir: wording.ShellPath(cmp.Or(dir, "plan"))}
				if dir == "" {
					request.Write = "restate-lint recover "
					if len(lost) > 0 {
						request.Write += "--lost=" + wording.ShellWord(strings.Join(lost, ",")) + " "
					}
					if request.NewStore {
						request.Write += "--new-store "
					}
					request.Write += "--output plan " + reading.Typed(arguments[0])
				}
				plan, err := recovery.NewPlan(Version, s, capture.FS, request)
				if errors.Is(err, recovery.ErrNoRecovery) {
					return clean, &exit{code: unreadable, message: s.Name.String() + ": " + format.Clean(err.Error())}
				} else if err != nil {
					return clean, missingEvidence(s, "--lost", err)
				}
				if dir != "" && len(plan.Files) > 0 {
					var text bytes.Buffer
					if err := format.EncodeJSON(&text, plan); err != nil {
						return clean, err
					}
					plan.Files[recovery.PlanFile] = bytes.Clone(text.Bytes())
					text.Reset()
					if err := (format.Text{}).Print(&text, format.Recovery(plan)); err != nil {
						return clean, err
					}
					plan.Files["plan.txt"] = text.Bytes()
					if err := env.writePlan(capture, dir, plan.Files); err != nil {
						return clean, err
					}
				}
				return clean, env.print(c, format.Recovery(plan))
			})
		},
	}
}

// mostPlan bounds a plan, in bytes. One for 65,536 partitions has some 10 MB.
const mostPlan = 64 << 20

// verify compares a cluster with the plan in a directory.
func (env *Environment) verify(c *cli.Context, s *snapshots.Snapshot, dir string) (exitCode, error) {
	file, err := os.Open(filepath.Join(dir, recovery.PlanFile))
	if err != nil {
		return clean, usagef("--verify: %s: %v", shown(dir), committed.Reason(err))
	}
	defer func() { _ = file.Close() }() // only read from
	text, err := io.ReadAll(io.LimitReader(file, mostPlan))
	if err != nil {
		return clean, fmt.Errorf("%s: %w", shown(dir), committed.Reason(err))
	}
	result, err := recovery.Verify(Version, s, text)
	if errors.Is(err, recovery.ErrOtherPlan) {
		return clean, usagef("--verify: %s %v", shown(dir), err)
	} else if err != nil {
		return clean, missingEvidence(s, "--verify", err)
	}
	verdict := clean
	if !result.Complete {
		verdict = found
	}
	return verdict, env.print(c, format.Recovered(result))
}

// writePlan writes the files that the steps of a plan need.
func (env *Environment) writePlan(capture reading.Capture, dir string, files map[string][]byte) error {
	capture.Path = directoryOf(capture)
	if err := apart([]reading.Capture{capture}, dir); err != nil {
		return err
	}
	if _, err := os.Stat(filepath.Join(filepath.Dir(dir), "CURRENT")); err == nil {
		return usagef("--output: %s is in a database", shown(dir))
	} else if err := os.Mkdir(dir, 0o700); errors.Is(err, fs.ErrExist) {
		return fmt.Errorf("%s: exists already. Remove it, or name another directory", shown(dir))
	} else if err != nil {
		return fmt.Errorf("%s: %w", shown(dir), committed.Reason(err))
	}
	root, err := os.OpenRoot(dir)
	for _, name := range slices.Sorted(maps.Keys(files)) {
		if err == nil {
			err = committed.Write(root, name, files[name], 0o600)
		}
	}
	if err != nil {
		return fmt.Errorf("%s: %w", shown(dir), committed.Reason(err))
	}
	return root.Close()
}
