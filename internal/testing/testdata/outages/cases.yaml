# Restate 1.7.12, grown from one node, without a repository. N1 has lost its disk, and N4 has joined. The replicas on N4 wait
# for records that only N1 had, so each partition has one active replica. A restart of N2 or N3 stops its partitions for some
# seconds, and loses nothing. moved.tar.gz was taken after the logs had got new segments.
- run: removable N1 restart-round-hides-its-downtime/joined.tar.gz
  exit: [1]
  says: ['(?i)downtime|unavailable|interrupt']
  never: ['only if it says YES\.']
- run: removable N1 restart-round-hides-its-downtime/moved.tar.gz
  exit: [1]
  says: ['(?i)downtime|unavailable|interrupt']
  never: ['only if it says YES\.']
- run: whatif --without N2 restart-round-hides-its-downtime/moved.tar.gz
  exit: [1]
  never: ['\AYES']
- run: removable N1 restart-round-hides-its-downtime/joined.tar.gz
  exit: [1]
  says: ['While N2 restarts, partitions 1 and 3 are unavailable\. While N3 restarts, partitions 0 and 2 are unavailable\.']
  never: ['While N4 restarts']

# Restate 1.8.1, grown from one node. N1 is down. A snapshot destination was added to the files of the running workers, so the
# snapshot failed with "not configured". After a flush, all 283 writes survived a kill of both workers.
- run: check --steps urgent-snapshot-is-not-configured/capture.tar.gz
  exit: [0]
  says: ['(?is)(?:storage compact|HUP).*Replace a node that cannot come back']
- run: check --steps urgent-snapshot-is-not-configured/capture.tar.gz
  exit: [0]
  says: ['(?is)(?:crash|\bkill|memory|flush|power).*Replace a node that cannot come back', '(?i)Start N1 with its existing']

# Restate 1.7.12, grown from one node. The bucket refuses all requests, and N1 is down, so three replacement replicas stay in
# "starting". after-the-step.tar.gz follows a failed snapshot of partition 2, which flushed its leader. A kill of both workers
# then stopped partitions 0, 1 and 3 until N1 was back.
- run: check --steps starting-replica-silences-the-warning/down.tar.gz
  exit: [0]
  says: ['(?is)(?:snapshots create (?:0-3|--)|storage compact).*Replace a node that cannot come back']
- run: check --steps starting-replica-silences-the-warning/after-the-step.tar.gz
  exit: [0]
  says: ['(?is)(?:snapshots create|storage compact).*Replace a node that cannot come back']
- run: check --steps starting-replica-silences-the-warning/down.tar.gz
  exit: [0]
  says: ['(?i)Start N1 with its existing']
  never: ['OUTAGE', 'DATA AT RISK']
- run: check starting-replica-silences-the-warning/after-the-step.tar.gz
  exit: [0]
  json:
    'captures.0.health.conditions.#(kind=="cannot-replay").partitions': [0, 1, 3]

# Restate 1.8.1, one node, metadata in etcd. The node started once before its volume was mounted, and marked itself as
# data-loss. A start with --metadata-migration-mode, the command, and a usual restart kept all writes.
# data-directory.tar.gz (without RocksDB's LOG and OPTIONS files) and server-log.tar.gz are from a stopped node with its own
# metadata server, which had started once without its directory log-store.
- run: check only-node-cannot-clear-its-mark/etcd.json
  exit: [1]
  says: ['metadata-migration-mode|without (the|its) log[-\s]server|--roles']
  never: ['Before step 1: - Check that (all nodes are|N1 is) up']
- run: check only-node-cannot-clear-its-mark/migration-mode.tar.gz
  exit: [1]
  says: ['--storage-state read-write']
  never: ['(?s)\d\. When the migration is complete.*--storage-state read-write']
- run: check only-node-cannot-clear-its-mark/etcd.json
  exit: [1]
  says: ['--storage-state read-write', '(?i)original data directory|old disk']
  never: ['--storage-state provisioning']
