package commands

import (
	"cmp"
	"errors"
	"io/fs"
	"math"
	"os"
	"path/filepath"
	"slices"
	"strconv"
	"strings"
	"time"

	"github.com/urfave/cli/v2"

	"restate-lint/analyze/config"
	"restate-lint/analyze/format"
	"restate-lint/snapshots"
	"restate-lint/snapshots/reading"
)

func configCommand(env *Environment) *cli.Command {
	return &cli.Command{
		Name:        "config",
		Usage:       "write a configuration file, show which one applies, or print its schema for editors",
		Subcommands: []*cli.Command{configInitCommand(env), configShowCommand(env), configSchemaCommand(env)},
		Description: `A configuration is a YAML file called ` + config.FileName + `. It can change the severity and the options of rules, switch rules off,
define profiles, and suppress findings, each with a reason. "config init" writes one with examples.

Only one file applies to a capture: the first in the capture's directory or above it, or else in the working directory or above
it. --config FILE applies FILE to all captures. Use --no-config for captures that you do not trust: they can contain a
configuration that hides findings. Profiles do not change goldens.

A suppression names rules (nodeset-*), entities (log/*/segment/*/node/N4) and, if you like, captures. The entity of a finding is
the part of its fingerprint after the @; ** matches any number of steps. Suppressed findings stay in the report, marked, and do not
count. They count again after the last day of the suppression. "check" tells you about expired suppressions, and about those that
match nothing. Days are in UTC. SOURCE_DATE_EPOCH sets today, if you need that.

Your severity replaces the rule's usual one. Findings that the rule reports as milder stay milder. --rule runs a rule even if it is
off.`,
	}
}

