package evidence

import (
	"cmp"
	"path"
	"slices"
	"strings"

	"restate-lint/snapshots/base/lists"
	"restate-lint/snapshots/cluster"
	"restate-lint/snapshots/documents"
	"restate-lint/snapshots/text"
	"restate-lint/snapshots/text/escape"
)

// The kinds of requests whose output is not a document. All other requests have the kind of the
// document or table that they return.
const (
	// StatusRequest is `restatectl status`.
	StatusRequest = documents.StatusOutput
	// MetadataServersRequest is `restatectl metadata-server list-servers`.
	MetadataServersRequest documents.Kind = "metadata-servers"
	// LivenessProbe asks one node which peers it considers alive.
	LivenessProbe documents.Kind = "liveness-probe"
	// LinkProbe makes one node contact all of its peers.
	LinkProbe documents.Kind = "link-probe"
	// StoreProbe reads from the metadata store through one node.
	StoreProbe documents.Kind = "store-probe"
	// FinalVersionRequest reads a document again at the end of the capture. It counts as failed
	// only if the nodes use a newer version than the first read returned.
	FinalVersionRequest documents.Kind = "final-version"
	// SegmentProbe makes the members of a sealed segment report their copies of it.
	SegmentProbe documents.Kind = "segment-probe"
	// ServerLogRequest copies the end of a server log.
	ServerLogRequest documents.Kind = "server-log"
	// OtherRequest is a command that restate-lint does not know.
	OtherRequest documents.Kind = "other-request"
)

// A FailedRequest is a request of a capture that returned no result, or a result without the rows
// of some nodes. A response that a key, table or column does not exist is not a failure.
type FailedRequest struct {
	Kind documents.Kind
	// Key is the metadata key. It is empty unless Kind.IsStored or Kind is FinalVersionRequest.
	Key string
	// Through is the node to which a probe was sent, or 0 for other requests.
	Through cluster.NodeID
	// MissingNodes are the nodes whose rows the result lacks, in ascending order. It is empty if
	// the whole request failed.
	MissingNodes []cluster.NodeID
	// Reason classifies the error if the whole request failed, or if the rows of MissingNodes are
	// missing because no TLS connection to them could be established.
	Reason FailureReason
	// ErrorText is the beginning of the error output.
	ErrorText string
	// IsErrorTruncated is set if the error output continues after ErrorText.
	IsErrorTruncated bool
	// OutputLost is set if the request reported no error, but its output is missing from the input
	// or damaged.
	OutputLost bool

	readsNodeTable bool   // see nodeTablePattern
	sampleFile     string // the base name of the output of a progress sample
}

// LacksRowsOf reports whether the result lacks the rows of node id, which is true of every node if
// the whole request failed.
func (r *FailedRequest) LacksRowsOf(id cluster.NodeID) bool {
	_, missing := slices.BinarySearch(r.MissingNodes, id)
	return missing || len(r.MissingNodes) == 0
}

// FailedRequests returns the requests that the capture record lists as failed, in its order,
// followed by those whose output is missing or damaged. The caller must not modify the result.
func (c *Capture) FailedRequests() []FailedRequest { return c.failedRequests }

// LacksRows reports whether a query of table is among the FailedRequests, and lacks the rows of
// node id.
func (c *Capture) LacksRows(table documents.Kind, id cluster.NodeID) bool {
	return c.lostRows[lostRows{table, 0}] || c.lostRows[lostRows{table, id}]
}

// addFailedRequest adds failed to the FailedRequests.
func (c *Capture) addFailedRequest(failed FailedRequest) {
	c.failedRequests = append(c.failedRequests, failed)
	if c.lostRows == nil {
		c.lostRows = make(map[lostRows]bool)
	}
	if len(failed.MissingNodes) == 0 {
		c.lostRows[lostRows{failed.Kind, 0}] = true
	}
	for _, id := range failed.MissingNodes {
		c.lostRows[lostRows{failed.Kind, id}] = true
	}
}

