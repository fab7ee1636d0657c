package compat

import (
	"cmp"
	"fmt"
	"slices"
	"strings"
	"sync"

	"restate-lint/snapshots/cluster"
)

// A Kind is a kind of name that can restrict the releases that a cluster can run.
type Kind string

// The kinds of names. The values are used in sentences.
const (
	ClusterFeature   Kind = "cluster feature"   // features in nodes_config
	PartitionFeature Kind = "partition feature" // enabled_features in partition_state
	StorageFeature   Kind = "storage feature"   // enabled_storage_features in partition_state
	Option           Kind = "experimental option"
)

// Support is the answer to whether a release supports a feature or option.
type Support int

// The answers of Limit.Support.
const (
	Unknown Support = iota
	Supported
	Unsupported
)

// A Limit describes which releases can run on data that was written with a feature or option. The
// zero value means that nothing is known.
type Limit struct {
	// ID identifies the limit in reports. An option shares it with the feature that it enables, if
	// the release notes connect the two.
	ID string
	// Consequence describes what older releases do, in whole sentences. It may be empty.
	Consequence string
	// Traces are the partition and storage features that an option enables. They stay visible after
	// the option is disabled.
	Traces []string
	// IsAmbiguous is set if clusters with the same features were measured to have different limits.
	IsAmbiguous bool

	// works is the oldest release on which all measurements worked, and failure the newest release
	// on which all failed. Either may be zero.
	works   cluster.Release
	failure trial
	// since and source are those of the documented limit, if there is one.
	since  cluster.Release
	source string
}

// IsKnown reports whether the feature or option was measured or is documented.
func (l Limit) IsKnown() bool { return l.ID != "" }

// IsDocumented reports whether Restate's release notes or source code state the limit.
func (l Limit) IsDocumented() bool { return !l.since.IsZero() }

// Support reports whether target can run on the data. If the measurement and the documentation
// disagree, the stricter one applies. For a release that was not measured, the documentation
// decides.
func (l Limit) Support(target cluster.Release) Support {
	switch {
	case target.Compare(l.since) < 0, target.Base().Compare(l.failure.release) <= 0:
		return Unsupported
	case !l.works.IsZero() && target.Compare(l.works) >= 0:
		return Supported
	case l.IsDocumented() && l.failure.release.Compare(l.since) < 0:
		return Supported
	}
	return Unknown
}

// Oldest returns the oldest release that is known to support the feature or option, or the zero
// value if there is none.
func (l Limit) Oldest() cluster.Release {
	if l.IsDocumented() && l.Support(l.since) == Supported {
		return l.since
	}
	return l.works
}

// Evidence names the sources of the answer for target, and marks an answer that was not measured.
func (l Limit) Evidence(target cluster.Release) string {
	var results []string
	if !l.failure.release.IsZero() {
		results = append(results, l.failure.describe())
	}
	if !l.works.IsZero() {
		results = append(results, fmt.Sprint(l.works, " works"))
	}
	measurement := "measured: " + strings.Join(results, ", ")
	switch {
	case !l.IsDocumented():
		return measurement
	case target.Base().Compare(l.failure.release) > 0:
		return l.source + "; not measured"
	}
	return measurement + "; " + l.source
}

// withDocumentation returns l with the documented limit that satisfies match, if there is one.
func (l Limit) withDocumentation(match func(documentedLimit) bool) Limit {
	if i := slices.IndexFunc(documentedLimits, match); i >= 0 {
		d := documentedLimits[i]
		l.ID = d.id
		l.Consequence = d.consequence
		l.since = d.since
		l.source = d.source
	}
	return l
}

// FeatureLimit returns the limit of a single feature. Other features may have stopped a
// measurement, so the one that allowed the longest rollback applies. For storage features, use
// StorageLimit.
func FeatureLimit(kind Kind, name string) (limit Limit) {
	rows := measured().where(func(r *row) bool { return r.writerWorked() && slices.Contains(r.features[kind], name) })
	// The log of a new cluster has no migration to a partition feature, so it is easier to replay.
	upgraded := rows.where(func(r *row) bool { return r.wasUpgraded() })
	if kind == PartitionFeature && len(upgraded) > 0 {
		rows = upgraded
	}
	if len(rows) > 0 {
		best, _ := rows.extremes()
		limit.ID = strings.ReplaceAll(name, "_", "-")
		limit.works, limit.failure = best.bounds()
	}
	return limit.withDocumentation(func(d documentedLimit) bool {
		return name != "" && d.feature == name && cmp.Or(d.kind, PartitionFeature) == kind
	})
}

const storageLimitID = "storage-features"

// StorageLimit returns which Restate releases can run on a partition's local database that has
// exactly the given storage features. The names must be sorted in ascending order.
//
// The answer comes from recorded experiments with upgraded clusters. It depends on the combination
// of features, and on the order in which the database was migrated to them. A capture does not
// record that order, so the result may be marked IsAmbiguous. If no experiment had this
// combination, the result is the strictest limit of the individual features. If one of the features
// occurs in no experiment, the result is the zero Limit, which means unknown.
func StorageLimit(names []string) Limit {
	t := measured()
	// A newly provisioned cluster is left out, because its cluster features restrict it as well.
	rows := t.where(func(r *row) bool {
		return r.writerWorked() && r.wasUpgraded() && len(t.addedFeatures(r, StorageFeature)) > 0
	})
	exact := rows.where(func(r *row) bool { return slices.Equal(r.features[StorageFeature], names) })
	if len(exact) > 0 {
		best, worst := exact.extremes()
		worksAtBest, failure := best.bounds()
		works, _ := worst.bounds()
		return Limit{ID: storageLimitID, IsAmbiguous: worksAtBest != works, works: works, failure: failure}
	}
	return rows.strictestStorageLimit(names)
}

