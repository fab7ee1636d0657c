//go:build live && unix

package livecluster

import (
	"cmp"
	"encoding/json"
	"flag"
	"fmt"
	"maps"
	"os"
	"slices"
	"strings"
	"sync"
	"testing"

	"restate-lint/snapshots/cluster"
	"restate-lint/snapshots/compat"
	"restate-lint/snapshots/evidence/serverconfig"
)

const (
	compatibilityFile   = "../../../snapshots/compat/table.tsv"
	compatibilityHeader = "release\tprovisioned by\toptions\tcluster features\tpartition features\tstorage features\toutcomes\n"
	vqueuesOption       = "experimental-enable-vqueues"
	scopedObjectsOption = "experimental-enable-scoped-virtual-objects"
	scopedStateOption   = "experimental-enable-scoped-state-table-migration"
	scopedPromiseOption = "experimental-enable-scoped-promise-table-migration"
)

// measurableReleases returns the releases of the settings table that are on npm, oldest first.
func measurableReleases() []cluster.Release {
	return slices.DeleteFunc(slices.Clone(serverconfig.TestedReleases()), func(r cluster.Release) bool { return r.Compare(compat.Release(6, 0)) < 0 })
}

// newestPatch returns the newest measurable release 1.minor.x, or the zero value.
func newestPatch(minor int) (newest cluster.Release) {
	for _, r := range measurableReleases() {
		if r.Minor == minor {
			newest = r
		}
	}
	return newest
}

// A history describes how a data directory came about: origin provisioned it, and then release ran
// once for each stage, with the experimental options and the activities of that stage.
type history struct {
	release, origin cluster.Release
	stages          [][]string
}

// options returns the column of the table: stages are separated by " then ", and options by commas.
func (h history) options() string {
	var stages []string
	for _, stage := range h.stages {
		stages = append(stages, strings.Join(stage, ","))
	}
	return cmp.Or(strings.Join(stages, " then "), "-")
}

// String returns the first three columns of the history's row.
func (h history) String() string { return fmt.Sprintf("%v\t%v\t%s", h.release, h.origin, h.options()) }

// historiesOf returns the histories to measure for release. Options are enabled on a cluster that
// the previous minor release provisioned, because a new cluster has features that would hide their
// effect.
func historiesOf(release cluster.Release) []history {
	origin := cmp.Or(newestPatch(release.Minor-1), release)
	all := []history{{release, release, [][]string{nil}}}
	if origin != release {
		all = append(all, history{release, origin, [][]string{nil}})
	}
	isRead := func(name string) bool { return serverconfig.LookupSetting(name).IsReadBy(release) }
	for _, name := range slices.Sorted(slices.Values(serverconfig.SettingNames())) {
		if _, own := cutLast(name); !strings.HasPrefix(own, "experimental-") || !isRead(name) {
			continue
		}
		stage := []string{name}
		extendsVqueues := name != vqueuesOption && strings.Contains(name, "vqueue") || strings.HasSuffix(name, "scoped-virtual-objects")
		if extendsVqueues && isRead(vqueuesOption) {
			stage = []string{vqueuesOption, name}
		}
		all = append(all, history{release, origin, [][]string{stage}})
	}
	// The result of these two migrations depends on whether they run together.
	if both := []string{scopedStateOption, scopedPromiseOption}; isRead(scopedStateOption) {
		all = append(all, history{release, origin, [][]string{both}}, history{release, origin, [][]string{both[:1], both}})
	}
	if release == newestPatch(release.Minor) && release.Has(cluster.ConcurrencyRules) {
		scopes := []string{callingScopes}
		if !release.Has(cluster.VqueuesByDefault) {
			scopes = []string{vqueuesOption, scopedObjectsOption, callingScopes}
		}
		for _, stage := range [][]string{{settingRules}, scopes, {editingState}} {
			all = append(all, history{release, origin, [][]string{stage}})
		}
	}
	return all
}

