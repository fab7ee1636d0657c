// Package lookup relates the captures that path arguments name to the files of a golden store,
// however the paths are typed. It backs the golden commands and package goldentest.
//
// A golden file records where its capture was: at the file's name, below a directory whose base
// name is its Source. That directory is the file's home. So captures/eu/prod may have been accepted
// as "prod" with the source "eu", or as "eu/prod" with the source "captures". One [Search] answers
// all questions that depend on homes:
//
//   - which name a capture has in the store ([Find], [List]);
//   - where a golden file expects a capture and the search found none ([Search.FailedCaptures]);
//   - which golden files have lost their captures ([Search.Orphans]);
//   - where accepting would replace or duplicate the file of a capture ([Search.Conflicts]).
//
// A base name does not identify a directory. A checkout can have any name, and two directories can
// have the same one. Where the home of a file is in doubt, the check fails and the file is kept.
//
// All paths in this package are absolute and have forward slashes, unless they are arguments.
//
// The API of this package may change in any release. See docs/reference/stability.md.
package lookup
