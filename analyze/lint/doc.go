// Package lint is the framework that checks are written against. A Rule declares a check, a Pass
// gives the rule access to a capture and collects its findings, and a Finding is one diagnostic.
// Package rules contains the checks, and package analyze runs them.
//
// The API of this package may change in any release. See docs/reference/stability.md.
package lint
