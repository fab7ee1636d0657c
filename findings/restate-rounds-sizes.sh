#!/usr/bin/env bash
# restate-server --dump-config: rounds sizes.
#
# version    restate-server 1.8.1
# guess      The dump is exact: equal dumps mean equal configurations, and a dump can serve as the next configuration file.
# behaviour  Sizes are printed with one decimal. The table "config" of `restatectl sql` has the same rounded values.
# output     for 33600000 bytes as for 33554432: rocksdb-total-memory-size = "32.0 MiB"
. "$(dirname "$0")/setup"
restate

printed() { RESTATE_ROCKSDB_TOTAL_MEMORY_SIZE=$1 restate-server --dump-config | grep '^rocksdb-total-memory-size'; }
expect "32 MiB" 'rocksdb-total-memory-size = "32.0 MiB"' "$(printed 33554432)"
expect "33.6 MB" 'rocksdb-total-memory-size = "32.0 MiB"' "$(printed 33600000)"
