package recording

import (
	"archive/tar"
	"bytes"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"os"
	"slices"

	"github.com/klauspost/compress/zstd"

	"restate-lint/analyze/actions"
	"restate-lint/snapshots/cluster"
)

// A Recording lists the questions of one scenario, in the order in which they were asked.
type Recording []*Entry

// An Entry is one question about one capture.
type Entry struct {
	// Question has the arguments of restate-lint, without the format and the capture.
	Question []string `json:"question"`
	// Capture is the archive that the capture script printed.
	Capture   []byte      `json:"-"`
	Client    ClientView  `json:"client"`
	Expected  Expectation `json:"expected,omitzero"`
	Situation Situation   `json:"situation,omitzero"`
	// Taken are the steps that the operator carried out. It is empty if no plan was followed.
	Taken []Step `json:"taken,omitempty"`
}

// A ClientView is what a client saw while it wrote to every partition throughout a capture. A
// partition that was slow, or whose state changed, is in neither list.
type ClientView struct {
	Available   []cluster.PartitionID `json:"available,omitempty"`
	Unavailable []cluster.PartitionID `json:"unavailable,omitempty"`
}

// An Expectation is what the scenario knows about the right answer. The zero value accepts any.
type Expectation struct {
	Verdict Verdict `json:"verdict,omitempty"`
	// Finding is a rule that must have a finding.
	Finding string `json:"finding,omitempty"`
	// Action is an action that the plan must have.
	Action actions.Kind `json:"action,omitempty"`
}

// A Verdict is a class of answers.
type Verdict string

// The verdicts. See [Answer.IsClear].
const (
	Clear    Verdict = "clear"
	NotClear Verdict = "not-clear"
	NoError  Verdict = "no-error" // no finding is an error
)

func (v Verdict) accepts(a *Answer) bool {
	switch v {
	case Clear:
		return a.IsClear
	case NotClear:
		return !a.IsClear
	case NoError:
		return len(a.Rules("error")) == 0
	}
	return true
}

// The ways in which an answer can differ from its entry.
var (
	ErrRefuted     = errors.New("the client refutes the report")
	ErrUnexpected  = errors.New("the answer does not fit the scenario")
	ErrPlanChanged = errors.New("the plan is not the one that was proved")
)

// Judge compares an answer with the entry, and returns the differences as joined errors, or nil.
// Each wraps ErrRefuted, ErrUnexpected or ErrPlanChanged. What the client saw never contradicts a
// state that is reported as unknown.
func (e *Entry) Judge(answer *Answer) error {
	var errs []error
	if wrong := answer.Health.RefutedBy(e.Client); len(wrong) > 0 {
		errs = append(errs, fmt.Errorf("%w on partitions %v: it saw %+v", ErrRefuted, wrong, e.Client))
	} else if e.Question[0] == "check" && answer.IsClear && len(e.Client.Unavailable) > 0 {
		errs = append(errs, fmt.Errorf("%w, an all-clear: it saw %+v", ErrRefuted, e.Client))
	}
	if want := e.Expected.Verdict; !want.accepts(answer) {
		errs = append(errs, fmt.Errorf("%w: want %s", ErrUnexpected, want))
	}
	if rule := e.Expected.Finding; rule != "" && !slices.Contains(answer.Rules("error", "warning", "note"), rule) {
		errs = append(errs, fmt.Errorf("%w: want a finding of %s", ErrUnexpected, rule))
	}
	if kind := e.Expected.Action; kind != "" && !answer.advises(kind) {
		errs = append(errs, fmt.Errorf("%w: want a step of %s", ErrUnexpected, kind))
	}
	if got, want := Changes(e.Situation.Plan(answer)), Changes(e.Taken); len(e.Taken) > 0 && !slices.Equal(got, want) {
		errs = append(errs, fmt.Errorf("%w:\n   now: %q\nproved: %q", ErrPlanChanged, got, want))
	}
	return errors.Join(errs...)
}

// Replay asks every question again, and returns the differences that [Entry.Judge] finds.
func (r Recording) Replay() error {
	var errs []error
	for i, entry := range r {
		answer, err := Ask(entry.Capture, entry.Question...)
		if err == nil {
			err = entry.Judge(answer)
		}
		if err != nil {
			errs = append(errs, fmt.Errorf("%v on %s: %v\n%w", entry.Question, captureName(i), answer, err))
		}
	}
	return errors.Join(errs...)
}

func captureName(index int) string { return fmt.Sprintf("%02d.tar", index+1) }

// Write saves the entries as base.ndjson, one on each line, and their captures in base.tar.zst as
// 01.tar, 02.tar, and so on.
func (r Recording) Write(base string) error {
	var entries, captures bytes.Buffer
	compressor, err := zstd.NewWriter(&captures, zstd.WithEncoderLevel(zstd.SpeedBestCompression))
	if err != nil {
		return err
	}
	archive := tar.NewWriter(compressor)
	for i, entry := range r {
		header := &tar.Header{Name: captureName(i), Mode: 0o644, Size: int64(len(entry.Capture))}
		if err := archive.WriteHeader(header); err != nil {
			return err
		}
		if _, err := archive.Write(entry.Capture); err != nil {
			return err
		}
		if err := json.NewEncoder(&entries).Encode(entry); err != nil {
			return err
		}
	}
	if err := errors.Join(archive.Close(), compressor.Close()); err != nil {
		return err
	}
	return errors.Join(os.WriteFile(base+".ndjson", entries.Bytes(), 0o600),
		os.WriteFile(base+".tar.zst", captures.Bytes(), 0o600))
}

// Read returns the recording that [Recording.Write] saved under base.
func Read(base string) (r Recording, err error) {
	entries, err := os.ReadFile(base + ".ndjson")
	if err != nil {
		return nil, err
	}
	captures, err := os.ReadFile(base + ".tar.zst")
	if err != nil {
		return nil, err
	}
	decompressor, err := zstd.NewReader(nil)
	if err != nil {
		return nil, err
	}
	defer decompressor.Close()
	unpacked, err := decompressor.DecodeAll(captures, nil) // a stream would allocate the whole window
	if err != nil {
		return nil, fmt.Errorf("%s: %w", base, err)
	}
	archive := tar.NewReader(bytes.NewReader(unpacked))
	for line := range bytes.Lines(entries) {
		entry := new(Entry)
		_, err := archive.Next()
		if err == nil {
			entry.Capture, err = io.ReadAll(archive)
		}
		if err := errors.Join(err, json.Unmarshal(line, entry)); err != nil {
			return nil, fmt.Errorf("%s, entry %d: %w", base, len(r)+1, err)
		}
		r = append(r, entry)
	}
	return r, nil
}
