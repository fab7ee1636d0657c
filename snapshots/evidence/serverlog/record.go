package serverlog

import (
	"cmp"
	"net"
	"slices"
	"strconv"
	"strings"

	"restate-lint/snapshots/cluster"
	"restate-lint/snapshots/text"
)

// A record is the raw text of a known message and its fields, in any log format.
type record string

// valueAfter returns the text that follows part in the message. If part is a single word, it is
// taken as a field name. The result is empty if part is empty or absent.
func (r record) valueAfter(part string) string {
	isField := !strings.ContainsAny(part, " ([=")
	for before, rest, found := strings.Cut(string(r), part); found && part != ""; before, rest, found = strings.Cut(rest, part) {
		value := rest[:min(len(rest), 4<<10)]
		if !isField {
			return value
		}
		for _, around := range [...][2]string{{" ", "="}, {".", "="}, {`"`, `":`}, {"\n", ": "}} {
			if strings.HasSuffix(before, around[0]) && strings.HasPrefix(value, around[1]) {
				return strings.TrimLeft(value[len(around[1]):], ` "`)
			}
		}
	}
	return ""
}

// nameField returns the value of a field that holds a name, sanitized for output.
func (r record) nameField(field string) string {
	return sanitizeName(cutAtAny(r.valueAfter(field), " \"\n"))
}

// sanitizeName truncates name and escapes it for output.
func sanitizeName(name string) string {
	return strings.Clone(text.Untrusted(name[:min(len(name), maxNameLength)]).String())
}

// invocationIDPattern matches an invocation id.
var invocationIDPattern = text.LazyRegexp(`\binv_[0-9A-Za-z]{1,64}\b`)

// decode completes m from the record according to pattern, and calls emit with the result: once,
// once for each partition or log that the record lists, or not at all if it is irrelevant.
func (r record) decode(pattern *messagePattern, m Message, emit func(Message)) {
	m.Kind, m.Peer = pattern.kind, parseNodeID(r.valueAfter(pattern.peer))
	m.Duration, m.Number = parseDuration(r.valueAfter(pattern.duration)), parseLeadingNumber(r.valueAfter(pattern.number))
	m.Nodes = parseNodeList(r.valueAfter(pattern.nodes), "")
	// an empty list means that the writer does not know the nodes yet
	relevant := pattern.nodes == "" || m.Nodes != nil
	if m.Kind >= BecameLeader && m.Kind <= NoSpareLogServer && m.Kind != SnapshotRequestFailed {
		id := r.valueAfter("partition_id")
		if m.Kind >= AppendWaveFailed {
			// loglet 1_0 belongs to log 1
			id = cmp.Or(r.valueAfter("log_id"), r.valueAfter("loglet_id"))
		}
		// a log collector may have dropped the fields
		m.ID, relevant = uint32(parseLeadingNumber(id)), relevant && id != ""
	}
	switch m.Kind {
	case ServerStarting:
		m.Process = &Process{Name: r.nameField("node_name"), ConfigPath: r.nameField("config_source")}
		m.Process.Release, _ = cluster.ParseRelease(cutAtAny(r.valueAfter(pattern.prefix), " "))
	case listening:
		m.Subject = parseAddress(net.JoinHostPort(cutAtAny(r.valueAfter("server.address"), " \"\n"),
			strconv.FormatUint(parseLeadingNumber(r.valueAfter("server.port")), 10)))
		relevant = m.Subject != "" && strings.Contains(string(r), pattern.requiredText)
	case MetadataMembersChanged:
		m.Number = uint64(parseNodeID(r.valueAfter("member_id")).ID)
	case JoinedCluster:
		m.Subject = parseAddress(cutAtAny(r.valueAfter("address"), " \"\n"))
		m.Process = &Process{
			Node:    parseNodeID(r.valueAfter("My Node ID is ")),
			Name:    r.nameField("node_name"),
			Cluster: r.nameField("cluster_name"),
		}
		m.Number = parseLeadingNumber(r.valueAfter("ClusterFingerprint("))
	case FatalError:
		cause := cmp.Or(r.valueAfter(" failed with: "), r.valueAfter("error"))
		m.Reason, m.Quote = cmp.Or(lookupReason(string(r)), extractReason(cause)), quoteError(string(r), cause)
	case SnapshotFailed, SnapshotRequestFailed:
		m.Reason = lookupReason(string(r))
	case RepositoryUnreadable:
		m.Reason = cmp.Or(lookupReason(string(r)), "the latest snapshots cannot be fetched")
	case ProcessorFailed, Panicked:
		m.Quote = quoteError(string(r), r.valueAfter("err"))
		m.Reason, m.Subject = lookupReason(string(r)), strings.Clone(invocationIDPattern().FindString(string(r)))
	case ShuttingDown, LogStoreDisabled, ReconfigurationFailed:
		m.Reason = lookupReason(string(r))
		relevant = relevant && (!pattern.needsRejectedWrite || m.Reason.IsRejectedWrite())
		if m.Reason == ReasonLostRace {
			m.Kind = LogReconfigured
		}
	case PeerDead:
		relevant = r.decodeTransition(&m)
	case ServiceUnreachable: // keep only host and port, because the rest of the URL may be secret
		_, address, _ := strings.Cut(r.valueAfter("error when calling '"), "://")
		address = cutAtAny(address, "/?#' \"")
		m.Subject = sanitizeName(address[strings.LastIndexByte(address, '@')+1:])
		relevant = m.Subject != "" // without an address, the service did respond
	case ProcessorStarted:
		if r.valueAfter(pattern.duration) != "" {
			m.Kind = ProcessorCaughtUp
		}
	case AppendWaveFailed:
		m.Nodes = parseNodeList(r.valueAfter("Status is "), "(ERROR")
	case ReplicaSetChanged: // the form without fields lists several partitions
		for part := range strings.SplitSeq(r.valueAfter("transitions: ["), "), ") {
			if before, _, moved := strings.Cut(part, "-> v"); moved {
				m.ID, m.Nodes = uint32(parseLeadingNumber(part)), parseNodeList(before, "")
				emit(m)
			}
		}
	case PlacementImproving:
		relevant = false
		for id := range strings.SplitSeq(cutAtAny(r.valueAfter("logs=["), "]"), ",") {
			m.ID = uint32(parseLeadingNumber(id))
			emit(m)
		}
	case SegmentSealed:
		_, segment, _ := strings.Cut(r.valueAfter("loglet_id"), "_")
		m.Number = parseLeadingNumber(segment)
		// other seals are made by a new leader or a starting server
		relevant = relevant && r.valueAfter("log_id") == "" && r.valueAfter("otel.name") != ""
	}
	if relevant {
		m.Segments = r.segmentCount(m.Kind)
		emit(m)
	}
}

