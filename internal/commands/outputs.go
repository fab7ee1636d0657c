package commands

import (
	"cmp"
	"path/filepath"
	"slices"
	"strings"

	"github.com/hashicorp/go-multierror"
	"github.com/urfave/cli/v2"

	"restate-lint/analyze"
	"restate-lint/analyze/diagnosis"
	"restate-lint/analyze/page"
	"restate-lint/analyze/report"
	"restate-lint/internal/commands/format"
	"restate-lint/snapshots/base/lists"
	"restate-lint/snapshots/base/safefile"
	"restate-lint/snapshots/load"
)

// A formatFlag is a repeatable --format flag together with the formats that its command supports.
type formatFlag struct {
	*cli.StringSliceFlag
	formats []format.Format
}

func newFormatFlag(formats []format.Format) cli.Flag {
	return formatFlag{formats: formats, StringSliceFlag: &cli.StringSliceFlag{
		Name: "format",
		Usage: "print as `FORMAT[=FILE]`: " + strings.Join(formatNames(formats), ", ") +
			" (default: text); can be repeated",
	}}
}

// formatFlags returns the flags of a command that prints a result in one of the given formats. They
// are the command's own flags, followed by --format, --output, --quiet and --color. parseOutputs
// interprets --format and --output.
func formatFlags(formats []format.Format, own ...cli.Flag) []cli.Flag {
	output := &cli.StringSliceFlag{
		Name:    "output",
		Aliases: []string{"o"},
		Usage:   "write to `FILE`; its extension implies --format",
		Action:  func(c *cli.Context, paths []string) error { return validateOutputPaths(c, paths...) },
	}
	return append(own, newFormatFlag(formats), output, quietFlag(), colorFlag())
}

// answerFlags returns the flags of a command whose result is a page.Answer, such as whatif or diff.
// They are the command's own flags, followed by the output flags (see formatFlags). --format
// accepts all of format.AnswerFormats.
func answerFlags(own ...cli.Flag) []cli.Flag { return formatFlags(format.AnswerFormats(), own...) }

// textAnd returns two of format.AnswerFormats: text, and the format with the given name. It is for
// commands that support only these two.
func textAnd(name string) []format.Format {
	isWanted := func(f format.Format) bool { return f.Name == "text" || f.Name == name }
	return lists.Filter(format.AnswerFormats(), isWanted)
}

// outputFileFlag returns --output for a command that writes one file in a fixed format.
func outputFileFlag(usage string) cli.Flag {
	validate := func(c *cli.Context, path string) error { return validateOutputPaths(c, path) }
	return &cli.StringFlag{Name: "output", Aliases: []string{"o"}, Usage: usage, Action: validate}
}

// outputDirFlag returns --output for a command that writes several files to a directory.
func outputDirFlag(usage string) cli.Flag {
	validate := func(c *cli.Context, path string) error {
		if path == "-" {
			return usageErrorf("--output: %s writes a directory, and cannot write it to standard output",
				c.Command.Name)
		}
		return validateOutputPaths(c, path)
	}
	return &cli.StringFlag{Name: "output", Aliases: []string{"o"}, Usage: usage, Action: validate}
}

// validateOutputPaths rejects a value of --output that is the name of a format. Users of kubectl
// type "-o json", and do not expect a file named "json".
func validateOutputPaths(c *cli.Context, paths ...string) error {
	for _, path := range paths {
		if !slices.Contains(append(formatNames(format.Formats()), "yaml", "wide"), path) {
			continue
		}
		flag, ok := findFlag(c.Command, "format").(formatFlag)
		if ok && slices.Contains(formatNames(flag.formats), path) {
			return usageErrorf("--output takes a path, not a format: use --format %s, or --output ./%[1]s", path)
		}
		return usageErrorf("--output takes a path, not a format. To write to the path %q, use --output ./%[1]s", path)
	}
	return nil
}

// hasOutputFormat reports whether any of the requested outputs has the named format.
func (inv *invocation) hasOutputFormat(name string) bool {
	return slices.ContainsFunc(inv.outputs, func(o *output) bool { return o.format.Name == name })
}

func formatNames(formats []format.Format) []string {
	return lists.Map(formats, func(f format.Format) string { return f.Name })
}

