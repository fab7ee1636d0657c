#!/usr/bin/env bash
# restatectl sql: a LEFT JOIN can lose the rows on its left.
#
# version    restatectl 1.7.12 with restate-server 1.8.1
# guess      A LEFT JOIN has at least one row for each row on its left.
# behaviour  If the tables are joined by anything but equality, rows are missing, without an error: all of them here, and now and then
#            some or all of an inner join. EXISTS and NOT EXISTS are joins, too. With ORDER BY, or inside count(*), all rows are there.
# output     [] for a cluster with two logs; with ORDER BY [{"log_id":0},{"log_id":1}]
. "$(dirname "$0")/setup"
restate
start

rows() { restatectl sql --json "$1" 2>/dev/null; }
query="SELECT log_id FROM logs LEFT JOIN partition_state ON applied_log_lsn < base_lsn"
expect "a LEFT JOIN" '[]' "$(rows "$query")"
expect "the same in order" '[{"log_id":0},{"log_id":1}]' "$(rows "$query ORDER BY log_id")"
