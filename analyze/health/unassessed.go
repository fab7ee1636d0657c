package health

import (
	"restate-lint/internal/wording"
	"restate-lint/snapshots"
	"restate-lint/snapshots/cluster"
	"restate-lint/snapshots/serverlog"
)

// addReasonWithoutNodes adds the condition for a capture without a nodes configuration, which says
// what the capture contains instead.
func (st *Status) addReasonWithoutNodes(s *snapshots.Snapshot) {
	if members := serverlog.MembersWithoutQuorum(s.ServerLogs); members != nil {
		st.addMembersWithoutQuorum(members)
	} else if unjoined := serverlog.UnjoinedServers(s.ServerLogs); len(unjoined) > 0 {
		st.add(Condition{Kind: ServersUnjoined, Name: wording.JoinAnd(unjoined), count: len(unjoined)})
	} else if reason := s.NoResponseReason(); reason != "" {
		st.addCaptureFailure(s, reason)
	} else if s.HasOnlyRepository() {
		st.add(Condition{Kind: NotAssessed, Cause: CauseOnlyRepository})
	} else if s.HasOnlySettings() {
		st.add(Condition{Kind: ConfigurationOnly, count: countConfiguredServers(s)})
		st.Basis = ConfigFilesOnly
	} else {
		st.add(Condition{Kind: NotAssessed})
	}
}

func (st *Status) addMembersWithoutQuorum(members []serverlog.Member) {
	c := Condition{Kind: MembersWithoutQuorum, members: members}
	for _, member := range members {
		if member.IsWaiting {
			c.Nodes = append(c.Nodes, member.ID)
		} else {
			c.Peers = append(c.Peers, member.ID)
		}
	}
	st.add(c)
}

func countConfiguredServers(s *snapshots.Snapshot) (servers int) {
	for _, config := range s.Configs {
		if config.Container != nil {
			servers += config.Container.Replicas
		} else if !config.Mounted {
			servers++
		}
	}
	return servers
}

// captureFailureKinds maps each reason why a capture got no metadata to what it shows about the
// cluster.
var captureFailureKinds = map[snapshots.FailureReason]Kind{
	snapshots.NoControlPlane:    NoResponse,
	snapshots.ConnectionRefused: NoResponse,
	snapshots.TimedOut:          NoResponse,
	snapshots.Unprovisioned:     NoResponse,
	snapshots.Joining:           NoResponse,
	snapshots.NotReady:          NoResponse,
	snapshots.TLSMismatch:       NothingCaptured,
	snapshots.WrongPort:         NothingCaptured,
	snapshots.UnknownHost:       NothingCaptured,
	snapshots.ConnectionClosed:  NothingCaptured,
	snapshots.UnknownReason:     NothingCaptured,
}

// addCaptureFailure handles a capture in which no node returned metadata. An unlisted reason is
// treated like a refused connection.
func (st *Status) addCaptureFailure(s *snapshots.Snapshot, reason snapshots.FailureReason) {
	if captureFailureKinds[reason] == "" {
		reason = snapshots.ConnectionRefused
	}
	c := Condition{Kind: captureFailureKinds[reason], Cause: Cause(reason), Name: "this address"}
	if m := s.Manifest; m != nil && len(m.Addresses) > 0 {
		c.Name = wording.JoinOr(m.Addresses)
	}
	st.add(c)
	if reason != snapshots.NoControlPlane {
		return
	}
	// Some nodes are running, but only metadata servers and admin nodes can report on the cluster.
	var offline []cluster.NodeID
	for i := range s.Observations {
		if s.Observations[i].State == snapshots.Offline {
			offline = append(offline, s.Observations[i].Target.ID)
		}
	}
	st.Metadata.State, st.PossiblyRunning = Unavailable, sortedUnique(offline)
	st.addIfAny(Condition{Kind: NodesDown, Cause: causeOffline, Nodes: st.PossiblyRunning})
}
