package snapshots

import (
	"bytes"
	"slices"
	"strings"
	"time"

	"github.com/tidwall/gjson"

	"restate-lint/snapshots/cluster"
	"restate-lint/snapshots/documents"
	"restate-lint/snapshots/text"
	"restate-lint/snapshots/wording"
)

// A Manifest says how a capture was taken. `restate-lint capture` writes it; one made by hand may say no more than when.
type Manifest struct {
	// CapturedAt is when the capture began; the zero time if the manifest does not say.
	CapturedAt time.Time
	// Node is the node that answered the queries; 0 if the manifest does not say.
	Node cluster.NodeID
	// Addresses are those that restatectl was given.
	Addresses []text.Untrusted
	// Requests are what restatectl was asked for.
	Requests []Request
	// Store has what the nodes got when each of them asked the metadata store for a small document.
	Store []StoreAnswer
	// NoSnapshots is true when the place for partition snapshots was asked for its files, and has none.
	NoSnapshots bool

	why      map[cluster.NodeID]FailureReason // nodes did not answer
	slow     bool                             // a request to the metadata store took long
	empty    bool                             // some answer had no content, and so has its file
	answered bool                             // some request was
	relayed  []cluster.NodeID
	failures map[FailureReason]bool
}

// A Request asked for one document.
type Request struct {
	// Key is that of the metadata store, or the kind of a table.
	Key    string
	Kind   documents.Kind
	Failed bool
	// Absent is true when there is no such key or table.
	Absent bool
	// Problem is what restatectl complained of; a query may also succeed without the rows of some node.
	Problem string

	unreached []cluster.NodeID // whose rows are missing
}

// A StoreAnswer is what one node got from the metadata store.
type StoreAnswer struct {
	Node     cluster.NodeID
	Answered bool
	Took     time.Duration // in whole seconds. A store that one node does not reach makes it wait.
}

// manifestHead is how much of a file's head tells whether it is a manifest.
const manifestHead = 512

func isManifest(head []byte) bool {
	return bytes.HasPrefix(head, []byte("{")) && bytes.Contains(head, []byte(`"captured_at"`))
}

// absent is what restatectl says of a key or a table that does not exist. Before Restate 1.8 it printed null for a key.
var absent = text.LazyRegexp(`(?i)\b(key|table)\b.*\b(not found|not exist|no value)\b`)

// storedKey is the document that the metadata store was asked for.
var storedKey = text.LazyRegexp(`^restatectl (?:.* )?metadata get --key (\S+)$`)

// askedNode is the node that a query was for. `restate-lint capture` asks each one which nodes it sees, and then something that it has to ask all others for.
var askedNode = text.LazyRegexp(`SELECT '(N\d+)' AS (` + seenBy + `|reached_by)`)

// CutLength is how much of a complaint was kept, in bytes, by captures that do not say how long each answer took.
const CutLength = 250

