#!/usr/bin/env bash
# restatectl status: calls a cluster without its metadata "not provisioned".
#
# version    restatectl 1.7.12 with restate-server 1.8.1
# guess      If the metadata servers are down, the error says so, and how to get them back.
# behaviour  It advises provisioning the cluster, also on the last running node of several. The server's own log shows that it is trying
#            to join a provisioned cluster.
# output     Error: The cluster appears to not be provisioned. You can do so with `restatectl provision`
. "$(dirname "$0")/setup"
restate
start
expect "before" 'Node Configuration' "$(restatectl status | grep -o 'Node Configuration')"
stop

# Restart the node without the metadata-server role, pointing at an unreachable metadata server.
export RESTATE_ROLES='[admin,worker,log-server]' RESTATE_METADATA_CLIENT__ADDRESSES='[http://127.0.0.1:1/]'
restate-server --no-logo --config-file restate.toml >stdout.log 2>stderr.log &
for _ in {1..60}; do
  grep -q 'Trying to join' stdout.log && break
  sleep 1
done
expect "the server" 'Trying to join the provisioned cluster' "$(grep -ao 'Trying to join the provisioned cluster' stdout.log)"
expect "restatectl" 'You can do so with `restatectl provision`' "$(restatectl status 2>&1 | grep -o 'You can do so .*')"
