package redact

import (
	"cmp"
	"errors"
	"fmt"
	"net/url"
	"slices"

	"restate-lint/snapshots"
	"restate-lint/snapshots/load"
	"restate-lint/snapshots/text"
)

// A Capture is one that can be shared.
type Capture struct {
	// Files are in order of names.
	Files []load.Text
	// LeftOut counts the fields that are not listed, and Stores the databases of which only the documents are there.
	LeftOut, Stores int
	// Names has the original of each replacement.
	Names map[string]string
}

// The kinds of names that can be kept.
const (
	Nodes    = "nodes"
	Services = "services"
)

// note is the file that says who replaced the names.
const note = "redacted.txt"

// New makes a capture ready to be shared. It keeps the names of some kinds, and says by which program it was done. The error says why it cannot, or what
// would be lost: nothing of the capture may be shared then.
func New(original load.Capture, by string, keep ...string) (*Capture, error) {
	s, err := original.Read()
	if err != nil {
		return nil, err
	}
	files, stores, err := original.Texts()
	if err != nil {
		return nil, err
	}
	r := &rewriter{names: newNames()}
	r.know(s, keep)
	redacted := &Capture{Stores: stores, Names: r.original}
	for _, f := range files {
		if f.Name == note {
			continue
		}
		rewritten, err := r.file(f)
		if r.work > mostWork {
			err = errors.New("it has far more in it than real captures: leave out what nobody needs")
		}
		if err != nil {
			return nil, fmt.Errorf("%v: %w", text.Untrusted(f.Name), err)
		} else if rewritten != nil {
			redacted.Files = append(redacted.Files, *rewritten)
		}
	}
	redacted.LeftOut = r.leftOut
	if err := r.prove(s, redacted.Files); err != nil {
		return nil, err
	}
	redacted.Files = append(redacted.Files, load.Text{Name: note, Content: []byte(by + " replaced the names and texts in this capture.\n")})
	slices.SortFunc(redacted.Files, func(a, b load.Text) int { return cmp.Compare(a.Name, b.Name) })
	return redacted, nil
}

// know takes over from the model what names are of, and which of them somebody wants to keep.
func (n *names) know(s *snapshots.Snapshot, keep []string) {
	call := func(kind, of string, names ...string) {
		for _, name := range names {
			n.kinds[name] = kind
			if slices.Contains(keep, of) {
				n.kept[name] = true
			}
		}
	}
	call("cluster", "", string(s.ClusterName()))
	if used := s.EffectiveMetadata(); used.Nodes != nil {
		for node := range used.Nodes.All() {
			if address, err := url.Parse(string(node.Address)); err == nil {
				call("host", Nodes, address.Hostname())
			}
			call("node", Nodes, string(node.Name))
		}
	}
	for _, service := range s.Registry.Services() {
		call("service", Services, string(service.Name))
		for _, by := range service.By {
			for _, handler := range by.Handlers {
				call("handler", Services, string(handler))
			}
		}
	}
}