// lostRows is a map key for the rows of one node that are missing from a SQL table. Node 0 stands
// for all nodes.
type lostRows struct {
	table documents.Kind
	node  cluster.NodeID
}

// WasRequested reports whether the capture asked for the document or table of the given kind,
// successfully or not.
func (c *Capture) WasRequested(kind documents.Kind) bool {
	return c.Document(kind) != nil || slices.Contains(c.emptyTables, kind) || c.Record.hasRequest(kind)
}

// HasQueryResult reports whether the input contains an undamaged result of a query of table, which
// may have no rows.
func (c *Capture) HasQueryResult(table documents.Kind) bool {
	result := c.Document(table)
	isComplete := result != nil && result.Complete
	return isComplete || slices.Contains(c.emptyTables, table)
}

// maxProbedNodes is the largest number of nodes that the capture script probes individually.
const maxProbedNodes = 100

// UnaskedNodes returns those of the given nodes to which the capture script sent no request,
// although it normally probes every node.
//
// It returns nil if the record is nil or handwritten, or if the script reached its limit of
// maxProbedNodes. It also returns nil for a record that does not list the addresses that the
// script was given.
func (rec *CaptureRecord) UnaskedNodes(ids []cluster.NodeID) []cluster.NodeID {
	if rec == nil || !rec.isFromScript || len(rec.Addresses) == 0 {
		return nil
	}
	isAsked := make(map[cluster.NodeID]bool)
	for _, request := range slices.Concat(rec.answered, rec.failedRequests) {
		isAsked[request.Through] = true
	}
	return lists.Filter(ids, func(id cluster.NodeID) bool { return !isAsked[id] && len(isAsked) < maxProbedNodes })
}

// emptyResultSize is the largest size in bytes of a file that is recognized as an empty result.
const emptyResultSize = 16

// recordEmptyTable records that a table has no rows, if file is the empty result of a query. Only
// the file name then identifies the table.
func (c *Capture) recordEmptyTable(file *inputFile) {
	if file.Size > emptyResultSize || strings.Join(strings.Fields(string(file.Head(emptyResultSize))), "") != "[]" {
		return
	}
	if table, ok := strings.CutPrefix(path.Base(string(file.Name)), "sql-"); ok {
		c.emptyTables = append(c.emptyTables, documents.Kind(documents.LivePrefix+strings.TrimSuffix(table, ".json")))
	}
}

// unknownColumnError is part of the error for a query that uses a column of a newer release.
const unknownColumnError = "No field named"

// recordFailure classifies a request that was parsed from the given entry of capture.json. It adds
// the request to rec.failedRequests if it failed or its result is partial. It adds the request to
// rec.answered if it produced output, so a partial result is in both lists.
func (rec *CaptureRecord) recordFailure(request Request, entry *recordEntry) {
	identity := entry.identifyRequest()
	rec.addFailure(identity, request, entry.error.String())
	// A download has that reason even if it succeeds. The copy from a directory has no entry of its own.
	if identity.Reason == DownloadFailed || strings.HasSuffix(entry.command.String(), " -exec ls -ln {} +") {
		rec.copiesSnapshotFiles = true
	}
	hasOutput := !request.Failed && !entry.empty.Bool() && identity.Reason != DownloadFailed
	if identity.Kind != "" && hasOutput && len(rec.answered) < text.MaxElements {
		rec.answered = append(rec.answered, identity)
	}
}

