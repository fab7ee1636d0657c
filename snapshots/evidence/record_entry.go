package evidence

import (
	"bytes"
	"cmp"
	"path"
	"slices"
	"strconv"
	"strings"
	"time"

	"github.com/tidwall/gjson"

	"restate-lint/snapshots/cluster"
	"restate-lint/snapshots/documents"
	"restate-lint/snapshots/text"
	"restate-lint/snapshots/text/escape"
)

// A recordEntry is one element of "asked" in capture.json: a command and its result.
type recordEntry struct {
	// The fields of the JSON object. One that is absent has the zero value.
	command, file, through, at, seconds, exit, empty, error, repeatedAfter gjson.Result

	probeMatch []string // the submatches of nodeProbePattern in the command, or nil
	keyMatch   []string // the submatches of metadataGetPattern in the command, or nil
	isSample   bool     // the command matches sampleQueryPattern
}

// parse fills e from object in one pass. Of two fields with the same name, the first counts.
func (e *recordEntry) parse(object gjson.Result) {
	for name, value := range object.ForEach {
		if field := e.field(name.Str); field != nil && !field.Exists() {
			*field = value
		}
	}
	command := e.command.String()
	e.probeMatch = nodeProbePattern().FindStringSubmatch(command)
	e.isSample = sampleQueryPattern().MatchString(command)
	if strings.Contains(command, "metadata get") { // the pattern is slow on long SQL queries
		e.keyMatch = metadataGetPattern().FindStringSubmatch(command)
	}
}

func (e *recordEntry) failed() bool { return e.exit.Int() != 0 }

// probe returns the node to which the command was sent, and LivenessProbe or LinkProbe.
// e.probeMatch must not be nil.
func (e *recordEntry) probe() (cluster.NodeID, documents.Kind) {
	node, _ := cluster.ParseNodeID(e.probeMatch[1])
	if column := e.probeMatch[2]; column == seenByColumn {
		return node, LivenessProbe
	}
	return node, LinkProbe
}

// latency returns how long the command ran, in whole seconds and at most an hour, or 0 if unknown.
func (e *recordEntry) latency() time.Duration {
	return time.Duration(min(e.seconds.Uint(), 3600)) * time.Second
}

// selectsAllReplicas reports whether the command is the query for a progress sample of all
// replicas, rather than of the leaders only. A query that failed because the server's release lacks
// a column does not count, since no retry would succeed.
func (e *recordEntry) selectsAllReplicas() bool {
	return strings.HasSuffix(e.command.Str, allReplicasQueryEnd) && !strings.Contains(e.error.Str, unknownColumnError)
}

// listsRepository reports whether the command lists the files of a snapshot repository.
func (e *recordEntry) listsRepository() bool {
	return strings.HasPrefix(e.command.Str, "aws s3 ls ") || strings.HasPrefix(e.command.Str, "find ")
}

// asksForAllFiles reports whether the command is one with which the capture script lists every file
// of a snapshot repository.
func (e *recordEntry) asksForAllFiles() bool {
	return strings.HasPrefix(e.command.Str, "aws s3 ls --recursive ") ||
		strings.HasSuffix(e.command.Str, "/ -type f -exec ls -ln {} +")
}

// isEmptyListing reports whether the command listed the snapshot repository and found no files.
func (e *recordEntry) isEmptyListing() bool {
	// aws exits with 0 for an empty bucket, but with 1 for an empty prefix. Real errors have a message
	// or another exit code.
	isEmptyPrefix := strings.HasPrefix(e.command.Str, "aws s3 ls ") && e.exit.Int() == 1 && e.error.String() == ""
	return isEmptyPrefix || e.listsRepository() && !e.failed() && e.empty.Bool()
}

// field returns where the JSON field name is kept, or nil for an unknown field.
func (e *recordEntry) field(name string) *gjson.Result {
	switch name {
	case "command":
		return &e.command
	case "file":
		return &e.file
	case "through":
		return &e.through
	case "at":
		return &e.at
	case "seconds":
		return &e.seconds
	case "exit":
		return &e.exit
	case "empty":
		return &e.empty
	case "error":
		return &e.error
	case "repeated_after":
		return &e.repeatedAfter
	}
	return nil
}