// replay runs the stages of h on the stopped node, and leaves the node running.
func (w *workload) replay(h history) outcome {
	for i, stage := range h.stages {
		if i > 0 {
			w.Stop(1)
		}
		w.restartOn(h.release.String(), working, stage...)
		if result := w.work(); result != works {
			return result
		}
		if i := slices.IndexFunc(stage, isActivity); i >= 0 {
			if result := w.perform(stage[i]); result != works {
				return result
			}
		}
	}
	return works
}

// featureColumns returns the cluster, partition and storage features of the running node, as
// columns of the table.
func (w *workload) featureColumns() string {
	var nodes struct{ Features []string }
	var processors []struct {
		Features []string `json:"enabled_features"`
		Storage  []string `json:"enabled_storage_features"`
		Version  int      `json:"storage_version"`
		Mode     string   `json:"effective_mode"`
	}
	decode := func(into any, arguments ...string) error {
		output, err := w.try(arguments...)
		return cmp.Or(err, json.Unmarshal([]byte(output), into))
	}
	w.Eventually("read the features", func() error {
		err := decode(&processors, "sql", "--json", "SELECT * FROM partition_state")
		if err != nil || len(processors) != 1 || !strings.EqualFold(processors[0].Mode, "leader") {
			return fmt.Errorf("no leader in %v: %w", processors, err)
		}
		return decode(&nodes, "metadata", "get", "--key", "nodes_config")
	})
	if version := processors[0].Version; version > 0 {
		processors[0].Storage = append(processors[0].Storage, fmt.Sprint("storage-version-", version))
	}
	var columns []string
	for _, names := range [][]string{nodes.Features, processors[0].Features, processors[0].Storage} {
		columns = append(columns, cmp.Or(strings.Join(slices.Sorted(slices.Values(names)), ","), "-"))
	}
	return strings.Join(columns, "\t")
}

// measure replays h, restarts the node without options, and bisects the older releases for the
// oldest that works, also with a new replica. It returns the row of the table. guesses are tried
// before the bisection.
//
// The last patch of a minor release that has the options is also upgraded to the next minor
// release, with the options enabled.
func (w *workload) measure(h history, guesses []cluster.Release) string {
	if result := w.replay(h); result != works {
		return fmt.Sprintf("%v\t-\t-\t-\t%v=%s", h, h.release, result)
	}
	options, outcomes := h.stages[len(h.stages)-1], map[cluster.Release]outcome{h.release: works}
	features := w.featureColumns()
	if len(options) > 0 {
		w.Stop(1)
		w.restartOn(h.release.String(), working)
		outcomes[h.release] = w.await()
	}
	restore := w.save()
	try := func(release cluster.Release, options ...string) bool {
		restore()
		// as the release notes of 1.8.0 require
		if h.release.Has(cluster.VqueuesByDefault) && release.Minor == 7 {
			options = append(options, vqueuesOption)
			if slices.Contains(h.stages[0], callingScopes) {
				options = append(options, scopedObjectsOption)
			}
		}
		outcomes[release] = w.verifyWithReplay(release.String(), options...)
		return outcomes[release] == replays
	}
	releases := measurableReleases()
	for failing, good := -1, slices.Index(releases, h.release); good-failing > 1; {
		next := (failing + good) / 2
		for _, guess := range slices.Backward(guesses) {
			for _, i := range []int{slices.Index(releases, guess) - 1, slices.Index(releases, guess)} {
				if failing < i && i < good {
					next = i
				}
			}
		}
		if try(releases[next]) {
			good = next
		} else {
			failing = next
		}
	}
	endsHere := func(option string) bool {
		return !isActivity(option) && serverconfig.LookupSetting(option).Until == h.release
	}
	isLastPatch := h.release == newestPatch(h.release.Minor) || slices.ContainsFunc(options, endsHere)
	if next := newestPatch(h.release.Minor + 1); !next.IsZero() && isLastPatch {
		try(next, options...)
	}
	var results []string
	for _, release := range slices.SortedFunc(maps.Keys(outcomes), cluster.Release.Compare) {
		results = append(results, fmt.Sprintf("%v=%s", release, outcomes[release]))
	}
	return fmt.Sprintf("%v\t%s\t%s", h, features, strings.Join(results, " "))
}

