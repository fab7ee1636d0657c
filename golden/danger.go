package golden

// A Danger is a state of a cluster that a report names even if it is no change from a golden file.
// It is empty if there is none. The values appear in JSON reports.
type Danger string

// The values of Danger, the worst first.
const (
	Outage     Danger = "outage"
	DataLost   Danger = "data-lost"
	DataAtRisk Danger = "data-at-risk"
)
