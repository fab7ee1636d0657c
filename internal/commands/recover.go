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

	"github.com/hashicorp/go-multierror"
	"github.com/urfave/cli/v2"

	"restate-lint/analyze/format"
	"restate-lint/analyze/recovery"
	"restate-lint/internal/safefile"
	"restate-lint/internal/wording"
	"restate-lint/snapshots"
	"restate-lint/snapshots/load"
)

func recoverCommand() commandSpec {
	return commandSpec{name: "recover", argsUsage: "CAPTURE", run: runRecover, flags: []cli.Flag{
		newListFlag("lost", "the disks of the nodes `NODE,...` are permanently lost"),
		boolFlag("new-store", "the external metadata store (etcd or a bucket) is also lost: treat its copy as a backup"),
		&cli.StringFlag{Name: "verify", Usage: "compare the recovered cluster with the plan in `DIR`, which --output wrote"},
		newFormatFlag(textAnd("json")),
		outputDirFlag("write the plan and the files that its steps need to `DIR`, which must not exist"),
		quietFlag(),
		colorFlag(),
	}}
}

func runRecover(c *invocation) error {
	dir := c.String("output")
	if c.IsSet("verify") && (c.IsSet("lost") || c.IsSet("new-store") || c.IsSet("output")) {
		return usageErrorf("--verify cannot be combined with --lost, --new-store or --output: the saved plan already contains them")
	} else if format.Sanitize(dir) != dir {
		return usageErrorf("--output: the directory name appears in commands, so it must not contain unprintable characters")
	}
	lost, err := parseNodeSelectors("--lost", c.StringSlice("lost"))
	if err != nil {
		return err
	}
	s, err := c.loadSoleCapture()
	if err != nil {
		return err
	} else if c.IsSet("verify") {
		return verifyRecovery(c, s, c.String("verify"))
	}
	request := recovery.Request{Lost: lost, NewStore: c.Bool("new-store"), Dir: wording.ShellQuotePath(cmp.Or(dir, "plan"))}
	if dir == "" {
		request.WriteCommand = "restate-lint recover "
		if len(lost) > 0 {
			request.WriteCommand += "--lost=" + wording.ShellQuote(strings.Join(lost, ",")) + " "
		}
		if request.NewStore {
			request.WriteCommand += "--new-store "
		}
		request.WriteCommand += "--output plan " + quoteArguments(c.Args().Slice())
	}
	plan, err := recovery.NewPlan(Version, s, c.inputs[0].FS, request)
	if err != nil {
		return analysisError(s, "--lost", err)
	}
	if dir != "" && len(plan.Files) > 0 {
		if err := writePlan(c.inputs[0], dir, plan); err != nil {
			return err
		}
	}
	return c.writeAnswer(format.RecoveryPlan(plan))
}

// maxPlanBytes limits the size of a saved recovery plan. A plan for 65,536 partitions takes about
// 10 MB.
const maxPlanBytes = 64 << 20

// verifyRecovery compares the captured cluster with the recovery plan saved in dir.
func verifyRecovery(c *invocation, s *snapshots.Snapshot, dir string) error {
	text, err := readBoundedFile(filepath.Join(dir, recovery.PlanFile), maxPlanBytes)
	if err != nil {
		return usageErrorf("--verify: %v", fileError(dir, err))
	}
	result, err := recovery.Verify(Version, s, text)
	if errors.Is(err, recovery.ErrPlanMismatch) {
		return usageErrorf("--verify: %s %v", displayName(dir), err)
	} else if err != nil {
		return analysisError(s, "--verify", err)
	}
	c.raiseExitCodeIf(!result.Complete, exitFindings)
	return c.writeAnswer(format.RecoveryOutcome(result))
}

// writePlan creates dir, which must not exist, and writes the recovery plan and the files that its
// steps need into it.
func writePlan(capture load.Capture, dir string, plan *recovery.Plan) error {
	var saved bytes.Buffer
	if err := cmp.Or(checkOutsideCaptures([]load.Capture{capture}, dir), format.EncodeJSON(&saved, plan)); err != nil {
		return err
	}
	plan.Files[recovery.PlanFile], plan.Files["plan.txt"] = saved.Bytes(), []byte(format.TextOptions{}.Render(format.RecoveryPlan(plan)))
	if pathExists(filepath.Join(filepath.Dir(dir), "CURRENT")) {
		return usageErrorf("--output: %s is inside a database directory", displayName(dir))
	} else if err := os.Mkdir(dir, 0o700); errors.Is(err, fs.ErrExist) {
		return fmt.Errorf("%s: already exists. Remove it, or choose another directory", displayName(dir))
	} else if err != nil {
		return fileError(dir, err)
	}
	var errs *multierror.Error
	for _, name := range slices.Sorted(maps.Keys(plan.Files)) {
		path := filepath.Join(dir, name)
		errs = multierror.Append(errs, fileError(path, safefile.WritePath(path, plan.Files[name], 0o600)))
	}
	return errs.ErrorOrNil()
}
