#!/usr/bin/env bash
# restatectl sql --json: columns without a value are missing, and null is not NULL.
#
# version    restatectl 1.7.12 with restate-server 1.8.1
# guess      Every row has every column, and null where it has no value.
# behaviour  A column is left out of each row in which it is NULL, and null stands for a float that is not a number. So a program that takes
#            the columns from the first row misses some, and one that looks for null finds the wrong rows. The admin API answers in the same way.
# output     SELECT NULL AS a, CAST('NaN' AS DOUBLE) AS b, 1 AS c   [{"b":null,"c":1}]
. "$(dirname "$0")/setup"
restate
start

query="SELECT NULL AS a, CAST('NaN' AS DOUBLE) AS b, 1 AS c"
expect "restatectl" '[{"b":null,"c":1}]' "$(restatectl sql --json "$query" 2>/dev/null)"
expect "the admin API" '{"rows":[{"b":null,"c":1}]}' \
  "$(curl -s "http://127.0.0.1:$((port + 1))/query" -H 'accept: application/json' -H 'content-type: application/json' -d "{\"query\": \"$query\"}")"
