package evidence

import (
	"slices"
	"time"

	"restate-lint/snapshots"
	"restate-lint/snapshots/cluster"
	"restate-lint/snapshots/evidence/serverlog"
)

// WriterOf returns the node that logged message, or 0 if it is not known. A server that exits
// before it joins the cluster never logs its id, and is identified by its node name.
func (c *Capture) WriterOf(message *serverlog.Message) cluster.NodeID {
	if message.Process.Node.ID != 0 || message.Process.Name == "" {
		return message.Process.Node.ID
	}
	hasName := func(node *snapshots.Node) bool { return node.Name.String() == message.Process.Name }
	named := c.EffectiveMetadata().Nodes.Registered(hasName)
	if len(named) != 1 {
		return 0
	}
	return named[0].ID
}

// LoggedError returns the first of UnresolvedErrors for which match is true, or nil if there is
// none.
func (c *Capture) LoggedError(match func(*serverlog.Message) bool) *serverlog.Message {
	if i := slices.IndexFunc(c.UnresolvedErrors, func(m serverlog.Message) bool { return match(&m) }); i >= 0 {
		return &c.UnresolvedErrors[i]
	}
	return nil
}

// ExitError returns the fatal error with which the captured log of a node ends, or nil if there is
// none. The log may be older than the node's current process, so the caller must check that the
// node is not running.
func (c *Capture) ExitError(id cluster.NodeID) *serverlog.Message {
	return c.LoggedError(func(m *serverlog.Message) bool {
		return m.Kind == serverlog.FatalError && c.WriterOf(m) == id
	})
}

// ProcessorError returns the logged error that keeps a replica of a partition from starting on
// node, or on any node if node is 0. It returns nil if there is none.
func (c *Capture) ProcessorError(id cluster.PartitionID, node cluster.NodeID) *serverlog.Message {
	return c.LoggedError(func(m *serverlog.Message) bool {
		if m.Kind != serverlog.ProcessorFailed || m.ID != uint32(id) {
			return false
		}
		return node == 0 || c.WriterOf(m) == node
	})
}

// maxRejectedWriteAge is how long before a capture a server log may end, and still show the present
// state of the metadata store. The capture script copies logs after it has begun.
const maxRejectedWriteAge = time.Minute

// RejectedWrite returns the logged error that shows that the metadata store rejects the writes for
// a new segment of one of logs, or of any log if none is given. It returns nil if there is none, or
// if the error is older than the capture.
func (c *Capture) RejectedWrite(logs ...cluster.LogID) *serverlog.Message {
	return c.LoggedError(func(m *serverlog.Message) bool {
		concernsLogs := len(logs) == 0 || slices.Contains(logs, cluster.LogID(m.ID))
		if !m.IsRejectedWrite() || !concernsLogs {
			return false
		}
		return c.Record == nil || c.Record.CapturedAt.Before(m.LastTime.UTC().Add(maxRejectedWriteAge))
	})
}
