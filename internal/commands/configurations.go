package commands

import (
	"cmp"
	"os"
	"path/filepath"
	"strconv"
	"strings"
	"time"

	"github.com/urfave/cli/v2"

	"restate-lint/analyze"
	"restate-lint/golden/config"
	"restate-lint/snapshots/load"
	"restate-lint/snapshots/text"
)

// withConfig adds the flags that choose a configuration to others.
func withConfig(flags ...cli.Flag) []cli.Flag {
	return append(flags,
		&cli.StringFlag{Name: "config", Usage: "use the configuration `FILE` for all captures, instead of the nearest " + config.FileName + "; see \"config --help\""},
		toggle("no-config", "use no configuration. Captures that you do not trust can contain one that hides findings"),
	)
}

// A configuration is what applies to a capture.
type configuration struct {
	file    *config.File     // the zero value for none
	profile *analyze.Profile // nil for none
	origin  string           // why it is this file
	// brought is true if the file lies in the directory of the capture itself: somebody else may have written it.
	brought bool
}

// configurations has the configuration of each capture, and the day by which their entries expire. Captures with the same file share it.
func (c *call) configurations(captures []load.Capture) (all []*configuration, today string, err error) {
	given := c.String("config")
	if c.IsSet("config") && c.Bool("no-config") {
		return nil, "", usagef("choose one of --config and --no-config")
	} else if c.IsSet("config") && given == "" {
		return nil, "", usagef("--config: the empty text is not the name of a file")
	}
	files := map[string]*config.File{"": {}}
	for _, capture := range captures {
		path, origin, err := c.configurationFile(capture)
		if err != nil {
			return nil, "", usagef("%v", err)
		}
		if _, known := files[path]; !known {
			if files[path], err = config.Read(path, cmp.Or(given, shortPath(path))); err != nil {
				return nil, "", usagef("%s", err.Error()) // a line for each problem
			}
		}
		profile, err := c.profile(files[path])
		if err != nil {
			return nil, "", err
		}
		brought := given == "" && capture.Path != "" && path == filepath.Join(capture.Path, config.FileName)
		all = append(all, &configuration{files[path], profile, origin, brought})
	}
	today, err = c.today()
	return all, today, err
}

// configurationFile finds the one file that applies to a capture, and says why it does. The path is empty for none.
func (c *call) configurationFile(capture load.Capture) (path, origin string, err error) {
	switch dir := capture.Path; {
	case c.Bool("no-config"):
		return "", "--no-config", nil
	case c.IsSet("config"):
		return c.String("config"), "--config", nil
	case dir != "":
		if !isDir(dir) {
			dir = filepath.Dir(dir)
		}
		if path, err := config.Find(dir); path != "" || err != nil {
			return path, "found from the capture upwards", err
		}
	}
	if path, err = config.Find("."); path == "" {
		return "", "none found", err
	}
	return path, "found from the working directory upwards", nil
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
func (c *call) today() (string, error) {
	now := time.Now()
	content := strings.TrimSpace(c.Getenv("SOURCE_DATE_EPOCH"))
	if seconds, err := strconv.ParseUint(content, 10, 37); err == nil { // so that years have four digits
		now = time.Unix(int64(seconds), 0)
	} else if content != "" {
		return "", usagef("SOURCE_DATE_EPOCH: %q is not a number of seconds since 1970", text.Untrusted(content))
	}
	return now.UTC().Format(time.DateOnly), nil
}
