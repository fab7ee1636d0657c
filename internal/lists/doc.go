// Package lists provides generic functions on slices that the standard package slices lacks.
package lists
