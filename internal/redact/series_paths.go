package redact

import (
	"fmt"
	"path"
	"slices"
	"strconv"
	"strings"

	"restate-lint/snapshots/base/lists"
	"restate-lint/snapshots/base/wording"
	"restate-lint/snapshots/dated"
	"restate-lint/snapshots/evidence/serverlog"
	"restate-lint/snapshots/load"
)

// This file names the parts of a redacted series. A path has no text of its original, but keeps what
// a timeline reads from it: its date, its order, and which other paths belong with it.

// capturePaths returns a distinct folder for each of the named captures, such as "1-capture-20261230"
// or, without a date, "2-capture". The captures of one dated series share a number, and the numbers
// rise in the order of the list.
func capturePaths(names []string) []string {
	numbers := make(map[string]int) // by dated.Name.Series
	isTaken := make(map[string]bool)
	last := 0
	return lists.Map(names, func(name string) string {
		folder := func(number int) string { return padded(number, len(names)) + "-capture" + dateSuffix(name) }
		parsed, isDated := dated.Parse(name)
		number := numbers[parsed.Series]
		// A series can have one date twice, as for a folder and an archive of that folder.
		if number == 0 || isTaken[folder(number)] {
			last++
			number = last
		}
		if isDated && numbers[parsed.Series] == 0 {
			numbers[parsed.Series] = number
		}
		isTaken[folder(number)] = true
		return folder(number)
	})
}

// logPaths returns a distinct path for each of the given files, such as "logs/folder2/server1.3.log".
// The tree of folders keeps its shape, because it shows the cluster of a log. The files of one
// server share the first number of their names, and files with equal names share both.
func logPaths(files []load.LogFile) []string {
	dirs := withoutCommonStart(lists.Map(files, func(f load.LogFile) []string {
		return strings.Split(path.Join(f.Folder, path.Dir(f.Name)), "/")
	}))
	names := lists.Map(files, func(f load.LogFile) string { return path.Base(f.Name) })
	numberOfDir, numberOfName := numbering(slices.Concat(dirs...)), numbering(names)
	numberOfServer := numbering(lists.Map(names, serverlog.ServerPath))
	uses := make(map[string]int)
	paths := make([]string, len(files))
	for i, name := range names {
		copied := "logs/"
		for _, dir := range dirs[i] {
			copied += "folder" + numberOfDir(dir) + dateSuffix(dir) + "/"
		}
		server := "server" + numberOfServer(serverlog.ServerPath(name))
		copied += server + "." + numberOfName(name) + dateSuffix(name) + ".log"
		paths[i] = copied + wording.If(uses[copied] > 0, "."+strconv.Itoa(uses[copied]))
		uses[copied]++
	}
	return paths
}

// withoutCommonStart removes the leading elements that all the given paths share. It modifies paths.
func withoutCommonStart(paths [][]string) [][]string {
	hasSameStart := func(elements []string) bool { return len(elements) > 0 && elements[0] == paths[0][0] }
	for len(paths) > 0 && lists.All(paths, hasSameStart) {
		for i := range paths {
			paths[i] = paths[i][1:]
		}
	}
	return paths
}

// numbering returns a function that gives the position of a name among the given ones, in
// alphabetical order and counted from 1.
func numbering(names []string) func(name string) string {
	sorted := slices.Compact(slices.Sorted(slices.Values(names)))
	return func(name string) string {
		i, _ := slices.BinarySearch(sorted, name)
		return padded(i+1, len(sorted))
	}
}

// padded returns number with as many digits as limit has, so that such texts sort like their numbers.
func padded(number, limit int) string { return fmt.Sprintf("%0*d", len(strconv.Itoa(limit)), number) }

// dateSuffix returns a hyphen and the date in name, or "" if name has no date.
func dateSuffix(name string) string {
	parsed, isDated := dated.Parse(name)
	return wording.If(isDated, "-"+parsed.Date())
}
