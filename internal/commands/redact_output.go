package commands

import (
	"bufio"
	"cmp"
	"errors"
	"fmt"
	"io"
	"io/fs"
	"os"
	"path/filepath"
	"strings"

	"github.com/hashicorp/go-multierror"
	"github.com/klauspost/compress/gzip"
	"github.com/klauspost/compress/zstd"

	"restate-lint/internal/redact"
	"restate-lint/snapshots/base/lists"
	"restate-lint/snapshots/base/safefile"
	"restate-lint/snapshots/base/wording"
	"restate-lint/snapshots/load"
	"restate-lint/snapshots/text"
)

// outputFile returns the value of an outputFileFlag, or "" for standard output.
func outputFile(inv *invocation) string {
	if path := inv.String("output"); path != "-" {
		return path
	}
	return ""
}

// unwrittenExtensions name the formats of archives and of compression that redact cannot write.
var unwrittenExtensions = []string{
	".zip", ".7z", ".rar", ".xz", ".txz", ".bz2", ".tbz", ".tbz2", ".lz", ".lz4", ".lzma", ".br", ".z",
}

// compressAsNamed calls produce, and writes its output to dest with the compression that the
// extension of name implies, if any.
func compressAsNamed(name string, dest io.Writer, produce func(io.Writer) error) error {
	switch strings.ToLower(filepath.Ext(name)) {
	case ".gz", ".gzip", ".tgz":
		w := gzip.NewWriter(dest)
		return cmp.Or(produce(w), w.Close())
	case ".zst", ".zstd", ".tzst":
		w, err := zstd.NewWriter(dest)
		if err != nil {
			return err
		}
		return cmp.Or(produce(w), w.Close())
	}
	w := bufio.NewWriter(dest)
	return cmp.Or(produce(w), w.Flush())
}

// checkOutputs returns an error if an output would modify an input, would replace anything but an
// earlier copy, or has no directory.
func (run redactRun) checkOutputs() error {
	var errs *multierror.Error
	for _, name := range lists.Without([]string{run.namesFile, run.output}, []string{""}) {
		if err := checkOutsideCaptures(run.inputs, name); err != nil {
			errs = multierror.Append(errs, err)
		} else if err := checkHasNoContent(name); err != nil && !load.IsRedacted(name) {
			errs = multierror.Append(errs, err)
		} else if _, err := os.Stat(filepath.Dir(name)); err != nil {
			errs = multierror.Append(errs, fileError(name, err))
		}
	}
	return errs.ErrorOrNil()
}

// checkHasNoContent returns a usage error if name is a regular file that is not empty, such as the key
// to an earlier copy, or if checkNotEvidence rejects it.
func checkHasNoContent(name string) error {
	err := checkNotEvidence(name)
	if info, statErr := os.Stat(name); err == nil && statErr == nil && info.Mode().IsRegular() && info.Size() > 0 {
		return usageErrorf("%s is not a redacted copy, and is not overwritten; choose another name for the output",
			displayName(name))
	}
	return err
}

// write writes the originals of the pseudonyms and the finished archive, and prints the summary. It
// never writes an archive whose originals it could not save.
func (run redactRun) write(archive io.Reader, summary redact.Summary) error {
	if run.output == "" {
		if err := writeNames(run.namesFile, summary.Originals); err != nil {
			return err
		} else if _, err := io.Copy(run.stdout, archive); err != nil {
			return err
		}
	} else if err := run.writeFiles(archive, summary.Originals); err != nil {
		return err
	}
	line := fmt.Sprintf("%s replaced, %s omitted",
		wording.Count(len(summary.Originals), "name"), wording.Count(summary.OmittedFields, "field"))
	if summary.Stores > 0 {
		line += "; only the metadata documents of " + wording.Count(summary.Stores, "database") + " are included"
	}
	if run.exitCode == exitUnreadable {
		line = "wrote a copy of the readable part: " + line
	}
	run.printError("%s", line)
	if summary.OmitsHistory {
		run.printError("the history in a database is left out, so a timeline shows less")
	}
	if !summary.HasSameSteps {
		run.printError("the findings are unchanged, but steps that rest on the text of server logs differ: " +
			"follow the report on the original")
	}
	return nil
}

// writeFiles implements write for an output file, which only its owner can read.
func (run redactRun) writeFiles(archive io.Reader, originals map[string]string) error {
	// a replaced file keeps its mode, so restrict it first
	if before, err := os.Stat(run.output); err == nil && before.Mode().IsRegular() {
		if err := os.Chmod(run.output, before.Mode().Perm()&0o700); err != nil {
			return fileError(run.output, err)
		}
	}
	file, err := safefile.Create(run.output, 0o600)
	if err != nil {
		return fileError(run.output, err)
	}
	if err := writeNames(run.namesFile, originals); err != nil {
		file.Discard()
		return err
	}
	if _, err = io.Copy(file, archive); err == nil {
		err = file.Commit()
	} else {
		file.Discard()
	}
	if info, statErr := os.Stat(run.namesFile); err != nil && statErr == nil && info.Mode().IsRegular() {
		_ = os.Remove(run.namesFile) // this run created it, but wrote no redacted copy
	}
	return fileError(run.output, err)
}

// writeNames writes the original of each pseudonym to a new file that only its owner can read, or to
// a device or a pipe. It does nothing if namesFile is empty.
func writeNames(namesFile string, originals map[string]string) error {
	if namesFile == "" {
		return nil
	}
	var names []byte
	for pseudonym, original := range lists.SortedEntries(originals) {
		names = fmt.Appendf(names, "%s\t%v\n", pseudonym, text.Untrusted(original))
	}
	if info, err := os.Stat(namesFile); err == nil && !info.Mode().IsRegular() {
		return fileError(namesFile, safefile.WritePath(namesFile, names, 0o600))
	}
	err := safefile.WriteNew(namesFile, names, 0o600)
	if errors.Is(err, fs.ErrExist) { // another run has created it meanwhile
		return namesExistError(namesFile)
	}
	return fileError(namesFile, err)
}

func namesExistError(namesFile string) error {
	return usageErrorf("--names: %s already exists, and may be the only key to an earlier copy; choose another name",
		displayName(namesFile))
}
