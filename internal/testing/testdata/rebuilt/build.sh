#!/bin/sh
# Builds a cluster of three nodes, as a CI job would, captures it, and deletes it again.
# usage: [REPLICATION=1] [REMOVE=3] sh build.sh > capture.tar
#
# The captures in runs.tar.zst come from this script, with Restate 1.8.1 and restatectl 1.7.12:
# first, second and third without variables, one-copy with REPLICATION=1, and removed with REMOVE=3.
set -eu
work=$(mktemp -d)
trap 'kill -9 $(cat "$work"/*.pid); wait; rm -rf "$work"' EXIT
export RESTATECTL_ADDRESS=http://127.0.0.1:24101/

retry() {
	for _ in $(seq 60); do
		if "$@" >&2; then return; fi
		sleep 1
	done
	return 1
}
has_three() { [ "$(restatectl metadata get -k nodes_config | grep -c "\"$1\"")" = 3 ]; }
provision() { restatectl provision --yes && restatectl metadata get -k partition_table >/dev/null; }

for id in 1 2 3; do
	cat >"$work/$id.toml" <<-END
		cluster-name = "ci"
		node-name = "restate-$id"
		force-node-id = $id
		auto-provision = false
		default-num-partitions = 4
		default-replication = ${REPLICATION:-2}
		listen-mode = "tcp"
		bind-address = "127.0.0.1:2410$id"
		advertised-address = "http://127.0.0.1:2410$id/"
		admin.bind-address = "127.0.0.1:2411$id"
		ingress.bind-address = "127.0.0.1:2412$id"
		metadata-client.addresses = ["$RESTATECTL_ADDRESS"]
		rocksdb-total-memory-size = "256MB"
		disable-telemetry = true
	END
	(cd "$work" && exec restate-server -c "$id.toml" >"$id.log" 2>&1) &
	echo $! >"$work/$id.pid"
done
retry provision
for state in member read-write active; do retry has_three "$state"; done
sleep 10 # the partitions start

if [ -n "${REMOVE:-}" ]; then # too early: the logs have not been trimmed
	retry restatectl metadata-server remove-node "N$REMOVE"
	kill -9 "$(cat "$work/$REMOVE.pid")" && rm "$work/$REMOVE.pid"
	retry restatectl --yes nodes set-worker-state --nodes "N$REMOVE" --worker-state draining
	sleep 10
	retry restatectl --yes nodes set-storage-state --nodes "N$REMOVE" --storage-state disabled --force
	retry restatectl --yes nodes remove --nodes "N$REMOVE"
	sleep 5
fi
restate-lint capture | sh
