package compat

import (
	"cmp"
	_ "embed"
	"fmt"
	"slices"
	"strings"
	"sync"

	"restate-lint/snapshots/base/lists"
	"restate-lint/snapshots/cluster"
)

// tableText has one row for each measured data directory. The columns are the release that ran
// last, the release that provisioned the cluster, the experimental options, the resulting cluster,
// partition and storage features, and the outcome on each release that was tried afterwards. The
// last option may instead be an activity: activityPrefix, and a kind of work that was done.
//
//go:embed table.tsv
var tableText string

// activityPrefix marks an activity in the column of options.
const activityPrefix = "work:"

// A trial is the outcome of running one release on a measured data directory.
type trial struct {
	release cluster.Release
	// outcome is "works", "exits", "stalls", or "loses-" followed by what was lost. Only the
	// release that wrote the data "works". Any other also starts a new replica, and then "replays"
	// or "cannot-replay".
	outcome string
}

func (t trial) works() bool { return t.outcome == "works" || t.outcome == "replays" }

// describe returns the outcome of a failed trial as a clause, such as "1.6.2 exits".
func (t trial) describe() string {
	switch t.outcome {
	case "stalls":
		return fmt.Sprintf("no partition runs on %v", t.release)
	case "cannot-replay":
		return fmt.Sprintf("no new replica starts on %v", t.release)
	}
	return fmt.Sprint(t.release, " ", strings.ReplaceAll(t.outcome, "-", " "))
}

// A row is one row of the table.
type row struct {
	release, origin cluster.Release
	// options were enabled together, unless isStaged is set: then some were enabled by an earlier
	// start of the server.
	options  []string
	isStaged bool
	features map[Kind][]string // each sorted
	trials   []trial           // in ascending order of release
}

// bounds returns the oldest release that works on the data of r, and the failed trial of the
// release before it, if there is one. If not even r.release works, oldest is zero.
func (r *row) bounds() (oldest cluster.Release, failure trial) {
	for _, t := range slices.Backward(r.trials) {
		switch {
		case t.release.Compare(r.release) > 0: // an upgrade
		case t.works():
			oldest = t.release
		default:
			return oldest, t
		}
	}
	return oldest, trial{}
}

// writerWorked reports whether r.release itself ran correctly with the options of r. A row records
// an experiment in which r.release writes a data directory, and other releases are then tried on
// that directory. If r.release already failed, the row shows nothing about the other releases.
func (r *row) writerWorked() bool { return slices.Contains(r.trials, trial{r.release, "works"}) }

// wasUpgraded reports whether another release than r.release provisioned the cluster.
func (r *row) wasUpgraded() bool { return r.origin != r.release }

// isAbout reports whether r measures option. The options before the last are prerequisites.
func (r *row) isAbout(option string) bool {
	return !r.isStaged && len(r.options) > 0 && r.options[len(r.options)-1] == option
}

// activity returns the kind of work that r measures, or "" if it measures only options.
func (r *row) activity() string {
	for _, option := range r.options {
		if name, ok := strings.CutPrefix(option, activityPrefix); ok {
			return name
		}
	}
	return ""
}

// A table is a list of measurements in ascending order of release.
type table []*row

var allRows = sync.OnceValue(func() table {
	t, err := parseTable(tableText)
	if err != nil {
		panic(err) // the table is embedded, and the tests parse it
	}
	return t
})

// measured returns the rows without an activity, from which the limits of features and options
// follow.
var measured = sync.OnceValue(func() table { return allRows().where(func(r *row) bool { return r.activity() == "" }) })

// The columns of tableText.
const (
	releaseColumn = iota
	originColumn
	optionsColumn
	clusterFeaturesColumn
	partitionFeaturesColumn
	storageFeaturesColumn
	trialsColumn
	columnCount
)

func parseTable(text string) (rows table, err error) {
	lines := strings.Split(strings.TrimSpace(text), "\n")
	for _, line := range lines[1:] { // after the header
		measurement, err := parseRow(line)
		if err != nil {
			return nil, fmt.Errorf("compatibility table: %w", err)
		}
		rows = append(rows, measurement)
	}
	return rows, nil
}

func parseRow(line string) (*row, error) {
	cells := strings.Split(strings.TrimSpace(line), "\t")
	if len(cells) != columnCount {
		return nil, fmt.Errorf("%q does not have %d columns", line, columnCount)
	}
	release, releaseErr := cluster.ParseRelease(cells[releaseColumn])
	origin, originErr := cluster.ParseRelease(cells[originColumn])
	trials, trialsErr := parseTrials(cells[trialsColumn])
	if err := cmp.Or(releaseErr, originErr, trialsErr); err != nil {
		return nil, err
	}
	stages := strings.Split(cells[optionsColumn], " then ")
	return &row{
		release:  release,
		origin:   origin,
		options:  parseNames(stages[len(stages)-1]),
		isStaged: len(stages) > 1,
		features: map[Kind][]string{
			ClusterFeature:   parseNames(cells[clusterFeaturesColumn]),
			PartitionFeature: parseNames(cells[partitionFeaturesColumn]),
			StorageFeature:   parseNames(cells[storageFeaturesColumn]),
		},
		trials: trials,
	}, nil
}

// parseNames parses a list such as "a,b". "-" is the empty list.
func parseNames(cell string) []string {
	return slices.DeleteFunc(strings.Split(cell, ","), func(name string) bool { return name == "-" })
}

// parseTrials parses a list such as "1.6.2=exits 1.7.12=works".
func parseTrials(cell string) (trials []trial, err error) {
	for result := range strings.FieldsSeq(cell) {
		tried, outcome, _ := strings.Cut(result, "=")
		release, err := cluster.ParseRelease(tried)
		if err != nil {
			return nil, err
		}
		trials = append(trials, trial{release, outcome})
	}
	return trials, nil
}

// where returns the rows that satisfy keep.
func (t table) where(keep func(*row) bool) table {
	return lists.Filter(t, keep)
}

// addedFeatures returns the features of the given kind that r has because of its last option: those
// that the same measurement without that option lacks. For a row without options it returns all.
func (t table) addedFeatures(r *row, kind Kind) []string {
	added := slices.Clone(r.features[kind])
	if len(r.options) == 0 {
		return added
	}
	prerequisites := r.options[:len(r.options)-1]
	for _, other := range t {
		if other.release == r.release && other.origin == r.origin && slices.Equal(other.options, prerequisites) {
			added = lists.Without(added, other.features[kind])
		}
	}
	return added
}

// extremes returns the rows that allow the longest and the shortest rollback. t must not be empty,
// and every row must have run.
func (t table) extremes() (best, worst *row) {
	byOldest := func(a, b *row) int {
		oldestA, _ := a.bounds()
		oldestB, _ := b.bounds()
		return oldestA.Compare(oldestB)
	}
	return slices.MinFunc(t, byOldest), slices.MaxFunc(t, byOldest)
}
