#!/usr/bin/env bash
# DuckDB with tables of restatectl sql: the loglets of two logs become one.
#
# version    @duckdb/node-api 1.5.6-r.1 (DuckDB 1.5.6)
# guess      Restate writes the loglet of log 1, segment 0 as "1_0" in its tables, and as a number in its metadata. A comparison of the
#            two is an error, or never true.
# behaviour  DuckDB reads the text as a number, in which _ separates digits: "1_0" is 10, and so is "0_10". Only the latter is right.
# output     [{"loglet_id":"0_10"},{"loglet_id":"1_0"}] for the loglet 10
. "$(dirname "$0")/setup"
install @duckdb/node-api@1.5.6-r.1

# As restatectl sql --json prints them.
cat >loglet_workers.json <<'END'
[{"loglet_id":"0_10"},{"loglet_id":"1_0"},{"loglet_id":"1_1"}]
END
answer=$(node -e '
  const {DuckDBInstance} = require("@duckdb/node-api")
  DuckDBInstance.create().then(db => db.connect())
    .then(db => db.runAndReadAll("SELECT loglet_id FROM \"loglet_workers.json\" WHERE loglet_id = 10"))
    .then(answer => console.log(JSON.stringify(answer.getRowObjectsJson())))')
expect "the loglet 10" '[{"loglet_id":"0_10"},{"loglet_id":"1_0"}]' "$answer"
