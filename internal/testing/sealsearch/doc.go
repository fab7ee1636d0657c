// Package sealsearch decides by exhaustive search whether Restate can seal an open segment before
// an acknowledged record that is still on some disk. It tries every write quorum against every set
// of responses, and shares no code with the program, whose closed form and plans it tests.
//
// The search knows no order and no timing: any member that is down may start, and any response may
// come first. It assumes that the sequencer is gone, and does not model regions.
package sealsearch