// segmentCount returns the value of Message.Segments for a record of the given kind.
func (r record) segmentCount(kind Kind) uint32 {
	switch kind {
	case AppendWaveFailed, SegmentSealed: // loglet 1_0 is the first segment of log 1
		if _, index, found := strings.Cut(cutAtAny(r.valueAfter("loglet_id"), " "), "_"); found {
			return uint32(parseLeadingNumber(index)) + 1
		}
	case LogReconfigured: // the field has the index of the segment that was replaced
		if index := r.valueAfter("current_segment"); index != "" {
			return uint32(parseLeadingNumber(index)) + 2
		}
	}
	return 0
}

// decodeTransition completes m from a failure detector's state transition. It reports whether a
// valid peer became alive or dead.
func (r record) decodeTransition(m *Message) bool {
	m.Peer = parseNodeID(string(r))
	from, to, _ := strings.Cut(r.valueAfter(" transitioned from "), " to ")
	switch {
	case strings.HasPrefix(to, "Alive"):
		m.Kind, m.Duration = PeerAlive, parseDuration(strings.TrimPrefix(from, "Suspect(since "))
	case !strings.HasPrefix(to, "Dead"):
		return false
	case strings.HasPrefix(from, "FailingOver"):
		m.Kind = PeerLeft
	case strings.HasPrefix(from, "Suspect"):
		m.Number = 1
		fallthrough
	default:
		m.Duration = Time(min(parseLeadingNumber(r.valueAfter("gossip-age=")), 1<<28)) * 100 * Millisecond
	}
	return m.Peer.ID != 0
}

// parseAddress returns the host and port of an address, sanitized for output. It returns "" unless
// the address identifies one machine: a wildcard address, on which servers listen by default, does
// not.
func parseAddress(address string) string {
	at, ok := cluster.ParseEndpoint(address)
	if !ok || at.Host == "" || at.IP.IsUnspecified() {
		return ""
	}
	return sanitizeName(net.JoinHostPort(at.Host, at.Port))
}

// parseNodeID parses a node id such as N2:1 at the start of text. It returns the zero value if
// there is none.
func parseNodeID(text string) cluster.GenerationalNodeID {
	if !strings.HasPrefix(text, "N") {
		return cluster.GenerationalNodeID{}
	}
	id, generation, _ := strings.Cut(cutAtAny(text[1:], " \"\n"), ":")
	return cluster.GenerationalNodeID{ID: cluster.NodeID(parseLeadingNumber(id)), Generation: uint32(parseLeadingNumber(generation))}
}

// maxNodesPerMessage limits how many nodes are parsed from one message.
const maxNodesPerMessage = 64

// parseNodeList parses the first node list in text, such as "v2; [N1, N2]", preserving its order.
// If state is not empty, it returns only the nodes followed by state, such as "(ERROR" in
// "[N1(COMMITTED), N2(ERROR(…".
func parseNodeList(text, state string) (nodes []cluster.NodeID) {
	_, text, _ = strings.Cut(text, "[")
	if state == "" {
		text = cutAtAny(text, "]")
	}
	for item := range strings.SplitSeq(text, "N") {
		id := cluster.NodeID(parseLeadingNumber(item))
		if id != 0 && strings.HasPrefix(strings.TrimLeft(item, "0123456789"), state) &&
			len(nodes) < maxNodesPerMessage && !slices.Contains(nodes, id) {
			nodes = append(nodes, id)
		}
	}
	return nodes
}

// parseDuration parses the duration at the start of written, capped at 10,000 hours.
func parseDuration(written string) Time {
	wait, _ := text.CutDuration(written[:min(len(written), maxNameLength)])
	return min(Time(wait), 10_000*Hour)
}