// parseManifest returns nil for a text that is no manifest. The sights are of nodes that were asked.
func parseManifest(source *text.Source, manifest []byte) (m *Manifest, sights []Observation) {
	if !gjson.ValidBytes(manifest) || !gjson.GetBytes(manifest, "captured_at").Exists() {
		return nil, nil
	}
	m = &Manifest{why: make(map[cluster.NodeID]FailureReason), failures: make(map[FailureReason]bool)}
	for address := range strings.SplitSeq(text.Shorten(gjson.GetBytes(manifest, "address").String(), 300), ",") {
		if address != "" {
			m.Addresses = append(m.Addresses, text.Untrusted(address))
		}
	}
	looked := &documents.Document{Kind: nodeTables, Source: source, Complete: true}
	m.Node, _ = cluster.ParseNodeID(gjson.GetBytes(manifest, "node").String()) // 0 without one
	m.CapturedAt, _ = time.Parse(time.RFC3339, gjson.GetBytes(manifest, "captured_at").String())
	var stored []time.Time
	for _, answer := range gjson.GetBytes(manifest, "asked").ForEach {
		command, problem := answer.Get("command").String(), answer.Get("error").String()
		took := time.Duration(min(answer.Get("seconds").Uint(), 3600)) * time.Second
		request := Request{Failed: answer.Get("exit").Int() != 0, Absent: absent().MatchString(problem), Problem: text.Shorten(problem, 80)}
		if request.Failed {
			_, reason := complained(problem)
			m.failures[reason] = true
			if reason == TLS {
				continue // nobody was asked
			}
		} else {
			m.answered = m.answered || problem == "" && strings.HasPrefix(command, "restatectl ") // not what only reads a file
		}
		if len(sights) < text.MaxElements {
			sights = append(sights, m.see(&request, answer, looked)...)
		}
		if key := storedKey().FindStringSubmatch(command); key != nil {
			if by, err := cluster.ParseNodeID(answer.Get("through").String()); err == nil && len(m.Store) < text.MaxElements {
				m.Store = append(m.Store, StoreAnswer{Node: by, Answered: !request.Failed, Took: took})
				if !request.Failed && strings.Contains(command, " --single-address ") {
					m.relayed = append(m.relayed, by)
				}
				continue
			}
			request.Key, request.Kind = key[1], documents.KindOf(key[1])
		} else if query, ok := strings.CutPrefix(command, "restatectl sql --json SELECT * FROM "); ok {
			table, _, _ := strings.Cut(query, " ")
			request.Key, request.Kind = documents.LivePrefix+table, documents.Kind(documents.LivePrefix+table)
		}
		// aws ends with 1 and says nothing where there is no file. An error has a text, or another code.
		if strings.HasPrefix(command, "aws s3 ls ") && answer.Get("exit").Int() == 1 && problem == "" ||
			strings.HasPrefix(command, "find ") && !request.Failed && answer.Get("empty").Bool() {
			m.NoSnapshots = true
		}
		m.empty = m.empty || answer.Get("empty").Bool()
		if at, err := time.Parse(time.RFC3339, answer.Get("at").String()); err == nil && request.Kind.Stored() {
			m.slow = m.slow || took >= slowAnswer
			if !answer.Get("seconds").Exists() {
				stored = append(stored, at)
			}
		}
		if request.Kind != "" {
			m.Requests = append(m.Requests, request)
		}
	}
	slices.SortFunc(stored, time.Time.Compare)
	for i := range stored[min(len(stored), 1):] { // older captures asked for one after the other, and do not say how long that took
		m.slow = m.slow || stored[i+1].Sub(stored[i]) >= slowAnswer
	}
	return m, sights
}

// see returns what an answer tells of nodes, and notes those that did not answer the request. After a failed attempt Restate says for some seconds only
// that it does not try again: that is no reason.
func (m *Manifest) see(request *Request, answer gjson.Result, looked *documents.Document) []Observation {
	problem := answer.Get("error").String()
	at := row{document: looked, offset: int64(answer.Get("error").Index)}
	sights := warned(looked.Source, at.offset, problem)
	for _, sight := range sights {
		if sight.State != Alive {
			request.unreached = append(request.unreached, sight.Target.ID)
			if m.why[sight.Target.ID] == "" && sight.Reason != Throttled {
				m.why[sight.Target.ID] = sight.Reason
			}
		}
	}
	node := askedNode().FindStringSubmatch(answer.Get("command").String())
	if node == nil {
		return sights
	}
	id, _ := cluster.ParseNodeID(node[1])
	for i := range sights {
		sights[i].document, sights[i].Observer = looked, id
	}
	if request.Failed && node[2] == seenBy && id > 0 {
		sights = append(sights, asked(at, id, problem))
	} else if !request.Failed && node[2] != seenBy {
		all := len(problem) < CutLength || answer.Get("seconds").Exists() // else it may name more nodes than were kept
		all = all && (problem == "" || len(sights) > 0)                   // or name them in another way
		sights = append(sights, Observation{row: at, Observer: id, Target: cluster.GenerationalNodeID{ID: id}, State: Alive, Direct: all})
	}
	return sights
}

