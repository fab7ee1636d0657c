package commands

import (
	"fmt"
	"maps"
	"os"
	"slices"
	"strings"

	"github.com/urfave/cli/v2"

	"restate-lint/golden/safefile"
	"restate-lint/internal/redact"
	"restate-lint/snapshots/text"
	"restate-lint/snapshots/wording"
)

func redactCommand() command {
	return command{name: "redact", arguments: "CAPTURE", run: share, flags: []cli.Flag{
		&cli.StringFlag{Name: "output", Aliases: []string{"o"}, Usage: "write to `FILE`, a tar archive (default: standard output)"},
		&cli.StringFlag{Name: "keep", Usage: "leave some names as they are: `KINDS` are " + redact.Nodes + ", " + redact.Services + ", or both with a comma"},
		&cli.StringFlag{Name: "names", Usage: "write to `FILE` what each name was. Do not share it"},
	}}
}

func share(c *call) error {
	keep, kinds := strings.FieldsFunc(c.String("keep"), func(r rune) bool { return r == ',' }), []string{redact.Nodes, redact.Services}
	for _, kind := range keep {
		if !slices.Contains(kinds, kind) {
			return notOneOf("--keep: unknown value", kind, kinds)
		}
	}
	output, namesFile := c.String("output"), c.String("names")
	if output == "" && isTerminal(c.Stdout) {
		return usagef("redact writes an archive: --output shared.tar")
	} else if namesFile != "" && resolved(namesFile) == resolved(output) {
		return usagef("--names and --output are the same file: the names must not be shared")
	}
	r, err := redacted(c, keep...)
	if err != nil {
		return err
	}
	archive, err := redact.Archive(r.Files)
	if err == nil && namesFile != "" {
		var names []byte
		for _, name := range slices.Sorted(maps.Keys(r.Names)) {
			names = fmt.Appendf(names, "%s\t%v\n", name, text.Untrusted(r.Names[name]))
		}
		err = writePrivate(c, namesFile, names)
	}
	if err == nil {
		err = writePrivate(c, output, archive)
	}
	if err != nil {
		return err
	}
	text := fmt.Sprintf("%s replaced, %s left out", wording.Count(len(r.Names), "name"), wording.Count(r.LeftOut, "field"))
	if r.Stores > 0 {
		text += "; of " + wording.Count(r.Stores, "database") + ", only the documents are there"
	}
	c.printError("%s", text)
	return nil
}

func minimizeCommand() command {
	return command{name: "minimize", arguments: "CAPTURE", run: minimize, flags: []cli.Flag{
		&cli.StringFlag{Name: "keep", Usage: "the `FINDING` that has to stay: a rule, a fingerprint, or " + redact.Verdict, Value: redact.Verdict},
		&cli.StringFlag{Name: "output", Aliases: []string{"o"}, Usage: "write to `FILE` (default: standard output)"},
	}}
}

func minimize(c *call) error {
	r, err := redacted(c)
	if err != nil {
		return err
	}
	small, err := r.Minimize(c.String("keep"))
	if err != nil {
		return usagef("--keep: %s", err.Error())
	}
	return writePrivate(c, c.String("output"), small)
}

// redacted redacts the one capture that the argument names.
func redacted(c *call, keep ...string) (*redact.Capture, error) {
	if _, err := c.readOnly(); err != nil {
		return nil, err
	}
	r, err := redact.New(c.inputs[0], Name+" "+Version, keep...)
	if err != nil {
		return nil, fmt.Errorf("%s: nothing was written: %w", shown(c.inputs[0].Name), err)
	}
	return r, nil
}

// writePrivate writes a whole file that only the user can read, or standard output if it has no name.
func writePrivate(c *call, name string, text []byte) error {
	if name == "" {
		c.print(string(text))
		return nil
	} else if err := checkOutsideCaptureDir(c.inputs[0], name); err != nil {
		return err
	}
	if before, err := os.Stat(name); err == nil && before.Mode().IsRegular() { // it would keep its permissions
		if err := os.Chmod(name, before.Mode().Perm()&0o700); err != nil {
			return fileError(name, err)
		}
	}
	return fileError(name, safefile.WriteTo(name, text, 0o600))
}
