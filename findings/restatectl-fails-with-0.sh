#!/usr/bin/env bash
# restatectl: commands that change something exit with 0 when they fail.
#
# version    restatectl 1.7.12 with restate-server 1.8.1
# guess      A command that prints an error exits with a non-zero code, so that `set -e` and `&&` can rely on it.
# behaviour  Read-only commands do. These four exit with 0, and report the failure only on standard error.
# output     snapshots create 0        0  ERROR … Snapshot repository is not configured for partition 0
#            logs trim 77 …            0  ERROR … Failed to trim log 77
#            logs seal 77              0  ERROR … Unknown log id
#            logs reconfigure … 77     0  ERROR … Unknown log id '77'
#            logs describe 77          1  Error: Failed to get log chain
. "$(dirname "$0")/setup"
restate
start

outcome() {
  local code=0
  restatectl --yes "$@" >/dev/null 2>output </dev/null || code=$?
  echo "$code $(grep -oE -m 1 'ERROR|^Error' output)"
}
expect "snapshots create" "0 ERROR" "$(outcome snapshots create 0)"
expect "logs trim" "0 ERROR" "$(outcome logs trim 77 --trim-point 1)"
expect "logs seal" "0 ERROR" "$(outcome logs seal 77)"
expect "logs reconfigure" "0 ERROR" "$(outcome logs reconfigure --log-id 77)"
expect "logs describe" "1 Error" "$(outcome logs describe 77)"
