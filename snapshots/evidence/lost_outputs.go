package evidence

import (
	"cmp"
	"path"
	"slices"
	"strings"

	"restate-lint/snapshots/cluster"
	"restate-lint/snapshots/documents"
)

// reasonOutputMissing is the reason of a gap for a file that the capture script wrote, and that the
// input does not contain.
const reasonOutputMissing = "it was captured, but its file is missing"

// collectFailedRequests sets the FailedRequests. Evidence can also be lost after its request
// succeeded, when a capture is copied or edited.
func (c *Capture) collectFailedRequests() {
	if c.Record != nil {
		for _, failed := range c.Record.failedRequests {
			c.addFailedRequest(failed)
		}
	}
	c.findDamagedOutputs()
	if c.Record != nil {
		c.findLostOutputs()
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

// findLostOutputs adds a failed request for each request that the capture record lists as
// successful, and whose output is not in the input. It adds a gap unless one already describes the
// file.
func (c *Capture) findLostOutputs() {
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

// newOutputFinder returns a function that reports whether the input has the output of a request,
// judging by content or else by file name. It is true for probes whose output is never kept.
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
	return func(request *FailedRequest) bool {
		switch name := request.fileName(); {
		case request.Kind.IsStored():
			isCompactSchema := request.Kind == documents.SchemaRegistry && c.CompactSchema
			return isCompactSchema || c.DocumentByKey(request.Key) != nil
		case request.Kind == documents.SnapshotRepository:
			return c.Repository != nil
		case name == "" || c.HasInputFile(name):
			return true
		case request.Kind == LivenessProbe:
			return observers[request.Through]
		case request.Kind == StatusRequest:
			return hasUptime
		}
		return kinds[request.Kind]
	}
}

// fileName returns the base name of the file in which the capture script saves the output of a
// query, a status request or a liveness probe. It returns "" for other requests.
func (r *FailedRequest) fileName() string {
	switch table, isTable := r.Kind.Table(); {
	case isTable:
		return "sql-" + table + ".json"
	case r.Kind == StatusRequest:
		return documents.StatusFile
	case r.Kind == MetadataServersRequest:
		return documents.MetadataServersFile
	case r.Kind == LivenessProbe:
		return documents.LivenessProbePrefix + r.Through.String() + ".json"
	}
	return ""
}

// requestForFile is the inverse of FailedRequest.fileName. The Kind of the result is "" if the path
// name is not that of such a file.
func requestForFile(name string) FailedRequest {
	base := path.Base(name)
	node, isProbe := strings.CutPrefix(strings.TrimSuffix(base, ".json"), documents.LivenessProbePrefix)
	switch id, err := cluster.ParseNodeID(node); {
	case isProbe && err == nil:
		return FailedRequest{Kind: LivenessProbe, Through: id}
	case base == documents.StatusFile:
		return FailedRequest{Kind: StatusRequest}
	case base == documents.MetadataServersFile:
		return FailedRequest{Kind: MetadataServersRequest}
	}
	return FailedRequest{Kind: documents.TableForFile(name)}
}
