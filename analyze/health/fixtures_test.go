package health

import (
	"restate-lint/internal/testing/given"
	"restate-lint/snapshots/cluster"
	"restate-lint/snapshots/documents"
	"restate-lint/snapshots/evidence"
)

// In the decision tables of this package, each row changes one fact of a healthy cluster, or of the
// row that its name begins with.

type ids = []cluster.NodeID

func partial(kind documents.Kind) given.Fact {
	return given.Capture(func(c *evidence.Capture) { c.Document(kind).Complete = false })
}

func observed(id cluster.NodeID, edit func(*evidence.Observation)) given.Fact {
	return given.Capture(func(c *evidence.Capture) { edit(&c.Observations.ForTarget(id)[0]) })
}

func storeResponds(succeeded bool) given.Fact {
	return given.Capture(func(c *evidence.Capture) {
		c.Record = &evidence.CaptureRecord{StoreResponses: []evidence.StoreResponse{{Node: 1, Succeeded: succeeded}}}
	})
}

var (
	logletsFailed = given.FailedQueries("SELECT * FROM loglet_workers")
	noRows        = given.Capture(func(c *evidence.Capture) { c.Live.Processors = nil })
)
