package recovery

import (
	"fmt"
	"io/fs"
	"slices"

	"restate-lint/analyze"
	"restate-lint/analyze/remediation"
	"restate-lint/snapshots"
	"restate-lint/snapshots/cluster"
	"restate-lint/snapshots/documents"
)

// NewPlan plans the recovery of a cluster from copies of its data directories and snapshot
// repository. s is the capture loaded from fsys, which NewPlan reads again for log records and
// partition stores. version is the version of restate-lint, for the report header.
//
// If the cluster needs no recovery, or more inputs are required, the plan has Steps but no Actions
// or Files. If no recovery is possible, or if an input that may well be intact cannot be read, the
// error wraps ErrNoRecovery.
func NewPlan(version string, s *snapshots.Snapshot, fsys fs.FS, request Request) (*Plan, error) {
	r := &Plan{
		Header: analyze.NewHeader(version, s), Fingerprint: s.Fingerprint().String(), Lost: []cluster.NodeID{},
		Survivors: []cluster.NodeID{},
		DataDirs:  []DataDir{}, Partitions: []RecoverablePartition{}, Steps: []remediation.Step{}, Actions: []Action{},
		Gaps: analyze.ListGaps(s), capture: s,
	}
	if i := slices.IndexFunc(s.Gaps, func(gap documents.Gap) bool { return gap.Cause.PreventsReading() }); i >= 0 {
		return nil, unreadInputError(s.Gaps[i].String())
	}
	if s.Nodes != nil {
		var err error
		if r.DataDirs, err = classifyDataDirs(s, fsys); err != nil {
			return nil, err
		}
	} else if len(s.Stores)+len(s.Markers) > 0 {
		return nil, fmt.Errorf("%w data directories without their metadata. Add the %s directory of a node, "+
			`a copy of the metadata bucket, or the file that "etcdctl snapshot save" writes. `+
			"If the metadata is also lost, pass only the snapshot repository", ErrNoRecovery, metadataServerDir)
	}
	if s.Nodes != nil || s.HasOnlyRepository() {
		if err := r.identifyCluster(); err != nil {
			return nil, err
		}
	}
	if !r.capture.HasOnlyRepository() {
		declaredLost, err := analyze.ResolveNodeSelectors(s, request.Lost)
		if err != nil {
			return nil, err
		}
		r.classifyNodes(declaredLost)
		reason := r.recoveryReason(request.NewStore)
		if reason == nil && len(r.Lost) > 0 && metadataDefect(s) != "" {
			reason = newMessage("It is not yet known whether a recovery is needed.")
		} else if reason == nil {
			r.planRestartOnly()
			return r, nil
		}
		r.Headline = r.Headline.Append(reason)
	}
	err := r.validateSnapshots()
	missing := r.missingInputs(fsys)
	if err == nil && len(missing) == 0 {
		missing, err = r.planPartitions(fsys)
	}
	if err != nil {
		return nil, err
	}
	if len(missing) > 0 {
		r.Partitions = []RecoverablePartition{}
		r.Headline = r.Headline.Append(newMessage("More of the surviving data must be copied before a plan can be made."))
		for _, what := range append(missing, newMessage("Run restate-lint recover again.")) {
			r.Steps = append(r.Steps, remediation.Step{Do: what})
		}
		return r, nil
	}
	r.reuseStore = r.reuseStore && !r.isNewerThanStore(r.schemaRegistry) && !r.isNewerThanStore(r.ruleBook)
	r.Headline = r.Headline.Append(r.describeDataLoss()...)
	if err := r.chooseInitialPlacement(); err != nil {
		return nil, err
	}
	if r.Files, err = r.buildFiles(); err != nil {
		return nil, err
	}
	r.Actions = r.planActions(request)
	for _, a := range r.Actions {
		r.Steps = append(r.Steps, r.describeAction(a, request))
	}
	return r, nil
}