// identifyRequest returns a FailedRequest that says what the command asked for (the fields Kind and
// Key), and through which node (Through). Kind is "" for a command whose failure is not recorded:
// the listing of an empty repository, and the questions why no node was found.
func (e *recordEntry) identifyRequest() FailedRequest {
	command := e.command.String()
	through, _ := cluster.ParseNodeID(e.through.String()) // 0 if missing
	isRestatectl := strings.HasPrefix(command, "restatectl ")
	switch {
	case e.probeMatch != nil:
		node, kind := e.probe()
		return FailedRequest{Kind: kind, Through: node}
	case e.isSample:
		return FailedRequest{Kind: documents.ProgressSample, Through: through, sampleFile: path.Base(e.samplePath())}
	case e.keyMatch != nil && through != 0:
		return FailedRequest{Kind: StoreProbe, Through: through}
	case e.keyMatch != nil:
		key := e.keyMatch[1]
		return FailedRequest{Kind: documents.KindOf(key), Key: key}
	case strings.HasPrefix(command, selectAllPrefix):
		table, _, _ := strings.Cut(strings.TrimPrefix(command, selectAllPrefix), " ")
		return FailedRequest{Kind: documents.Kind(documents.LivePrefix + table)}
	case isRestatectl && strings.HasSuffix(command, " status"):
		return FailedRequest{Kind: StatusRequest}
	case isRestatectl && strings.HasSuffix(command, " metadata-server list-servers"):
		return FailedRequest{Kind: MetadataServersRequest}
	case isRestatectl && strings.Contains(command, " replicated-loglet info"):
		return FailedRequest{Kind: SegmentProbe}
	case isRestatectl, strings.HasPrefix(command, "sh -c restatectl "), e.isEmptyListing():
		return FailedRequest{}
	case e.listsRepository():
		return FailedRequest{Kind: documents.SnapshotRepository}
	case strings.HasPrefix(command, "aws s3 cp"), strings.HasPrefix(command, "grep -c"):
		return FailedRequest{Kind: documents.SnapshotRepository, Reason: DownloadFailed}
	case strings.HasPrefix(command, "tail -c"):
		return FailedRequest{Kind: ServerLogRequest}
	case strings.HasPrefix(command, "ls -la"), strings.HasSuffix(command, documents.MarkerFile):
		return FailedRequest{Kind: documents.ClusterMarker}
	case strings.HasPrefix(command, "awk -f"), strings.Contains(command, "/proc/1/environ"):
		return FailedRequest{Kind: documents.ServerConfigs}
	}
	return FailedRequest{Kind: OtherRequest}
}

// readsFiles reports whether the request reads files or a bucket, and does not go to the cluster.
func (r *FailedRequest) readsFiles() bool {
	return slices.Contains([]documents.Kind{
		documents.SnapshotRepository, documents.ClusterMarker, documents.ServerConfigs, ServerLogRequest, OtherRequest,
	}, r.Kind)
}

// maxFileError limits the ErrorText of a request that reads files, in bytes.
const maxFileError = 320

// addFailure completes the given FailedRequest with the error or the missing nodes of request, and
// appends it to rec.failedRequests. The argument problem is the error output of the request.
//
// It does nothing if the request returned its whole result. Nor does it record a request that
// failed only because a key, table or column does not exist, or because the schema registry has the
// compact encoding.
func (rec *CaptureRecord) addFailure(failed FailedRequest, request Request, problem string) {
	isOtherRelease := strings.Contains(problem, unknownColumnError) || strings.Contains(problem, compactEncodingError)
	switch {
	case failed.Kind == "" || len(rec.failedRequests) >= text.MaxElements:
		return
	case failed.readsFiles() && request.Failed: // programs print the path before the cause
		request.ErrorText = escape.Sanitize(text.Truncate(StripURLCredentials(problem), maxFileError))
		request.IsErrorTruncated = len(problem) > maxFileError
	case request.tlsFailure != "":
		failed.Reason = request.tlsFailure
	case request.Failed && !request.NotFound && !isOtherRelease:
		_, failed.Reason = classifyError(problem)
	case request.Failed || !strings.Contains(problem, partialResultsPrefix):
		return
	default:
		// MissingNodes stays empty if no warning can be parsed, because any node may then be
		// missing.
		for _, observation := range parsePartialResults(nil, 0, problem) {
			failed.MissingNodes = append(failed.MissingNodes, observation.Target.ID)
		}
		slices.Sort(failed.MissingNodes)
		failed.MissingNodes = slices.Compact(failed.MissingNodes)
	}
	failed.ErrorText, failed.IsErrorTruncated = request.ErrorText, request.IsErrorTruncated
	failed.readsNodeTable = request.readsNodeTable
	rec.failedRequests = append(rec.failedRequests, failed)
}

