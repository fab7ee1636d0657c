package commands

import (
	"cmp"
	"errors"
	"io/fs"
	"os"
	"slices"

	"restate-lint/analyze/format"
	"restate-lint/golden/config"
	"restate-lint/snapshots/load"
	"restate-lint/snapshots/wording"
)

func configCommand() commandSpec {
	return commandSpec{name: "config", subcommands: []commandSpec{
		{name: "init", argsUsage: "[FILE]", run: runConfigInit},
		{name: "show", argsUsage: "[CAPTURE...]", run: runConfigShow, flags: withConfigFlags(
			newEnumFlag("format", "how to print the answer", "text", "json"),
			boolFlag("all", "show every severity and option, also those that are as usual"),
			profileFlag("show it with a profile: "),
		)},
		{name: "schema", run: func(c *invocation) error {
			c.print(string(config.Schema()))
			return nil
		}},
	}}
}

func runConfigInit(c *invocation) error {
	if c.NArg() > 1 {
		return usageErrorf("config init takes one FILE; unexpected %q", c.Args().Get(1))
	}
	name := cmp.Or(c.Args().First(), config.FileName)
	file, err := os.OpenFile(name, os.O_WRONLY|os.O_CREATE|os.O_EXCL, 0o666) //nolint:gosec // not secret; the umask applies
	if errors.Is(err, fs.ErrExist) {
		return usageErrorf("%s exists already; \"%s config show\" says what it changes", displayName(name), Name)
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
	configurations, today, err := c.resolveConfigs(c.inputs)
	if err != nil {
		return err
	}
	from := ""
	if c.IsSet("profile") {
		from = "--profile"
	}
	all := []*config.EffectiveConfig{}
	for i, cfg := range configurations {
		e := config.NewEffectiveConfig(cfg.file, cfg.profile, from, today, c.Bool("all"))
		e.Origin = cfg.origin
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
	if c.String("format") == "json" {
		return format.EncodeJSON(c.stdout, map[string]any{"configurations": all})
	}
	c.print(wording.Join(all, "\n"))
	return nil
}
