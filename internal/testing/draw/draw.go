// Package draw draws the simple random values of property tests from pgregory.net/rapid.
//
// draw.From(t, choices, "label") is rapid.SampledFrom(choices).Draw(t, "label"), with the same
// distribution and the same shrinking. Prefer it: a package that names a rapid.Generator compiles
// dozens of functions for each type of value, which was a sixth of the code in all tests. Use
// rapid's own generators for values that this package does not offer.
//
// The label names the value in the log of a failed test.
package draw

import "pgregory.net/rapid"

// Bool returns true or false.
func Bool(t *rapid.T, label string) bool {
	t.Helper()
	return rapid.Bool().Draw(t, label)
}

// Int returns a number from low to high, both included.
func Int(t *rapid.T, low, high int, label string) int {
	t.Helper()
	return rapid.IntRange(low, high).Draw(t, label)
}

// Int64 returns any int64.
func Int64(t *rapid.T, label string) int64 {
	t.Helper()
	return rapid.Int64().Draw(t, label)
}

// Float64 returns any finite float64.
func Float64(t *rapid.T, label string) float64 {
	t.Helper()
	return rapid.Float64().Draw(t, label)
}

// Uint8 returns a number from low to high, both included.
func Uint8(t *rapid.T, low, high uint8, label string) uint8 {
	t.Helper()
	return rapid.Uint8Range(low, high).Draw(t, label)
}

// Uint32 returns a number from low to high, both included.
func Uint32(t *rapid.T, low, high uint32, label string) uint32 {
	t.Helper()
	return rapid.Uint32Range(low, high).Draw(t, label)
}

// Uint64 returns a number from low to high, both included.
func Uint64(t *rapid.T, low, high uint64, label string) uint64 {
	t.Helper()
	return rapid.Uint64Range(low, high).Draw(t, label)
}

// Matching returns a string that matches the regular expression pattern.
func Matching(t *rapid.T, pattern, label string) string {
	t.Helper()
	return rapid.StringMatching(pattern).Draw(t, label)
}

// Bytes returns from shortest to longest bytes. If longest is negative, there is no limit.
func Bytes(t *rapid.T, shortest, longest int, label string) []byte {
	t.Helper()
	return rapid.SliceOfN(rapid.Byte(), shortest, longest).Draw(t, label)
}

// IDs returns from fewest to most numbers between low and high, both included. They may repeat.
func IDs(t *rapid.T, low, high uint32, fewest, most int, label string) []uint32 {
	t.Helper()
	return rapid.SliceOfN(rapid.Uint32Range(low, high), fewest, most).Draw(t, label)
}

// DistinctIDs is like IDs, but no number repeats.
func DistinctIDs(t *rapid.T, low, high uint32, fewest, most int, label string) []uint32 {
	t.Helper()
	return rapid.SliceOfNDistinct(rapid.Uint32Range(low, high), fewest, most, rapid.ID).Draw(t, label)
}

// From returns one of choices, which must not be empty.
func From[S ~[]E, E any](t *rapid.T, choices S, label string) E {
	t.Helper()
	choice := choices[index(t, len(choices), label)]
	t.Logf("%s is %#v", label, choice)
	return choice
}

// Permutation returns a copy of values in a random order.
func Permutation[S ~[]E, E any](t *rapid.T, values S, label string) S {
	t.Helper()
	permuted := make(S, len(values))
	for to, from := range order(t, len(values), label) {
		permuted[to] = values[from]
	}
	return permuted
}

// index returns a number from 0 to n-1. Like order, it is not generic and is therefore compiled
// only here.
func index(t *rapid.T, n int, label string) int {
	t.Helper()
	return rapid.IntRange(0, n-1).Draw(t, "index of "+label)
}

// order returns the numbers from 0 to n-1 in a random order.
func order(t *rapid.T, n int, label string) []int {
	t.Helper()
	indexes := make([]int, n)
	for i := range indexes {
		indexes[i] = i
	}
	return rapid.Permutation(indexes).Draw(t, label)
}