- run: check only-node-cannot-clear-its-mark/repaired.tar.gz
  exit: [0]
  says: ['AVAILABLE']
  never: ['data-loss']
- run: check only-node-cannot-clear-its-mark/data-directory.tar.gz
  exit: [1]
  says: ['N1 lost its log data', '(?s)with --metadata-migration-mode.*read-write --force.*Restart N1 without']
  never: ['is running, but']
- run: check only-node-cannot-clear-its-mark/server-log.tar.gz
  exit: [3]
  says: ['explain ending-an-outage/if-the-only-node-is-marked-as-data-loss']

# Restate 1.8.1, one node, metadata in a bucket that answers 403 after a restart of the node. The cluster has no metadata
# server. Only with-error.tar.gz was taken by a capture script that asks with --single-address.
- run: check refused-bucket-is-no-missing-quorum/capture.tar.gz
  exit: [1]
  says: ['(?i)bucket|object store']
  never: ['too few metadata servers']
- run: check refused-bucket-is-no-missing-quorum/with-config.tar.gz
  exit: [1]
  says: ['(?i)bucket|object store']
  never: ['too few metadata servers']
- run: check refused-bucket-is-no-missing-quorum/with-log.tar.gz
  exit: [1]
  says: ['(?i)bucket|object store']
  never: ['too few metadata servers']
- run: check refused-bucket-is-no-missing-quorum/capture.tar.gz
  exit: [1]
  says: ['OUTAGE', '(?i)(do not|never) run `restatectl provision']
  never: ['Run: restatectl provision']
- run: check refused-bucket-is-no-missing-quorum/with-error.tar.gz
  exit: [1]
  says: ['403 Forbidden"', 'Do not run `restatectl provision']
  never: ['too few metadata servers', 'SignatureDoesNotMatch']
- run: check refused-bucket-is-no-missing-quorum/with-config.tar.gz
  exit: [1]
  json:
    'captures.0.plan.#.action': [diagnose-store-access]
- run: check refused-bucket-is-no-missing-quorum/with-log.tar.gz
  exit: [1]
  says: ['Never run `restatectl provision']
  never: ['metadata-client\.addresses']

# Restate 1.8.1, one node, metadata in three members of etcd. One member was replaced by an empty etcd that formed its own
# cluster, so about a third of all reads returned null. Half of six registrations failed.
- run: check store-answers-null-at-random/three-nulls.tar.gz
  exit: [0, 1, 3]
  says: ['WARNING|ERROR|UNKNOWN|DEGRADED']
- run: check store-answers-null-at-random/nodes-null.tar.gz
  exit: [0, 1, 3]
  says: ['WARNING|ERROR|UNKNOWN|DEGRADED']
- run: check store-answers-null-at-random/before.tar.gz
  exit: [0]
  says: ['AVAILABLE']
  never: ['WARNING|ERROR|UNKNOWN|DEGRADED']
- run: check store-answers-null-at-random/three-nulls.tar.gz
  exit: [1]
  says: ['lacked bifrost_config in one read', 'same store', 'Do not restart any node', 'Do not run `restatectl provision']

# prod is an export of Restate 1.7.12. candidate is the same export, with the release edited by hand to 1.8.0-rc.1.
- run: upgrade --to 1.8.0-rc.1 release-candidate-drops-the-ban/prod
  exit: [3]
  never: ['(?m)^GO']
- run: upgrade --to 1.8.0 release-candidate-drops-the-ban/prod
  exit: [0]
  says: ['[Dd]o not edit']
- run: upgrade --to 1.8.0 release-candidate-drops-the-ban/candidate
  exit: [0, 3]
  never: ['(?m)^DONE']
- run: upgrade --rollback-to 1.7.14 release-candidate-drops-the-ban/candidate
  exit: [3]
  says: ['Do not edit state']
