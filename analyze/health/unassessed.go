package health

import (
	"restate-lint/internal/lists"
	"restate-lint/internal/wording"
	"restate-lint/snapshots/cluster"
	"restate-lint/snapshots/evidence"
	"restate-lint/snapshots/evidence/serverconfig"
	"restate-lint/snapshots/evidence/serverlog"
)

// addReasonWithoutNodes adds the condition for a capture without a nodes configuration, which says
// what the capture contains instead.
func (st *Status) addReasonWithoutNodes(s *evidence.Capture) {
	if members := serverlog.MembersWithoutQuorum(s.ServerLogs); members != nil {
		st.addMembersWithoutQuorum(members)
	} else if unjoined := serverlog.UnjoinedServers(s.ServerLogs); len(unjoined) > 0 {
		st.add(Condition{Kind: ServersUnjoined, Name: wording.JoinAnd(unjoined), count: len(unjoined)})
	} else if reason := s.NoResponseReason(); reason != "" {
		st.addCaptureFailure(s, reason)
	} else if s.HasOnlyRepository() {
		st.add(Condition{Kind: NotAssessed, Cause: CauseOnlyRepository})
	} else if s.HasOnlySettings() {
		c := Condition{Kind: ConfigurationOnly, count: countConfiguredServers(s)}
		if !lists.All(s.Configs, (*serverconfig.Server).HasKnownDefaults) {
			c.Cause = causeReleaseTooOld
		}
		st.add(c)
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

func countConfiguredServers(s *evidence.Capture) (servers int) {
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
var captureFailureKinds = map[evidence.FailureReason]Kind{
	evidence.NoControlPlane:    NoResponse,
	evidence.ConnectionRefused: NoResponse,
	evidence.TimedOut:          NoResponse,
	evidence.Unreachable:       NoResponse,
	evidence.CaptureTimedOut:   NoResponse,
	evidence.Unprovisioned:     NoResponse,
	evidence.Joining:           NoResponse,
	evidence.NotReady:          NoResponse,
	evidence.TLSMismatch:       NothingCaptured,
	evidence.WrongPort:         NothingCaptured,
	evidence.UnknownHost:       NothingCaptured,
	evidence.ConnectionClosed:  NothingCaptured,
	evidence.UnknownReason:     NothingCaptured,
}

// addCaptureFailure handles a capture in which no node returned metadata. An unlisted reason is
// treated like a refused connection.
func (st *Status) addCaptureFailure(s *evidence.Capture, reason evidence.FailureReason) {
	if captureFailureKinds[reason] == "" {
		reason = evidence.ConnectionRefused
	}
	c := Condition{Kind: captureFailureKinds[reason], Cause: Cause(reason), Name: "this address"}
	if m := s.Record; m != nil && len(m.Addresses) > 0 {
		c.Name = wording.JoinOr(m.Addresses)
	}
	// One address may be a name for all nodes, and lead to the only one that hangs.
	askedSeveral := s.Record != nil && len(s.Record.Addresses) > 1
	if reason.IsTimeout() && !askedSeveral {
		c.Kind = NothingCaptured
	}
	st.add(c)
	if reason != evidence.NoControlPlane {
		return
	}
	// Some nodes are running, but only metadata servers and admin nodes can report on the cluster.
	var offline []cluster.NodeID
	for i := range s.Observations {
		if s.Observations[i].State == evidence.Offline {
			offline = append(offline, s.Observations[i].Target.ID)
		}
	}
	st.Metadata.State, st.PossiblyRunning = Unavailable, sortedUnique(offline)
	st.addIfAny(Condition{Kind: NodesDown, Cause: causeOffline, Nodes: st.PossiblyRunning})
}