// discardDownloadsOfFailedListing removes the failed downloads of snapshot files from
// rec.failedRequests if listing the snapshot repository failed too. The listing comes first and
// fails for the same cause, so it is enough to report that.
func (rec *CaptureRecord) discardDownloadsOfFailedListing() {
	isDownload := func(r FailedRequest) bool { return r.Reason == DownloadFailed }
	isListing := func(r FailedRequest) bool { return r.Kind == documents.SnapshotRepository && !isDownload(r) }
	if slices.ContainsFunc(rec.failedRequests, isListing) {
		rec.failedRequests = slices.DeleteFunc(rec.failedRequests, isDownload)
	}
}

// nodeTablePattern matches a query of the SQL tables "config" or "loglet_workers". A node has these
// tables only if its release has the feature cluster.NodeTables.
var nodeTablePattern = text.LazyRegexp(`FROM (config|loglet_workers)\b`)

// excuseOlderReleases removes the failures that only show that a node's release lacks the queried
// table. In a cluster with mixed releases, a newer node warns of partial results for each older
// one. Nodes that did not respond at all are not excused.
func (c *Capture) excuseOlderReleases() {
	record := c.Record
	if record == nil || record.Source == nil || c.Nodes == nil {
		return
	}
	lacksTables := func(id cluster.NodeID) bool {
		node := c.Nodes.Get(id)
		return node != nil && !node.Release.MayHave(cluster.NodeTables) && record.nodeFailures[id] == ""
	}
	record.excuseFailedRequests(lacksTables)
	reasons := record.excusePartialResults(lacksTables)
	gaps := c.Gaps[:0]
	for _, gap := range c.Gaps {
		if reason, ok := reasons[gap.Kind]; ok && gap.Source == record.Source.Name && gap.Cause == "" {
			if reason == "" {
				continue
			}
			gap.Reason, gap.QuotesRestatectl = reason, false
		}
		gaps = append(gaps, gap)
	}
	c.Gaps = gaps
}

// excuseFailedRequests stops counting a node's rows as missing if the node does not have the
// queried table, as lacksTables reports. It applies to the failed queries that match
// nodeTablePattern. A query with no missing nodes left is removed from rec.failedRequests.
func (rec *CaptureRecord) excuseFailedRequests(lacksTables func(cluster.NodeID) bool) {
	remaining := rec.failedRequests[:0]
	for _, failed := range rec.failedRequests {
		if failed.readsNodeTable && len(failed.MissingNodes) > 0 {
			failed.MissingNodes = slices.DeleteFunc(failed.MissingNodes, lacksTables)
			if len(failed.MissingNodes) == 0 {
				continue
			}
		}
		remaining = append(remaining, failed)
	}
	rec.failedRequests = remaining
}

// excusePartialResults removes from rec.Requests the errors of the nodes that do not have the
// queried table, as lacksTables reports. For each table that this affects, it returns the new text
// for Gap.Reason, or "" if no rows are missing any more.
func (rec *CaptureRecord) excusePartialResults(lacksTables func(cluster.NodeID) bool) map[documents.Kind]string {
	reasons := make(map[documents.Kind]string)
	for i := range rec.Requests {
		request := &rec.Requests[i]
		if request.Failed || !request.readsNodeTable || !slices.ContainsFunc(request.failingNodes, lacksTables) {
			continue
		}
		request.failingNodes = slices.DeleteFunc(request.failingNodes, lacksTables)
		if len(request.failingNodes)+len(request.missingNodes) > 0 {
			reasons[request.Kind] = rec.describePartialResult(request)
		} else {
			reasons[request.Kind] = ""
			request.ErrorText, request.IsErrorTruncated = "", false
		}
	}
	return reasons
}

