package commands

import (
	"cmp"
	"os"
	"path/filepath"
	"slices"
	"strings"

	"github.com/urfave/cli/v2"

	"restate-lint/analyze"
	"restate-lint/analyze/format"
)

// A formatFlag knows the formats of its command.
type formatFlag struct {
	*cli.StringSliceFlag
	formats []format.Format
}

// formatFlags choose the formats of a report, and where it goes; see outputsOf. More flags follow them.
func formatFlags(formats []format.Format, more ...cli.Flag) []cli.Flag {
	return append([]cli.Flag{
		formatFlag{formats: formats, StringSliceFlag: &cli.StringSliceFlag{
			Name:  "format",
			Usage: "print the report as `FORMAT[=FILE]`: " + strings.Join(formatNames(formats), ", ") + " (default: text). Only one can go to standard output",
		}},
		&cli.StringSliceFlag{Name: "output", Aliases: []string{"o"}, Usage: "write the report to `FILE`; without --format, its name says the format, as in report.html. -o json is --format json"},
	}, more...)
}

// answerFlags are those of a command that answers a question, with its own ones.
func answerFlags(own ...cli.Flag) []cli.Flag {
	return formatFlags(format.AnswerFormats(), append(own, colourFlag())...)
}

func formatNames(formats []format.Format) (names []string) {
	for _, f := range formats {
		names = append(names, f.Name)
	}
	return names
}

// outputsOf are the outputs that a command was asked for. One without formatFlags writes to standard output.
func outputsOf(c *cli.Context) (outputs []*output, err error) {
	formats, wishes := format.Formats(), []wish{{format: cmp.Or(c.String("format"), "text")}}
	if flag, ok := findFlag(c.Command, "format").(formatFlag); ok {
		formats = flag.formats
		if wishes, err = wishesOf(c, formatNames(formats)); err != nil {
			return nil, err
		}
	}
	for _, w := range wishes {
		i, file := slices.Index(formatNames(formats), w.format), ""
		if i < 0 {
			return nil, notOneOf("unknown format", w.format, formatNames(formats))
		} else if w.file != "" && w.file != "-" {
			file = filepath.Clean(w.file)
		}
		if k := slices.IndexFunc(outputs, func(o *output) bool { return resolved(o.file) == resolved(file) }); k >= 0 {
			return nil, usagef("%s and %s cannot both go to %s; name a file: --format %[2]s=FILE", outputs[k].format.Name, w.format, cmp.Or(file, "standard output"))
		}
		outputs = append(outputs, &output{format: formats[i], file: file})
	}
	return outputs, nil
}

// A wish is an output as people wrote it.
type wish struct{ format, file string }

// wishesOf is what --format and --output ask for together. A format that names no file goes to that of --output.
func wishesOf(c *cli.Context, names []string) (wishes []wish, err error) {
	words := slices.Clone(c.StringSlice("format"))
	var files []string
	for _, to := range c.StringSlice("output") {
		bare := to != "-" && !strings.ContainsAny(to, `./\`)
		if slices.Contains(names, to) || bare && to != "" && !c.IsSet("format") { // "-o json", as with kubectl; a file has a dot or a slash
			words = append(words, to)
		} else if to != "" {
			files = append(files, to)
		}
	}
	unused := files
	for _, word := range words {
		name, file, named := strings.Cut(word, "=")
		switch {
		case named && file == "":
			return nil, usagef("--format %s: the file name after = is missing", word)
		case !named && len(files) > 1:
			return nil, usagef("%s cannot go to both %s and %s; name one file: --format %[1]s=FILE", word, files[0], files[1])
		case !named && len(files) == 1:
			file, unused = files[0], nil
		}
		wishes = append(wishes, wish{name, file})
	}
	for _, file := range unused {
		wishes = append(wishes, wish{formatOf(file), file})
	}
	if wishes == nil {
		wishes = []wish{{format: names[0]}}
	}
	return wishes, nil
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

// open makes the files of the outputs, unless one would be among those of a capture. It keeps the colours and the width of a terminal out of them.
func (c *call) open(options format.Options) error {
	for _, o := range c.outputs {
		if o.file != "" {
			if err := apart(c.inputs, o.file); err != nil {
				return err
			}
		}
	}
	for _, o := range c.outputs {
		o.to, o.options = c.stdout, options
		if o.file == "" {
			continue
		}
		file, err := os.Create(o.file)
		if err != nil {
			return fileError(o.file, err)
		}
		o.to = &sink{name: o.file, to: file}
		c.files = append(c.files, o.to)
		if isTerminal(c.Stdout) {
			o.options.Text.Palette, o.options.Text.Width = format.Palette{}, 0
		}
	}
	return nil
}

// gist prints the main point if all outputs go to files: the log of a job tells it all the same.
func (c *call) gist(line func() string) {
	if len(c.files) == len(c.outputs) {
		c.print(line() + "\n")
	}
}

// answer writes an answer in each format that was asked for.
func (c *call) answer(a format.Answer) error {
	if err := c.open(format.Options{Tool: tool, Text: c.text()}); err != nil {
		return err
	}
	c.gist(a.Gist)
	for _, o := range c.outputs {
		if err := o.format.Answer(o.to, o.options, a); err != nil {
			return err
		}
	}
	return nil
}

// A report is what a command writes while it goes through captures, in each format that was asked for.
type report struct {
	format.Tally
	c        *call
	formats  []format.Format
	printers []format.Printer
}

func (c *call) openReport(options format.Options) (*report, error) {
	if err := c.open(options); err != nil {
		return nil, err
	}
	r := &report{c: c}
	for _, o := range c.outputs {
		r.formats, r.printers = append(r.formats, o.format), append(r.printers, o.format.New(o.to, o.options))
	}
	return r, nil
}

func (r *report) add(result *analyze.Result) {
	r.Add(result)
	r.c.gist(func() string { return format.Line(result) })
	for _, printer := range r.printers {
		r.c.fail(printer.Result(result))
	}
}

func (r *report) end() {
	analyze.SortFailures(r.Failures)
	for _, printer := range r.printers {
		r.c.fail(printer.End(&r.Tally))
	}
}