// IsCaptureRecord reports whether head is the start of a capture record, the file that the capture
// script saves as capture.json.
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

// storeErrorPattern extracts from restatectl's output the error that a node got from the metadata
// store, without the bracketed tags before it. The match stops before the errors of further nodes,
// and before the XML response of a bucket, which can contain an access key.
var storeErrorPattern = text.LazyRegexp(`other error: (?:\[\S+\] )*(.*?)(?: - https?://|<|\n|$)`)

// lostEncodingPattern matches the error of a node that decodes a Bilrost object as CBOR, because
// the object has no Content-Encoding. Observed with Restate 1.8.1.
var lostEncodingPattern = text.LazyRegexp(`codec error.*expected map`)

// metadataGetPattern matches a command that reads from the metadata store, and captures the key.
var metadataGetPattern = text.LazyRegexp(`^restatectl (?:.* )?metadata get --key (\S+)$`)

// selectAllPrefix begins a command that queries a whole table.
const selectAllPrefix = "restatectl sql --json SELECT * FROM "

// nodeProbePattern matches the two queries that `restate-lint capture` sends to each node. Its
// groups are the node id and the name of the column that identifies the query. The seen_by query
// asks which peers the node considers alive. The reached_by query makes the node contact all of its
// peers.
var nodeProbePattern = text.LazyRegexp(`SELECT '(N\d+)' AS (` + seenByColumn + `|reached_by)`)

// UntimedErrorLength is the number of bytes to which restatectl's error output is truncated in a
// capture record whose commands lack the field "seconds".
const UntimedErrorLength = 250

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
		record.recordUncopiedConfig(source, entry)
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
	hasIngressReads := gjson.GetBytes(content, "has_ingress_reads")
	if hasIngressReads.Bool() {
		record.answered = append(record.answered, FailedRequest{Kind: documents.IngressReads})
	}
	if listsAllOutputs {
		outputs.addIngressReads(hasIngressReads)
		record.outputs = outputs
	}
	record.discardUndeliveredStoreRequests(observations)
	record.discardRefutedShutdowns(observations)
	record.discardDownloadsOfFailedListing()
	record.storeSlow = record.storeSlow || hasSlowRequest(storeRequestTimes)
	return record, observations
}

// maxClusters limits CaptureRecord.Clusters and CaptureRecord.OtherClusters.
const maxClusters = 100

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

// parseAddresses splits a comma-separated list of addresses. It uses only the first 300 bytes.
func parseAddresses(list gjson.Result) (addresses []text.Untrusted) {
	for address := range strings.SplitSeq(text.Truncate(list.String(), 300), ",") {
		if address != "" {
			addresses = append(addresses, text.Untrusted(address))
		}
	}
	return addresses
}

// recordOutcome updates rec with the outcome of one request: the time at which it ended, and its
// success or the reason for its failure. It also sets request.isUnconnected.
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
			cause := strings.TrimRight(StripURLCredentials(match[1]), ": ") // which introduced the omitted XML
			rec.StoreError = cmp.Or(rec.StoreError, escape.Sanitize(text.Truncate(cause, 300)))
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

