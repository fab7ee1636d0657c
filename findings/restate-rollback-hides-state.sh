#!/usr/bin/env bash
# restate-server: after a table migration, an older release starts without the state of objects.
#
# version    restate-server 1.7.6, then 1.6.2
# guess      A release that cannot read migrated tables refuses to start the partition, as it does after other migrations.
# behaviour  After experimental-enable-migrate-scoped-tables, 1.6.2 starts the partitions, and finds no state.
# output     1 state entry on 1.7.6, and 0 on 1.6.2
. "$(dirname "$0")/setup"
restate
entries() { post 1 /query '{"query": "SELECT count(*) AS n FROM state"}'; }

use_release 1.7.6
start
register
post 1 /services/Object/state '{"object_key": "a", "new_state": {"key": [49]}}'
sleep 3
stop
start 'experimental-enable-migrate-scoped-tables = true'
expect "on 1.7.6" '{"rows":[{"n":1}]}' "$(entries)"
stop

use_release 1.6.2
start
expect "on 1.6.2" '{"rows":[{"n":0}]}' "$(entries)"
