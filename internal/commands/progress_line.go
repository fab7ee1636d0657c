package commands

import (
	"fmt"
	"io"
	"os"
	"strings"
	"sync"
	"time"

	"github.com/mattn/go-runewidth"
	"golang.org/x/term"

	"restate-lint/snapshots/base/wording"
	"restate-lint/snapshots/load"
)

// A progressLine appears after progressDelay, and is redrawn every progressInterval.
const progressDelay, progressInterval = 2 * time.Second, 500 * time.Millisecond

// A progressLine displays the progress of a long run on the last line of a terminal. It uses no
// escape sequences, and is erased when it stops. A nil *progressLine displays nothing.
type progressLine struct {
	terminal io.Writer
	width    int // of the terminal, in columns
	// current returns how much has been read, and from which file; see load.Progress.
	current func() (bytes int64, file string)

	mu      sync.Mutex
	timer   *time.Timer // nil once the line has been stopped
	started time.Time
	shown   int // the width of the text that is currently displayed, in columns
	// done is the number of captures whose processing has begun, out of total. total is 0 until the
	// captures have been found.
	done, total int
}

// loader returns the loader for the command's inputs. If standard error is a terminal, the first
// call starts to show the progress of reading there.
func (inv *invocation) loader() load.Loader {
	if inv.readProgress == nil && isTerminal(inv.Stderr) && !inv.Bool("quiet") {
		width, _, _ := term.GetSize(int(inv.Stderr.(*os.File).Fd())) // 0 if the width is unknown
		inv.readProgress = new(load.Progress)
		inv.progress = startProgressLine(inv.Stderr, width, inv.readProgress.Current)
		// A pipe may lead to the same terminal, through a pager.
		if isTerminal(inv.Stdout) || isPipe(inv.Stdout) {
			inv.stdout.beforeWrite = inv.progress.stop
		}
	}
	return load.Loader{
		Stdin: inv.Stdin, Progress: inv.readProgress, Output: regularFileOf(inv.Stdout), OnTestdata: inv.recordTestdata,
	}
}

// startProgressLine returns a line that appears on terminal after progressDelay. A width of 0
// stands for 80 columns.
func startProgressLine(terminal io.Writer, width int, current func() (int64, string)) *progressLine {
	if width <= 0 {
		width = 80
	}
	p := &progressLine{terminal: terminal, width: width, current: current, started: time.Now()}
	p.mu.Lock()
	defer p.mu.Unlock()
	p.timer = time.AfterFunc(progressDelay, p.tick)
	return p
}

func (p *progressLine) tick() {
	p.mu.Lock()
	defer p.mu.Unlock()
	if p.timer == nil {
		return
	}
	p.timer.Reset(progressInterval)
	// Before the first file, the program waits for standard input, where the user may be typing.
	if bytes, file := p.current(); bytes > 0 {
		captures := wording.If(p.total > 1, wording.GroupDigits(p.done)+" of "+wording.Count(p.total, "capture")+", ")
		p.draw(fmt.Sprintf("%s: %sworking for %d s, %d MB read, last from %s",
			Name, captures, time.Since(p.started)/time.Second, bytes/1e6, displayName(file)))
	}
}

// count updates the two numbers in the line's text "120 of 600 captures". The first argument is the
// number of captures whose processing has begun.
func (p *progressLine) count(done, total int) {
	if p != nil {
		p.mu.Lock()
		defer p.mu.Unlock()
		p.done, p.total = done, total
	}
}

// draw replaces the line with text, and leaves the cursor at its start. It avoids the last column,
// where some terminals wrap.
func (p *progressLine) draw(text string) {
	text = runewidth.Truncate(text, p.width-1, "")
	width := runewidth.StringWidth(text)
	if width+p.shown > 0 {
		_, _ = io.WriteString(p.terminal, text+strings.Repeat(" ", max(p.shown-width, 0))+"\r")
	}
	p.shown = width
}

// interrupt erases the line and calls write, which must write whole lines. The line then reappears.
func (p *progressLine) interrupt(write func()) {
	if p != nil {
		p.mu.Lock()
		defer p.mu.Unlock()
		p.draw("")
	}
	write()
}

// stop erases the line, which is not drawn again.
func (p *progressLine) stop() {
	p.interrupt(func() {
		if p != nil && p.timer != nil {
			p.timer.Stop()
			p.timer = nil
		}
	})
}
