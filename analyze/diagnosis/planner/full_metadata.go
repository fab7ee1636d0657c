package planner

import (
	"restate-lint/analyze/actions"
	"restate-lint/analyze/diagnosis/health"
	"restate-lint/analyze/diagnosis/integrity"
	"restate-lint/analyze/diagnosis/remedies"
	"restate-lint/analyze/diagnosis/sim"
	"restate-lint/analyze/message"
)

// varyMakeRoom names the limit to raise. Measured with Restate 1.7.12 and 1.8.1: all partitions had
// leaders within 6 s of an edit of networking.message-size-limit.
func varyMakeRoom(entry *definition, model *model, args *message.Args) message.Message {
	limit := remedies.BindingLimit(model.status)
	args.Text = limit.Setting
	switch {
	case limit.Kind == integrity.LimitOnEtcdRequests:
		entry.do = "If the store is etcd, raise its {} to at most 4000000 on every member."
		entry.warning += " " + remedies.EtcdLimitWarning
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
