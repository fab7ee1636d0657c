package evidence

import (
	"bytes"
	"cmp"
	"slices"
	"strconv"
	"strings"
	"time"

	"github.com/tidwall/gjson"

	"restate-lint/internal/wording"
	"restate-lint/snapshots/cluster"
	"restate-lint/snapshots/documents"
	"restate-lint/snapshots/text"
	"restate-lint/snapshots/text/escape"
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
	// Clusters has, for each cluster that answered at the given addresses, those at which it did.
	// The address of a load balancer can occur for several. It is empty if the capture script found
	// one cluster to capture, and has at most 100 entries.
	Clusters [][]text.Untrusted
	// OtherClusters lists the advertised addresses that led from the capturing machine to another
	// cluster than the captured one, so that the script sent them no request. It has at most 100
	// entries. Behind a forwarded port, the nodes with these addresses may be healthy.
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
	// TLSError is the most precise error of the requests that got no TLS connection.
	TLSError TLSError
	// StoreError is the first error that a node got from the metadata store and passed on, sanitized
	// for printing and shortened. It is "" if there is none, as when all reads timed out.
	StoreError string

	httpsTargets map[cluster.NodeID]bool // see findHTTPSTargets

	finalVersions map[string]cluster.Version // see FinalVersion
	failedRereads []string                   // keys whose second read, at the end of the capture, returned no version

	restatectl   cluster.Release // that took the capture; zero if unknown
	isFromScript bool            // the record is not handwritten

	listings           int  // attempts to list a snapshot repository, except those that found it empty
	hasFailedListing   bool // one of them failed
	hasBucketListing   bool // one of them succeeded, and is of a bucket instead of a directory
	hasDoubtfulListing bool // one of them printed an error, or was not asked for all files

	lostEncoding documents.Kind // see FirstWithLostEncoding

	nodeFailures map[cluster.NodeID]FailureReason // why each node did not respond
	storeSlow    bool                             // a metadata store request was slow
	// the capture asked for a progress sample of all replicas, successfully or not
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
	// answered identifies the requests that succeeded and had output. See findLostOutputs.
	answered []FailedRequest
	// outputs is nil for a handwritten or redacted record. See isLeftover.
	outputs outputList
	// clusterName is the name that a node gave at the start of the capture, or "".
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
	Latency   time.Duration // in whole seconds; high if the node cannot reach the store; 0 with TLS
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

// recordUncopiedConfig adds a gap if entry is a failed attempt to copy a server configuration
// without its secrets, as happens if the file is not valid TOML.
func (rec *CaptureRecord) recordUncopiedConfig(entry *recordEntry) {
	_, file, isCopy := strings.Cut(entry.command.Str, "/without_secrets.awk ")
	if isCopy && entry.failed() && len(rec.uncopiedConfigs) < documents.MaxGaps {
		reason := "the capture could not copy this configuration file: " + text.Truncate(entry.error.Str, 80)
		gap := documents.SkippedInput(text.Untrusted(text.Truncate(file, 300)), reason)
		rec.uncopiedConfigs = append(rec.uncopiedConfigs, gap)
	}
}

// parseRestatectlVersion returns the release in the output of `restatectl --version`, such as
// "restatectl 1.7.12 (577e032 ...)", or the zero Release.
func parseRestatectlVersion(output string) cluster.Release {
	version, _, _ := strings.Cut(strings.TrimPrefix(output, "restatectl "), " ")
	release, _ := cluster.ParseRelease(version)
	return release
}

// shortSniffSize is the number of bytes inspected to recognize JSON, a log or a capture record.
const shortSniffSize = 512

// IsCaptureRecord reports whether a file that starts with head is capture.json, whatever its name.
func IsCaptureRecord(head []byte) bool { return isCaptureRecord(head[:min(len(head), shortSniffSize)]) }

func isCaptureRecord(head []byte) bool {
	return bytes.HasPrefix(head, []byte("{")) && bytes.Contains(head, []byte(`"captured_at"`))
}

// notFoundPattern matches restatectl's error for a key or table that does not exist. Before Restate
// 1.8, restatectl printed null for a missing key.
var notFoundPattern = text.LazyRegexp(`(?i)\b(key|table)\b.*\b(not found|not exist|no value)\b`)

// storeReadTooLargePattern matches the error of a node whose own request to the metadata store
// exceeded its message size limit. restatectl reports its own limit without "grpc request error".
var storeReadTooLargePattern = text.LazyRegexp(`grpc request error.*message length too large`)

// storeErrorPattern captures the error that a node got from the metadata store, without the tags
// before it. It omits the errors of further nodes, and a bucket's XML, which can name an access key.
var storeErrorPattern = text.LazyRegexp(`other error: (?:\[\S+\] )*(.*?)(?: - https?://|<|\n|$)`)

// lostEncodingPattern matches the error of a node that decodes a Bilrost object as CBOR, because
// the object has no Content-Encoding. Observed with Restate 1.8.1.
var lostEncodingPattern = text.LazyRegexp(`codec error.*expected map`)

// metadataGetPattern matches a command that reads from the metadata store, and captures the key.
var metadataGetPattern = text.LazyRegexp(`^restatectl (?:.* )?metadata get --key (\S+)$`)

// selectAllPrefix begins a command that queries a whole table.
const selectAllPrefix = "restatectl sql --json SELECT * FROM "

// nodeProbePattern matches the two queries that `restate-lint capture` sends to each node, and
// captures the node id and the marker column. The seen_by query asks for the node's view of
// liveness; the reached_by query makes the node contact all of its peers.
var nodeProbePattern = text.LazyRegexp(`SELECT '(N\d+)' AS (` + seenByColumn + `|reached_by)`)

// LegacyErrorLength is the number of bytes to which older captures truncated restatectl's error
// output. Their capture records are recognizable by the lack of request durations.
const LegacyErrorLength = 250

// parseCaptureRecord parses capture.json, and returns the liveness observations that its command
// results imply. It returns nil if the text is not a capture record.
func parseCaptureRecord(source *text.Source, content []byte) (record *CaptureRecord, observations []Observation) {
	if !gjson.ValidBytes(content) || !gjson.GetBytes(content, "captured_at").Exists() {
		return nil, nil
	}
	record = parseRecordHeader(source, content)
	statusDocument := newStatusDocument(source)
	var storeRequestTimes []time.Time
	outputs := make(outputList)
	record.isFromScript = gjson.GetBytes(content, "restatectl_version").Exists()
	listsAllOutputs := record.isFromScript
	entries := gjson.GetBytes(content, "asked")
	record.httpsTargets = findHTTPSTargets(record.Addresses, entries)
	for _, object := range entries.ForEach {
		entry := new(recordEntry)
		entry.parse(object)
		outputs.add(entry)
		listsAllOutputs = listsAllOutputs && !redactedCommandPattern().MatchString(entry.command.Str)
		request := newRequest(entry)
		record.recordTLSError(&request, entry)
		record.recordOutcome(&request, entry)
		record.recordFailure(request, entry)
		record.recordEtcdConnectFailures(source, entry)
		record.recordUncopiedConfig(entry)
		if entry.isSample {
			record.hasReplicaSampleRequest = record.hasReplicaSampleRequest || entry.selectsAllReplicas()
			continue // its warnings repeat those of the observer's link probe
		}
		if request.tlsFailure == "" && len(observations) < text.MaxElements {
			observations = append(observations, record.extractObservations(&request, entry, statusDocument)...)
		}
		record.addRequest(&request, entry)
		if at, err := time.Parse(time.RFC3339, entry.at.String()); err == nil && request.Kind.IsStored() {
			record.storeSlow = record.storeSlow || record.storeLatency(entry) >= slowStoreLatency
			if !entry.seconds.Exists() {
				storeRequestTimes = append(storeRequestTimes, at)
			}
		}
	}
	if listsAllOutputs {
		outputs.addIngressReads(gjson.GetBytes(content, "has_ingress_reads"))
		record.outputs = outputs
	}
	record.discardUndeliveredStoreRequests(observations)
	record.discardDownloadsOfFailedListing()
	record.storeSlow = record.storeSlow || hasSlowRequest(storeRequestTimes)
	return record, observations
}

// maxClusters limits CaptureRecord.Clusters and CaptureRecord.OtherClusters.
const maxClusters = 100

// FoundSeveralClusters reports whether the given addresses answered for more than one cluster. The
// capture script then saves nothing but this record. The receiver may be nil.
func (rec *CaptureRecord) FoundSeveralClusters() bool { return rec != nil && len(rec.Clusters) > 1 }

// LeadsToOtherCluster reports whether address is among OtherClusters. The receiver may be nil.
func (rec *CaptureRecord) LeadsToOtherCluster(address text.Untrusted) bool {
	return rec != nil && address != "" && slices.Contains(rec.OtherClusters, address)
}

// parseRecordHeader parses the fields of capture.json other than its list of requests.
func parseRecordHeader(source *text.Source, content []byte) *CaptureRecord {
	record := &CaptureRecord{
		Source:         source,
		nodeFailures:   make(map[cluster.NodeID]FailureReason),
		failureReasons: make(map[FailureReason]bool),
	}
	record.Addresses = parseAddresses(gjson.GetBytes(content, "address"))
	for _, entry := range gjson.GetBytes(content, "several_clusters").ForEach {
		if len(record.Clusters) == maxClusters {
			break
		}
		record.Clusters = append(record.Clusters, parseAddresses(entry.Get("address")))
	}
	for _, entry := range gjson.GetBytes(content, "other_clusters").ForEach {
		if len(record.OtherClusters) == maxClusters {
			break
		}
		record.OtherClusters = append(record.OtherClusters, text.Untrusted(text.Truncate(entry.Get("address").Str, 300)))
	}
	record.Node, _ = cluster.ParseNodeID(gjson.GetBytes(content, "node").String()) // 0 if missing
	record.clusterName = text.Untrusted(text.Truncate(gjson.GetBytes(content, "cluster_name").Str, 300))
	record.CapturedAt, _ = time.Parse(time.RFC3339, gjson.GetBytes(content, "captured_at").String())
	record.restatectl = parseRestatectlVersion(gjson.GetBytes(content, "restatectl_version").String())
	record.finalVersions, record.failedRereads = parseFinalVersions(gjson.GetBytes(content, "final_versions"))
	return record
}

// parseAddresses splits the first 300 bytes of a comma-separated list.
func parseAddresses(list gjson.Result) (addresses []text.Untrusted) {
	for address := range strings.SplitSeq(text.Truncate(list.String(), 300), ",") {
		if address != "" {
			addresses = append(addresses, text.Untrusted(address))
		}
	}
	return addresses
}

// recordOutcome records when and how request ended, and sets its field isUnconnected.
func (rec *CaptureRecord) recordOutcome(request *Request, entry *recordEntry) {
	if request.LatestEnd.After(rec.FinishedAt) {
		rec.FinishedAt = request.LatestEnd
	}
	problem := entry.error.String()
	if request.Failed {
		_, reason := classifyError(problem)
		request.isUnconnected = reason.IsConnectFailure() && !isRelayedError(problem)
		// A node without the admin role responds to queries with 404, but every node serves metadata.
		if entry.keyMatch != nil && strings.Contains(problem, "404 Not Found") {
			reason = WrongPort
		}
		if match := storeErrorPattern().FindStringSubmatch(problem); match != nil && entry.keyMatch != nil {
			rec.StoreError = cmp.Or(rec.StoreError, escape.Sanitize(text.Truncate(StripURLCredentials(match[1]), 300)))
		}
		rec.failureReasons[cmp.Or(request.tlsFailure, reason)] = true
		return
	}
	// other commands only read files
	if problem == "" && strings.HasPrefix(entry.command.String(), "restatectl ") {
		rec.anySucceeded = true
	}
}

// addRequest sets the Key and Kind of a request for a document or table, and adds it to Requests.
// A read from the metadata store through one node goes to StoreResponses instead.
func (rec *CaptureRecord) addRequest(request *Request, entry *recordEntry) {
	if entry.keyMatch != nil {
		key := entry.keyMatch[1]
		if request.Failed && rec.lostEncoding == "" && lostEncodingPattern().MatchString(entry.error.String()) {
			rec.lostEncoding = documents.KindOf(key)
		}
		through, err := cluster.ParseNodeID(entry.through.String())
		if err == nil && request.tlsFailure != "" {
			return // the node did not get the request
		}
		if err == nil && len(rec.StoreResponses) < text.MaxElements {
			rec.addStoreResponse(through, entry)
			return
		}
		request.Key = key
		request.Kind = documents.KindOf(key)
	} else if query, ok := strings.CutPrefix(entry.command.String(), selectAllPrefix); ok {
		table, _, _ := strings.Cut(query, " ")
		request.Key = documents.LivePrefix + table
		request.Kind = documents.Kind(request.Key)
	}
	rec.NoSnapshots = rec.NoSnapshots || entry.isEmptyListing()
	if entry.listsRepository() && !entry.isEmptyListing() {
		rec.listings++
		rec.hasBucketListing = rec.hasBucketListing || !entry.failed() && strings.HasPrefix(entry.command.Str, "aws ")
		rec.hasFailedListing = rec.hasFailedListing || entry.failed()
		rec.hasDoubtfulListing = rec.hasDoubtfulListing || entry.error.Str != "" || !entry.asksForAllFiles()
	}
	rec.hasEmptyOutput = rec.hasEmptyOutput || entry.empty.Bool()
	if request.Kind != "" {
		rec.Requests = append(rec.Requests, *request)
	}
}

func (rec *CaptureRecord) addStoreResponse(through cluster.NodeID, entry *recordEntry) {
	response := StoreResponse{Node: through, Succeeded: !entry.failed(), Latency: rec.storeLatency(entry)}
	rec.StoreResponses = append(rec.StoreResponses, response)
	if response.Succeeded && strings.Contains(entry.command.String(), " --single-address ") {
		rec.relayingNodes = append(rec.relayingNodes, through)
	}
}

// storeLatency returns how long the metadata store took for the request of entry, or 0 if that is
// unknown. With TLS, a slow request may have spent its time on the handshake.
func (rec *CaptureRecord) storeLatency(entry *recordEntry) time.Duration {
	if rec.usesTLS(entry) {
		return 0
	}
	return entry.latency()
}

// hasSlowRequest reports whether one of some sequential requests to the metadata store was slow.
// Older captures record only their start times. It sorts starts.
func hasSlowRequest(starts []time.Time) bool {
	slices.SortFunc(starts, time.Time.Compare)
	for i := 1; i < len(starts); i++ {
		if starts[i].Sub(starts[i-1]) >= slowStoreLatency {
			return true
		}
	}
	return false
}

// discardUndeliveredStoreRequests clears StoreResponses if restatectl could connect to none of the
// nodes that it tried to read through, as happens behind a forwarded port. These failures describe
// the capturing machine, not the metadata store.
func (rec *CaptureRecord) discardUndeliveredStoreRequests(observations []Observation) {
	unconnected := make(map[cluster.NodeID]bool)
	for i := range observations {
		if observations[i].FromClient && observations[i].Reason.IsConnectFailure() {
			unconnected[observations[i].Target.ID] = true
		}
	}
	wasDelivered := func(r StoreResponse) bool { return r.Succeeded || !unconnected[r.Node] }
	isStoreProbe := func(r FailedRequest) bool { return r.Kind == StoreProbe }
	if slices.ContainsFunc(rec.failedRequests, isStoreProbe) && !slices.ContainsFunc(rec.StoreResponses, wasDelivered) {
		rec.StoreResponses = nil
		rec.storeNotReached = true
	}
}

// maxErrorText limits Request.ErrorText, in bytes.
const maxErrorText = 80

// newRequest returns the outcome of the command in entry, without its Key and Kind.
func newRequest(entry *recordEntry) Request {
	problem := entry.error.String()
	request := Request{
		Failed:           entry.failed(),
		NotFound:         notFoundPattern().MatchString(problem),
		ErrorText:        text.Truncate(problem, maxErrorText),
		IsErrorTruncated: len(problem) > maxErrorText,
		TooLarge:         entry.failed() && storeReadTooLargePattern().MatchString(problem),
		readsNodeTable:   problem != "" && nodeTablePattern().MatchString(entry.command.String()),
	}
	request.Start, _ = time.Parse(time.RFC3339, entry.at.String())
	if !request.Start.IsZero() && entry.seconds.Exists() {
		// The start time and the latency are each truncated to whole seconds.
		request.LatestEnd = request.Start.Add(entry.latency() + 2*time.Second)
	}
	return request
}

// parseFinalVersions parses the versions that the store returned at the end of the capture, by
// metadata key. failed lists the keys whose value is null or otherwise not a version.
func parseFinalVersions(object gjson.Result) (versions map[string]cluster.Version, failed []string) {
	versions = make(map[string]cluster.Version)
	rereadKinds := []documents.Kind{
		documents.SchemaRegistry, documents.NodesConfig, documents.BifrostConfig, documents.PartitionTable,
	}
	for _, kind := range rereadKinds {
		value := object.Get(string(kind))
		if version, err := strconv.ParseUint(value.Raw, 10, 32); err == nil {
			versions[string(kind)] = cluster.Version(version)
		} else if value.Exists() {
			failed = append(failed, string(kind))
		}
	}
	return versions, failed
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
		mayBeTruncated := len(problem) >= LegacyErrorLength && !entry.seconds.Exists()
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

// recordAbsentRows adds the nodes that restatectl's warnings name to request, and remembers the
// first reason why each did not respond. Throttled does not count as a reason: for a few seconds
// after a failed connection attempt, Restate reports only that it will not retry yet.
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

// describePartialResult returns the gap reason for a query that lacks the rows of some nodes.
func (rec *CaptureRecord) describePartialResult(request *Request) string {
	var nodes []string
	slices.Sort(request.missingNodes)
	for _, id := range slices.Compact(request.missingNodes) {
		node := id.String()
		if why := rec.nodeFailures[id]; why != "" && why != UnknownReason {
			node += " (" + string(why) + ")"
		}
		nodes = append(nodes, node)
	}
	if len(nodes) == 0 && len(request.failingNodes) > 0 {
		slices.Sort(request.failingNodes)
		return "a query failed on " + wording.JoinAnd(slices.Compact(request.failingNodes))
	}
	if len(nodes) == 0 {
		return "restatectl warns: " + strings.TrimPrefix(request.ErrorText, partialResultsPrefix+" ")
	}
	return "no response from " + wording.JoinAnd(nodes)
}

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
// its object lost the Content-Encoding header, or "". The receiver may be nil.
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

// StoreFailedThrough reports whether reading from the metadata store failed through node id, and
// succeeded through another node. The receiver may be nil.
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
	// If the given address served a table at another moment, a failure to connect describes only
	// the way to that address. Otherwise restatectl may have been sent on to servers that are down.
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

// unrequestedGaps returns a gap for each document that the capture did not request, because it
// stops querying a store that is unresponsive or out of reach.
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
