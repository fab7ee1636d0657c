package safefile

import (
	"fmt"
	"os"
	"path/filepath"
	"slices"
	"strings"
)

// CheckSpelling returns an error if dir has a file that was probably meant to be the YAML file
// name, and would be ignored: one with the extension .yml, with the .txt that Notepad appends, in
// another case, in the singular, or hidden by a dot. A backup, such as name.bak, is not an error.
//
// If keys are given, a file with .txt in the place of .yaml may also be a report. It is then an error
// only if a line starts with one of these top-level keys.
func CheckSpelling(dir, name string, keys ...string) error {
	folder, err := os.Open(dir)
	if err != nil {
		return nil //nolint:nilerr // the caller finds out when it opens name
	}
	defer func() { _ = folder.Close() }()
	entries, _ := folder.Readdirnames(0)
	entries = slices.DeleteFunc(entries, func(entry string) bool { return !isMisspelling(entry, name) })
	slices.Sort(entries)
	for _, entry := range entries {
		mayBeReport := len(keys) > 0 && !strings.Contains(strings.ToLower(entry), ".y")
		if mayBeReport && !hasKey(dir, entry, keys) {
			continue
		}
		found, _ := os.Lstat(filepath.Join(dir, entry))
		wanted, _ := os.Lstat(filepath.Join(dir, name))
		if !os.SameFile(found, wanted) { // the file system may ignore case
			return fmt.Errorf("%s: must be named %s", filepath.Join(dir, entry), name)
		}
	}
	return nil
}

// hasKey reports whether the file can be read, and has a line that starts with one of the YAML keys.
func hasKey(dir, file string, keys []string) bool {
	root, err := os.OpenRoot(dir)
	if err != nil {
		return false
	}
	defer func() { _ = root.Close() }()
	content, _ := Read(root, file, 1<<20)
	lines := "\n" + string(Text(content))
	return slices.ContainsFunc(keys, func(key string) bool { return strings.Contains(lines, "\n"+key+":") })
}

func isMisspelling(entry, name string) bool {
	lower := strings.ToLower(strings.TrimSpace(entry))
	stem := lower
	for slices.Contains([]string{".yaml", ".yml", ".txt"}, filepath.Ext(stem)) {
		stem = strings.TrimSuffix(stem, filepath.Ext(stem))
	}
	wanted := strings.TrimSuffix(name, ".yaml")
	return entry != name && stem != lower && (stem == wanted || stem+"s" == wanted || stem == "."+wanted)
}
