package commands

import (
	"bytes"
	"cmp"
	"errors"
	"fmt"
	"io/fs"
	"maps"
	"os"
	"path/filepath"
	"slices"
	"strings"

	"github.com/urfave/cli/v2"

	"restate-lint/analyze/format"
	"restate-lint/analyze/recovery"
	"restate-lint/golden/safefile"
	"restate-lint/snapshots"
	"restate-lint/snapshots/load"
	"restate-lint/snapshots/wording"
)

func recoverCommand() command {
	return command{name: "recover", arguments: "CAPTURE", run: planRecovery, flags: []cli.Flag{
		choiceFlag("format", "how to print the plan", "text", "json"),
		&cli.StringSliceFlag{Name: "lost", Usage: "the `NODES` whose disks are gone for good"},
		toggle("new-store", "etcd or the bucket with the metadata is gone, too: its copy is a backup"),
		&cli.StringFlag{Name: "output", Usage: "write the files for the steps to `DIR`, which must not exist"},
		&cli.StringFlag{Name: "verify", Usage: "compare the cluster with the plan in `DIR`, which --output wrote"},
		colourFlag(),
	}}
}

func planRecovery(c *call) error {
	dir := c.String("output")
	if c.IsSet("verify") && (c.IsSet("lost") || c.IsSet("new-store") || c.IsSet("output")) {
		return usagef("--verify goes without --lost, --new-store and --output: the plan has them")
	} else if format.Clean(dir) != dir {
		return usagef("--output: commands will name this directory: leave out what a terminal cannot show")
	}
	lost, err := nodeWords("--lost", c.StringSlice("lost"))
	if err != nil {
		return err
	}
	s, err := c.readOnly()
	if err != nil {
		return err
	} else if c.IsSet("verify") {
		return verify(c, s, c.String("verify"))
	}
	request := recovery.Request{Lost: lost, NewStore: c.Bool("new-store"), Dir: wording.ShellPath(cmp.Or(dir, "plan"))}
	if dir == "" {
		request.Write = "restate-lint recover "
		if len(lost) > 0 {
			request.Write += "--lost=" + wording.ShellWord(strings.Join(lost, ",")) + " "
		}
		if request.NewStore {
			request.Write += "--new-store "
		}
		request.Write += "--output plan " + load.Typed(c.Args().First())
	}
	plan, err := recovery.NewPlan(Version, s, c.inputs[0].FS, request)
	if err != nil {
		return noAnswer(s, "--lost", err)
	}
	if dir != "" && len(plan.Files) > 0 {
		if err := writePlan(c.inputs[0], dir, plan); err != nil {
			return err
		}
	}
	return c.answer(format.Recovery(plan))
}

// mostPlan bounds a plan, in bytes. One for 65,536 partitions has some 10 MB.
const mostPlan = 64 << 20

// verify compares a cluster with the plan in a directory.
func verify(c *call, s *snapshots.Snapshot, dir string) error {
	text, err := readFile(filepath.Join(dir, recovery.PlanFile), mostPlan)
	if err != nil {
		return usagef("--verify: %v", fileError(dir, err))
	}
	result, err := recovery.Verify(Version, s, text)
	if errors.Is(err, recovery.ErrOtherPlan) {
		return usagef("--verify: %s %v", shown(dir), err)
	} else if err != nil {
		return noAnswer(s, "--verify", err)
	}
	c.noteIf(!result.Complete, found)
	return c.answer(format.Recovered(result))
}

// writePlan writes a plan, and the files that its steps need.
func writePlan(capture load.Capture, dir string, plan *recovery.Plan) error {
	var saved bytes.Buffer
	if err := cmp.Or(checkOutsideCaptureDir(capture, dir), format.EncodeJSON(&saved, plan)); err != nil {
		return err
	}
	plan.Files[recovery.PlanFile], plan.Files["plan.txt"] = saved.Bytes(), []byte(format.Text{}.Of(format.Recovery(plan)))
	if exists(filepath.Join(filepath.Dir(dir), "CURRENT")) {
		return usagef("--output: %s is in a database", shown(dir))
	} else if err := os.Mkdir(dir, 0o700); errors.Is(err, fs.ErrExist) {
		return fmt.Errorf("%s: exists already. Remove it, or name another directory", shown(dir))
	} else if err != nil {
		return fileError(dir, err)
	}
	for _, name := range slices.Sorted(maps.Keys(plan.Files)) {
		if err := safefile.WriteTo(filepath.Join(dir, name), plan.Files[name], 0o600); err != nil {
			return fileError(dir, err)
		}
	}
	return nil
}
