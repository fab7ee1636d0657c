package serverlog

import (
	"cmp"
	"slices"
)

// dropShutdownFailures removes the fatal errors that a process logs after a signal has asked it to
// stop, if they report a panic or an unknown error. A task may fail merely because others have
// stopped, as in the panic "failed to spawn scheduler task: ShutdownError" of Restate 1.7.12. That
// does not explain the exit, and needs no repair. The messages must be sorted, and assigned to their
// processes.
func (l *Log) dropShutdownFailures() {
	var signalled *Process
	l.Messages = slices.DeleteFunc(l.Messages, func(m Message) bool {
		if m.Kind == ShutdownSignal {
			signalled = m.Process
		}
		return m.Kind == FatalError && m.Process == signalled && (m.Reason == reasonPanic || m.IsReasonQuoted)
	})
}

// explainExitsByPanics sets IsPanic in the messages that explain an exit by a panic. The messages
// must be sorted, and assigned to their processes.
//
// A fatal error about a panicked task does not say why the task panicked, so it takes the cause of
// the preceding panic. After a panic of the main thread, a process exits without a fatal error. So
// a panic in the last lines of a process is marked too, although it does not prove an exit.
func (l *Log) explainExitsByPanics() {
	var panicked *Message // the last panic, unless an exit has begun since
	var exiting *Process
	for i := range l.Messages {
		switch m := &l.Messages[i]; m.Kind {
		case Panicked:
			panicked = m
			if m.Process != exiting && m.Process.LastTime-m.LastTime <= maxEpilogue {
				m.quotePanic()
			}
		case ProcessorFailed: // the process has caught the panic
			if panicked != nil && panicked.Process == m.Process {
				panicked.IsPanic = false
			}
		case FatalError, ShutdownSignal, ShuttingDown:
			if panicked != nil && panicked.Process == m.Process {
				if m.followsFrom(panicked) && panicked.quotePanic() {
					m.takeCauseOf(panicked)
				}
				panicked.IsPanic = false
			}
			panicked, exiting = nil, m.Process
		}
	}
}

// followsFrom reports whether the given earlier panic of the same process explains m. That is so if m
// reports a panicked task, or an unknown error at once, as when another task lost its channel.
func (m *Message) followsFrom(panicked *Message) bool {
	delay := m.Time - panicked.LastTime
	return m.Reason == reasonPanic && delay <= Minute || m.IsReasonQuoted && delay <= maxEpilogue
}

// quotePanic sets the Quote, the Reason and IsPanic of a Panicked message. It returns IsPanic, which
// stays false if the panic has no text to quote.
func (m *Message) quotePanic() bool {
	m.computeQuote()
	m.IsReasonQuoted = m.IsReasonQuoted || m.Reason == ""
	m.Reason, m.IsPanic = cmp.Or(m.Reason, Reason(m.Quote)), m.Quote != ""
	return m.IsPanic
}
