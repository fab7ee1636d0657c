// Package property makes the random tests repeatable. All of them derive their cases from one seed,
// which is fixed unless the environment variable RAPID_SEED or the flag -rapid.seed sets another.
//
// RAPID_CHECKS or -rapid.checks scales the number of cases, as a percentage of the default, and
// -short divides it by five. The nightly run sets a random seed and more cases. For a failed
// [Check], rapid writes the counterexample to testdata/rapid. Commit that file: every later run
// replays it.
package property
