package redact

import (
	"archive/tar"
	"bytes"
	"encoding/json"
	"errors"
	"fmt"
	"path"
	"slices"
	"strings"
	"unicode"

	"restate-lint/analyze"
	"restate-lint/rules"
	"restate-lint/snapshots"
	"restate-lint/snapshots/load"
	"restate-lint/snapshots/text"
)

// elsewhere are parts of a report that differ although it says the same.
var elsewhere = []string{"at", "bytes", "column", "documents", "line", "name", "part", "pointer", "sha256", "source", "stores"}

// prove compares the report of the original with that of the files to share.
func (n *names) prove(original *snapshots.Snapshot, files []load.Text) error {
	archive, err := Archive(files)
	if err != nil {
		return err
	}
	found, err := load.FindWith(bytes.NewReader(archive), "-")
	if err == nil && len(found) != 1 {
		err = errors.New("it is no longer one capture")
	}
	if err != nil {
		return err
	}
	shared, err := found[0].Read()
	if err != nil {
		return fmt.Errorf("without its names, it cannot be read: %w", err)
	}
	plain := []string{`\x24`, "$", `\x60`, "`"}
	pairs := slices.Clone(plain)
	for given, content := range n.original {
		if shown := text.Untrusted(content).String(); strings.Contains(shown, "…") {
			content = shown
		}
		pairs = append(pairs, given, strings.ToLower(content))
	}
	before, after := said(original, strings.NewReplacer(plain...)), said(shared, strings.NewReplacer(pairs...))
	for i := range max(len(before), len(after)) {
		if i == len(before) || i < len(after) && after[i] < before[i] {
			return fmt.Errorf("without its names, another report comes out: %s", after[i])
		} else if i == len(after) || after[i] != before[i] {
			return fmt.Errorf("without its names, another report comes out: not %s", before[i])
		}
	}
	return nil
}

// said is what the report of a snapshot says, line by line and with the original names.
func said(s *snapshots.Snapshot, originals *strings.Replacer) (lines []string) {
	report := analyze.Check(s, rules.All(), analyze.Options{})
	report.FillLayout()
	content, _ := json.Marshal(report) // made to be printed
	var result any
	_ = json.Unmarshal(content, &result) // which was JSON before
	flatten("", result, originals, &lines)
	slices.Sort(lines)
	return lines
}

// flatten adds a line for each value. The place in a list does not count: findings are sorted by names.
func flatten(at string, value any, originals *strings.Replacer, lines *[]string) {
	switch value := value.(type) {
	case map[string]any:
		for key, inner := range value {
			if !slices.Contains(elsewhere, key) && path.Join(at, key) != "gaps/reason" {
				flatten(path.Join(at, key), inner, originals, lines)
			}
		}
	case []any:
		for _, inner := range value {
			flatten(at, inner, originals, lines)
		}
	case string:
		content := originals.Replace(strings.ReplaceAll(strings.ToLower(value), "_", "-")) // names of settings are shown as variables, too
		content, _, _ = strings.Cut(content, "…")                                          // what follows depends on the length of names
		content, _, _ = strings.Cut(content, "/part/")                                     // which joins names to others
		words := strings.FieldsFunc(content, func(r rune) bool { return !unicode.IsLetter(r) && !unicode.IsNumber(r) })
		slices.Sort(words)                                                        // names are listed in their order
		*lines = append(*lines, at+": "+strings.Join(slices.Compact(words), " ")) // a node that is called like its id is not named
	default:
		*lines = append(*lines, fmt.Sprint(at, ": ", value))
	}
}

// Archive puts files into a tar archive, without anything else that would tell where they come from.
func Archive(files []load.Text) ([]byte, error) {
	var out bytes.Buffer
	w := tar.NewWriter(&out)
	for _, f := range files {
		err := w.WriteHeader(&tar.Header{Name: f.Name, Mode: 0o644, Size: int64(len(f.Content)), Typeflag: tar.TypeReg})
		if err == nil {
			_, err = w.Write(f.Content)
		}
		if err != nil {
			return nil, err
		}
	}
	err := w.Close()
	return out.Bytes(), err
}
