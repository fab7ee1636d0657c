// Package property makes the random tests repeatable. All of them derive their cases from one seed,
// which is fixed unless the environment variable RAPID_SEED or the flag -rapid.seed sets another.
//
// RAPID_CHECKS or -rapid.checks sets the number of cases, as a percentage of those of a full sweep
// (see package sweep). A sample has 30 percent, and -short 20. .ci/measure sets a random seed and
// more cases. For a failed [Check], rapid writes the counterexample to testdata/rapid. Commit that
// file: every later run replays it.
package property
