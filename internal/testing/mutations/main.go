// Command mutations measures whether the tests catch mistakes in conditions. .ci/mutations runs it
// in the root of the module, and describes its arguments.
//
// All mutations are compiled together, as calls of package mutant, without changing the source
// tree. One run of the original code records in which tests each mutation would change a value,
// and only those tests run with the mutation.
package main

import (
	"cmp"
	"flag"
	"fmt"
	"log"
	"os"
	"os/exec"
	"path"
	"runtime"
	"slices"
	"strconv"
	"strings"
	"sync"
)

// mutatedFolders are the top-level folders whose code is mutated.
var mutatedFolders = []string{"analyze", "rules", "golden"}

func main() {
	ownOnly := flag.Bool("own", false, "run only the tests of each mutation's own package")
	flag.Parse()
	if err := measure(log.New(os.Stdout, "", 0), flag.Args(), *ownOnly); err != nil {
		fmt.Fprintln(os.Stderr, err)
		os.Exit(1)
	}
}

// measure tests the mutations that arguments select, and prints their outcomes to out.
func measure(out *log.Logger, arguments []string, ownOnly bool) error {
	packages, err := listPackages()
	if err != nil {
		return err
	}
	all, err := allMutations(packages)
	if err != nil {
		return err
	}
	mutations, err := selectMutations(all, arguments)
	if err != nil {
		return err
	}
	out.Printf("%d of %d mutations\n", len(mutations), len(all))
	work, err := os.MkdirTemp("", "mutations")
	if err != nil {
		return err
	}
	defer os.RemoveAll(work) //nolint:errcheck // a temporary directory
	r, err := newRunner(work, packages, mutations)
	if err != nil {
		return err
	}
	outcomes := make([]outcome, len(mutations))
	for _, importers := range []bool{false, true} {
		isLast := importers || ownOnly
		err := inParallel(len(mutations), func(i int) (err error) {
			if outcomes[i].result == caught {
				return nil
			}
			outcomes[i], err = r.try(i, importers, outcomes[i])
			if o := outcomes[i]; err == nil && (isLast || o.result == caught) {
				out.Printf("%-11s  %s  %.80s  (%s)\n", o.result, mutations[i], mutations[i].text, o.detail())
			}
			return err
		})
		if err != nil {
			return err
		}
		if isLast {
			break
		}
	}
	counts := make(map[string]int)
	for _, o := range outcomes {
		counts[o.result]++
	}
	out.Printf("%d caught, %d survived, %d not reached\n", counts[caught], counts[survived], counts[notReached])
	return nil
}

// selectMutations interprets the arguments "[SEED [COUNT]]" or "PLACE…".
func selectMutations(all []mutation, arguments []string) ([]mutation, error) {
	numbers := []int{1, 60}
	for i, argument := range arguments {
		number, err := strconv.Atoi(argument)
		if err != nil || number < 0 || i >= len(numbers) {
			return choose(all, arguments)
		}
		numbers[i] = number
	}
	return draw(all, uint64(numbers[0]), numbers[1]), nil
}

// A goPackage is a package of the module. Directories are relative to the module's root.
type goPackage struct {
	dir    string
	files  []string // without tests
	tested []string // the directories of the packages that its tests link; nil if it has no tests
}

func listPackages() ([]goPackage, error) {
	const format = `{{if not .ForTest}}{{.Module.Path}};{{.ImportPath}};{{join .GoFiles ","}};{{join .Deps ","}}{{end}}`
	listed, err := output(".", nil, "go", "list", "-test", "-f", format, "./...")
	if err != nil {
		return nil, err
	}
	var packages []goPackage
	tested := make(map[string][]string)
	for line := range strings.Lines(listed) {
		fields := strings.Split(strings.TrimSpace(line), ";")
		prefix := fields[0] + "/"
		dir, isTest := strings.CutSuffix(strings.TrimPrefix(fields[1], prefix), ".test")
		if !isTest {
			packages = append(packages, goPackage{dir: dir, files: strings.FieldsFunc(fields[2], func(r rune) bool { return r == ',' })})
			continue
		}
		for dependency := range strings.SplitSeq(fields[3], ",") {
			dependency, _, _ = strings.Cut(dependency, " ") // "p [q.test]" is p, compiled for the tests of q
			if linked, ok := strings.CutPrefix(dependency, prefix); ok {
				tested[dir] = append(tested[dir], linked)
			}
		}
	}
	for i := range packages {
		packages[i].tested = tested[packages[i].dir]
	}
	return packages, nil
}

// allMutations returns every mutation of the packages in mutatedFolders.
func allMutations(packages []goPackage) ([]mutation, error) {
	var all []mutation
	for _, p := range packages {
		if top, _, _ := strings.Cut(p.dir, "/"); !slices.Contains(mutatedFolders, top) {
			continue
		}
		for _, file := range p.files {
			name := path.Join(p.dir, file)
			source, err := os.ReadFile(name)
			if err != nil {
				return nil, err
			}
			found, err := findMutations(name, source)
			if err != nil {
				return nil, err
			}
			all = append(all, found...)
		}
	}
	return all, nil
}

// output runs a program in dir, and returns its standard output. A nil env is that of this process.
func output(dir string, env []string, program string, arguments ...string) (string, error) {
	var stderr strings.Builder
	process := exec.Command(program, arguments...) //nolint:gosec // the go command, or our own tests
	process.Dir, process.Env, process.Stderr = dir, env, &stderr
	printed, err := process.Output()
	if err != nil {
		return "", fmt.Errorf("%s: %w\n%s%s", process, err, printed, &stderr)
	}
	return string(printed), nil
}

// inParallel calls do with 0 to n-1, on as many goroutines as there are processors. After an error
// it starts no further call.
func inParallel(n int, do func(int) error) error {
	var (
		workers sync.WaitGroup
		lock    sync.Mutex
		next    int
		failure error
	)
	take := func(err error) (int, bool) {
		lock.Lock()
		defer lock.Unlock()
		failure = cmp.Or(failure, err)
		next++
		return next - 1, next <= n && failure == nil
	}
	for range runtime.GOMAXPROCS(0) {
		workers.Go(func() {
			for i, ok := take(nil); ok; {
				i, ok = take(do(i))
			}
		})
	}
	workers.Wait()
	return failure
}
