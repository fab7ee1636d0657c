// Package rules lists the checks that restate-lint runs on a capture of a Restate cluster.
//
// Each rule is a named lint.Rule in the package of its subject, such as nodesets.RemovedNode, and
// one line in the list of that package. Its page is docs/<rule id>.md, and its test cases are in
// <subject>/testdata/<rule id>.
//
// Pass All to diagnosis.Check.
//
// The API of this package may change in any release. See docs/reference/stability.md.
package rules
