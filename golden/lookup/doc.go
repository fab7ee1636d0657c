// Package lookup finds the captures for the path arguments of a command, and maps each capture to
// the name of its golden file. It also finds golden files whose captures are gone, and gives advice
// if a capture may have been renamed. It backs the golden commands and package goldentest.
//
// A store of golden files mirrors one directory, its root: the capture ROOT/NAME has the golden
// file STORE/NAME.golden.json. So the path of a capture determines its file, and the reverse. This
// mapping does not depend on the content of any golden file, or on a directory that the arguments
// do not mention. Only CheckNoStoreAbove reads other directories, and it does not select a file.
// docs/reference/golden-files.md states the rule that chooses the root.
//
// This package uses the following terms:
//
//   - A place is an absolute path, and a name is a path relative to the root. Both use forward
//     slashes.
//   - A run is one invocation of a golden command, or of goldentest.Run.
//   - A series is a set of names that differ only in a date, such as those of daily exports.
//   - The baseline of a capture is the golden file with which it is compared.
//   - The root is implied if it is derived from the arguments alone. See Search.IsRootImplied.
//
// The API of this package may change in any release. See docs/reference/stability.md.
package lookup
