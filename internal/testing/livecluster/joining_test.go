//go:build live && unix

package livecluster

import (
	"fmt"
	"regexp"
	"slices"
	"strconv"
	"strings"

	"restate-lint/internal/testing/recording"
	"restate-lint/snapshots/base/lists"
)

// This file changes auto-provision and metadata-client.addresses as the text of a step says. The
// operator knows nothing else about these settings.

const nodeListPattern = `(N\d+(?:(?:, | and )N\d+)*)`

var (
	joinPattern = regexp.MustCompile(`On (?:any new node|` + nodeListPattern + `), (set auto-provision = false)?` +
		`(?:, and )?(list a running metadata server)?`)
	checkAddressesPattern = regexp.MustCompile(`Check that metadata-client.addresses of ` + nodeListPattern +
		` leads to a metadata server that stays \(` + nodeListPattern)
	checkOnlyServersPattern = regexp.MustCompile(`Check that metadata-client.addresses of ` + nodeListPattern +
		` leads to the metadata servers that stay \(` + nodeListPattern + `\), and to no other node`)
	replaceAddressesPattern = regexp.MustCompile(`Replace metadata-client.addresses of .* with the addresses of ` + nodeListPattern)
	newServersPattern       = regexp.MustCompile(`Start (\d+) new nodes? with the metadata-server role`)
)

// parseNodes returns the ids in a match of nodeListPattern.
func parseNodes(list string) []int {
	return lists.Map(regexp.MustCompile(`\d+`).FindAllString(list, -1), func(digits string) int {
		id, _ := strconv.Atoi(digits)
		return id
	})
}

// prepareToJoin edits the files of the nodes, or that of the next new node, as text says.
func (op *operator) prepareToJoin(text string) {
	for _, match := range joinPattern.FindAllStringSubmatch(text, -1) {
		op.logf("      %s", match[0])
		edit := func(settings joining) joining {
			if match[2] != "" {
				settings.hasDefaultProvisioning = false
			}
			if match[3] != "" {
				settings.metadataAddresses = lists.SortedUnion(settings.metadataAddresses, op.metadataServerAddresses())
			}
			return settings
		}
		if match[1] == "" {
			op.nextJoining = new(edit(op.node(1).joining))
		}
		for _, id := range lists.Filter(parseNodes(match[1]), func(id int) bool { return id <= len(op.nodes) }) {
			op.node(id).joining = edit(op.node(id).joining)
			op.configure(id)
		}
	}
}

// checkMetadataAddresses makes the check of the addresses, if text asks for it. It edits the files of
// the nodes that fail, and restarts none.
func (op *operator) checkMetadataAddresses(text string) {
	if match := checkOnlyServersPattern.FindStringSubmatch(text); match != nil {
		for _, id := range parseNodes(match[1]) {
			op.replaceList(id, parseNodes(match[2]))
		}
	}
	match := checkAddressesPattern.FindStringSubmatch(text)
	if match == nil {
		return
	}
	for _, id := range parseNodes(match[1]) {
		others := lists.Filter(parseNodes(match[2]), func(server int) bool { return server != id })
		isListed := func(server int) bool {
			return slices.Contains(op.node(id).metadataAddresses, op.node(server).address())
		}
		if !slices.ContainsFunc(others, isListed) {
			op.logf("      N%d lists none of the servers %v", id, others)
			op.listServers(id, others)
		}
	}
}

// replaceMetadataAddresses carries out a step that matches replaceAddressesPattern.
func (op *operator) replaceMetadataAddresses(step recording.Step) {
	servers := parseNodes(replaceAddressesPattern.FindStringSubmatch(step.Do)[1])
	for _, id := range step.Nodes() {
		if op.hasListsInEnvironment {
			op.awaitPermission(id, permissionReader{})
			op.Stop(id)
			op.replaceList(id, servers)
			op.restartAndAwait(id)
			continue
		}
		op.replaceList(id, servers)
		if op.hasProcess(id) {
			op.awaitRow(fmt.Sprintf(`config WHERE plain_node_id = 'N%d' AND key = 'metadata-client.addresses' AND value = '["%s"]'`,
				id, strings.Join(op.node(id).metadataAddresses, `","`)))
		}
	}
}

// replaceList writes the addresses of servers, and no others, to the file of the node id.
func (op *operator) replaceList(id int, servers []int) {
	op.node(id).metadataAddresses = addressList(lists.Map(servers, op.node))
	op.configure(id)
}

// addMetadataServers starts as many new metadata servers as step says. Those count that the same plan has
// already added with op.newRoles.
func (op *operator) addMetadataServers(step recording.Step) {
	count, _ := strconv.Atoi(newServersPattern.FindStringSubmatch(step.Do)[1])
	roles := op.node(1).roles
	if op.newRoles != nil {
		roles = op.newRoles
		count -= len(lists.Filter(op.nodes, func(n *node) bool { return slices.Equal(n.roles, roles) }))
	}
	for range count {
		op.addNode(roles...)
	}
	for id := len(op.nodes) - count + 1; id <= len(op.nodes); id++ {
		op.await("the new member", showsNode(id, `:.* Member `), "status")
	}
}

// listServers adds the addresses of servers to the file of the node id.
func (op *operator) listServers(id int, servers []int) {
	n := op.node(id)
	n.metadataAddresses = lists.SortedUnion(n.metadataAddresses, addressList(lists.Map(servers, op.node)))
	op.configure(id)
}

// restartAndAwait restarts a node gracefully, and waits until its new process is alive.
func (op *operator) restartAndAwait(id int) {
	generation := op.generationOf(id)
	op.Stop(id)
	op.Restart(id)
	op.awaitRow(fmt.Sprintf("nodes WHERE state = 'alive' AND gen_node_id = 'N%d:%d'", id, op.awaitGeneration(id, generation)))
}

// joinWithoutDisks follows what the step to attach old disks says about disks that are gone.
func (op *operator) joinWithoutDisks(step recording.Step) {
	if !strings.Contains(step.Do, "join without it") {
		productFault("the disks of %v are gone, and the step only asks for them", step.Nodes())
	}
	op.prepareToJoin(step.Do)
	for _, id := range step.Nodes() {
		op.Restart(id)
	}
}

// metadataServerAddresses returns the addresses of the running nodes with the metadata-server role.
func (c *Cluster) metadataServerAddresses() []string {
	return addressList(lists.Filter(c.running(), func(n *node) bool { return n.hasRole("metadata-server") }))
}

func containsAll(list, wanted []string) bool {
	return lists.All(wanted, func(element string) bool { return slices.Contains(list, element) })
}
