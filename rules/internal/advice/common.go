package advice

import (
	"restate-lint/analyze/actions"
	"restate-lint/analyze/message"
)

// ListPartitions is the action to look at the state of all partition replicas.
var ListPartitions = actions.Action{
	Kind:    actions.Inspect,
	Do:      message.New("Check which nodes run each partition now, and in which state."),
	Command: message.New("restatectl partitions list"),
}

// RecaptureNodes is for findings that can result from documents being captured at different times.
var RecaptureNodes = actions.Action{Kind: actions.RecaptureNodes}