// parseOutputs returns the outputs that --format and --output request, or nil for a command without
// --format. Two outputs with the same destination are a usage error.
func parseOutputs(c *cli.Context) (outputs []*output, err error) {
	flag, ok := findFlag(c.Command, "format").(formatFlag)
	if !ok {
		return nil, nil
	}
	formats := flag.formats
	requests, err := parseOutputRequests(c, formatNames(formats))
	if err != nil {
		return nil, err
	}
	var errs *multierror.Error
	for _, request := range requests {
		i := slices.Index(formatNames(formats), request.format)
		if i < 0 {
			errs = multierror.Append(errs, invalidChoiceError("unknown format", request.format, formatNames(formats)))
			continue
		}
		file := ""
		if request.file != "" && request.file != "-" {
			file = filepath.Clean(request.file)
		}
		hasSamePath := func(o *output) bool { return resolvePath(o.path) == resolvePath(file) }
		if k := slices.IndexFunc(outputs, hasSamePath); k >= 0 {
			conflict := usageErrorf("%s and %s cannot both be written to %s; use --format %[2]s=FILE",
				outputs[k].format.Name, request.format, cmp.Or(file, "standard output"))
			errs = multierror.Append(errs, conflict)
			continue
		}
		outputs = append(outputs, &output{format: formats[i], path: file})
	}
	return outputs, errs.ErrorOrNil()
}

// An outputRequest is a format name and a file name from the command line, not yet validated.
type outputRequest struct{ format, file string }

// parseOutputRequests combines --format and --output. A format without "=FILE" is written to the
// --output file, if any. names lists the supported formats, the default first.
func parseOutputRequests(c *cli.Context, names []string) (requests []outputRequest, err error) {
	files := lists.Filter(c.StringSlice("output"), func(file string) bool { return file != "" })
	filesWithoutFormat := files
	for _, word := range c.StringSlice("format") {
		name, file, hasOwnFile := strings.Cut(word, "=")
		switch {
		case hasOwnFile && file == "":
			return nil, usageErrorf("--format %s: the file name after = is missing", word)
		case !hasOwnFile && len(files) > 1:
			return nil, usageErrorf("%s cannot be written to both %s and %s; use --format %[1]s=FILE",
				word, files[0], files[1])
		case !hasOwnFile && len(files) == 1:
			file = files[0]
			filesWithoutFormat = nil
		}
		requests = append(requests, outputRequest{name, file})
	}
	for _, file := range filesWithoutFormat {
		requests = append(requests, outputRequest{formatForFile(file), file})
	}
	if requests == nil {
		requests = []outputRequest{{format: names[0]}}
	}
	return requests, nil
}

// formatForFile returns the format that the file's extension implies, or the default format.
func formatForFile(file string) string {
	extension := strings.ToLower(strings.TrimPrefix(filepath.Ext(file), "."))
	if name, known := map[string]string{"md": "markdown", "prom": "prometheus", "xml": "junit"}[extension]; known {
		return name
	} else if slices.Contains(formatNames(format.Formats()), extension) {
		return extension
	}
	return format.Formats()[0].Name
}

// openOutputs prepares all outputs for writing, after checking that none of them would modify a
// capture. The output files do not replace existing files until commitOutputs is called. If any
// file cannot be created, openOutputs returns an error for each such file, and leaves to
// reportUnanswered the others that hold an earlier result.
//
// Files do not inherit the colors and width of a terminal on standard output.
func (inv *invocation) openOutputs(options format.Options) error {
	inv.hasOpenedOutputs = true
	inputs := inv.protectedInputs()
	var errs *multierror.Error
	for _, out := range inv.outputs {
		errs = multierror.Append(errs, out.checkOutside(inputs))
	}
	if errs.ErrorOrNil() != nil {
		return errs
	}
	for _, out := range inv.outputs {
		errs = multierror.Append(errs, inv.openOutput(out, options))
	}
	if errs.ErrorOrNil() == nil {
		return nil
	}
	inv.outputs = lists.Filter(inv.outputs, func(out *output) bool { return out.file != nil })
	for _, out := range inv.outputs {
		out.file.Discard()
		out.file = nil
	}
	inv.outputs = lists.Filter(inv.outputs, func(out *output) bool { return pathExists(out.path) })
	inv.hasOpenedOutputs = false
	return errs
}

// checkOutside returns a usage error if writing o would modify one of inputs, or replace other
// evidence.
func (o *output) checkOutside(inputs []load.CaptureRef) error {
	if o.path == "" {
		return nil
	}
	return cmp.Or(checkReportPaths(inputs, o.path), checkNotEvidence(o.path))
}

