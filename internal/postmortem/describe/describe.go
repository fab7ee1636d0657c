package describe

import (
	"cmp"
	"errors"
	"fmt"
	"slices"

	"restate-lint/analyze"
	"restate-lint/analyze/diagnosis"
	"restate-lint/analyze/health"
	"restate-lint/analyze/health/sim"
	"restate-lint/analyze/noderefs"
	"restate-lint/analyze/repair/planner"
	"restate-lint/snapshots"
	"restate-lint/snapshots/base/wording"
	"restate-lint/snapshots/cluster"
	"restate-lint/snapshots/documents"
	"restate-lint/snapshots/evidence"
)

// ErrUnreadable means that the requested log or loglet was not found, possibly because a part of
// the capture could not be read.
var ErrUnreadable = errors.New("the input could not be read")

// HashSources fills in the SHA-256 hash of every document's source file, and returns the joined
// errors of the sources that could not be read.
func (d *Description) HashSources() error {
	return (&analyze.Result{Documents: d.Documents, Snapshot: d.snapshot.Snapshot}).HashSources()
}

// Capture returns a description of those parts of the capture that the options select. version is
// the version of restate-lint, for the header. If the list of logs is selected, but the capture
// contains only pasted output about a single loglet, Capture describes that loglet instead.
//
// If the requested log or loglet is not in the capture, Capture returns an error along with the
// description built so far. The error wraps ErrUnreadable if unreadable input may be the reason.
func Capture(version string, capture *evidence.Capture, options Options) (*Description, error) {
	description := &Description{
		Header:    analyze.NewHeader(version, capture.Snapshot),
		Documents: analyze.ListDocuments(capture.Snapshot),
		Gaps:      analyze.ListGaps(capture.Snapshot),
		snapshot:  capture,
		selected:  options,
	}
	builder := &describer{
		snapshot:     capture,
		evidence:     sim.NewEvidence(capture),
		nodesetCache: make(map[*snapshots.Placement][]Member),
	}
	if options.Logs && capture.Logs == nil && len(capture.PastedLoglets()) == 1 {
		options.Logs = false
		options.Loglet = cmp.Or(options.Loglet, &capture.PastedLoglets()[0].ID)
	}
	builder.addOverview(description, options)
	if options.Logs || options.Log != nil {
		isSelected := func(id cluster.LogID) bool { return options.Logs || id == *options.Log }
		description.AbsentMembers = builder.findAbsentMembers(isSelected)
	}
	if options.Log != nil {
		log := capture.Logs.Get(*options.Log)
		if log == nil {
			return description, logNotFoundError(capture, *options.Log)
		}
		description.Log = builder.describeChain(log)
	}
	if options.Loglet != nil {
		description.Loglet = builder.findLoglet(*options.Loglet)
		if description.Loglet == nil {
			description.Loglet = builder.findPastedLoglet(*options.Loglet)
		}
		if description.Loglet == nil {
			return description, logletNotFoundError(capture, *options.Loglet)
		}
		status := health.AssessEvidence(builder.evidence)
		builder.completeMembers(description.Loglet, status)
		forbidden, forbidsCommands := planner.ProhibitionOfLog(status, options.Loglet.Log())
		description.Loglet.Prohibition, description.Loglet.forbidsCommands = forbidden.String(), forbidsCommands
		if forbidden != nil {
			description.Loglet.elsewhere = builder.faultsElsewhere(description.Loglet, status)
		}
	}
	return description, nil
}

// addOverview fills in the lists that options selects, as far as their documents were captured.
func (d *describer) addOverview(description *Description, options Options) {
	capture := d.snapshot
	if options.Logs && capture.Logs != nil {
		description.Provider = describeProvider(capture.Logs.DefaultProvider)
		description.Logs = []Log{}
		for log := range capture.Logs.All() {
			description.Logs = append(description.Logs, d.describeLog(log))
		}
	}
	if options.Documents {
		description.Sources = describeSources(capture)
		description.Stores = describeStores(capture)
	}
	if options.Nodes && capture.Nodes != nil {
		description.Nodes = diagnosis.LayoutNodes(capture, health.AssessEvidence(d.evidence))
		if !noderefs.ForNodes(d.snapshot.Snapshot).IsComplete() {
			// a count of 0 would claim that no segment needs the node
			for i := range description.Nodes {
				description.Nodes[i].Usage = nil
			}
		}
	}
	if options.Nodes {
		description.Options = describeOptions(d.evidence)
	}
	hasPartitions := capture.Partitions != nil || len(capture.Epochs) > 0
	if options.Partitions && hasPartitions {
		description.Partitions = d.describePartitions()
	}
	if options.Services {
		description.Services = Services(capture)
	}
}

