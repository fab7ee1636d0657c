#!/usr/bin/env bash
# restatectl nodes remove: removes nodes that never existed.
#
# version    restatectl 1.7.12 with restate-server 1.8.1
# guess      A mistyped id is an error, as it is for `restatectl nodes set-worker-state`.
# behaviour  It reports success, writes a new version of the nodes configuration, and changes nothing else. The intended node stays registered.
#            For a node that exists and is needed, the error has a placeholder instead of the id.
# output     nodes remove --nodes N99   0  Successfully removed nodes [N99]
#            nodes remove --nodes N1    1  Error: It is not safe to disable node {node_id}
. "$(dirname "$0")/setup"
restate
start

outcome() {
  local code=0
  restatectl --yes "$@" >output 2>&1 </dev/null || code=$?
  echo "$code $(head -n 1 output)"
}
expect "a node that never existed" "0 Successfully removed nodes [N99]" "$(outcome nodes remove --nodes N99)"
expect "another command" "1 Error: node N99 was not found in config" "$(outcome nodes set-worker-state --nodes N99 --worker-state draining)"
expect "a node that is needed" "1 Error: It is not safe to disable node {node_id}" "$(outcome nodes remove --nodes N1)"