// strictestStorageLimit returns the strictest limit that t shows for any of the named storage
// features. The limit is unknown if no row has one of them.
func (t table) strictestStorageLimit(names []string) Limit {
	limit := Limit{ID: storageLimitID}
	for _, name := range names {
		group := t.where(func(r *row) bool { return slices.Contains(r.features[StorageFeature], name) })
		if len(group) == 0 {
			return Limit{}
		}
		best, worst := group.extremes()
		_, failure := best.bounds()
		works, _ := worst.bounds()
		if works.Compare(limit.works) > 0 {
			limit.works = works
		}
		if failure.release.Compare(limit.failure.release) > 0 {
			limit.failure = failure
		}
	}
	return limit
}

// NewStoreLimit returns the limit of a partition store that a release up to newest has created
// with exactly the given storage features, so that it was never migrated. The limit is unknown if
// no such release creates these features.
func NewStoreLimit(names []string, newest cluster.Release) (limit Limit) {
	rows := measured().where(func(r *row) bool {
		return r.writerWorked() && !r.wasUpgraded() && len(r.options) == 0 && r.release.Minor <= newest.Minor &&
			slices.Equal(r.features[StorageFeature], names)
	})
	if len(rows) > 0 {
		_, worst := rows.extremes()
		limit.ID = storageLimitID
		limit.works, limit.failure = worst.bounds()
	}
	return limit
}

// RuleBookLimit returns the limit of a log that contains concurrency rules. It concerns only the
// replicas that have to replay the rules.
func RuleBookLimit() Limit {
	l := Limit{ID: "concurrency-rules", since: cluster.ConcurrencyRules.Since(), source: onlyInSource}
	if rows := allRows().where(func(r *row) bool { return r.writerWorked() && r.activity() == l.ID }); len(rows) > 0 {
		// the oldest writer, because the data of newer ones has other limits too
		l.works, l.failure = rows[0].bounds()
	}
	return l
}

// optionRows returns the measurements of option that are closest to the release running: those of
// that release, else those of its minor release, else all.
func optionRows(option string, running cluster.Release) table {
	rows := measured().where(func(r *row) bool { return r.isAbout(option) && r.writerWorked() })
	if same := rows.where(func(r *row) bool { return r.release == running.Base() }); len(same) > 0 {
		return same
	}
	if sameMinor := rows.where(func(r *row) bool { return IsSameMinor(r.release, running) }); len(sameMinor) > 0 {
		return sameMinor
	}
	return rows
}

// OptionLimit returns the limit of data that the release running wrote with an experimental option.
func OptionLimit(option string, running cluster.Release) (limit Limit) {
	if rows := optionRows(option, running); len(rows) > 0 {
		_, worst := rows.extremes()
		_, short, _ := strings.Cut(option, "experimental-")
		limit.ID = strings.TrimPrefix(short, "enable-")
		limit.works, limit.failure = worst.bounds()
		limit.Traces = slices.Concat(
			measured().addedFeatures(worst, PartitionFeature),
			measured().addedFeatures(worst, StorageFeature))
	}
	return limit.withDocumentation(func(d documentedLimit) bool {
		if option == "" || d.option != option {
			return false
		}
		// Restate 1.6 has an earlier option of the same name as one that 1.7 documents.
		return limit.works.IsZero() || running.Compare(d.since) >= 0
	})
}

// UpgradeFailure describes the measured failure of an upgrade from the minor release of from, with
// option enabled, to the minor release of to. It returns "" if no such upgrade failed.
func UpgradeFailure(option string, from, to cluster.Release) string {
	for _, r := range measured().where(func(r *row) bool { return r.isAbout(option) && IsSameMinor(r.release, from) }) {
		last := r.trials[len(r.trials)-1]
		if r.writerWorked() && !last.works() && !IsSameMinor(from, to) && IsSameMinor(last.release, to) {
			return fmt.Sprintf("measured: after %v with this option, %s", r.release, last.describe())
		}
	}
	return ""
}

// StartFailure describes the measured failure of release itself to run when option is first
// enabled. It returns "" if there was none, or if the option's prerequisites failed without it.
func StartFailure(option string, release cluster.Release) string {
	release = release.Base()
	failed := measured().where(func(r *row) bool { return r.release == release && !r.writerWorked() })
	for _, r := range failed.where(func(r *row) bool { return r.isAbout(option) }) {
		isPrerequisite := func(other *row) bool { return slices.Equal(other.options, r.options[:len(r.options)-1]) }
		i := slices.IndexFunc(r.trials, func(t trial) bool { return t.release == release })
		if i >= 0 && !slices.ContainsFunc(failed, isPrerequisite) {
			return "measured: with this option newly enabled, " + r.trials[i].describe()
		}
	}
	return ""
}

// Options returns the names of all experimental options that were measured or have a documented
// limit, in ascending order, with the oldest release that reads each.
func Options() []KnownOption { return slices.Clone(knownOptions()) }

var knownOptions = sync.OnceValue(func() []KnownOption {
	var options []KnownOption
	for _, r := range measured() {
		for _, name := range r.options {
			options = append(options, KnownOption{name, r.release})
		}
	}
	for _, d := range documentedLimits {
		if d.option != "" && d.since != anyRelease {
			options = append(options, KnownOption{d.option, d.since})
		}
	}
	slices.SortFunc(options, func(a, b KnownOption) int {
		return cmp.Or(cmp.Compare(a.Name, b.Name), a.Since.Compare(b.Since))
	})
	return slices.CompactFunc(options, func(a, b KnownOption) bool { return a.Name == b.Name })
})

// A KnownOption is an experimental option, and the oldest release that is known to read it.
type KnownOption struct {
	Name  string
	Since cluster.Release
}
