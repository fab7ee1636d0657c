// Package golden stores the accepted reports of clusters in golden files, and compares later reports
// with them. It backs the golden commands and package goldentest.
//
// A [Golden] is the report of one capture, reduced to its stable parts: the facts about each entity,
// such as a node, and the findings with the exact segments, logs or partitions that they affect. It
// omits values that change in normal operation, settings that have their default, all wording, and
// rules without findings. It also has the members of the segments, as evidence that reveals an edited
// nodeset or a reused node id.
//
//   - [FromResult] makes a Golden from the result of a check, and [Decode] from a file.
//   - [Compare] returns the [Difference] between two of them. It needs no capture.
//   - A [Batch] accepts whole reports. [Difference.ConsentReasons] says when that needs consent.
//   - A [Store] is a directory of golden files. It selects the file for a capture, and writes files.
//     Package lookup relates the paths of captures to the names of their files.
//
// Golden files outlive releases. They have a version of their own, and Decode reads every version
// since 3. They also record the version of restate-lint, because a later one may reach other
// conclusions about the same capture. The comparison then says so.
//
// The API of this package may change in any release. See docs/reference/stability.md.
package golden
