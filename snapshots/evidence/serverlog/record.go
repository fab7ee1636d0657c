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
	if part == "" {
		return ""
	}
	isField := !strings.ContainsAny(part, " ([=")
	before, rest, found := strings.Cut(string(r), part)
	for found {
		value := rest[:min(len(rest), 4<<10)]
		if !isField {
			return value
		}
		for _, around := range [...][2]string{{" ", "="}, {".", "="}, {`"`, `":`}, {"\n", ": "}} {
			if strings.HasSuffix(before, around[0]) && strings.HasPrefix(value, around[1]) {
				return strings.TrimLeft(value[len(around[1]):], ` "`)
			}
		}
		before, rest, found = strings.Cut(rest, part)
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

// decode completes message from the record according to pattern, and calls emit with the result:
// once, once for each partition or log that the record lists, or not at all if it is irrelevant.
func (r record) decode(pattern *messagePattern, message Message, emit func(Message)) {
	message.Kind = pattern.kind
	message.Peer = parseNodeID(r.valueAfter(pattern.peer))
	message.Duration = parseDuration(r.valueAfter(pattern.duration))
	message.Number = parseLeadingNumber(r.valueAfter(pattern.number))
	message.Nodes = parseNodeList(r.valueAfter(pattern.nodes), "")
	// an empty list means that the writer does not know the nodes yet
	relevant := pattern.nodes == "" || message.Nodes != nil
	if message.Kind >= BecameLeader && message.Kind <= NoSpareLogServer && message.Kind != SnapshotRequestFailed {
		id := r.valueAfter("partition_id")
		if message.Kind >= AppendWaveFailed {
			// loglet 1_0 belongs to log 1
			id = cmp.Or(r.valueAfter("log_id"), r.valueAfter("loglet_id"))
		}
		// a log collector may have dropped the fields
		message.ID = uint32(parseLeadingNumber(id))
		relevant = relevant && id != ""
	}
	switch message.Kind {
	case ServerStarting:
		message.Process = &Process{Name: r.nameField("node_name"), ConfigPath: r.nameField("config_source")}
		message.Process.Release, _ = cluster.ParseRelease(cutAtAny(r.valueAfter(pattern.prefix), " "))
	case listening:
		host := cutAtAny(r.valueAfter("server.address"), " \"\n")
		port := parseLeadingNumber(r.valueAfter("server.port"))
		message.Subject = parseAddress(net.JoinHostPort(host, strconv.FormatUint(port, 10)))
		relevant = message.Subject != "" && strings.Contains(string(r), pattern.requiredText)
	case MetadataMembersChanged:
		message.Number = uint64(parseNodeID(r.valueAfter("member_id")).ID)
	case JoinedCluster:
		message.Subject = parseAddress(cutAtAny(r.valueAfter("address"), " \"\n"))
		message.Process = &Process{
			Node:    parseNodeID(r.valueAfter("My Node ID is ")),
			Name:    r.nameField("node_name"),
			Cluster: r.nameField("cluster_name"),
		}
		message.Number = parseLeadingNumber(r.valueAfter("ClusterFingerprint("))
	case FatalError:
		cause := cmp.Or(r.valueAfter(" failed with: "), r.valueAfter("error"))
		message.Reason = cmp.Or(lookupReason(string(r)), extractReason(cause))
		message.Quote = quoteError(string(r), cause)
	case SnapshotFailed, SnapshotRequestFailed:
		message.Reason = lookupReason(string(r))
	case RepositoryUnreadable:
		message.Reason = cmp.Or(lookupReason(string(r)), "the latest snapshots cannot be fetched")
	case ProcessorFailed, Panicked:
		message.Quote = quoteError(string(r), r.valueAfter("err"))
		message.Reason = lookupReason(string(r))
		message.Subject = strings.Clone(invocationIDPattern().FindString(string(r)))
	case ShuttingDown, LogStoreDisabled, ReconfigurationFailed:
		message.Reason = lookupReason(string(r))
		if pattern.needsRejectedWrite && !message.Reason.IsRejectedWrite() {
			return
		}
		if message.Reason == ReasonLostRace {
			message.Kind = LogReconfigured
		}
	case PeerDead:
		relevant = r.decodeTransition(&message)
	case ServiceUnreachable:
		message.Subject = r.serviceAddress()
		relevant = message.Subject != "" // without an address, the service did respond
	case ProcessorStarted:
		if r.valueAfter(pattern.duration) != "" {
			message.Kind = ProcessorCaughtUp
		}
	case AppendWaveFailed:
		message.Nodes = parseNodeList(r.valueAfter("Status is "), "(ERROR")
	case ReplicaSetChanged: // the form without fields lists several partitions
		for part := range strings.SplitSeq(r.valueAfter("transitions: ["), "), ") {
			if before, _, moved := strings.Cut(part, "-> v"); moved {
				message.ID = uint32(parseLeadingNumber(part))
				message.Nodes = parseNodeList(before, "")
				emit(message)
			}
		}
	case PlacementImproving:
		relevant = false
		for id := range strings.SplitSeq(cutAtAny(r.valueAfter("logs=["), "]"), ",") {
			message.ID = uint32(parseLeadingNumber(id))
			emit(message)
		}
	case SegmentSealed:
		_, segment, _ := strings.Cut(r.valueAfter("loglet_id"), "_")
		message.Number = parseLeadingNumber(segment)
		// other seals are made by a new leader or a starting server
		relevant = relevant && r.valueAfter("log_id") == "" && r.valueAfter("otel.name") != ""
	}
	if relevant {
		message.Segments = r.segmentCount(message.Kind)
		emit(message)
	}
}

// serviceAddress returns the host and port of the service that an invocation failed to call, or "".
// The rest of the URL may be secret.
func (r record) serviceAddress() string {
	_, address, _ := strings.Cut(r.valueAfter("error when calling '"), "://")
	address = cutAtAny(address, "/?#' \"")
	return sanitizeName(address[strings.LastIndexByte(address, '@')+1:])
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

// decodeTransition completes message from a failure detector's state transition. It reports whether
// a valid peer became alive or dead.
func (r record) decodeTransition(message *Message) bool {
	message.Peer = parseNodeID(string(r))
	from, to, _ := strings.Cut(r.valueAfter(" transitioned from "), " to ")
	switch {
	case strings.HasPrefix(to, "Alive"):
		message.Kind = PeerAlive
		message.Duration = parseDuration(strings.TrimPrefix(from, "Suspect(since "))
	case !strings.HasPrefix(to, "Dead"):
		return false
	case strings.HasPrefix(from, "FailingOver"):
		message.Kind = PeerLeft
	case strings.HasPrefix(from, "Suspect"):
		message.Number = 1
		fallthrough
	default:
		message.Duration = Time(min(parseLeadingNumber(r.valueAfter("gossip-age=")), 1<<28)) * 100 * Millisecond
	}
	return message.Peer.ID != 0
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
	return cluster.GenerationalNodeID{
		ID:         cluster.NodeID(parseLeadingNumber(id)),
		Generation: uint32(parseLeadingNumber(generation)),
	}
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
