package commands

import (
	"cmp"
	"errors"
	"io/fs"
	"os"
	"slices"

	"github.com/urfave/cli/v2"

	"restate-lint/internal/commands/format"
	"restate-lint/internal/wording"
	"restate-lint/rules/config"
	"restate-lint/snapshots/load"
	"restate-lint/snapshots/text/escape"
)

func configCommand() commandSpec {
	showFlags := formatFlags(textAnd("json"),
		boolFlag("all", "show every severity and option, also those that are as usual"),
	)
	return commandSpec{name: "config", subcommands: []commandSpec{
		{name: "init", run: runConfigInit, flags: []cli.Flag{
			outputFileFlag("write the configuration to `FILE` (default: " + config.FileName + ")"),
		}},
		{name: "show", argsUsage: "[CAPTURE...]", run: runConfigShow, flags: withConfigFlags(showFlags...)},
		{name: "schema", run: func(call *invocation) error {
			call.print(string(config.Schema()))
			return nil
		}},
	}}
}

func runConfigInit(call *invocation) error {
	name := cmp.Or(call.String("output"), config.FileName)
	if name == "-" {
		call.print(string(config.StarterFile))
		return nil
	}
	const createNew = os.O_WRONLY | os.O_CREATE | os.O_EXCL
	file, err := os.OpenFile(name, createNew, 0o666) //nolint:gosec // not secret; the umask applies
	if errors.Is(err, fs.ErrExist) {
		return usageErrorf("%s already exists; \"%s config show\" lists its overrides", displayName(name), Name)
	}
	if err != nil {
		return err
	}
	_, writeErr := file.Write(config.StarterFile)
	if err := errors.Join(writeErr, file.Close()); err != nil {
		return err
	}
	call.print("wrote " + displayName(name) + "\n")
	return nil
}

// runConfigShow prints each effective configuration once, with the captures that it applies to,
// ordered by first use.
func runConfigShow(call *invocation) error {
	if !call.Args().Present() {
		call.inputs = []load.CaptureRef{{}} // has the configuration of the working directory
	} else if err := call.findArgumentCaptures(); err != nil {
		return err
	}
	configurations, err := call.resolveConfigs(call.inputs)
	if err != nil {
		return err
	}
	all := effectiveConfigs(call, configurations)
	if err := call.openOutputs(format.Options{}); err != nil {
		return err
	}
	for _, o := range call.outputs {
		if o.format.Name == "json" {
			call.reportIOError(escape.EncodeJSON(o.writer, map[string]any{"configurations": all}))
		} else {
			o.writer.print(wording.Join(all, "\n"))
		}
	}
	return nil
}

// effectiveConfigs groups call.inputs by their configurations, which are in the same order.
func effectiveConfigs(call *invocation, configurations []*resolvedConfig) []*config.EffectiveConfig {
	all := []*config.EffectiveConfig{}
	for i, cfg := range configurations {
		effective := config.NewEffectiveConfig(cfg.File, config.Today(), call.Bool("all"))
		effective.Origin = cfg.Origin
		isSame := func(other *config.EffectiveConfig) bool {
			return other.File == effective.File && other.Origin == effective.Origin
		}
		if k := slices.IndexFunc(all, isSame); k >= 0 {
			effective = all[k]
		} else {
			all = append(all, effective)
		}
		if name := call.inputs[i].Name; name != "" {
			effective.Captures = append(effective.Captures, name)
		}
	}
	return all
}
