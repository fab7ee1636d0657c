package serverlog

import (
	"fmt"
	"slices"
	"strings"
	"testing"
	"time"
)

func TestUnresolvedErrors_QuotesThePanicBehindAnExit(t *testing.T) {
	panicWith := func(payload string) string {
		return fmt.Sprintf(`A panic occurred panic.payload=%q panic.location="mod.rs:1:1"`, payload)
	}
	const (
		taskFailed = "Shutting down: task 18 panicked: Any { .. } kind=MetadataServer"
		failedWith = "Shutting down: task 80 failed with: "
		noPanic    = "task 18 panicked: Any | a task panicked"
		quoted     = "panic: index 7 is too high | index 7 is too high"
	)
	first, second := panicWith("index 7 is too high"), panicWith("runtime panicked unexpectedly")
	for name, test := range map[string]struct {
		messages map[int]string // by second
		want     string
	}{
		"one panic":                    {map[int]string{1: first, 2: taskFailed}, quoted},
		"a panic causes another":       {map[int]string{1: first, 3: second, 4: failedWith + "operations must not panic"}, quoted},
		"a slow exit":                  {map[int]string{1: first, 20: taskFailed}, quoted},
		"another task fails first":     {map[int]string{1: first, 2: failedWith + "channel closed", 3: taskFailed}, quoted},
		"a panic in the shutdown":      {map[int]string{1: first, 2: taskFailed, 3: second}, quoted},
		"a caught panic before":        {map[int]string{1: second, 30: first, 31: taskFailed}, quoted},
		"the main thread panics":       {map[int]string{1: first}, quoted},
		"the process goes on":          {map[int]string{1: first, 30: "something else"}, ""},
		"a panic after a signal":       {map[int]string{1: "Received signal, starting shutdown.", 2: first}, ""},
		"a task panics after a signal": {map[int]string{1: "Received signal, starting shutdown.", 2: first, 3: taskFailed}, ""},
		"a task fails after a signal":  {map[int]string{1: "Received signal, starting shutdown.", 2: failedWith + "channel closed"}, ""},
		"a known error after a signal": {
			map[int]string{1: "Received signal, starting shutdown.", 2: failedWith + "Corruption: x"},
			"Corruption: x | " + string(ReasonCorruptFiles),
		},
		"a signal after a panic":   {map[int]string{1: first, 2: "Received signal, starting shutdown."}, ""},
		"the panic is not logged":  {map[int]string{1: taskFailed}, noPanic},
		"the panic is long ago":    {map[int]string{1: first, 200: taskFailed}, noPanic},
		"the panic has no text":    {map[int]string{1: "A panic occurred", 2: taskFailed}, noPanic},
		"an unrelated later error": {map[int]string{1: first, 30: failedWith + "no route"}, "no route | no route"},
		"a known error":            {map[int]string{1: first, 2: failedWith + "Corruption: x"}, "Corruption: x | " + string(ReasonCorruptFiles)},
		"a crash loop in stderr":   {map[int]string{1: second, 2: taskFailed, 6: first, 7: taskFailed}, quoted},
		"the panic contains secrets": {
			map[int]string{1: panicWith(`cannot use "swordfish" at s3://u:p@host with ` + longKey), 2: taskFailed},
			"panic: cannot use … at s3://… with … | cannot use … at s3://… with …",
		},
		"a timer of a started call": {
			map[int]string{1: panicWith("Invocation inv_1abc should be in scheduled status"), 2: taskFailed},
			"panic: Invocation inv_1abc should be in scheduled status | " + string(reasonDelayedCall),
		},
	} {
		t.Run(name, func(t *testing.T) {
			var lines []string
			for at, message := range test.messages {
				stamp := time.Date(2026, 12, 22, 7, 0, at, 0, time.UTC).Format("2006-01-02T15:04:05.000000Z")
				lines = append(lines, stamp+" ERROR restate_core: "+message+"\n")
			}
			slices.Sort(lines)
			for _, order := range []string{"oldest first", "newest first"} {
				got := ""
				for _, m := range UnresolvedErrors(readMerged(t, []byte(strings.Join(lines, "")))) {
					got += map[bool]string{true: "panic: "}[m.IsPanic] + m.Quote + " | " + string(m.Reason)
				}
				if got != test.want {
					t.Errorf("%s: UnresolvedErrors() = %q, want %q", order, got, test.want)
				}
				slices.Reverse(lines)
			}
		})
	}
}

func TestQuoteFailure_MasksBacktickedDataInAPanic(t *testing.T) {
	for payload, want := range map[record]string{
		"byte index 30 is out of bounds of `my hunter secret`": "byte index 30 is out of bounds of …",
		"cannot slice `my `hunter` secret` here":               "cannot slice … here",
		"cannot slice `my hunter\nsecret` here":                "cannot slice … here",
		"cannot slice `my hunter":                              "cannot slice …",
		"cannot slice `my: Connection refused secret`":         "cannot slice …",
		"called `Option::unwrap()` on a `None` value":          "called Option::unwrap() on a None value",
		"called `Result::unwrap()` on an `Err` value: `fish`":  "called Result::unwrap() on an Err value: …",
		"assertion `left == right` failed":                     "assertion left … right failed",
		"assertion `left == right` failed: no leader":          "assertion left … right failed: no leader",
		"assertion failed: !initial_addresses.is_empty()":      "assertion failed: !…()",
		"assertion failed: password = swordfish":               "assertion failed: password …",
		"the election failed: no leader":                       "no leader",
	} {
		if got := payload.quoteFailure(Panicked); got != want {
			t.Errorf("quoteFailure(%q) = %q, want %q", payload, got, want)
		}
	}
}

func TestUnresolvedErrors_QuotesAPanicInEachFormat(t *testing.T) {
	for name, log := range map[string]string{
		"json": `{"timestamp":"2026-12-22T07:00:01.000000Z","level":"ERROR","fields":{"message":"A panic occurred",` +
			`"panic.payload":"index 7 is too high","panic.location":"mod.rs:1:1","panic.backtrace":"` +
			strings.Repeat(`   0: tracing_panic::panic_hook\n`, 2000) + `"},"target":"tracing_panic"}` + "\n",
		"pretty": "2026-12-22T07:00:01.000000Z ERROR tracing_panic\n  A panic occurred\n" +
			"    panic.payload: \"index 7 is too high\"\n    panic.location: \"mod.rs:1:1\"\n    panic.backtrace: " +
			strings.Repeat("   0: tracing_panic::panic_hook\n", 200) + "on main\n",
	} {
		t.Run(name, func(t *testing.T) {
			errs := UnresolvedErrors(readMerged(t, []byte(log)))
			if len(errs) != 1 || errs[0].Quote != "index 7 is too high" {
				t.Errorf("UnresolvedErrors() = %+v, want one that quotes the panic", errs)
			}
		})
	}
}
