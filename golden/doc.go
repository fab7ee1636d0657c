// Package golden stores the accepted reports of clusters in golden files, and compares later
// reports with them. It backs the golden commands and package goldentest.
//
// A [Golden] is the report of one capture, reduced to its stable parts, which are facts and
// findings. A fact is a named property of an entity, such as the roles of a node. A finding is
// stored with the exact segments, logs or partitions that it affects. A Golden omits values that
// change in normal operation, settings that have their default, the text of findings, and rules
// without findings. It also records the nodeset members of the segments, so that a later comparison
// can detect an edited nodeset or a reused node id.
//
//   - [FromResult] makes a Golden from the result of a check, and [Decode] makes one from a file.
//   - [Compare] returns the [Difference] between two Golden values. It does not need their
//     captures.
//   - A [Batch] accepts reports, and writes their golden files. [Difference.ConsentReasons] reports
//     when the user must agree to that first.
//   - A [Store] is a directory of golden files. It selects the file for a capture, and writes
//     files. Package lookup maps the paths of captures to the names of their files.
//
// Golden files outlive releases of restate-lint. Their format has its own version number, and
// Decode reads every version. A file also records the version of restate-lint that wrote it,
// because a later release may reach other conclusions about the same capture. Only the JSON of a
// comparison has both versions, since a hint at the linter would invite accepting a true alarm.
//
// The API of this package may change in any release. See docs/reference/stability.md.
package golden
