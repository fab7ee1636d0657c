package message

import (
	"slices"

	"restate-lint/snapshots"
)

// redirectTemplate is the statement that sends the output of a shell command to a file.
const redirectTemplate Template = "> {}"

// RedirectTo returns the shell command m with its output redirected to file, which must need no
// quoting. Commands must not spell out a redirection, because SparingInputs could not adjust it.
func (m Message) RedirectTo(file string) Message { return m.Append(New(redirectTemplate, file)) }

// SparingInputs returns m with the target of each RedirectTo renamed if writing to it could
// overwrite a file of the capture s. See snapshots.Snapshot.OutputFileName.
func (m Message) SparingInputs(s *snapshots.Snapshot) Message {
	m = slices.Clone(m)
	for i := range m {
		if m[i].template == redirectTemplate {
			m[i].Values = []string{s.OutputFileName(m[i].Values[0])}
		}
	}
	return m
}