func configInitCommand(env *Environment) *cli.Command {
	return &cli.Command{
		Name:        "init",
		Usage:       "write a configuration with examples. It changes nothing yet",
		ArgsUsage:   "[FILE]",
		Description: `Writes ` + config.FileName + ` into the working directory, or FILE. An existing file is kept.`,
		Action: func(c *cli.Context) error {
			if c.Args().Len() > 1 {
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
			if err != nil {
				return err
			}
			return write(env.Stdout, []byte("wrote "+shown(name)+"\n"))
		},
	}
}

func configShowCommand(env *Environment) *cli.Command {
	return &cli.Command{
		Name:      "show",
		Usage:     "show which configuration applies, and what it changes",
		ArgsUsage: "[CAPTURE...]",
		Description: `Without a CAPTURE, it shows what applies to captures that have no configuration of their own. In brackets: the value without
the configuration.`,
		Flags: slices.Concat([]cli.Flag{
			choiceFlag("format", "how to print the answer", "text", "json"),
			&cli.BoolFlag{Name: "all", Usage: "show every severity and option, also those that are as usual"},
			profileFlag("show it with a profile: "),
		}, configFlags()),
		Action: func(c *cli.Context) error {
			captures := []reading.Capture{{}}
			code := clean
			if c.Args().Present() {
				arguments, err := captureArguments(c, math.MaxInt)
				if err != nil {
					return err
				}
				captures, _, code = env.searchCaptures(arguments)
			}
			shown, err := env.effective(c, captures)
			if err != nil {
				return err
			}
			var texts []string
			for _, e := range shown {
				texts = append(texts, e.Text())
			}
			if c.String("format") == "json" {
				err = format.EncodeJSON(env.Stdout, map[string]any{"configurations": shown})
			} else {
				err = write(env.Stdout, []byte(strings.Join(texts, "\n")))
			}
			if err != nil {
				return err
			}
			return exitWith(code)
		},
	}
}

// effective describes every configuration that applies to some capture, in the order of the first of them.
func (env *Environment) effective(c *cli.Context, captures []reading.Capture) ([]*config.Effective, error) {
	configurations, err := configurationsOf(c)
	if err != nil {
		return nil, err
	}
	today, err := env.today()
	if err != nil {
		return nil, err
	}
	from := ""
	if c.IsSet("profile") {
		from = "--profile"
	}
	shown := []*config.Effective{}
	for _, capture := range captures {
		file, origin, err := configurations.of(capture)
		if err != nil {
			return nil, err
		}
		profile, err := profileOf(c, file)
		if err != nil {
			return nil, err
		}
		e := config.NewEffective(file, profile, from, today, c.Bool("all"))
		e.Origin = origin
		if i := slices.IndexFunc(shown, func(other *config.Effective) bool { return other.File == e.File && other.Origin == e.Origin }); i >= 0 {
			e = shown[i]
		} else {
			shown = append(shown, e)
		}
		if capture.Name != "" {
			e.Captures = append(e.Captures, capture.Name)
		}
	}
	return shown, nil
}

func configSchemaCommand(env *Environment) *cli.Command {
	return &cli.Command{
		Name:  "schema",
		Usage: "print the JSON Schema of the configuration, for editors",
		Description: `Many editors use it if the configuration starts with a line such as

  # yaml-language-server: $schema=restate-lint.schema.json`,
		Action: func(*cli.Context) error { return write(env.Stdout, config.Schema()) },
	}
}

func configFlags() []cli.Flag {
	return []cli.Flag{
		&cli.StringFlag{Name: "config", Usage: "use the configuration `FILE` for all captures, instead of each " + config.FileName},
		&cli.BoolFlag{Name: "no-config", Usage: "use no configuration. Captures that you do not trust can contain one that hides findings"},
	}
}

// configHelp says in the help of a command which configuration applies.
const configHelp = `The configuration is the FILE of --config, or else the first ` + config.FileName + ` in the capture's directory or above it, or else
in the working directory or above it. See "config --help".`

// configurations find the one configuration that applies to a capture.
type configurations struct {
	none bool
	// given applies to all; nil without --config.
	given *config.File
	// byPath are those that were found and read.
	byPath map[string]*config.File
}

// configurationsOf reads the configFlags of a command.
func configurationsOf(c *cli.Context) (*configurations, error) {
	s := &configurations{none: c.Bool("no-config"), byPath: make(map[string]*config.File)}
	switch path := c.String("config"); {
	case !c.IsSet("config"):
	case s.none:
		return nil, usagef("choose one of --config and --no-config")
	case path == "":
		return nil, usagef("--config: the empty text is not the name of a file")
	default:
		file, err := config.Read(path, path)
		if err != nil {
			return nil, usagef("%v", err)
		}
		s.given = file
	}
	return s, nil
}

// of is the configuration that applies to a capture, nil for none, and why it applies.
func (s *configurations) of(capture reading.Capture) (file *config.File, origin string, err error) {
	if s.none {
		return nil, "--no-config", nil
	}
	if s.given != nil {
		return s.given, "--config", nil
	}
	if capture.Path != "" {
		dir := capture.Path
		if info, err := os.Stat(dir); err != nil || !info.IsDir() {
			dir = filepath.Dir(dir)
		}
		if file, err := s.from(dir); file != nil || err != nil {
			return file, "found from the capture upwards", err
		}
	}
	file, err = s.from(".")
	if file == nil {
		return nil, "none found", err
	}
	return file, "found from the working directory upwards", err
}

// brought reports whether a configuration lies in the directory of the capture itself: somebody else may have written it.
func (s *configurations) brought(file *config.File, capture reading.Capture) bool {
	return capture.Path != "" && file != nil && s.byPath[filepath.Join(capture.Path, config.FileName)] == file
}

func (s *configurations) from(dir string) (*config.File, error) {
	path, err := config.Find(dir)
	if err != nil {
		return nil, usagef("%s", format.Clean(err.Error()))
	}
	if path == "" || s.byPath[path] != nil {
		return s.byPath[path], nil
	}
	file, err := config.Read(path, shortPath(path))
	if err != nil {
		return nil, usagef("%v", err)
	}
	s.byPath[path] = file
	return file, nil
}

// shortPath is a path as somebody in the working directory would write it.
func shortPath(path string) string {
	dir, _ := os.Getwd()
	if short, err := filepath.Rel(dir, path); err == nil && filepath.IsLocal(short) {
		return short
	}
	return path
}

// today is the day by which things expire: that of SOURCE_DATE_EPOCH, as in reproducible builds, or of the clock.
func (env *Environment) today() (string, error) {
	now := time.Now()
	text := strings.TrimSpace(env.Getenv("SOURCE_DATE_EPOCH"))
	if seconds, err := strconv.ParseUint(text, 10, 37); err == nil { // so that years have four digits
		now = time.Unix(int64(seconds), 0)
	} else if text != "" {
		return "", usagef("SOURCE_DATE_EPOCH: %q is not a number of seconds since 1970", snapshots.Untrusted(text))
	}
	return now.UTC().Format(time.DateOnly), nil
}
