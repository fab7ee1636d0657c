package remediation

import (
	"restate-lint/analyze/durability"
	"restate-lint/analyze/health"
	"restate-lint/analyze/integrity"
	"restate-lint/analyze/message"
	"restate-lint/analyze/remediation/actions"
	"restate-lint/analyze/remediation/retire"
	"restate-lint/analyze/sim"
	"restate-lint/snapshots/cluster"
)

// MakeRoomActions returns the actions for a cluster with the defect integrity.StoreRejectsWrite.
// None needs a restart, after which further partitions would stay without a leader.
func MakeRoomActions(status *health.Status) actions.List {
	list := actionsOf(actions.MakeRoomForLogMetadata)
	if logs := logsTrimmableNow(status); len(logs) > 0 {
		if len(logs) == status.Evidence().Capture.Logs.Len() {
			logs = nil // the command needs no list
		}
		return append(list, retire.TrimAction(status.Evidence().Capture.Snapshot, logs...))
	}
	if bindingLimit(status).Setting == "" {
		list = append(list, actions.NoKnownRepair.Described(
			"No step makes room without a restart: a trim needs leaders, and one snapshot repository on all workers."))
	}
	return list
}

// logsTrimmableNow returns the logs whose partitions can take a snapshot without a restart, as far
// as the capture shows.
func logsTrimmableNow(status *health.Status) (logs []cluster.LogID) {
	data := status.Evidence().Durability
	if data.Destinations != durability.SharedDestination && data.Destinations != durability.UnknownDestinations {
		return nil
	}
	for _, partition := range data.Partitions() {
		if partition.Log != nil && status.Partitions.State(partition.ID) != health.Unavailable {
			logs = append(logs, partition.Log.ID)
		}
	}
	return logs
}

// bindingLimit returns the size limit that the log metadata has reached, or the zero value.
func bindingLimit(status *health.Status) integrity.SizeLimit {
	for _, defect := range status.StoreDefects {
		if defect.Kind == integrity.StoreRejectsWrite {
			return defect.Limit
		}
	}
	return integrity.SizeLimit{}
}

// EtcdLimitWarning accompanies each step that raises etcd's request limit.
const EtcdLimitWarning = "Never let etcd accept more than 4 MiB: a node that restarts cannot read a larger document."

// varyMakeRoom names the limit to raise. Measured with Restate 1.7.12 and 1.8.1: all partitions had
// leaders within 6 s of an edit of networking.message-size-limit.
func varyMakeRoom(entry *definition, model *model, args *message.Args) message.Message {
	limit := bindingLimit(model.status)
	args.Text = limit.Setting
	switch {
	case limit.Kind == integrity.LimitOnEtcdRequests:
		entry.do = "If the store is etcd, raise its {} to at most 4000000 on every member."
		entry.warning += " " + EtcdLimitWarning
	case limit.Setting != "":
		entry.do = "Raise {} in the configuration file of every node. Running nodes apply a change of that file, " +
			"but not of an environment variable."
	}
	return nil
}

// segmentsHaveRoom requires that the log metadata can take new segments. Otherwise a seal stops a log
// that was working. Only a new capture shows whether earlier steps have made room.
var segmentsHaveRoom = &precondition{
	holds: func(model *model, args message.Args) sim.Tristate {
		return yesIf(!model.status.RejectsNewSegment(args.Logs...))
	},
	obstacle: says("No log may be reconfigured until the log metadata has room for new segments."),
	mayPass:  true,
	harm:     health.StoreDefect,
}

// isMakingRoom reports whether a step has tried to make room for the log metadata. The plan then ends
// with its stage, because only a new capture shows whether nodes may restart.
func (m *model) isMakingRoom() bool { return m.hasDone(actions.MakeRoomForLogMetadata) }

// adviseIfNoRoom is the variant for the last step of a plan that makes room for the log metadata.
func adviseIfNoRoom(_ *definition, model *model, _ *message.Args) message.Message {
	if !model.isMakingRoom() {
		return nil
	}
	return message.New("If you cannot make room without a restart, no repair is known: ask Restate's developers.")
}