// incomplete says whose rows a table lacks.
func (m *Manifest) incomplete(request *Request) string {
	var nodes []string
	slices.Sort(request.unreached)
	for _, id := range slices.Compact(request.unreached) {
		node := id.String()
		if why := m.why[id]; why != "" {
			node += " (" + string(why) + ")"
		}
		nodes = append(nodes, node)
	}
	if len(nodes) == 0 {
		return "restatectl warns: " + strings.TrimPrefix(request.Problem, partialResults+" ")
	}
	return "no answer from " + wording.And(nodes)
}

// silentReason is the reason of gaps whose documents the metadata store was asked for in vain.
const silentReason = "the metadata store did not answer"

// slowAnswer is how long a request to the metadata store takes if a node tries another one in vain first. Others take a tenth of a second.
const slowAnswer = 4 * time.Second

// SlowStore reports whether the metadata store answered slowly: nodes do not reach each other, or lose packets. It may be called on nil.
func (m *Manifest) SlowStore() bool { return m != nil && m.slow }

// WithoutStore are the nodes that got nothing from the metadata store, or waited long for it, while others got an answer at once. It may be called on nil.
func (m *Manifest) WithoutStore() (nodes []cluster.NodeID) {
	if m == nil || !slices.ContainsFunc(m.Store, StoreAnswer.atOnce) {
		return nil
	}
	for _, answer := range m.Store {
		if !answer.atOnce() {
			nodes = append(nodes, answer.Node)
		}
	}
	return nodes
}

// Relayed are the nodes that passed on an answer of the metadata store themselves. It may be called on nil.
func (m *Manifest) Relayed() []cluster.NodeID {
	if m == nil {
		return nil
	}
	return m.relayed
}

// AskedStore reports whether a node was asked to get something from the metadata store. It may be called on nil.
func (m *Manifest) AskedStore(id cluster.NodeID) bool {
	return m != nil && slices.ContainsFunc(m.Store, func(a StoreAnswer) bool { return a.Node == id })
}

func (a StoreAnswer) atOnce() bool { return a.Answered && a.Took < slowAnswer }

// MetadataStoreUnresponsive reports whether the metadata store was asked for its documents and gave none. It may be called on nil.
func (m *Manifest) MetadataStoreUnresponsive() bool {
	return m != nil && !m.StoreAnswered() && (len(m.Store) > 0 || slices.ContainsFunc(m.Requests, func(r Request) bool { return r.Kind.Stored() }))
}

// StoreAnswered reports whether the metadata store gave a document, or said that it has none: its members had a majority then. It may be called on nil.
func (m *Manifest) StoreAnswered() bool {
	return m != nil && (slices.ContainsFunc(m.Store, func(a StoreAnswer) bool { return a.Answered }) ||
		slices.ContainsFunc(m.Requests, func(r Request) bool { return r.Kind.Stored() && (!r.Failed || r.Absent) }))
}

// gaps say why documents that were asked for are not there. Details that differ from one capture to the next, such as addresses,
// stay in the manifest.
func (m *Manifest) gaps(source text.Untrusted) (gaps []documents.Gap) {
	silent := m.MetadataStoreUnresponsive()
	for _, request := range m.Requests {
		gap := documents.Gap{Key: request.Key, Kind: request.Kind, Source: source}
		switch {
		case !request.Failed && (request.Problem == "" || request.Kind.Stored()):
			continue
		case request.Absent && request.Kind.Live(): // older releases have fewer tables
			continue
		case request.Absent:
			gap.Reason, gap.Null = nullReason, true
		case !request.Failed:
			gap.Reason = m.incomplete(&request)
		case request.Kind.Stored() && silent:
			gap.Reason, gap.Cause = silentReason, documents.SilentStore
		case strings.Contains(request.Problem, compactProblem):
			gap.Reason, gap.Compact = compactReason, true
		default:
			gap.Reason, gap.Cause = "restatectl failed: "+request.Problem, documents.FailedRequest
		}
		gaps = append(gaps, gap)
	}
	for _, kind := range documents.Expected { // nobody goes on asking a silent store
		if silent && !slices.ContainsFunc(m.Requests, func(r Request) bool { return r.Kind == kind }) {
			gaps = append(gaps, documents.Gap{Key: string(kind), Kind: kind, Source: source, Reason: silentReason, Cause: documents.SilentStore})
		}
	}
	return gaps
}
