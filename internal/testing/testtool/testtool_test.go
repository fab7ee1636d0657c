package testtool

import (
	"runtime"
	"testing"
)

// endRecorder records how a function ends a test.
type endRecorder struct {
	testing.TB
	end string
}

func (r *endRecorder) Skip(...any)           { r.stop("skipped") }
func (r *endRecorder) Fatalf(string, ...any) { r.stop("failed") }

func (r *endRecorder) stop(end string) {
	r.end = end
	runtime.Goexit()
}

func TestMissingProgram(t *testing.T) {
	for name, test := range map[string]struct {
		lookUp             func(testing.TB, string) string
		requireTools, want string
	}{
		"required, on a laptop": {Require, "", "skipped"},
		"required, in CI":       {Require, "1", "failed"},
		"optional, in CI":       {Optional, "1", "skipped"},
	} {
		t.Run(name, func(t *testing.T) {
			t.Setenv("REQUIRE_TOOLS", test.requireTools)
			recorder, done := &endRecorder{TB: t, end: "continued"}, make(chan struct{})
			go func() {
				defer close(done)
				test.lookUp(recorder, "no-such-program")
			}()
			<-done
			if recorder.end != test.want {
				t.Errorf("without the program, the test %s, want %s", recorder.end, test.want)
			}
		})
	}
}
