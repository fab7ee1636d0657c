package commands

import (
	"bytes"
	"errors"
	"fmt"
	"maps"
	"os"
	"path/filepath"
	"slices"

	"github.com/urfave/cli/v2"

	"restate-lint/analyze/format"
	"restate-lint/internal/committed"
	"restate-lint/snapshots"
	"restate-lint/snapshots/reading"
	"restate-lint/snapshots/stores"
)

func exportCommand(env *Environment) *cli.Command {
	return &cli.Command{
		Name:      "export",
		Usage:     "write the metadata documents of a capture, as restatectl metadata get prints them",
		ArgsUsage: "SNAPSHOT",
		Description: `Writes every document to DIR/KEY.json, byte for byte as restatectl prints it. A key that does not exist becomes null.
restatectl up to 1.7 cannot print rule_book, nor the compact schema_registry of Restate 1.8. They are written to
KEY.decoded.json, in restate-lint's own form.

If a document could not be read completely, it is not written, and the exit code is 3. Existing files are kept. Nothing is
written into the capture. The files can contain secrets: only you can read them.`,
		Flags: []cli.Flag{
			&cli.StringFlag{Name: "to", Usage: "write to `DIR`; it is created if needed"},
			&cli.BoolFlag{Name: "overwrite", Usage: "replace existing files"},
		},
		Action: func(c *cli.Context) error {
			arguments, err := captureArguments(c, 1)
			if err != nil {
				return err
			}
			if c.String("to") == "" {
				return usagef("export needs a directory to write to: --to DIR")
			}
			return env.withCapture(c, arguments[0], func(capture reading.Capture, s *snapshots.Snapshot) (exitCode, error) {
				capture.Path = directoryOf(capture) // nothing that looks like a document is put beside one, either
				if err := apart([]reading.Capture{capture}, c.String("to")); err != nil {
					return clean, err
				}
				return env.export(s, c.String("to"), c.Bool("overwrite"))
			})
		},
	}
}

// documentsToExport are the documents of the metadata store by the names of their files; nil for a key that does not exist.
func documentsToExport(s *snapshots.Snapshot) map[string]*snapshots.Document {
	files := make(map[string]*snapshots.Document)
	for _, gap := range s.Gaps {
		// Nobody asked a store for the epochs that it does not have.
		stored := slices.ContainsFunc(s.Stores, func(store *stores.Store) bool { return s.StoreName(store) == gap.Source })
		if gap.Null && gap.Key != "" && (gap.Kind == snapshots.SchemaRegistry || !stored) {
			files[gap.Key+".json"] = nil
		}
	}
	for _, d := range s.Documents {
		switch {
		case d.Kind == snapshots.RuleBook, d.Kind == snapshots.SchemaRegistry && s.CompactSchema:
			files[d.Key()+".decoded.json"] = d
		case d.Kind.Stored():
			files[d.Key()+".json"] = d
		}
	}
	return files
}

func (env *Environment) export(s *snapshots.Snapshot, dir string, overwrite bool) (exitCode, error) {
	files := documentsToExport(s)
	if len(files) == 0 {
		return clean, fmt.Errorf("%s: holds no document of the metadata store", s.Name)
	}
	err := os.MkdirAll(dir, 0o700)
	var root *os.Root
	if err == nil {
		root, err = os.OpenRoot(dir)
	}
	if err != nil {
		return clean, fmt.Errorf("%s: %w", shown(dir), committed.Reason(err))
	}
	defer func() { _ = root.Close() }()
	names := slices.Sorted(maps.Keys(files))
	for _, name := range names {
		if _, err := root.Lstat(name); err == nil && !overwrite {
			return clean, usagef("%s exists: nothing was written; --overwrite replaces files", shown(filepath.Join(dir, name)))
		}
	}
	code := clean
	for _, name := range names {
		d, path := files[name], shown(filepath.Join(dir, name))
		if err := exportDocument(root, name, d); err != nil {
			code = unreadable
			env.complain("%s: not written: %s", path, format.Clean(committed.Reason(err).Error()))
			continue
		}
		line := path + ": null: the key does not exist\n"
		if d != nil {
			line = fmt.Sprintf("%s: %v from %s\n", path, d.Version, d.Source.Name)
		}
		if err := write(env.Stdout, []byte(line)); err != nil {
			return clean, err
		}
		if d != nil && d.Kind == snapshots.RuleBook {
			env.complain("%s: restatectl metadata get cannot print the rule book, which is in bilrost; this is restate-lint's own form of it", path)
		}
	}
	for _, gap := range s.Gaps {
		if gap.Source != "" && !gap.Null && (gap.Kind == "" || gap.Kind.Stored()) {
			env.complain("%s", format.Clean(gap.String()))
			code = unreadable
		}
	}
	return code, nil
}

// exportDocument writes one file, which is there as a whole or not at all.
func exportDocument(root *os.Root, name string, d *snapshots.Document) error {
	text := bytes.NewBufferString("null\n")
	if d != nil {
		if !d.Complete {
			return errors.New("it could not be read as a whole")
		}
		text.Reset()
		if err := reading.Print(text, d); err != nil {
			return err
		}
	}
	return committed.Write(root, name, text.Bytes(), 0o600)
}
