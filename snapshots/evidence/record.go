package evidence

import (
	"path"
	"slices"
	"strings"
	"time"

	"github.com/tidwall/gjson"

	"restate-lint/snapshots/base/lists"
	"restate-lint/snapshots/base/wording"
	"restate-lint/snapshots/cluster"
	"restate-lint/snapshots/documents"
	"restate-lint/snapshots/evidence/serverconfig"
	"restate-lint/snapshots/text"
)

// A CaptureRecord says how a capture was taken (capture.json). `restate-lint capture` writes it; a
// handwritten capture record may contain only the time.
type CaptureRecord struct {
	// Source is the file.
	Source *text.Source
	// CapturedAt is when the capture began, or the zero time if unknown.
	CapturedAt time.Time
	// FinishedAt is the time by which all requests had ended, or the zero time if unknown.
	FinishedAt time.Time
	// Node is the node that served the SQL queries, or 0 if unknown.
	Node cluster.NodeID
	// Addresses lists the node addresses that were passed to restatectl.
	Addresses []text.Untrusted
	// Clusters is set if the given addresses led to more than one cluster. Each entry lists the
	// addresses at which one cluster responded. The address of a load balancer can occur in several
	// entries. Clusters is empty if the capture script found one cluster to capture, and has at most
	// 100 entries.
	Clusters [][]text.Untrusted
	// OtherClusters lists the advertised node addresses at which the capturing machine reached a
	// different cluster, as can happen behind a forwarded port. The capture script sent no further
	// requests to them, although the nodes that advertise them may be healthy. It has at most 100
	// entries.
	OtherClusters []text.Untrusted
	// Requests lists the documents and tables that were requested from restatectl.
	Requests []Request
	// StoreResponses holds the results of reading a small document from the metadata store through
	// each node.
	StoreResponses []StoreResponse
	// NoSnapshots is set if the snapshot repository was listed and found empty.
	NoSnapshots bool
	// EtcdConnectFailures lists the reads that failed because the node could not connect to a
	// member of etcd, including those that succeeded when the capture script repeated them.
	EtcdConnectFailures []EtcdConnectFailure
	// TLSError is the most informative error among the requests for which no TLS connection could be
	// established, or the zero value.
	TLSError TLSError
	// StoreError is the first error of the metadata store that a node relayed to restatectl, sanitized
	// for printing and shortened. It is "" if there is none, as when all reads timed out.
	StoreError string

	httpsTargets map[cluster.NodeID]bool // see findHTTPSTargets

	finalVersions map[string]cluster.Version // see FinalVersion
	failedRereads []string                   // keys whose second read, at the end of the capture, returned no version

	restatectl   cluster.Release // that took the capture; zero if unknown
	isFromScript bool            // the record is not handwritten

	listings           int  // attempts to list a snapshot repository, except those that found it empty
	hasFailedListing   bool // one of them failed
	hasBucketListing   bool // one of them succeeded, and listed a bucket, not a directory
	hasDoubtfulListing bool // one of them printed an error, or was not asked for all files

	copiesSnapshotFiles bool // the script also copied each latest.json, which its early versions did not

	lostEncoding documents.Kind // see FirstWithLostEncoding

	nodeFailures map[cluster.NodeID]FailureReason // why each node did not respond
	storeSlow    bool                             // a metadata store request was slow
	// hasReplicaSampleRequest is set if the capture asked for a progress sample of all replicas,
	// successfully or not.
	hasReplicaSampleRequest bool
	// some command had no output, so its file is empty
	hasEmptyOutput bool
	anySucceeded   bool // at least one restatectl command succeeded
	relayingNodes  []cluster.NodeID
	failureReasons map[FailureReason]bool
	// restatectl could connect to no advertised address, so no request reached the metadata store
	storeNotReached bool
	failedRequests  []FailedRequest
	uncopiedConfigs []documents.Gap // see recordUncopiedConfig
	invalidConfigs  []*serverconfig.Server
	copiedConfigs   []string // see hasCopied
	// answered identifies the requests that succeeded and had output. See addLostOutputs.
	answered []FailedRequest
	// outputs lists the files that this run of the capture script tried to write. It is nil for a
	// handwritten or redacted record. See isLeftover.
	outputs outputList
	// clusterName is the cluster name that a node reported at the start of the capture, or "".
	clusterName text.Untrusted
}

