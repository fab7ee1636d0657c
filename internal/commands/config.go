package commands

import (
	"cmp"
	"errors"
	"io/fs"
	"os"
	"slices"

	"github.com/urfave/cli/v2"

	"restate-lint/analyze/format"
	"restate-lint/internal/wording"
	"restate-lint/rules/config"
	"restate-lint/snapshots/load"
	"restate-lint/snapshots/text/escape"
)

func configCommand() commandSpec {
	return commandSpec{name: "config", subcommands: []commandSpec{
		{name: "init", run: runConfigInit, flags: []cli.Flag{
			outputFileFlag("write the configuration to `FILE` (default: " + config.FileName + ")"),
		}},
		{name: "show", argsUsage: "[CAPTURE...]", run: runConfigShow, flags: withConfigFlags(formatFlags(textAnd("json"),
			boolFlag("all", "show every severity and option, also those that are as usual"),
			profileFlag("show it with a profile: "),
		)...)},
		{name: "schema", run: func(c *invocation) error {
			c.print(string(config.Schema()))
			return nil
		}},
	}}
}

func runConfigInit(c *invocation) error {
	name := cmp.Or(c.String("output"), config.FileName)
	if name == "-" {
		c.print(string(config.StarterFile))
		return nil
	}
	file, err := os.OpenFile(name, os.O_WRONLY|os.O_CREATE|os.O_EXCL, 0o666) //nolint:gosec // not secret; the umask applies
	if errors.Is(err, fs.ErrExist) {
		return usageErrorf("%s already exists; \"%s config show\" lists its overrides", displayName(name), Name)
	}
	if err == nil {
		_, err = file.Write(config.StarterFile)
		err = errors.Join(err, file.Close())
	}
	if err == nil {
		c.print("wrote " + displayName(name) + "\n")
	}
	return err
}

// runConfigShow prints each effective configuration once, with the captures that it applies to,
// ordered by first use.
func runConfigShow(c *invocation) error {
	if !c.Args().Present() {
		c.inputs = []load.Capture{{}}
	} else if _, err := c.findArgumentCaptures(); err != nil {
		return err
	}
	configurations, err := c.resolveConfigs(c.inputs)
	if err != nil {
		return err
	}
	from := ""
	if c.IsSet("profile") {
		from = "--profile"
	}
	all := []*config.EffectiveConfig{}
	for i, cfg := range configurations {
		e := config.NewEffectiveConfig(cfg.File, cfg.profile, from, config.Today(), c.Bool("all"))
		e.Origin = cfg.Origin
		if k := slices.IndexFunc(all, func(other *config.EffectiveConfig) bool {
			return other.File == e.File && other.Origin == e.Origin
		}); k >= 0 {
			e = all[k]
		} else {
			all = append(all, e)
		}
		if name := c.inputs[i].Name; name != "" {
			e.Captures = append(e.Captures, name)
		}
	}
	if err := c.openOutputs(format.Options{}); err != nil {
		return err
	}
	for _, o := range c.outputs {
		if o.format.Name == "json" {
			c.reportIOError(escape.EncodeJSON(o.writer, map[string]any{"configurations": all}))
		} else {
			o.writer.print(wording.Join(all, "\n"))
		}
	}
	return nil
}
