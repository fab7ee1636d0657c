#!/usr/bin/env bash
# restate-server: enabling vqueues blocks a partition that has an unfinished invocation.
#
# version    restate-server 1.7.2
# guess      The server migrates unfinished invocations, as 1.7.4 does, or leaves the feature off.
# behaviour  The server accepts experimental-enable-vqueues, and then refuses to run the partition.
# output     partition is blocked; pre-existing in-flight data must be migrated
. "$(dirname "$0")/setup"
restate
use_release 1.7.2
start
register
post 2 /Object/a/run/send '{}' >/dev/null
stop

launch 'experimental-enable-vqueues = true'
message='partition is blocked; pre-existing in-flight data must be migrated'
expect "the log" "$message" "$(logged "$message")"
