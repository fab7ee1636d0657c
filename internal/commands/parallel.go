package commands

import (
	"iter"
	"runtime"
	"slices"
)

// mapInOrder calls compute for each input, on GOMAXPROCS goroutines, and yields each input with its
// result, in the original order. To bound memory, it computes at most GOMAXPROCS results ahead of
// the result that it yields. If compute panics, the panic is raised again on the caller's goroutine
// when that result is due, so that the caller can recover from it.
func mapInOrder[In, Out any](inputs iter.Seq[In], compute func(In) Out) iter.Seq2[In, Out] {
	type job struct {
		input    In
		result   chan Out
		panicked chan any
	}
	run := func(j job) {
		defer func() {
			if problem := recover(); problem != nil {
				j.panicked <- problem
			}
		}()
		j.result <- compute(j.input)
	}
	return func(yield func(In, Out) bool) {
		workers := runtime.GOMAXPROCS(0)
		jobs := make(chan job, workers)
		defer close(jobs)
		for range workers {
			go func() {
				for j := range jobs {
					run(j)
				}
			}()
		}
		var pending []job
		yieldOldest := func() bool {
			oldest := pending[0]
			pending = slices.Delete(pending, 0, 1)
			select {
			case result := <-oldest.result:
				return yield(oldest.input, result)
			case problem := <-oldest.panicked:
				panic(problem)
			}
		}
		for input := range inputs {
			next := job{input, make(chan Out, 1), make(chan any, 1)}
			jobs <- next
			pending = append(pending, next)
			if len(pending) > workers && !yieldOldest() {
				return
			}
		}
		for len(pending) > 0 {
			if !yieldOldest() {
				return
			}
		}
	}
}
