package commands

import (
	"bytes"
	"cmp"
	"errors"
	"fmt"
	"io"
	"os"
	"path/filepath"
	"slices"
	"strings"

	"github.com/urfave/cli/v2"

	"restate-lint/analyze"
	"restate-lint/analyze/format"
	"restate-lint/internal/committed"
	"restate-lint/snapshots/reading"
)

// A formatFlag knows the formats of its command, for completion.
type formatFlag struct {
	*cli.StringSliceFlag
	formats []format.Format
}

// formatFlags choose the formats of a report, and where it goes; see outputsOf.
func formatFlags(formats []format.Format) []cli.Flag {
	return []cli.Flag{
		formatFlag{formats: formats, StringSliceFlag: &cli.StringSliceFlag{
			Name:  "format",
			Usage: "print the report as `FORMAT[=FILE]`: " + strings.Join(formatNames(formats), ", ") + " (default: text); may be repeated",
		}},
		&cli.StringSliceFlag{Name: "output", Aliases: []string{"o"}, Usage: "write the report to `FILE`; without --format, its name says the format, as in report.html; may be repeated. -o json is --format json"},
	}
}

const formatHelp = `Only one format can go to standard output. Send the others to files: "--format text --format sarif=out.sarif". Nothing is ever
written into a capture.`

const answerHelp = `Only one format can go to standard output. Send the others to files: "--format text --format html=answer.html", or "-o answer.html".`

func formatNames(formats []format.Format) (names []string) {
	for _, f := range formats {
		names = append(names, f.Name)
	}
	return names
}

// An output is a format that was asked for, and where it goes.
type output struct {
	format format.Format
	file   string // empty for standard output
}

