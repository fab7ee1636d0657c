// Package rules lists the checks that restate-lint runs on a capture of a Restate cluster. To run
// them all, pass the result of All to diagnosis.Check.
//
// The rules are declared in one subpackage for each subject. Each rule is a lint.Rule variable,
// such as nodesets.RemovedNode, and is listed in the variable Rules of its package. Its
// documentation is docs/<rule id>.md, and its test cases are in <subject>/testdata/<rule id>.
//
// The API of this package may change in any release. See docs/reference/stability.md.
package rules
