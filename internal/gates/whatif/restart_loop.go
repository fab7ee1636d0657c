package whatif

import (
	"strings"

	"restate-lint/analyze/health"
	"restate-lint/snapshots"
	"restate-lint/snapshots/cluster"
	"restate-lint/snapshots/text"
)

// restartLoop is the template of the script that RestartLoop returns. NODES, CAPTURE and FLAGS are
// placeholders. docs/guides/restarting-nodes.md shows the same script.
const restartLoop = `set -e
give_up() { echo "Gave up at $node: $1. Nodes left to restart: ${left:-none}" >&2; exit "${2:-1}"; }
answer=$(mktemp)
gate() { # asks for up to GATE_SECONDS, unless waiting cannot help
  deadline=$(($(date +%s) + ${GATE_SECONDS:-3600}))
  while : >"$answer"; do
    CAPTURE | restate-lint "$@"FLAGS --format text --format json="$answer" - && return
    [ $? -eq 2 ] && give_up "wrong usage" 2 # such as a mistyped name
    grep -q '"obstacle": "` + string(health.TooLittleRedundancy) + `"' "$answer" && give_up "too little redundancy"
    grep -q '"obstacle": "` + string(health.CannotRestart) + `"' "$answer" && give_up "it would not come back"
    [ "$(date +%s)" -lt "$deadline" ] || break
    sleep 5
  done
  give_up "no yes within GATE_SECONDS, for the reason in the last report"
}
set -- NODES
left=$*
for node in "$@"; do
  gate whatif --without "$node"
  restart "$node" # your command; it must not return before the old process has exited
  left=${left#"$node"} && left=${left# }
done
for node in "$@"; do gate whatif --without "$node"; done # until the cluster has recovered
echo "Done: all nodes have restarted, and the cluster has recovered."`

// plainNamePattern matches the node names that are safe as a word in a shell.
var plainNamePattern = text.LazyRegexp(`^[a-z0-9][\w.-]{0,62}$`)

// RestartLoop returns the lines of a POSIX shell script that restarts the given nodes in the order
// of ids. Before each restart, the script waits until whatif allows the node to stop. RestartLoop
// returns nil for fewer than two ids.
//
// The script refers to a node by its name in the nodes configuration. It uses the id instead if the
// name would need quoting, or would select another node. capture is the shell pipeline that writes
// a new capture to standard output. flags contains additional flags for whatif, each with a leading
// space.
func RestartLoop(nodes *snapshots.NodesConfiguration, ids []cluster.NodeID, capture, flags string) []string {
	if len(ids) < 2 {
		return nil
	}
	words := make([]string, len(ids))
	for i, id := range ids {
		words[i] = id.String()
		if node := nodes.Get(id); node != nil && hasUsableName(node) {
			words[i] = string(node.Name)
		}
	}
	script := strings.NewReplacer("NODES", strings.Join(words, " "), "CAPTURE", capture, "FLAGS", flags).
		Replace(restartLoop)
	return strings.Split(script, "\n")
}

// hasUsableName reports whether the script can refer to node by its name. A selector that is a
// number means the node with that id, even if another node has it as its name.
func hasUsableName(node *snapshots.Node) bool {
	id, err := cluster.ParseNodeID(string(node.Name))
	selectsOtherNode := err == nil && id != node.ID
	return plainNamePattern().MatchString(string(node.Name)) && !selectsOtherNode
}