// logNotFoundError returns the error for a requested log that is not in the log metadata. If pasted
// output contains loglets of that log, the error suggests describing those. Otherwise it is the
// error from notFoundError.
func logNotFoundError(capture *evidence.Capture, id cluster.LogID) error {
	var loglets []cluster.LogletID
	for _, loglet := range capture.PastedLoglets() {
		if loglet.ID.Log() == id {
			loglets = append(loglets, loglet.ID)
		}
	}
	if len(loglets) == 0 {
		return notFoundError(capture, fmt.Sprintf("log %d", id))
	}
	return fmt.Errorf("the chain of log %d needs %s. From the pasted output, you can describe %s",
		id, documents.BifrostConfig, wording.JoinAnd(loglets))
}

// logletNotFoundError is like notFoundError, and lists the loglets of the same log if there are
// any.
func logletNotFoundError(capture *evidence.Capture, id cluster.LogletID) error {
	var loglets []cluster.LogletID
	log := capture.Logs.Get(id.Log())
	if log != nil && log.IsParsed() && capture.IsFullyCaptured(documents.BifrostConfig) {
		for i := range log.Segments {
			if segment := &log.Segments[i]; segment.Placement != nil {
				loglets = append(loglets, segment.Loglet)
			}
		}
	}
	if len(loglets) == 0 {
		return notFoundError(capture, fmt.Sprintf("loglet %v", id))
	}
	return fmt.Errorf("loglet %v is not in the capture: log %d has %s", id, id.Log(), wording.JoinAnd(loglets))
}

// notFoundError returns the error for a requested log or loglet that the capture does not contain.
// missing names it, as in "log 3".
func notFoundError(capture *evidence.Capture, missing string) error {
	for _, gap := range capture.Gaps {
		mayHideLogs := capture.Logs == nil || gap.Kind == capture.Logs.Document.Kind
		if gap.IsUnreadable() && mayHideLogs && gap.HasLine() {
			return fmt.Errorf("%s: %w", missing, ErrUnreadable) // the command lists the mistakes
		} else if gap.IsUnreadable() && mayHideLogs {
			return fmt.Errorf("%s: %w: %v: %s", missing, ErrUnreadable, gap.Source, gap.Reason)
		}
	}
	switch {
	case capture.Logs == nil && capture.Pasted != nil:
		return fmt.Errorf("%s: not in the pasted output, and no %s was captured", missing, documents.BifrostConfig)
	case capture.Logs == nil:
		return fmt.Errorf("%s: no %s was captured", missing, documents.BifrostConfig)
	case !capture.IsFullyCaptured(documents.BifrostConfig):
		return fmt.Errorf("%s is not in the part of %s that could be read", missing, documents.BifrostConfig)
	}
	return fmt.Errorf("%s is not in the capture, which has %s", missing, wording.Count(capture.Logs.Len(), "log"))
}

// describeProvider describes the default loglet provider p. It returns nil if p is nil.
func describeProvider(p *snapshots.Provider) *Provider {
	if p == nil {
		return nil
	}
	described := &Provider{Kind: p.Kind, TargetNodesetSize: p.TargetNodesetSize}
	if p.Kind == snapshots.Replicated {
		described.Replication = p.Replication.String()
	}
	return described
}

func (d *describer) describePartitions() []Partition {
	described := []Partition{}
	if table := d.snapshot.Partitions; table != nil {
		for p := range table.All() {
			described = append(described, Partition{
				Partition: p.ID,
				FirstKey:  fmt.Sprint(p.Start),
				LastKey:   fmt.Sprint(p.End),
				Log:       &p.Log,
			})
		}
	}
	for _, epoch := range d.snapshot.Epochs {
		i, ok := slices.BinarySearchFunc(described, epoch.Partition, func(p Partition, id cluster.PartitionID) int {
			return cmp.Compare(p.Partition, id)
		})
		if !ok {
			described = slices.Insert(described, i, Partition{Partition: epoch.Partition})
		}
		d.addEpoch(epoch, &described[i])
	}
	return described
}

func (d *describer) addEpoch(epoch *snapshots.Epoch, described *Partition) {
	described.Epoch = epoch.Epoch
	if epoch.Leader != nil {
		described.Leader = d.describeGeneration(epoch.Leader.Node)
	}
	if epoch.Current != nil {
		described.ReplicaSet = d.describeReplicas(epoch.Current.ReplicaSet)
		described.Replication = wording.NonZero(epoch.Current.Replication)
	}
	if epoch.Next != nil {
		described.Next = d.describeReplicas(epoch.Next.ReplicaSet)
	}
	described.Policies = describePolicies(epoch)
}

func describePolicies(epoch *snapshots.Epoch) *Policy {
	var described Policy
	if freeze := epoch.PlacementFreeze; freeze != nil {
		described.PlacementFrozen = &freeze.Reason
	}
	if freeze := epoch.LeadershipFreeze; freeze != nil {
		described.LeadershipFrozen = &freeze.Reason
	}
	if epoch.Affinity != nil {
		described.LeaderPinnedTo = epoch.Affinity.String()
	}
	if described == (Policy{}) {
		return nil
	}
	return &described
}
