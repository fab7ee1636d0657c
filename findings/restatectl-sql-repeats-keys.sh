#!/usr/bin/env bash
# restatectl sql --json: of two columns with one name, programs see one.
#
# version    restatectl 1.7.12 with restate-server 1.8.1
# guess      The columns of a join get different names in JSON, or the query is an error.
# behaviour  The object of a row has the same key twice. Most parsers silently keep the last value. Where a LEFT JOIN finds no match,
#            the second key is missing, and the value of the left column appears as that of the right one.
# output     [{"log_id":0,"log_id":1},{"log_id":1}], which JSON.parse reads as two equal rows
. "$(dirname "$0")/setup"
restate
start

rows=$(restatectl sql --json 'SELECT a.log_id, b.log_id FROM logs a LEFT JOIN logs b ON b.log_id = a.log_id + 1 ORDER BY a.log_id' 2>/dev/null)
expect "each log and the next one" '[{"log_id":0,"log_id":1},{"log_id":1}]' "$rows"
expect "the same in JavaScript" '[{"log_id":1},{"log_id":1}]' "$(node -p 'JSON.stringify(JSON.parse(process.argv[1]))' "$rows")"
