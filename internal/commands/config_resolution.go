package commands

import (
	"cmp"
	"os"
	"path/filepath"

	"github.com/hashicorp/go-multierror"
	"github.com/urfave/cli/v2"

	"restate-lint/analyze"
	"restate-lint/rules/config"
	"restate-lint/snapshots/load"
)

// withConfigFlags appends --config and --no-config to flags.
func withConfigFlags(flags ...cli.Flag) []cli.Flag {
	return append(flags,
		&cli.StringFlag{
			Name:  "config",
			Usage: "use the configuration `FILE` for all captures, instead of the nearest " + config.FileName + "; see \"config --help\"",
		},
		boolFlag("no-config", "ignore configuration files; an untrusted capture can contain a file that hides findings"),
	)
}

// A resolvedConfig is the configuration file and profile that apply to a capture.
type resolvedConfig struct {
	file    *config.File     // the zero File if no file applies
	profile *analyze.Profile // nil if no profile applies
	origin  string           // how the file was selected, for "config show"
	// bundledWithCapture is true if the file is in the capture's own directory, and so may come
	// from an untrusted party.
	bundledWithCapture bool
}

// resolveConfigs returns the configuration of each capture, in order. Captures that use the same
// file share one *config.File.
func (c *invocation) resolveConfigs(captures []load.Capture) (all []*resolvedConfig, err error) {
	explicitPath := c.String("config")
	if c.IsSet("config") && c.Bool("no-config") {
		return nil, usageErrorf("--config and --no-config cannot be combined")
	} else if c.IsSet("config") && explicitPath == "" {
		return nil, usageErrorf("--config: the file name is empty")
	}
	var errs *multierror.Error
	files := map[string]*config.File{"": {}} // nil for an invalid file
	for _, capture := range captures {
		path, origin, err := c.findConfigFile(capture)
		if err != nil {
			errs = multierror.Append(errs, usageErrorf("%v", err))
			continue
		}
		if _, known := files[path]; !known {
			if files[path], err = config.Read(path, cmp.Or(explicitPath, relativeToWorkingDir(path))); err != nil {
				// one line per problem
				errs = multierror.Append(errs, usageErrorf("%s", err.Error()))
			}
		}
		if files[path] == nil {
			continue
		}
		profile, err := c.selectedProfile(files[path])
		errs = multierror.Append(errs, err)
		bundled := explicitPath == "" && capture.Path != "" && capture.Parts == nil &&
			path == filepath.Join(capture.Path, config.FileName)
		all = append(all, &resolvedConfig{files[path], profile, origin, bundled})
	}
	return all, errs.ErrorOrNil()
}

// findConfigFile returns the path of the configuration file for a capture, or "" if there is none,
// and a description of how the file was selected.
func (c *invocation) findConfigFile(capture load.Capture) (path, origin string, err error) {
	switch {
	case c.Bool("no-config"):
		return "", "--no-config", nil
	case c.IsSet("config"):
		return c.String("config"), "--config", nil
	}
	switch path, nearCapture, err := config.FindForCapture(capture.Path); {
	case path == "":
		return "", "none found", err
	case nearCapture:
		return path, "nearest to the capture", nil
	default:
		return path, "nearest to the working directory", nil
	}
}

// relativeToWorkingDir returns path relative to the working directory if it is below that
// directory, and unchanged otherwise.
func relativeToWorkingDir(path string) string {
	dir, _ := os.Getwd()
	if short, err := filepath.Rel(dir, path); err == nil && filepath.IsLocal(short) {
		return short
	}
	return path
}
