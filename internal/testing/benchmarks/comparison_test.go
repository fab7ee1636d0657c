//go:build bench && unix

package benchmarks

import (
	"regexp"
	"slices"
	"strconv"
	"testing"

	"restate-lint/internal/testing/testpath"
)

const (
	// maxSlowdown limits the CPU time of a command, relative to the previous release.
	maxSlowdown = 1.3
	// tolerance is the factor by which a time may exceed linear growth, or a figure of the README.
	tolerance = 1.5
)

// A comparison measures one command beside a reference, and beside the same command of the previous
// release. The ratio to the time of the reference is only reported, because that of unlike work differs
// between machines, unless timesLarger or readmeFigure is set. A limit of 0 means none.
type comparison struct {
	subject, reference command
	// prepare, if not nil, runs before each run of the subject, and is not measured.
	prepare func()
	// timesLarger is set if the reference is the same command on a smaller input.
	timesLarger float64
	// readmeFigure is the ratio to the time of the reference that the README states.
	readmeFigure float64
	// maxMemory limits the ratio to the peak memory of the reference, and maxMB the peak itself.
	maxMemory, maxMB float64
}

// A metric has one value for each round of a comparison.
type metric struct {
	unit   string
	limit  float64
	values []float64
}

func (m *metric) add(value float64) { m.values = append(m.values, value) }
func (m *metric) median() float64   { return slices.Sorted(slices.Values(m.values))[len(m.values)/2] }

// isExceeded is also true for a ratio that is not a number.
func (m *metric) isExceeded() bool { return m.limit > 0 && !(m.median() <= m.limit) }

// run runs the commands in turn, reports their metrics, and fails if a limit is exceeded. The speed of
// a shared machine drifts, so each run of the subject is compared with the adjacent runs, and the median
// of those ratios counts. More rounds are added while a limit is exceeded.
func (c comparison) run(b *testing.B) {
	b.Helper()
	const minRounds, maxRounds = 3, 11
	times := &metric{unit: "x-time", limit: tolerance * max(c.timesLarger, c.readmeFigure)}
	memories, peaks := &metric{unit: "x-memory", limit: c.maxMemory}, &metric{unit: "peak-MB", limit: c.maxMB}
	slowdowns := &metric{unit: "x-previous", limit: maxSlowdown}
	metrics := []*metric{times, memories, peaks}
	previous := inPreviousRelease(b, c.subject)
	if previous != nil {
		metrics = append(metrics, slowdowns)
	}
	measureSubject := func(subject command) usage {
		if c.prepare != nil {
			c.prepare()
		}
		return measure(b, subject)
	}
	for b.Loop() {
		var reference usage
		for round := 0; round < minRounds || round < maxRounds && slices.ContainsFunc(metrics, (*metric).isExceeded); round++ {
			if reference.seconds < 5 { // the noise of a long run is small, and repeating it is expensive
				reference = measure(b, c.reference)
			}
			subject := measureSubject(c.subject)
			times.add(subject.seconds / reference.seconds)
			memories.add(subject.peakMB / reference.peakMB)
			peaks.add(subject.peakMB)
			if previous != nil {
				slowdowns.add(subject.seconds / measureSubject(previous).seconds)
			}
		}
	}
	b.ReportMetric(0, "ns/op") // omits the wall time of all rounds together
	for _, m := range metrics {
		if b.ReportMetric(m.median(), m.unit); m.isExceeded() {
			b.Errorf("measured %.3g %s, want at most %.3g", m.median(), m.unit, m.limit)
		}
	}
}

// inPreviousRelease returns c with the previous release in the place of the program under test. It
// returns nil if c does not run that program.
func inPreviousRelease(b *testing.B, c command) command {
	b.Helper()
	i := slices.Index(c, restateLint(b)[0])
	if i < 0 {
		return nil
	}
	previous, err := buildPrevious()
	if err != nil {
		b.Fatal(err)
	}
	return slices.Replace(slices.Clone(c), i, i+1, previous)
}

// The patterns of the README's ratios to the script: the highest for one export, and that for a folder.
const largeExportFigure, folderFigure = `between [\d.]+ and ([\d.]+) times as long`, `it\s+takes ([\d.]+) times as long`

// readmeFigure returns the number that the group of pattern matches in the README.
func readmeFigure(b *testing.B, pattern string) float64 {
	b.Helper()
	match := regexp.MustCompile(pattern).FindSubmatch(testpath.ReadFile(b, moduleRoot+"/README.md"))
	if match == nil {
		b.Fatalf("the README has no figure that matches %s", pattern)
	}
	figure, err := strconv.ParseFloat(string(match[1]), 64)
	if err != nil {
		b.Fatal(err)
	}
	return figure
}
