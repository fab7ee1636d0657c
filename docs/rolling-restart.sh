#!/bin/sh
# Restarts pods one at a time, each once the cluster can spare it.
# usage: sh rolling-restart.sh [POD...]
# See docs/guides/restarting-nodes.md.
# It needs restate-lint and kubectl, and assumes that each node has the name of its pod.
restart() { kubectl delete pod "$1"; }
set -e
gate() { # asks up to 60 times, unless waiting cannot help
  for _ in $(seq 60); do
    restate-lint capture | kubectl exec -i "$node" -- sh | restate-lint "$@" --format text --format json=gate.json - && return
    [ $? -eq 2 ] && return 2 # such as a mistyped name
    grep -q '"obstacle": "no-redundancy"' gate.json && return 1
    sleep 5
  done
  return 1
}
[ $# -gt 0 ] || set -- restate-0 restate-1 restate-2
for node in "$@"; do
  gate whatif --without "$node"
  restart "$node" # returns once the old pod is gone
done
for node in "$@"; do gate whatif --without "$node"; done # until the cluster has recovered
