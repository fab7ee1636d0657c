package testpath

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
		"required, on a laptop": {RequireTool, "", "skipped"},
		"required, in CI":       {RequireTool, "1", "failed"},
		"optional, in CI":       {OptionalTool, "1", "skipped"},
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
