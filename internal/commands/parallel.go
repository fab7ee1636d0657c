package commands

import (
	"iter"
	"runtime"
	"slices"
)

// mapInOrder calls compute for each of inputs, on GOMAXPROCS goroutines, and yields each input with
// its result in the order of inputs. It computes at most GOMAXPROCS results ahead of the one that
// it yields, which bounds the memory.
func mapInOrder[In, Out any](inputs iter.Seq[In], compute func(In) Out) iter.Seq2[In, Out] {
	type job struct {
		input  In
		result chan Out
	}
	return func(yield func(In, Out) bool) {
		workers := runtime.GOMAXPROCS(0)
		jobs := make(chan job, workers)
		defer close(jobs)
		for range workers {
			go func() {
				for j := range jobs {
					j.result <- compute(j.input)
				}
			}()
		}
		var pending []job
		yieldOldest := func() bool {
			oldest := pending[0]
			pending = slices.Delete(pending, 0, 1)
			return yield(oldest.input, <-oldest.result)
		}
		for input := range inputs {
			next := job{input, make(chan Out, 1)}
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