// A Request is the outcome of asking restatectl for one document or table.
type Request struct {
	// Key is the metadata key, or "sql/" followed by the table name.
	Key    string
	Kind   documents.Kind
	Failed bool
	// NotFound is set if the key or table does not exist.
	NotFound bool
	// ErrorText is restatectl's error output, truncated. It can be set for a successful query that
	// lacks the rows of some nodes.
	ErrorText string
	// IsErrorTruncated is set if the error output continues after ErrorText.
	IsErrorTruncated bool
	// TooLarge is set if the node could not read the document because of its size.
	TooLarge bool
	// The request began no earlier than Start, and ended no later than LatestEnd. Each is zero if
	// unknown.
	Start, LatestEnd time.Time

	missingNodes   []cluster.NodeID // unresponsive nodes, whose rows are missing
	failingNodes   []cluster.NodeID // nodes that returned an error instead of their rows
	readsNodeTable bool             // see nodeTablePattern
	tlsFailure     FailureReason    // set if the request got no TLS connection
	isUnconnected  bool             // restatectl itself could not connect
}

// A StoreResponse is the result of reading from the metadata store through one node.
type StoreResponse struct {
	Node      cluster.NodeID
	Succeeded bool
	Latency   time.Duration // whole seconds; high if the store is unreachable; 0 (unknown) with TLS
}

// An EtcdConnectFailure is a request that a node could not pass on to one member of etcd.
type EtcdConnectFailure struct {
	// Address is the IP address and port of the member, or "" if the error does not name them.
	Address text.Untrusted
	// Pos is the error in the capture record.
	Pos text.Position
}

// etcdConnectErrorPattern matches the error of a node's etcd client that could not connect, and
// captures the address if it follows. Observed with Restate 1.8.1.
var etcdConnectErrorPattern = text.LazyRegexp(`grpc request error.*tcp connect error(?:", ([^\s",}]{1,60}))?`)

// recordEtcdConnectFailures adds the errors of the capture record's entry to EtcdConnectFailures.
func (rec *CaptureRecord) recordEtcdConnectFailures(source *text.Source, entry *recordEntry) {
	for _, problem := range []gjson.Result{entry.repeatedAfter, entry.error} {
		if problem.Str == "" || len(rec.EtcdConnectFailures) == text.MaxElements {
			continue
		}
		if match := etcdConnectErrorPattern().FindStringSubmatch(problem.Str); match != nil {
			rec.EtcdConnectFailures = append(rec.EtcdConnectFailures,
				EtcdConnectFailure{Address: text.Untrusted(match[1]), Pos: source.Pos(int64(problem.Index), "")})
		}
	}
}

// invalidTOMLPattern matches the capture script's error for a file that is not TOML, and captures the
// node name in that file. The error need not have that name.
var invalidTOMLPattern = text.LazyRegexp(`^invalid TOML(?: in line \d+)?(?: for the node (\S+))?`)

// recordUncopiedConfig adds a gap if entry is a failed attempt to copy a server configuration
// without its secrets. If the file is not valid TOML, it also adds to invalidConfigs. A successful
// attempt adds to copiedConfigs.
func (rec *CaptureRecord) recordUncopiedConfig(source *text.Source, entry *recordEntry) {
	_, file, isCopy := strings.Cut(entry.command.Str, "/without_secrets.awk ")
	if isCopy && !entry.failed() && len(rec.copiedConfigs) < text.MaxElements {
		rec.copiedConfigs = append(rec.copiedConfigs, lettersAndDigits(file))
	}
	if !entry.failed() || len(rec.uncopiedConfigs)+len(rec.invalidConfigs) >= documents.MaxGaps {
		return
	}
	if isCopy {
		reason := ReasonUncopiedConfig + text.Truncate(entry.error.Str, 80)
		gap := documents.SkippedInput(text.Untrusted(text.Truncate(file, 300)), reason)
		rec.uncopiedConfigs = append(rec.uncopiedConfigs, gap)
	}
	if match := invalidTOMLPattern().FindStringSubmatch(entry.error.Str); match != nil {
		pos := source.Pos(int64(entry.error.Index), "")
		rec.invalidConfigs = append(rec.invalidConfigs, serverconfig.NewInvalidFile(pos, text.Untrusted(match[1])))
	}
}

