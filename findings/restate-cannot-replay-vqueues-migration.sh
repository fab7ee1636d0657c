#!/usr/bin/env bash
# restate-server: 1.7.2 runs a partition that has migrated to vqueues, but cannot rebuild it.
#
# version    restate-server 1.7.12, then 1.7.2
# guess      A release that runs on a partition store can also build that store from the log.
# behaviour  If an invocation was in flight when a partition migrated to vqueues, a new replica on
#            1.7.2 stops at that record of the log, although existing replicas work.
# output     partition is blocked; pre-existing in-flight data must be migrated
. "$(dirname "$0")/setup"
restate
vqueues='experimental-enable-vqueues = true'

use_release 1.7.12
start
register
post 2 /Object/a/run/send '{}' >/dev/null
stop
start "$vqueues"
sleep 3
stop

use_release 1.7.2
start "$vqueues"
sleep 3
expect "with the partition store" 0 "$(cat stdout.log stderr.log | grep -c 'partition is blocked' || true)"
stop
rm -r data/n1/db
launch "$vqueues"
blocked='partition is blocked; pre-existing in-flight data must be migrated'
expect "without it" "$blocked" "$(logged "$blocked")"
