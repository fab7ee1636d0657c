package rules

import (
	"cmp"
	"slices"
)

// mapped turns each of some things into another, mostly into a word.
func mapped[T, R any](things []T, to func(T) R) []R {
	list := make([]R, len(things))
	for i, thing := range things {
		list[i] = to(thing)
	}
	return list
}

// those are the wanted ones of some things, in a list of their own.
func those[T any](things []T, want func(T) bool) (list []T) {
	for _, thing := range things {
		if want(thing) {
			list = append(list, thing)
		}
	}
	return list
}

// every reports whether something holds for all things, or there are none.
func every[T any](things []T, holds func(T) bool) bool {
	return !slices.ContainsFunc(things, func(thing T) bool { return !holds(thing) })
}

// grouped puts things with the same key together. Things and groups keep the order in which they come first.
func grouped[T any, K comparable](things []T, key func(T) K) (groups [][]T) {
	places := make(map[K]int)
	for _, thing := range things {
		k := key(thing)
		if _, known := places[k]; !known {
			places[k] = len(groups)
			groups = append(groups, nil)
		}
		groups[places[k]] = append(groups[places[k]], thing)
	}
	return groups
}

// listShown is how many of many things a finding lists.
const listShown = 8

// shown are as many of some things as a finding lists.
func shown[T any](things []T) []T { return things[:min(len(things), listShown)] }

// ascending is each number of some lists once.
func ascending[T cmp.Ordered](lists ...[]T) []T {
	return slices.Compact(slices.Sorted(slices.Values(slices.Concat(lists...))))
}

// find is the first wanted one of some things; nil if there is none.
func find[T any](things []*T, want func(*T) bool) *T {
	if i := slices.IndexFunc(things, want); i >= 0 {
		return things[i]
	}
	return nil
}