// A compatibilityTable holds the rows of compatibilityFile, keyed by history.String. It is safe for
// concurrent use.
type compatibilityTable struct {
	lock sync.Mutex
	rows map[string]string
}

func readCompatibilityTable(t *testing.T) *compatibilityTable {
	content, err := os.ReadFile(compatibilityFile)
	if err != nil {
		t.Fatal(err)
	}
	table := &compatibilityTable{rows: make(map[string]string)}
	for row := range strings.Lines(strings.TrimPrefix(string(content), compatibilityHeader)) {
		table.rows[strings.Join(strings.Split(row, "\t")[:3], "\t")] = strings.TrimSpace(row)
	}
	return table
}

// add adds the row of h and writes the file, so that an interrupted measurement can be resumed.
func (table *compatibilityTable) add(h history, row string) error {
	table.lock.Lock()
	defer table.lock.Unlock()
	table.rows[h.String()] = row
	content := compatibilityHeader
	for _, release := range measurableReleases() {
		for _, h := range historiesOf(release) {
			if row, ok := table.rows[h.String()]; ok {
				content += row + "\n"
			}
		}
	}
	return os.WriteFile(compatibilityFile, []byte(content), 0o644)
}

// guesses returns likely values of the oldest release that works after h: the result for the same
// options on another patch, the start of the previous minor release, and the release that
// introduced the option. Guesses only save time.
func (table *compatibilityTable) guesses(h history) (guesses []cluster.Release) {
	table.lock.Lock()
	defer table.lock.Unlock()
	releases := measurableReleases()
	for _, other := range releases {
		row := table.rows[history{other, h.origin, h.stages}.String()]
		if i := slices.IndexFunc(releases, func(r cluster.Release) bool {
			return strings.Contains(row, fmt.Sprint(r, "=", works)) || strings.Contains(row, fmt.Sprint(r, "=", replays))
		}); i >= 0 {
			guesses = append(guesses, releases[i])
		}
	}
	guesses = append(guesses, releases[slices.IndexFunc(releases, func(r cluster.Release) bool { return r.Minor >= h.release.Minor-1 })])
	for _, option := range slices.Backward(h.stages[0]) {
		if !isActivity(option) {
			guesses = append(guesses, serverconfig.LookupSetting(option).Since)
		}
	}
	return guesses
}

// The table that the upgrade command embeds must have a row for every experimental option of every
// release in the settings table. To measure the missing rows, at about half a minute each:
//
//	go test -tags live ./internal/testing/livecluster -run CompatibilityTable -timeout 0 -update
//
// To measure a row again, delete it first.
func TestCompatibilityTable(t *testing.T) {
	table := readCompatibilityTable(t)
	for _, release := range slices.Backward(measurableReleases()) {
		missing := slices.DeleteFunc(historiesOf(release), func(h history) bool { return table.rows[h.String()] != "" })
		t.Run(release.String(), func(t *testing.T) {
			if len(missing) > 0 && flag.Lookup("update").Value.String() != "true" {
				t.Fatalf("not measured: %q: run this test with -update", missing)
			}
			t.Parallel()
			var w *workload
			var restore func()
			for i, h := range missing {
				if i == 0 || h.origin != missing[i-1].origin {
					w = startWorkload(t, h.origin.String())
					if result := w.work(); result != works {
						t.Fatalf("a new cluster of %v: %s, want %s", h.origin, result, works)
					}
					restore = w.save()
				}
				row := w.measure(h, table.guesses(h))
				restore()
				t.Log(row)
				if err := table.add(h, row); err != nil {
					t.Fatal(err)
				}
			}
		})
	}
}