// hasCopied reports whether the capture script wrote the server configuration with the given path.
// The record must list a file that is not named *.toml, because editors leave backups beside the
// copies. The receiver may be nil.
func (rec *CaptureRecord) hasCopied(name text.Untrusted) bool {
	folder, base := path.Split(string(name))
	return rec != nil && rec.isFromScript && path.Base(folder) == "config" &&
		(path.Ext(base) == ".toml" || slices.Contains(rec.copiedConfigs, lettersAndDigits(base)))
}

var punctuationPattern = text.LazyRegexp(`[^A-Za-z0-9]+`)

// lettersAndDigits returns what the path of a file has in common with the name of its copy.
func lettersAndDigits(name string) string { return punctuationPattern().ReplaceAllString(name, "") }

// parseRestatectlVersion returns the release in the output of `restatectl --version`, such as
// "restatectl 1.7.12 (577e032 ...)", or the zero Release.
func parseRestatectlVersion(output string) cluster.Release {
	version, _, _ := strings.Cut(strings.TrimPrefix(output, "restatectl "), " ")
	release, _ := cluster.ParseRelease(version)
	return release
}

// shortSniffSize is the number of bytes inspected to recognize JSON, a log or a capture record.
const shortSniffSize = 512

// FoundSeveralClusters reports whether the addresses given to the capture script belong to more
// than one cluster. The script then saves nothing but this record. The receiver may be nil.
func (rec *CaptureRecord) FoundSeveralClusters() bool { return rec != nil && len(rec.Clusters) > 1 }

// LeadsToOtherCluster reports whether address is among OtherClusters. The receiver may be nil.
func (rec *CaptureRecord) LeadsToOtherCluster(address text.Untrusted) bool {
	return rec != nil && address != "" && slices.Contains(rec.OtherClusters, address)
}

// extractObservations returns the liveness observations implied by one command result, and adds the
// unresponsive nodes to request.
func (rec *CaptureRecord) extractObservations(
	request *Request, entry *recordEntry, statusDocument *documents.Document,
) []Observation {
	problem := entry.error.String()
	at := rowRef{document: statusDocument, offset: int64(entry.error.Index)}
	observations := parsePartialResults(statusDocument.Source, at.offset, problem)
	rec.recordAbsentRows(request, observations)
	if entry.probeMatch == nil {
		return observations
	}
	id, probeKind := entry.probe()
	for i := range observations {
		observations[i].document = statusDocument
		observations[i].Observer = id
	}
	if request.Failed && probeKind == LivenessProbe && id > 0 {
		observations = append(observations, failedRequestObservation(at, id, problem))
	} else if !request.Failed && probeKind == LinkProbe {
		// An error that is truncated or has an unknown format may have named more nodes.
		mayBeTruncated := len(problem) >= UntimedErrorLength && !entry.seconds.Exists()
		hasUnknownFormat := problem != "" && len(observations) == 0
		observations = append(observations, Observation{
			rowRef:   at,
			Observer: id,
			Target:   cluster.GenerationalNodeID{ID: id},
			State:    Alive,
			Direct:   !mayBeTruncated && !hasUnknownFormat,
		})
	}
	return observations
}

