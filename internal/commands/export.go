package commands

import (
	"bytes"
	"errors"
	"fmt"
	"maps"
	"os"
	"path/filepath"
	"slices"

	"github.com/hashicorp/go-multierror"
	"github.com/urfave/cli/v2"

	"restate-lint/internal/safefile"
	"restate-lint/snapshots/documents"
	"restate-lint/snapshots/evidence"
	"restate-lint/snapshots/evidence/stores"
	"restate-lint/snapshots/load"
)

func exportCommand() commandSpec {
	return commandSpec{name: "export", argsUsage: "CAPTURE", run: runExport, flags: []cli.Flag{
		outputDirFlag("write the documents to `DIR`, which is created if necessary"),
		boolFlag("force", "overwrite existing files"),
		quietFlag(),
	}}
}

func runExport(c *invocation) error {
	dir := c.String("output")
	if dir == "" && c.NArg() > 0 {
		return usageErrorf("export needs an output directory: --output DIR")
	}
	s, err := c.loadSoleCapture()
	if err != nil {
		return err
	}
	files := documentsToExport(s)
	names, outputs := slices.Sorted(maps.Keys(files)), []string{dir}
	for _, name := range names {
		outputs = append(outputs, filepath.Join(dir, name))
	}
	if err := checkOutsideCaptures(c.inputs, outputs...); err != nil {
		return err
	} else if len(files) == 0 {
		return fmt.Errorf("%s: contains no metadata store documents", s.Name)
	} else if err := os.MkdirAll(dir, 0o700); err != nil {
		return fileError(dir, err)
	}
	root, err := os.OpenRoot(dir)
	if err != nil {
		return fileError(dir, err)
	}
	defer func() { _ = root.Close() }()
	var errs *multierror.Error
	for _, name := range names {
		if _, err := root.Lstat(name); err == nil && !c.Bool("force") {
			errs = multierror.Append(errs, usageErrorf("%s already exists, so nothing was written; use --force to overwrite it",
				displayName(filepath.Join(dir, name))))
		}
	}
	if err := errs.ErrorOrNil(); err != nil {
		return err
	}
	for _, name := range names {
		d, path := files[name], displayName(filepath.Join(dir, name))
		switch err := exportDocument(root, name, d); {
		case err != nil:
			c.reportIOError(fmt.Errorf("%s: not written: %w", path, safefile.StripPath(err)))
		case d == nil:
			c.print(path + ": null: the key does not exist\n")
		default:
			c.print(fmt.Sprintf("%s: %v from %s\n", path, d.Version, d.Source.Name))
			if d.Kind == documents.RuleBook {
				c.printError("%s: written in restate-lint's own format, because restatectl cannot print the bilrost-encoded rule book", path)
			}
		}
	}
	for _, gap := range s.Gaps {
		if gap.Source != "" && !gap.KeyNotFound && (gap.Kind == "" || gap.Kind.IsStored()) {
			c.reportIOError(errors.New(gap.String()))
		}
	}
	return nil
}

// documentsToExport returns the metadata store documents of s, keyed by output file name. A nil
// value stands for a key that is known not to exist.
func documentsToExport(s *evidence.Capture) map[string]*documents.Document {
	files := make(map[string]*documents.Document)
	for _, gap := range s.Gaps {
		// Keys that are absent from a copied store were never queried, so they are not exported as
		// null. The schema registry is the exception.
		stored := slices.ContainsFunc(s.Stores, func(store *stores.Store) bool { return s.StoreName(store) == gap.Source })
		if gap.KeyNotFound && gap.Key != "" && (gap.Kind == documents.SchemaRegistry || !stored) {
			files[gap.Key+".json"] = nil
		}
	}
	for _, d := range s.Documents {
		switch {
		case d.Kind == documents.RuleBook, d.Kind == documents.SchemaRegistry && s.CompactSchema:
			files[d.Key()+".decoded.json"] = d
		case d.Kind.IsStored():
			files[d.Key()+".json"] = d
		}
	}
	return files
}

// exportDocument atomically writes d to the file name in root. A nil d is written as "null".
func exportDocument(root *os.Root, name string, d *documents.Document) error {
	text := bytes.NewBufferString("null\n")
	if d != nil {
		if !d.Complete {
			return errors.New("the document could not be read completely")
		}
		text.Reset()
		if err := load.PrintDocument(text, d); err != nil {
			return err
		}
	}
	return safefile.Write(root, name, text.Bytes(), 0o600)
}
