// Package lists has the generic functions on slices that package slices lacks.
package lists