// recordAbsentRows records in request the nodes whose rows are missing from its result, according
// to restatectl's warnings. For each node that did not respond, it also stores the first reason in
// rec.nodeFailures. Throttled does not count as a reason: for a few seconds after a failed
// connection attempt, Restate reports only that it will not retry yet.
func (rec *CaptureRecord) recordAbsentRows(request *Request, warnings []Observation) {
	for _, warning := range warnings {
		node := warning.Target.ID
		if warning.State == Alive {
			request.failingNodes = append(request.failingNodes, node)
			continue
		}
		request.missingNodes = append(request.missingNodes, node)
		if rec.nodeFailures[node] == "" && warning.Reason != Throttled {
			rec.nodeFailures[node] = warning.Reason
		}
	}
}

// discardRefutedShutdowns replaces the reason ShutDown in rec.nodeFailures for each node that
// responded during the capture, if only that it is not ready. Peers report the shutdown of a node's
// previous process until the new process has joined.
func (rec *CaptureRecord) discardRefutedShutdowns(observations []Observation) {
	for _, o := range observations {
		responded := o.Reason == NotReady || o.State == Alive && o.Observer == o.Target.ID
		if responded && rec.nodeFailures[o.Target.ID] == ShutDown {
			rec.nodeFailures[o.Target.ID] = UnknownReason
		}
	}
}

// describePartialResult returns the gap reason for a query that lacks the rows of some nodes.
func (rec *CaptureRecord) describePartialResult(request *Request) string {
	var nodes []string
	for _, id := range lists.SortedUnion(request.missingNodes) {
		node := id.String()
		if why := rec.nodeFailures[id]; why != "" && why != UnknownReason {
			node += " (" + string(why) + ")"
		}
		nodes = append(nodes, node)
	}
	if len(nodes) == 0 && len(request.failingNodes) > 0 {
		return "a query failed on " + wording.JoinAnd(lists.SortedUnion(request.failingNodes))
	}
	if len(nodes) == 0 {
		return "restatectl warns: " + strings.TrimPrefix(request.ErrorText, partialResultsPrefix+" ")
	}
	return "no response from " + wording.JoinAnd(nodes)
}

// ReasonUncopiedConfig begins the reason of a gap for a server configuration that the capture script
// failed to copy.
const ReasonUncopiedConfig = "the capture could not copy this configuration file: "

// reasonStoreUnresponsive is the reason of a gap for a document that is missing because the
// metadata store did not respond.
const reasonStoreUnresponsive = "the metadata store did not respond"

// reasonStoreNotReached is the reason of a gap for a document that is missing because no request
// got from the capturing machine to a node.
const reasonStoreNotReached = "the capturing machine cannot connect to the advertised addresses of the nodes"

// slowStoreLatency is the latency of a metadata store request in which the node first tries an
// unreachable server. A normal request takes a tenth of a second.
const slowStoreLatency = 4 * time.Second

// FirstWithLostEncoding returns the kind of the first document that a node could not decode because
// the document's object in the bucket has lost its Content-Encoding header. It returns "" if there
// is none. The receiver may be nil.
func (rec *CaptureRecord) FirstWithLostEncoding() documents.Kind {
	if rec == nil {
		return ""
	}
	return rec.lostEncoding
}

// IsMetadataStoreSlow reports whether a metadata store request was slow, which indicates broken
// links or packet loss. The receiver may be nil.
func (rec *CaptureRecord) IsMetadataStoreSlow() bool { return rec != nil && rec.storeSlow }

// NodesWithoutStoreAccess returns the nodes through which reading from the metadata store failed or
// was slow. It returns nil unless some other node got a prompt response. The receiver may be nil.
func (rec *CaptureRecord) NodesWithoutStoreAccess() (nodes []cluster.NodeID) {
	if rec == nil || !slices.ContainsFunc(rec.StoreResponses, StoreResponse.isPrompt) {
		return nil
	}
	for _, response := range rec.StoreResponses {
		if !response.isPrompt() {
			nodes = append(nodes, response.Node)
		}
	}
	return nodes
}

