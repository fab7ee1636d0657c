package recovery

import (
	"fmt"
	"io/fs"

	"restate-lint/analyze"
	"restate-lint/analyze/remediation"
	"restate-lint/snapshots"
	"restate-lint/snapshots/cluster"
)

// NewPlan plans the recovery of a cluster from copies of its data directories and snapshots. Their databases are in the file system.
func NewPlan(version string, s *snapshots.Snapshot, fsys fs.FS, request Request) (*Plan, error) {
	r := &Plan{
		Heading: analyze.NewHeading(version, s), Fingerprint: s.Fingerprint().String(), Lost: []cluster.NodeID{}, Left: []cluster.NodeID{},
		Copies: []DataDir{}, Partitions: []RecoverablePartition{}, Steps: []remediation.Step{}, Actions: []Action{}, Gaps: analyze.GapsOf(s), captured: s,
	}
	if s.Nodes != nil {
		r.Copies = copiesOf(s, fsys)
	} else if len(s.Stores)+len(s.Markers) > 0 {
		return nil, fmt.Errorf(`%w disks without their metadata. Add the folder %s of a node, a copy of the bucket, or what "etcdctl snapshot save" writes. `+
			"If the metadata is lost, too, name the snapshots alone", ErrNoRecovery, metadataFolder)
	}
	if s.Nodes != nil || s.OnlyRepository() {
		if err := r.identify(); err != nil {
			return nil, err
		}
	}
	if !r.captured.OnlyRepository() {
		gone, err := analyze.NodesOf(s, request.Lost)
		if err != nil {
			return nil, err
		}
		r.muster(gone)
		reason := r.stops(request.NewStore)
		if reason == nil && len(r.Lost) > 0 && incomplete(s) != "" {
			reason = say("Nobody can tell yet whether a recovery is needed.")
		} else if reason == nil {
			r.onlyStart()
			return r, nil
		}
		r.Headline = r.Headline.Append(reason)
	}
	err := r.usableSnapshots()
	missing := r.missing(fsys)
	if err == nil && len(missing) == 0 {
		missing, err = r.keep(fsys)
	}
	if err != nil {
		return nil, err
	}
	if len(missing) > 0 {
		r.Partitions = []RecoverablePartition{}
		r.Headline = r.Headline.Append(say("The plan depends on what is left: more copies are needed."))
		for _, what := range append(missing, say("Ask again.")) {
			r.Steps = append(r.Steps, remediation.Step{Do: what})
		}
		return r, nil
	}
	r.kept = r.kept && !r.outdated(r.services) && !r.outdated(r.rules)
	r.Headline = r.Headline.Append(r.losses()...)
	if err := r.place(); err != nil {
		return nil, err
	}
	r.Actions = r.actions(request)
	for _, a := range r.Actions {
		r.Steps = append(r.Steps, r.step(a, request))
	}
	r.Files, err = r.files()
	return r, err
}
