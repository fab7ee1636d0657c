package sim

import (
	"math/rand/v2"
	"reflect"
	"slices"
	"strings"
	"testing"

	"github.com/google/go-cmp/cmp"
	"github.com/google/go-cmp/cmp/cmpopts"

	"restate-lint/analyze/lint"
	"restate-lint/internal/testing/property"
	"restate-lint/snapshots/cluster"
	"restate-lint/snapshots/documents"
)

// improvesByException reports whether after, the decisions with one more failed node, include an
// exception that before does not.
func improvesByException(before, after []decision) bool {
	return slices.ContainsFunc(after, func(d decision) bool { return d.rule.MayImprove && !slices.Contains(before, d) })
}

func TestWithout_NeverImprovesConnectedCluster(t *testing.T) {
	compared, excepted := 0, 0
	forEachCapture(t, func(name string, e *ClusterEvidence) {
		base := e.Scenarios()
		if len(base) > 1 || base[0].reachable != nil {
			return
		}
		sets := failureSets(e)
		scenarios := make([]*Scenario, len(sets))
		for i, set := range sets {
			scenarios[i] = base.Without(set...)[0]
		}
		for _, q := range questionsAbout(e) {
			results, decisions := make([]Tristate, len(sets)), make([][]decision, len(sets))
			for more := range sets {
				results[more], decisions[more] = scenarios[more].trace(q.query)
				for node := range e.NodeStates {
					fewer := more &^ (1 << node)
					switch compared++; {
					case results[more] <= results[fewer]:
					case improvesByException(decisions[fewer], decisions[more]):
						excepted++
					default:
						t.Errorf("%s: %s improves from %v without %v to %v without %v",
							name, q.name, results[fewer], sets[fewer], results[more], sets[more])
					}
				}
			}
		}
	})
	if excepted == 0 || excepted*100 > compared {
		t.Errorf("%d of %d comparisons needed an exception, want a few", excepted, compared)
	}
}

// randomScenario returns a scenario in which each unknown fact of e is decided by chance. The links
// of a flaky node or of one with clock skew are a single fact, because the fault is in the node.
func randomScenario(e *ClusterEvidence, random *rand.Rand) *Scenario {
	resolve := func(fact *Tristate) {
		if *fact == Unknown {
			*fact = tristateOf(random.IntN(2) == 0)
		}
	}
	nodeWorks := make([]Tristate, len(e.NodeStates)) // Unknown for a node without such a fault
	for i, node := range e.NodeStates {
		nodeWorks[i] = Unknown
		if node.Flaky || node.ClockSkewed {
			resolve(&nodeWorks[i])
		}
	}
	resolved := *e
	resolved.NodeStates, resolved.connectivity = slices.Clone(e.NodeStates), slices.Clone(e.connectivity)
	for i := range resolved.NodeStates {
		resolve(&resolved.NodeStates[i].Running)
		resolve(&resolved.NodeStates[i].Voting)
		resolved.connectivity[i] = slices.Clone(e.connectivity[i])
		for j := range resolved.connectivity[i] {
			switch connects := &resolved.connectivity[i][j]; {
			case *connects != Unknown:
			case min(nodeWorks[i], nodeWorks[j]) == No:
				*connects = No
			case max(nodeWorks[i], nodeWorks[j]) == Yes:
				*connects = Yes
			default:
				resolve(connects)
			}
		}
	}
	return resolved.newScenario(Yes)
}

// If both extreme scenarios give the same definite answer, no scenario between them gives the
// opposite one: as captured, and after any one failure.
func TestScenarios_ExtremesBoundAllBetween(t *testing.T) {
	const samples = 60
	checked := 0
	forEachCapture(t, func(name string, e *ClusterEvidence) {
		extremes, random := e.Scenarios(), property.Rand(2)
		if len(extremes) == 1 {
			return
		}
		var between Scenarios
		for range samples {
			between = append(between, randomScenario(e, random))
		}
		for _, set := range failureSets(e) {
			if len(set) > 1 {
				continue
			}
			ends, others := extremes.Without(set...), between.Without(set...)
			for _, q := range questionsAbout(e) {
				want := ends.Unanimous(q.query)
				if want == Unknown {
					continue
				}
				checked++
				if slices.ContainsFunc(others, func(s *Scenario) bool { return q.query(s) == Yes-want }) {
					t.Errorf("%s without %v, %s: %v in both extremes, and the opposite between them", name, set, q.name, want)
				}
			}
		}
	})
	if checked == 0 {
		t.Error("no capture has both an uncertain fact and a definite answer")
	}
}

func TestWhyUnknown_ExplainsExactlyTheUnknownResults(t *testing.T) {
	explained := 0
	forEachCapture(t, func(name string, e *ClusterEvidence) {
		base := e.Scenarios()
		for _, set := range failureSets(e) {
			scenarios := base.Without(set...)
			for _, q := range questionsAbout(e) {
				result, reasons := scenarios.Unanimous(q.query), scenarios.WhyUnknown(q.query)
				if (result == Unknown) != (len(reasons) > 0) {
					t.Errorf("%s without %v: %s is %v with %d reasons, want reasons exactly if it is unknown",
						name, set, q.name, result, len(reasons))
				}
				for _, reason := range reasons {
					explained++
					rule := reason.Rule
					if rule.Doubt == "" {
						t.Errorf("%s: %s has no Doubt to explain its unknown result", name, rule.Name)
					}
					if want := len(reason.Nodes) > 0; strings.Contains(rule.Doubt, "{nodes}") != want {
						t.Errorf("%s: the Doubt of %s is %q, want {nodes} in it: %t", name, rule.Name, rule.Doubt, want)
					}
				}
			}
		}
	})
	if explained == 0 {
		t.Error("no result is unknown")
	}
}

func TestNewEvidence_LeavesObservationsUnchanged(t *testing.T) {
	allFields := cmp.Options{
		cmp.Exporter(func(reflect.Type) bool { return true }),
		// Each observation points to its source document. Comparing their content takes minutes.
		cmpopts.EquateComparable(new(documents.Document)),
	}
	forEachCapture(t, func(name string, e *ClusterEvidence) {
		first := []cluster.NodeID{e.NodeStates[0].ID}
		e.Scenarios().Without(first...).AfterRepair(&lint.Repair{Nodes: first})
		if diff := cmp.Diff(loadedObservations[name], e.Capture.Observations, allFields); diff != "" {
			t.Errorf("%s: the observations of the capture changed (-want +got):\n%s", name, diff)
		}
		if diff := cmp.Diff(e.collectObservations(), e.observed, allFields); diff != "" {
			t.Errorf("%s: the collected observations changed (-want +got):\n%s", name, diff)
		}
	})
}
