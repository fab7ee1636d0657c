#!/usr/bin/env bash
# restatectl logs reconfigure: a new segment keeps the old replication.
#
# version    restatectl 1.7.12 with restate-server 1.8.1
# guess      Without options a log is "automatically reconfigured based on the cluster configuration", as its help says.
# behaviour  After `config set --log-replication 2`, manually opened segments still have a replication of 1, however often the command
#            is repeated. The servers reconfigure each log some seconds later. From then on the command uses the new value too.
# output     logs list: Log replication: {node: 2}, and for log 0 {node: 1}
. "$(dirname "$0")/setup"
restate
start 'cluster-name = "three"'

for id in 2 3; do
  other=$((port + 10 * id))
  sed -e "s/\"n1\"/\"n$id\"/; s#/data#/data$id#; s/auto-provision = true/auto-provision = false/" \
    -e "s/:$port\b/:$other/; s/:$((port + 1))\b/:$((other + 1))/; s/:$((port + 2))\b/:$((other + 2))/" restate.toml >"n$id.toml"
  echo "metadata-client.addresses = [\"$RESTATECTL_ADDRESS\"]" >>"n$id.toml"
  restate-server --no-logo --config-file "n$id.toml" >"n$id.log" 2>&1 &
done
for _ in {1..60}; do
  [ "$(restatectl sql --json "SELECT count(*) AS n FROM nodes WHERE state = 'alive'" 2>/dev/null)" = '[{"n":3}]' ] && break
  sleep 1
done

replication() { restatectl logs list 2>/dev/null | sed -n 's/^ 0 .*\({node: [0-9]}\).*/\1/p'; }
restatectl --yes config set --log-replication 2 >/dev/null
restatectl logs reconfigure --log-id 0 >/dev/null
expect "a manually opened segment" '{node: 1}' "$(replication)"
for _ in {1..60}; do
  [ "$(replication)" = '{node: 1}' ] || break
  sleep 1
done
expect "after automatic reconfiguration" '{node: 2}' "$(replication)"
