#!/usr/bin/env bash
# restate-server: partitions with equal storage features have different rollback limits.
#
# version    restate-server 1.7.12, then 1.7.8
# guess      enabled_storage_features determines which releases can open a partition.
# behaviour  If the state table and the promise table are migrated in one start, 1.7.8 opens the partition. If they are migrated one
#            after the other, the features are the same, but the partition requires 1.7.9.
# output     the same three features twice; 1.7.8 starts after the first history, and reports "requires an upgrade" after the second
. "$(dirname "$0")/setup"
restate
state='experimental-enable-scoped-state-table-migration = true'
both="$state"$'\nexperimental-enable-scoped-promise-table-migration = true'
features='[{"enabled_storage_features":["scoped-promises-and-state-tables","scoped-state-table","scoped-promises-table"]}]'

migrate() { # SETTINGS OF EACH START…
  rm -rf data
  use_release 1.7.12
  for settings in "" "$@"; do
    start "$settings"
    found=$(restatectl sql --json "SELECT enabled_storage_features FROM partition_state WHERE partition_id = 0" 2>/dev/null)
    stop
  done
  expect "the features after $# starts with options" "$features" "$found"
  use_release 1.7.8
}

migrate "$both"
start
stop

migrate "$state" "$both"
launch
expect "1.7.8 after separate migrations" "requires an upgrade to restate-server version 1.7.9" \
  "$(logged 'requires an upgrade to restate-server version [0-9.]*')"
