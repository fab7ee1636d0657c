package main

import (
	"cmp"
	"encoding/json"
	"errors"
	"fmt"
	"os"
	"os/exec"
	"path"
	"path/filepath"
	"slices"
	"strconv"
	"strings"
	"sync"
	"time"

	"restate-lint/internal/testing/mutations/mutant"
)

// A test is a top-level test, example or fuzz target, and what it does on the original code.
type test struct {
	dir, binary, name string
	cpu               time.Duration
	events            []string // the names of the files that package mutant created
}

func (t test) has(event string, mutation int) bool {
	return slices.Contains(t.events, event+strconv.Itoa(mutation))
}

// A runner tests the mutations of the module in the working directory.
type runner struct {
	work      string // a temporary directory
	mutations []mutation
	packages  []goPackage
	env       []string
	baselines map[string]func() ([]test, error) // by directory; each is computed on first use
}

// newRunner writes the instrumented files to work, and an overlay that makes the go command compile
// them in place of the originals.
func newRunner(work string, packages []goPackage, mutations []mutation) (*runner, error) {
	replace := make(map[string]string)
	for _, m := range mutations {
		original, err := filepath.Abs(m.pos.Filename)
		if err != nil {
			return nil, err
		}
		if replace[original] != "" {
			continue
		}
		replace[original] = filepath.Join(work, strconv.Itoa(len(replace))+".go")
		source, err := os.ReadFile(original)
		if err == nil {
			source, err = instrument(m.pos.Filename, source, mutations)
		}
		if err == nil {
			err = os.WriteFile(replace[original], source, 0o600) //nolint:gosec // a file in the temporary directory
		}
		if err != nil {
			return nil, err
		}
	}
	overlay, err := json.Marshal(map[string]any{"Replace": replace})
	if err != nil {
		return nil, err
	}
	overlayFile := filepath.Join(work, "overlay.json")
	r := &runner{work: work, mutations: mutations, packages: packages, baselines: make(map[string]func() ([]test, error))}
	// GOFLAGS also applies to tests that compile. Rapid must not shrink or save counterexamples.
	r.env = append(os.Environ(), "GOFLAGS=-buildvcs=false -overlay="+overlayFile, "RAPID_NOFAILFILE=true", "RAPID_SHRINKTIME=0s")
	for _, p := range packages {
		r.baselines[p.dir] = sync.OnceValues(func() ([]test, error) { return r.baseline(p.dir) })
	}
	return r, os.WriteFile(overlayFile, overlay, 0o600)
}

// baseline compiles the tests of the package in dir, and runs each on the original code. Each has
// a process of its own, so that a result cached by one test does not hide what another depends on.
func (r *runner) baseline(dir string) ([]test, error) {
	binary := filepath.Join(r.work, strings.ReplaceAll(dir, "/", "-")+".test")
	if _, err := output(".", r.env, "go", "test", "-vet=off", "-c", "-o", binary, "./"+dir); err != nil {
		return nil, err
	}
	// Without -test.run, a TestMain may assume that all tests ran.
	names, err := output(dir, r.env, binary, "-test.run=^$", "-test.list", "^(Test|Example|Fuzz)")
	if err != nil {
		return nil, err
	}
	var tests []test
	for _, name := range strings.Fields(names) {
		tests = append(tests, test{dir: dir, binary: binary, name: name, cpu: 10 * time.Minute})
	}
	return tests, inParallel(len(tests), func(i int) (err error) {
		tests[i], err = r.run(tests[i], mutant.None)
		if _, failed := errors.AsType[*exec.ExitError](err); failed { // it has no events, so it is not run again
			fmt.Fprintf(os.Stderr, "WARNING: %s %s is left out, because it fails without a mutation: %v\n", dir, tests[i].name, err)
			return nil
		}
		return err
	})
}

// run runs t with one mutation, and returns t with the CPU time and the events of that run. If the
// test fails, the error wraps an exec.ExitError.
//
// A mutation can cause an endless loop. The limit is on CPU time and memory, because on a busy
// machine a short timeout would count a slow test as a failed one.
func (r *runner) run(t test, mutation int) (test, error) {
	temporary, err := os.MkdirTemp(r.work, "")
	if err != nil {
		return t, err
	}
	defer os.RemoveAll(temporary) //nolint:errcheck // r.work is removed later
	selection := filepath.Join(temporary, mutant.DirPrefix+strconv.Itoa(mutation))
	if err := os.Mkdir(selection, 0o700); err != nil {
		return t, err
	}
	limits := fmt.Sprintf(`ulimit -t %.0f; ulimit -d 4000000; exec "$@"`, 10+4*t.cpu.Seconds())
	process := exec.Command("sh", "-c", limits, "sh", t.binary, //nolint:gosec // our own tests
		"-test.run=^"+t.name+"$", "-test.failfast", "-test.timeout=15m")
	process.Dir = t.dir
	process.Env = slices.Concat(r.env, []string{"PATH=" + os.Getenv("PATH") + ":" + selection})
	if printed, err := process.CombinedOutput(); err != nil {
		return t, fmt.Errorf("%w\n%s", err, printed)
	}
	t.cpu = process.ProcessState.UserTime() + process.ProcessState.SystemTime()
	files, err := os.ReadDir(selection)
	for _, file := range files {
		t.events = append(t.events, file.Name())
	}
	return t, err
}

// The outcomes of a mutation.
const (
	caught     = "caught"
	survived   = "survived"
	notReached = "not reached"
)

// An outcome is what the tests made of a mutation.
type outcome struct {
	result string
	by     string // the test that failed
	passed int    // the number of tests that passed although the mutation changed a value in them
}

func (o outcome) detail() string {
	switch {
	case o.result == caught:
		return "fails " + o.by
	case o.result == notReached:
		return "no test evaluates it"
	case o.passed == 0:
		return "changes no value in any test"
	}
	return fmt.Sprintf("changes a value in tests that pass: %d", o.passed)
}

// try runs the tests in which a mutation changes a value, the cheapest first, until one fails. It
// takes the tests of the mutation's own package or, if importers is set, those of the others.
// before is the outcome so far.
func (r *runner) try(mutation int, importers bool, before outcome) (outcome, error) {
	own := path.Dir(r.mutations[mutation].pos.Filename)
	var tests []test
	result := cmp.Or(before.result, notReached)
	for _, p := range r.packages {
		if !slices.Contains(p.tested, own) || importers == (p.dir == own) {
			continue
		}
		baseline, err := r.baselines[p.dir]()
		if err != nil {
			return outcome{}, err
		}
		for _, t := range baseline {
			if t.has(mutant.Reached, mutation) {
				result = survived
			}
			if t.has(mutant.Differs, mutation) {
				tests = append(tests, t)
			}
		}
	}
	slices.SortStableFunc(tests, func(a, b test) int { return cmp.Compare(a.cpu, b.cpu) })
	for _, t := range tests {
		_, err := r.run(t, mutation)
		if _, failed := errors.AsType[*exec.ExitError](err); failed {
			return outcome{result: caught, by: t.dir + " " + t.name}, nil
		} else if err != nil {
			return outcome{}, err
		}
	}
	return outcome{result: result, passed: before.passed + len(tests)}, nil
}
