//go:build !race

package testalloc

const hasRaceDetector = false