// StoreFailedThrough reports whether reading from the metadata store failed through the given node,
// but succeeded through another node. The receiver may be nil.
func (rec *CaptureRecord) StoreFailedThrough(id cluster.NodeID) bool {
	succeeded := func(r StoreResponse) bool { return r.Succeeded }
	succeededThroughNode := func(r StoreResponse) bool { return r.Succeeded && r.Node == id }
	return rec.QueriedStoreThrough(id) && slices.ContainsFunc(rec.StoreResponses, succeeded) &&
		!slices.ContainsFunc(rec.StoreResponses, succeededThroughNode)
}

// RelayingNodes returns the nodes that themselves relayed a response from the metadata store, when
// addressed with --single-address. The receiver may be nil.
func (rec *CaptureRecord) RelayingNodes() []cluster.NodeID {
	if rec == nil {
		return nil
	}
	return rec.relayingNodes
}

// QueriedStoreThrough reports whether the capture tried to read from the metadata store through
// node id. The receiver may be nil.
func (rec *CaptureRecord) QueriedStoreThrough(id cluster.NodeID) bool {
	return rec != nil && slices.ContainsFunc(rec.StoreResponses, func(a StoreResponse) bool { return a.Node == id })
}

func (r StoreResponse) isPrompt() bool { return r.Succeeded && r.Latency < slowStoreLatency }

// MetadataStoreUnresponsive reports whether the capture queried the metadata store and every
// request failed. The receiver may be nil.
func (rec *CaptureRecord) MetadataStoreUnresponsive() bool {
	if rec == nil || rec.MetadataStoreResponded() {
		return false
	}
	// A failure to connect normally counts against the store, because restatectl may have been
	// redirected to metadata servers that are down. But if the given address served a table at another
	// moment, the failure indicates only an unreliable connection to that address.
	servedTable := slices.ContainsFunc(rec.Requests, func(r Request) bool { return r.Kind.IsLive() && !r.Failed })
	readsStore := func(r Request) bool {
		isUndelivered := r.tlsFailure != "" || r.isUnconnected && servedTable
		return r.Kind.IsStored() && !isUndelivered
	}
	return len(rec.StoreResponses) > 0 || slices.ContainsFunc(rec.Requests, readsStore)
}

// MetadataStoreResponded reports whether the metadata store returned a document or reported a
// missing key. Either proves that it had a quorum at that time. The receiver may be nil.
func (rec *CaptureRecord) MetadataStoreResponded() bool {
	if rec == nil {
		return false
	}
	if slices.ContainsFunc(rec.StoreResponses, func(r StoreResponse) bool { return r.Succeeded }) {
		return true
	}
	return slices.ContainsFunc(rec.Requests, func(request Request) bool {
		gotResponse := !request.Failed || request.NotFound
		return gotResponse && request.Kind.IsStored()
	})
}

// hasRequest reports whether Requests has one of the given kind. The receiver may be nil.
func (rec *CaptureRecord) hasRequest(kind documents.Kind) bool {
	return rec != nil && slices.ContainsFunc(rec.Requests, func(r Request) bool { return r.Kind == kind })
}

// gaps returns a gap for each requested document that is missing or partial. Reasons omit details
// that vary between captures, such as addresses.
func (rec *CaptureRecord) gaps(source text.Untrusted) []documents.Gap {
	return slices.Concat(rec.requestGaps(source), rec.statusGaps(source), rec.unrequestedGaps(source))
}

// storeFailureReason returns the gap reason for documents if MetadataStoreUnresponsive is true.
func (rec *CaptureRecord) storeFailureReason() string {
	if rec.lostEncoding != "" {
		return "the nodes cannot decode the objects in the metadata store"
	}
	return reasonStoreUnresponsive
}

