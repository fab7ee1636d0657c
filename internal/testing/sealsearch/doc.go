// Package sealsearch decides by exhaustive search whether sealing an open segment can lose an
// acknowledged record that is still on some disk. It tries every write quorum against every set of
// members that may respond to the seal. Tests use it to verify the formula with which restate-lint
// answers the same question, and the repair plans, so it shares no code with the program.
//
// The search ignores order and timing: any member that is down may start, and any response may come
// first. It assumes that the sequencer is gone, and does not model regions.
package sealsearch