// protectedInputs returns inv.inputs, and the other files that the command was given or has tried to
// read. A damaged file is evidence too.
func (inv *invocation) protectedInputs() []load.CaptureRef {
	inputs := slices.Clip(inv.inputs)
	unusable := lists.Map(inv.unusable, func(failure unusableInput) string { return failure.Path })
	for _, path := range slices.Concat(unusable, inv.Args().Slice(), []string{inv.String("config")}) {
		if pathExists(path) && !isDir(path) {
			inputs = append(inputs, load.CaptureRef{Name: path, Path: resolvePath(path)})
		}
	}
	return inputs
}

// openOutput sets the writer and the options of out, and creates its file if it has a path.
func (inv *invocation) openOutput(out *output, options format.Options) error {
	out.writer = inv.stdout
	out.options = options
	if out.format.Name != "text" { // the other formats are read elsewhere, and not on this terminal
		out.options.Text.Width, out.options.Text.IsReadLocally = 0, false
	}
	if out.path == "" {
		out.options.IsStandardOutput = true
		return nil
	}
	file, err := safefile.Create(out.path, 0o666) // not secret; the umask applies
	if err != nil {
		return fileError(out.path, err)
	}
	out.file = file
	out.writer = &stickyErrorWriter{dest: file}
	out.options.Text.Width = 0
	if isTerminal(inv.Stdout) {
		out.options.Text.Palette = page.Palette{}
	}
	return nil
}

// commitOutputs puts the output files in place. A file that could not be written completely keeps
// its previous content.
func (inv *invocation) commitOutputs() {
	for _, o := range inv.outputs {
		switch {
		case o.file == nil:
		case o.writer.err != nil:
			o.file.Discard()
			inv.reportIOError(fileError(o.path, o.writer.err))
		default:
			inv.reportIOError(fileError(o.path, o.file.Commit()))
		}
	}
}

// printSummaryIfRedirected prints a summary to standard output if all outputs go to files, so that
// a CI log still shows the result.
func (inv *invocation) printSummaryIfRedirected(line func() string) {
	if inv.isRedirected() {
		inv.print(line() + "\n")
	}
}

// isRedirected reports whether all outputs go to files.
func (inv *invocation) isRedirected() bool {
	return !slices.ContainsFunc(inv.outputs, func(o *output) bool { return o.path == "" })
}

// writeAnswer opens the outputs, and writes the answer in each requested format.
func (inv *invocation) writeAnswer(a page.Answer) error {
	if err := inv.openOutputs(format.Options{Tool: toolInfo, Text: inv.textStyle()}); err != nil {
		return err
	}
	if len(inv.inputs) == 1 {
		a.Dir = inv.locate(inv.inputs[0]).Dir
	}
	inv.printSummaryIfRedirected(a.Summary)
	var errs *multierror.Error
	for _, o := range inv.outputs {
		errs = multierror.Append(errs, o.format.WriteAnswer(o.writer, o.options, a))
	}
	return errs.ErrorOrNil()
}

// A reportWriter streams the results of captures to all requested outputs, and tallies them for the
// final summary.
type reportWriter struct {
	report.Tally
	inv      *invocation
	formats  []format.Format
	printers []format.Printer
	hasTable bool // standard output gets a summary table, because all outputs go to files
}

func (inv *invocation) openReport(options format.Options) (*reportWriter, error) {
	if err := inv.openOutputs(options); err != nil {
		return nil, err
	}
	r := &reportWriter{inv: inv}
	for _, o := range inv.outputs {
		r.formats = append(r.formats, o.format)
		r.printers = append(r.printers, o.format.NewPrinter(o.writer, o.options))
	}
	if options.Text.MultipleCaptures && inv.isRedirected() {
		r.hasTable = true
		r.printers = append(r.printers, format.NewTablePrinter(inv.stdout, options.Text))
	}
	return r, nil
}

func (r *reportWriter) writeResult(result *diagnosis.Result) {
	r.Add(&result.Result)
	if !r.hasTable {
		r.inv.printSummaryIfRedirected(func() string { return diagnosis.StatusLine(result) })
	}
	for _, printer := range r.printers {
		r.inv.reportIOError(printer.Result(result))
	}
}

func (r *reportWriter) finish() {
	analyze.SortFailures(r.Failures)
	r.ConfigErrors = r.inv.configErrors
	for _, printer := range r.printers {
		r.inv.reportIOError(printer.End(&r.Tally))
	}
}
