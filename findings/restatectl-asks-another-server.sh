#!/usr/bin/env bash
# restatectl sql and provision: --single-address is ignored.
#
# version    restatectl 1.7.12 with restate-server 1.8.1
# guess      -S selects the only server that is queried.
# behaviour  These two commands query the default address, localhost:5122, which may belong to another cluster: a forwarded port, or
#            a test server. Other commands honour -S, and -s works too.
# output     for an address where nothing listens: sql [{"a":1}], provision "Cluster Configuration", nodes list "Error"
. "$(dirname "$0")/setup"
restate
port=5122
export RESTATECTL_ADDRESS=http://127.0.0.1:$port/
start

# With this variable, restatectl refuses -S.
unset RESTATECTL_ADDRESS
unused=http://127.0.0.1:1/
expect "sql" '[{"a":1}]' "$(restatectl sql -S "$unused" --json 'SELECT 1 AS a' 2>/dev/null)"
expect "provision" 'Cluster Configuration' "$(restatectl provision -S "$unused" 2>&1 </dev/null | grep -o 'Cluster Configuration')"
expect "nodes list" 'Error' "$(restatectl nodes list -S "$unused" 2>&1 | grep -o '^Error')"