// dropTransientFailures removes the observation that a node is offline if the node's rows are
// missing from just one SQL query, and other evidence shows the node as running. The missing rows
// then count as lost evidence, and not as proof of a broken link between nodes. The observation is
// kept if a LinkProbe confirms the failure.
func (c *Capture) dropTransientFailures() {
	if c.Record == nil || c.Live == nil {
		return
	}
	failedQueries := make(map[cluster.NodeID]int)
	isConfirmed := make(map[cluster.NodeID]bool)
	for _, failed := range c.Record.failedRequests {
		for _, id := range failed.MissingNodes {
			if failed.Kind.IsLive() {
				failedQueries[id]++
			} else if failed.Through == c.Record.Node || c.Record.Node == 0 {
				isConfirmed[id] = true
			}
		}
	}
	if len(failedQueries) == 0 {
		return
	}
	reached := c.reachedNodes()
	c.Observations = slices.DeleteFunc(c.Observations, func(o Observation) bool {
		isOfflineWarning := o.document.Kind == kindWarnings && o.State == Offline
		isSingleFailure := failedQueries[o.Target.ID] == 1 && !isConfirmed[o.Target.ID]
		return isOfflineWarning && isSingleFailure && reached[o.Target.ID]
	})
}

// reachedNodes returns the nodes that contributed a row to c.Live, or were observed running.
func (c *Capture) reachedNodes() map[cluster.NodeID]bool {
	reached := make(map[cluster.NodeID]bool)
	for i := range c.Live.Settings {
		reached[c.Live.Settings[i].Node] = true
	}
	for i := range c.Live.Loglets {
		reached[c.Live.Loglets[i].Node.ID] = true
	}
	for i := range c.Live.Processors {
		reached[c.Live.Processors[i].Node.ID] = true
	}
	for _, o := range c.Observations {
		reached[o.Target.ID] = reached[o.Target.ID] || o.State.IsRunning()
	}
	return reached
}

// reasonOutputMissing is the reason of a gap for a file that the capture script wrote, and that the
// input does not contain.
const reasonOutputMissing = "it was captured, but its file is missing"

// collectFailedRequests builds the list that FailedRequests returns. Besides the failures in the
// capture record, it includes requests that succeeded but whose output is damaged or missing, as
// can happen when a capture is copied or edited.
func (c *Capture) collectFailedRequests() {
	if c.Record != nil {
		for _, failed := range c.Record.failedRequests {
			c.addFailedRequest(failed)
		}
	}
	c.findDamagedOutputs()
	if c.Record != nil {
		c.addLostOutputs()
	}
}

// findDamagedOutputs adds a failed request for each file of a live capture that is empty, truncated
// or otherwise unreadable. It needs no capture record.
func (c *Capture) findDamagedOutputs() {
	seen := make(map[string]bool)
	for _, gap := range c.Gaps {
		if !gap.IsUnreadable() {
			continue
		}
		request := requestForFile(string(gap.Source))
		if request.Kind == "" && gap.Kind.IsLive() {
			request.Kind = gap.Kind
		}
		// Without live state, the gap alone describes a damaged export.
		if gap.Kind.IsStored() && documents.KindOf(gap.Key) == gap.Kind && c.Live != nil {
			request = FailedRequest{Kind: gap.Kind, Key: gap.Key}
		}
		if name := cmp.Or(request.Key, request.fileName()); name != "" && !seen[name] {
			seen[name] = true
			request.OutputLost = true
			c.addFailedRequest(request)
		}
	}
}

// addLostOutputs adds a failed request for each request that the capture record lists as
// successful, but whose output is missing from the input. It also adds a gap for that output,
// unless there is one already.
func (c *Capture) addLostOutputs() {
	hasGap := make(map[string]bool)
	isAnswer := make(map[string]bool) // the key's gap is itself the response, so no output is lost
	for _, gap := range c.Gaps {
		hasGap[gap.Key] = hasGap[gap.Key] || gap.Kind.IsStored() || gap.Kind == documents.SnapshotRepository
		isAnswer[gap.Key] = isAnswer[gap.Key] || gap.KeyNotFound || gap.CompactEncoding
	}
	hasOutput := c.newOutputFinder()
	for _, request := range c.Record.answered {
		key := cmp.Or(request.Key, string(request.Kind))
		if hasOutput(&request) || isAnswer[key] {
			continue
		}
		request.OutputLost = true
		c.addFailedRequest(request)
		if !hasGap[key] {
			hasGap[key] = true
			c.Gaps = append(c.Gaps, documents.Gap{
				Key:    key,
				Kind:   request.Kind,
				Reason: reasonOutputMissing,
				Cause:  documents.FailedRequest,
			})
		}
	}
}

