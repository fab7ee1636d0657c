#!/usr/bin/env bash
# restate-server: worker.snapshots.destination takes no directory.
#
# version    restate-server 1.8.1, 1.7.12 and 1.6.2
# guess      file:///backup/snapshots keeps snapshots in a directory. The description of the setting in Restate's source names s3:// and file://.
# behaviour  The released servers do not start with it. Only builds for tests have it.
# output     snapshot repository configuration error: Unsupported protocol: file:///…
. "$(dirname "$0")/setup"
restate

mkdir snapshots
export RESTATE_WORKER__SNAPSHOTS__DESTINATION=file://$PWD/snapshots
timeout 60 restate-server --no-logo --base-dir data --use-random-ports true >server.log 2>&1 && code=0 || code=$?
expect "exit code" 1 "$code"
expect "reason" "Unsupported protocol: file://$PWD/snapshots" "$(grep -o 'Unsupported protocol: file://[^[:cntrl:]]*' server.log)"
