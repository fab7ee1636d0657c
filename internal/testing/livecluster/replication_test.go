//go:build live && unix

package livecluster

import (
	"fmt"
	"regexp"
	"strings"
	"testing"

	"restate-lint/internal/testing/recording"
)

// startInTwoZones starts two nodes in each of two zones, with a copy of each record in both.
func startInTwoZones(t testing.TB, settings string) *Cluster {
	var all []string
	for _, zone := range "aabb" {
		all = append(all, fmt.Sprintf("location = \"region.%c\"\n", zone)+settings)
	}
	c := launch(t, "1.8.1", len(all), all, "--num-partitions", fmt.Sprint(partitions),
		"--log-replication", "{zone: 2}", "--partition-replication", "2")
	c.WaitHealthy()
	return c
}

// spareLoneMember takes the steps for the critical nodes, and crashes one of those under load. The
// note about the critical zones remains, because it takes a third zone.
func (op *operator) spareLoneMember() {
	op.note = "single-point-of-failure"
	op.settle()
	entry, answer := op.ask(check, recording.Expectation{Finding: op.note})
	var critical int
	_, losses, _ := strings.Cut(answer.String(), "Losing ")
	if _, err := fmt.Sscanf(losses, "N%d", &critical); err != nil {
		productFault("the report names no critical node: %v", answer)
	}
	for _, step := range entry.Situation.Plan(answer) {
		entry.Taken = append(entry.Taken, op.take(step))
	}
	op.ledger.watch(func() {
		op.Kill(critical)
		op.within(waitTimeout, "write after the crash", op.ledger.offer)
	})
	op.within(waitTimeout, "read after the crash", op.ledger.verify)
	op.logf("all %d writes are present after the crash", op.ledger.count())
}

// startWithLocalLogs starts one node whose logs are not replicated. Without the setting, Restate
// 1.7.12 has replicated logs, although restatectl provision confirms local ones.
func startWithLocalLogs(t testing.TB, settings string) *Cluster {
	settings += "bifrost.default-provider = \"local\"\n"
	c := launch(t, "1.7.12", 1, []string{settings}, "--num-partitions", fmt.Sprint(partitions), "--log-provider", "local")
	c.WaitHealthy()
	return c
}

// addLogServers adds two nodes to which no partition can move.
func (op *operator) addLogServers() {
	roles := []string{"log-server"}
	op.addNodes([]*node{{roles: roles, settings: op.repository}, {roles: roles, settings: op.repository}})
	op.await("the log servers", showsCount("read-write", 3), "metadata", "get", "--key", "nodes_config")
}

// raiseBesideDeadNode applies the highest log replication that the gate allows while one of four nodes
// is down. All partitions must go on taking writes.
func (op *operator) raiseBesideDeadNode() {
	op.Eventually("write without the node", op.ledger.offer)
	op.settle()
	entry, _ := op.ask(check, recording.Expectation{Finding: "node-dead"})
	if text := runLint(entry.Capture, "whatif", "--replication", "4", "-"); !strings.HasPrefix(text, "NO") {
		productFault("the gate does not refuse four copies:\n%s", text)
	}
	text := runLint(entry.Capture, "whatif", "--replication", "3", "-")
	command := regexp.MustCompile(`restatectl config set --log-replication .*`).FindString(text)
	if command == "" {
		productFault("the gate does not allow three copies:\n%s", text)
	}
	op.withoutFailedWrite(func() {
		if _, err := op.runChecked(command); err != nil {
			productFault("%w", err)
		}
		op.await("the new segments", showsCount(`node: 3`, partitions+1), "logs", "list")
	})
	op.within(2*clientPatience, "write with three copies", op.ledger.offer)
	op.within(2*clientPatience, "read with three copies", op.ledger.verify)
	op.logf("all %d writes are present with three copies", op.ledger.count())
}
