package commands

import (
	"slices"
	"strings"
	"testing"
	"testing/synctest"
	"time"
)

// A fakeTerminal keeps the lines that a terminal would show.
type fakeTerminal struct {
	lines  []string
	line   []rune
	column int
}

func (f *fakeTerminal) Write(text []byte) (int, error) {
	for _, c := range string(text) {
		switch {
		case c == '\n':
			f.lines, f.line, f.column = f.screen(), nil, 0
		case c == '\r':
			f.column = 0
		case f.column < len(f.line):
			f.line[f.column] = c
			f.column++
		default:
			f.line, f.column = append(f.line, c), f.column+1
		}
	}
	return len(text), nil
}

func (f *fakeTerminal) screen() []string {
	return append(slices.Clone(f.lines), strings.TrimRight(string(f.line), " "))
}

func TestProgressLine(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		terminal := new(fakeTerminal)
		bytes, file := int64(7e6), "n1/\x1b/log-store/000123.sst"
		p := startProgressLine(terminal, 70, func() (int64, string) { return bytes, file })
		// expect lets time pass, and then looks at the terminal and calls change between two ticks.
		expect := func(wait time.Duration, change func(), want ...string) {
			t.Helper()
			time.Sleep(wait)
			synctest.Wait()
			p.mu.Lock()
			defer p.mu.Unlock()
			if got := terminal.screen(); !slices.Equal(got, want) {
				t.Errorf("the terminal shows %q, want %q", got, want)
			}
			change()
		}
		nothing := func() {}
		expect(progressDelay-time.Millisecond, nothing, "")
		expect(time.Millisecond, func() { bytes, file = 20e6, "a" },
			`restate-lint: working for 2 s, 7 MB read, last from "n1/\x1b/log-stor`)
		expect(time.Second, nothing, "restate-lint: working for 3 s, 20 MB read, last from a")
		p.interrupt(func() { _, _ = terminal.Write([]byte("an error\n")) })
		expect(time.Second, nothing, "an error", "restate-lint: working for 4 s, 20 MB read, last from a")
		p.stop()
		expect(time.Minute, nothing, "an error", "")
	})
}

func TestProgressLine_WaitsForFirstFile(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		var terminal strings.Builder
		p := startProgressLine(&terminal, 0, func() (int64, string) { return 0, "" })
		time.Sleep(time.Minute)
		if p.stop(); terminal.Len() > 0 {
			t.Errorf("wrote %q while the user may be typing", terminal.String())
		}
	})
}

func TestProgressLine_CountsCaptures(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		terminal := new(fakeTerminal)
		p := startProgressLine(terminal, 80, func() (int64, string) { return 1, "a" })
		defer p.stop()
		p.count(120, 600)
		time.Sleep(progressDelay)
		synctest.Wait()
		if got := terminal.screen()[0]; !strings.Contains(got, "120 of 600 captures") {
			t.Errorf("the terminal shows %q, want it to contain %q", got, "120 of 600 captures")
		}
	})
}