// newOutputFinder returns a function that reports whether the input contains the output of a
// request. The function looks for the expected content, or for a file with the expected name. It
// returns true for a probe whose output the capture script never saves.
func (c *Capture) newOutputFinder() func(*FailedRequest) bool {
	kinds := make(map[documents.Kind]bool)
	observers := make(map[cluster.NodeID]bool)
	for _, d := range c.Documents {
		kinds[d.Kind] = true
	}
	if c.Live != nil {
		for _, o := range c.Live.observations {
			observers[o.Observer] = true
		}
	}
	hasUptime := slices.ContainsFunc(c.Observations, func(o Observation) bool { return o.Uptime > 0 })
	// The content of a sample does not tell which query it answers, so only the script's names can.
	hasSample := func(request FailedRequest) bool {
		return request.sampleFile != "" && c.HasInputFile(request.sampleFile)
	}
	hasNamedSamples := slices.ContainsFunc(c.Record.answered, hasSample)
	hasListing := c.Repository != nil && (c.Repository.HasListing || len(c.scriptListings()) > 0)
	lacksLatest := hasListing && c.Record.copiesSnapshotFiles && !c.LacksRows(documents.SnapshotRepository, 0) &&
		c.Repository.LacksListedLatest()
	return func(request *FailedRequest) bool {
		switch name := request.fileName(); {
		case request.Kind.IsStored():
			isCompactSchema := request.Kind == documents.SchemaRegistry && c.CompactSchema
			return isCompactSchema || c.DocumentByKey(request.Key) != nil
		case request.Kind == documents.SnapshotRepository:
			return hasListing && !lacksLatest
		case request.Kind == documents.ProgressSample:
			return !hasNamedSamples || hasSample(*request)
		case name == "" || c.HasInputFile(name):
			return true
		case request.Kind == LivenessProbe:
			return observers[request.Through]
		case request.Kind == StatusRequest:
			return hasUptime
		case request.Kind == documents.LiveNodes: // a liveness probe returns the same kind of table
			return c.Live != nil && len(c.Live.Nodes) > 0
		}
		return kinds[request.Kind]
	}
}

// fileName returns the base name of the file in which the capture script saves the output of a
// query, a status request, the ingress reads or a liveness probe. It returns "" for other requests.
func (r *FailedRequest) fileName() string {
	switch table, isTable := r.Kind.Table(); {
	case isTable:
		return "sql-" + table + ".json"
	case r.Kind == StatusRequest:
		return documents.StatusFile
	case r.Kind == MetadataServersRequest:
		return documents.MetadataServersFile
	case r.Kind == documents.IngressReads:
		return path.Base(ingressReadsPath)
	case r.Kind == LivenessProbe:
		return documents.LivenessProbePrefix + r.Through.String() + ".json"
	}
	return ""
}

// requestForFile returns the request whose output the capture script saves at the given path. It is
// the inverse of FailedRequest.fileName. The Kind of the result is "" if the path belongs to no
// such request.
func requestForFile(name string) FailedRequest {
	base := path.Base(name)
	node, isProbe := strings.CutPrefix(strings.TrimSuffix(base, ".json"), documents.LivenessProbePrefix)
	switch id, err := cluster.ParseNodeID(node); {
	case isProbe && err == nil:
		return FailedRequest{Kind: LivenessProbe, Through: id}
	case base == documents.StatusFile:
		return FailedRequest{Kind: StatusRequest}
	case base == path.Base(ingressReadsPath):
		return FailedRequest{Kind: documents.IngressReads}
	case base == documents.MetadataServersFile:
		return FailedRequest{Kind: MetadataServersRequest}
	}
	return FailedRequest{Kind: documents.TableForFile(name)}
}