// outputsOf are the outputs that a command with formatFlags was asked for, among its formats.
func outputsOf(c *cli.Context, formats []format.Format) ([]output, error) {
	given, names := c.StringSlice("format"), formatNames(formats)
	explicit := len(given) > 0
	var files []string
	for _, to := range c.StringSlice("output") {
		bare := to != "-" && !strings.ContainsAny(to, `./\`)
		if slices.Contains(names, to) || bare && to != "" && !explicit { // "-o json", as with kubectl; a file has a dot or a slash
			given = append(given, to)
		} else if to != "" {
			files = append(files, to)
		}
	}
	to := "" // where formats go that name no file
	if i := slices.IndexFunc(given, func(word string) bool { return !strings.Contains(word, "=") }); i < 0 {
		for _, file := range files {
			given = append(given, formatOf(file)+"="+file)
		}
	} else if len(files) > 1 {
		return nil, usagef("%s cannot go to both %s and %s; name one file: --format %[1]s=FILE", given[i], files[0], files[1])
	} else if len(files) == 1 {
		to = files[0]
	}
	if len(given) == 0 {
		given = names[:1]
	}
	var outputs []output
	for _, word := range given {
		name, file, named := strings.Cut(word, "=")
		if !named {
			file = to
		}
		i := slices.Index(names, name)
		switch {
		case i < 0:
			return nil, notOneOf("format", name, names)
		case named && file == "":
			return nil, usagef("--format %s: the file name after = is missing", word)
		case file == "-":
			file = ""
		case file != "":
			file = filepath.Clean(file)
		}
		if k := slices.IndexFunc(outputs, func(o output) bool { return resolved(o.file) == resolved(file) }); k >= 0 {
			return nil, usagef("%s and %s cannot both go to %s; name a file: --format %[2]s=FILE",
				outputs[k].format.Name, name, cmp.Or(file, "standard output"))
		}
		outputs = append(outputs, output{formats[i], file})
	}
	return outputs, nil
}

// formatOf is the format that the name of a file says, or else the default.
func formatOf(file string) string {
	extension := strings.ToLower(strings.TrimPrefix(filepath.Ext(file), "."))
	if extension == "md" {
		return "markdown"
	} else if slices.Contains(formatNames(format.Formats()), extension) {
		return extension
	}
	return format.Formats()[0].Name
}

// rootOf is the absolute path of --root; empty without it.
func rootOf(c *cli.Context) (string, error) {
	root := c.String("root")
	if root == "" {
		return "", nil
	}
	if info, err := os.Stat(root); err != nil || !info.IsDir() {
		return "", usagef("--root: %s is not a directory", shown(root))
	}
	return filepath.Abs(root)
}

// locate says where other programs find the sources of a capture: below a root or else below their git repository, if they are in one.
func locate(result *analyze.Result, root string, capture reading.Capture) {
	if capture.Path == "" {
		return
	}
	dir := directoryOf(capture)
	for at := dir; root == "" && at != filepath.Dir(at); at = filepath.Dir(at) {
		if _, err := os.Stat(filepath.Join(at, ".git")); err == nil {
			root = at
		}
	}
	below, err := filepath.Rel(root, dir)
	if root != "" && err == nil && filepath.IsLocal(below) {
		result.Path = filepath.ToSlash(below)
	}
	if info, err := os.Stat(dir); err == nil && !info.IsDir() {
		result.Archive = cmp.Or(result.Path, filepath.Base(dir))
	}
}

// locateFailure does the same for what could not be checked, if it exists.
func locateFailure(failure analyze.Failure, root, path string) analyze.Failure {
	var located analyze.Result
	if _, err := os.Stat(path); err == nil {
		locate(&located, root, reading.Capture{Path: resolved(path)})
	}
	failure.Path = located.Path
	return failure
}

// optionsFor keeps the colours and the width of a terminal out of files.
func (env *Environment) optionsFor(o output, options format.Options) format.Options {
	if o.file != "" && isTerminal(env.Stdout) {
		options.Text.Palette, options.Text.Width = format.Palette{}, 0
	}
	return options
}

// answer writes an answer about some captures in each format that was asked for. If all go to files, standard output tells its gist.
func (env *Environment) answer(c *cli.Context, outputs []output, a format.Answer, captures ...reading.Capture) error {
	for _, o := range outputs {
		if o.file == "" {
			continue
		}
		if err := apart(captures, o.file); err != nil {
			return err
		}
	}
	options := format.Options{Tool: analyze.Tool{Name: Name, Version: Version}, Text: env.textOf(c, 0, false)}
	var printed []byte
	if !slices.ContainsFunc(outputs, func(o output) bool { return o.file == "" }) {
		printed = []byte(a.Gist() + "\n")
	}
	for _, o := range outputs {
		var out bytes.Buffer
		if err := o.format.Answer(&out, env.optionsFor(o, options), a); err != nil {
			return err
		}
		if o.file == "" {
			printed = out.Bytes()
		} else if err := os.WriteFile(o.file, out.Bytes(), 0o666); err != nil { //nolint:gosec // a report for everybody
			return fmt.Errorf("%s: %w", shown(o.file), committed.Reason(err))
		}
	}
	return write(env.Stdout, printed)
}

// print writes an answer to standard output, as text or as JSON.
func (env *Environment) print(c *cli.Context, a format.Answer) error {
	formats := format.AnswerFormats()
	i := slices.Index(formatNames(formats), c.String("format"))
	return env.answer(c, []output{{format: formats[i]}}, a)
}

// reports are what a command writes while it goes through captures: one report in each format that was asked for.
type reports struct {
	env     *Environment
	formats []format.Format
	all     []*report
	total   format.Tally
	// silent is true if all reports go to files. The log of a job tells the verdicts all the same.
	silent bool
}

type report struct {
	output
	format.Printer
	to io.Writer
}

// openReports begins the reports. It refuses files that would be among those of a capture.
func (env *Environment) openReports(outputs []output, captures []reading.Capture, options format.Options) (*reports, error) {
	r := &reports{env: env, silent: !slices.ContainsFunc(outputs, func(o output) bool { return o.file == "" })}
	for _, o := range outputs {
		to := env.Stdout
		if o.file != "" {
			if err := apart(captures, o.file); err != nil {
				return nil, err
			}
			file, err := os.Create(o.file)
			if err != nil {
				return nil, fmt.Errorf("%s: %w", shown(o.file), committed.Reason(err))
			}
			to = file
		}
		r.formats = append(r.formats, o.format)
		r.all = append(r.all, &report{o, o.format.New(to, env.optionsFor(o, options)), to})
	}
	return r, nil
}

func (r *reports) result(result *analyze.Result) error {
	r.total.Add(result)
	if r.silent {
		if err := write(r.env.Stdout, []byte(format.Line(result)+"\n")); err != nil {
			return err
		}
	}
	return r.each(func(report *report) error { return report.Result(result) })
}

func (r *reports) end() error {
	analyze.SortFailures(r.total.Failures)
	return r.each(func(report *report) error {
		if err := report.End(&r.total); err != nil {
			return err
		}
		if file, ok := report.to.(*os.File); ok && report.file != "" {
			return file.Close()
		}
		return nil
	})
}

// each does something with every report, also where one cannot be written.
func (r *reports) each(do func(*report) error) error {
	var problems []error
	for _, report := range r.all {
		if err := do(report); err != nil {
			problems = append(problems, fmt.Errorf("%s: %w", cmp.Or(shown(report.file), "standard output"), committed.Reason(err)))
		}
	}
	return errors.Join(problems...)
}