// requestGaps returns a gap for each of Requests that failed or has a partial result.
func (rec *CaptureRecord) requestGaps(source text.Untrusted) (gaps []documents.Gap) {
	unresponsive := rec.MetadataStoreUnresponsive()
	for _, request := range rec.Requests {
		gap := documents.Gap{Key: request.Key, Kind: request.Kind, Source: source}
		mayLackRows := request.ErrorText != "" && !request.Kind.IsStored()
		switch {
		case !request.Failed && !mayLackRows:
			continue
		case request.NotFound && request.Kind.IsLive(): // older releases have fewer tables
			continue
		case request.NotFound:
			gap.Reason = documents.ReasonKeyNotFound
			gap.KeyNotFound = true
		case !request.Failed:
			gap.Reason = rec.describePartialResult(&request)
			gap.QuotesRestatectl = len(request.missingNodes)+len(request.failingNodes) == 0
		case request.Kind.IsStored() && unresponsive:
			gap.Reason = rec.storeFailureReason()
			gap.Cause = documents.StoreUnresponsive
		case strings.Contains(request.ErrorText, compactEncodingError):
			gap.Reason = reasonCompactEncoding
			gap.CompactEncoding = true
		default:
			gap.Reason, gap.QuotesRestatectl = "restatectl failed: "+request.ErrorText, true
			gap.Cause = documents.FailedRequest
		}
		gaps = append(gaps, gap)
	}
	return gaps
}

// statusGaps returns one gap if `restatectl status` failed although another command succeeded.
func (rec *CaptureRecord) statusGaps(source text.Untrusted) []documents.Gap {
	for _, failed := range rec.failedRequests {
		if failed.Kind == StatusRequest && rec.anySucceeded {
			return []documents.Gap{{
				Key: "restatectl status", Kind: documents.StatusOutput, Source: source,
				Reason: "restatectl failed: " + failed.ErrorText, QuotesRestatectl: true,
				Cause: documents.FailedRequest,
			}}
		}
	}
	return nil
}

// unrequestedGaps returns a gap for each expected document that the capture script never requested,
// because it had given up on a metadata store that was unresponsive or out of reach.
func (rec *CaptureRecord) unrequestedGaps(source text.Untrusted) (gaps []documents.Gap) {
	unresponsive := rec.MetadataStoreUnresponsive()
	for _, kind := range documents.ExpectedKinds {
		gap := documents.Gap{Key: string(kind), Kind: kind, Source: source}
		switch {
		case rec.hasRequest(kind):
			continue
		case unresponsive:
			gap.Reason = rec.storeFailureReason()
			gap.Cause = documents.StoreUnresponsive
		case rec.storeNotReached:
			gap.Reason = reasonStoreNotReached
			gap.Cause = documents.FailedRequest
		default:
			continue
		}
		gaps = append(gaps, gap)
	}
	return gaps
}

// FinalVersion returns the version that the document with the given key had in the metadata store
// after all SQL queries had ended, or 0 if the key did not exist. reread is false if the capture
// did not read the version again. The receiver may be nil.
func (rec *CaptureRecord) FinalVersion(key string) (version cluster.Version, reread bool) {
	if rec != nil {
		version, reread = rec.finalVersions[key]
	}
	return version, reread
}

// IsFinalVersionLost reports whether the capture script tried to read the document with the given
// key again at the end of its run, and got no version. The receiver may be nil.
func (rec *CaptureRecord) IsFinalVersionLost(key string) bool {
	return rec != nil && slices.Contains(rec.failedRereads, key)
}

// ChangedDuringCapture reports whether the store held a newer version of a document at the end of
// the capture than the captured one. A difference between that document and the other evidence is
// then no fault of the cluster.
func (c *Capture) ChangedDuringCapture(kind documents.Kind) bool {
	d := c.Document(kind)
	final, reread := c.Record.FinalVersion(string(kind))
	return reread && d != nil && final > d.Version
}

// nodesAfterChange returns the nodes in the queried node's copy of the nodes configuration, if that
// document changed during the capture.
func (c *Capture) nodesAfterChange() (ids []cluster.NodeID) {
	if c.Live == nil || !c.ChangedDuringCapture(documents.NodesConfig) {
		return nil
	}
	for i := range c.Live.Nodes {
		ids = append(ids, c.Live.Nodes[i].ID)
	}
	return ids
}
