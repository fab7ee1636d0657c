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

func configCommand() command {
	return command{name: "config", below: []command{
		{name: "init", arguments: "[FILE]", run: initConfig},
		{name: "show", arguments: "[CAPTURE...]", run: showConfig, flags: withConfig(
			choiceFlag("format", "how to print the answer", "text", "json"),
			toggle("all", "show every severity and option, also those that are as usual"),
			profileFlag("show it with a profile: "),
		)},
		{name: "schema", run: func(c *call) error {
			c.print(string(config.Schema()))
			return nil
		}},
	}}
}

func initConfig(c *call) error {
	if c.NArg() > 1 {
		return usagef("config init takes one FILE; unexpected %q", c.Args().Get(1))
	}
	name := cmp.Or(c.Args().First(), config.FileName)
	file, err := os.OpenFile(name, os.O_WRONLY|os.O_CREATE|os.O_EXCL, 0o666) //nolint:gosec // as the umask wants it; it is no secret
	if errors.Is(err, fs.ErrExist) {
		return usagef("%s exists already; \"%s config show\" says what it changes", shown(name), Name)
	}
	if err == nil {
		_, err = file.Write(config.Starter)
		err = errors.Join(err, file.Close())
	}
	if err == nil {
		c.print("wrote " + shown(name) + "\n")
	}
	return err
}

// showConfig describes every configuration that applies to some capture, in the order of the first of them.
func showConfig(c *call) error {
	if !c.Args().Present() {
		c.inputs = []load.Capture{{}}
	} else if _, err := c.findAll(); err != nil {
		return err
	}
	configurations, today, err := c.configurations(c.inputs)
	if err != nil {
		return err
	}
	from := ""
	if c.IsSet("profile") {
		from = "--profile"
	}
	all := []*config.Effective{}
	for i, applies := range configurations {
		e := config.NewEffective(applies.file, applies.profile, from, today, c.Bool("all"))
		e.Origin = applies.origin
		if k := slices.IndexFunc(all, func(other *config.Effective) bool { return other.File == e.File && other.Origin == e.Origin }); k >= 0 {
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
	c.print(wording.Joined(all, "\n"))
	return nil
}