// hasSlowRequest reports whether a request to the metadata store was slow, given the start times of
// requests that ran one after another. It infers the durations from the intervals, because older
// captures record only start times.
func hasSlowRequest(starts []time.Time) bool {
	starts = slices.SortedFunc(slices.Values(starts), time.Time.Compare)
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
		NotFound:         problem != "" && notFoundPattern().MatchString(problem),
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

// The paths of two files of the capture script, relative to the capture record.
const (
	ingressReadsPath = "restatectl/ingress-reads.json"
	nodesListPath    = "restatectl/nodes.txt"
)

const reasonLeftover = "capture.json does not list it as answered, so it may be from an earlier capture. " +
	"If you added it, give it another name"

// scriptOutputPattern matches the paths at which the capture script saves what the cluster returns.
var scriptOutputPattern = text.LazyRegexp(`^(` +
	`metadata/(nodes_config|bifrost_config|partition_table|schema_registry|pp_epoch_\d+)\.json|` +
	`restatectl/(status|metadata-servers|nodes)\.txt|` +
	`restatectl/(seen-by-N\d+|sample-[12](-by-N\d+)?-(leaders|tails)|ingress-reads)\.json|` +
	`restatectl/sql-(nodes|logs|partitions|partition_state|partition_replica_set|loglet_workers|config)\.json)$`)

// redactedCommandPattern matches a command from which `restate-lint redact` has removed the
// subcommand, so that its output file can no longer be determined. That does no harm, because
// redact does not copy leftover files (see isLeftover).
var redactedCommandPattern = text.LazyRegexp(`^restatectl( --connect-timeout)?($| SELECT )`)

// An outputList holds the files that one run of the capture script tried to write, keyed by their
// paths relative to the capture record.
type outputList map[string]outputAttempt

// An outputAttempt records the time and the success of the last command that wrote to one file.
type outputAttempt struct {
	at        string // RFC 3339 in UTC, which sorts by time
	succeeded bool
}

// SkipLeftover reports whether the file with the given path is left over from an earlier capture in
// the same folder, and if so records a gap for the skipped file. It returns false until the capture
// record has been read.
func (r *Reader) SkipLeftover(name string) bool {
	if !r.capture.Record.isLeftover(name) {
		return false
	}
	r.metadata.AddGap(documents.SkippedInput(text.Untrusted(name), reasonLeftover))
	return true
}

// isLeftover reports whether the given path is one to which the capture script saves output, but
// the run that rec describes did not write it. Such files remain when a capture is extracted over
// another one. It returns false for a nil, handwritten or redacted record.
func (rec *CaptureRecord) isLeftover(name string) bool {
	if rec == nil || len(rec.outputs) == 0 && !rec.FoundSeveralClusters() {
		return false
	}
	dir, _ := path.Split(string(rec.Source.Name))
	relative, isInCapture := strings.CutPrefix(name, dir)
	if !isInCapture {
		return false
	}
	if attempt, isListed := rec.outputs[relative]; isListed {
		return !attempt.succeeded
	}
	return scriptOutputPattern().MatchString(relative)
}

// add records in l whether the command in entry succeeded. The key is the path of the command's
// output file. If several commands have the same path, the latest counts. For example, the script
// may probe the metadata store with the same command that later fetches nodes_config.
func (l outputList) add(entry *recordEntry) {
	name := entry.outputPath()
	if name != "" && entry.at.Str >= l[name].at {
		l[name] = outputAttempt{at: entry.at.Str, succeeded: !entry.failed()}
	}
}

// addIngressReads adds the file with the results of the ingress reads (see IngressRead) to l, if
// the capture script saved that file. Call it after all commands have been added.
//
// wasSaved is the field has_ingress_reads of capture.json. A record without that field lists the
// reads only if the key ranges of the partitions were captured, so in that
// case the file is assumed to be saved.
func (l outputList) addIngressReads(wasSaved gjson.Result) {
	succeeded := wasSaved.Bool()
	if !wasSaved.Exists() {
		succeeded = l["metadata/partition_table.json"].succeeded || l["restatectl/sql-partitions.json"].succeeded
	}
	if succeeded {
		l[ingressReadsPath] = outputAttempt{succeeded: true}
	}
}

// outputPath returns the path at which the capture script saves the output of the command, or "" if
// the output is not kept or its path is unknown.
func (e *recordEntry) outputPath() string {
	switch request := e.identifyRequest(); {
	case e.file.Str != "":
		return e.file.Str
	case request.Kind.IsStored():
		return "metadata/" + request.Key + ".json"
	case request.fileName() != "":
		return "restatectl/" + request.fileName()
	case e.isSample:
		return e.samplePath()
	case strings.Contains(e.command.Str, " nodes list --extra"):
		return nodesListPath
	}
	return ""
}

// samplePath returns the path at which the capture script saves the result of e, which must be the
// query for a progress sample.
func (e *recordEntry) samplePath() string {
	name := "restatectl/sample-1"
	if strings.Contains(e.command.Str, " 2 AS sample,") {
		name = "restatectl/sample-2"
	}
	if e.through.Str != "" {
		name += "-by-" + e.through.Str
	}
	if strings.Contains(e.command.Str, "FROM loglet_workers") {
		return name + "-tails.json"
	}
	return name + "-leaders.json"
}
