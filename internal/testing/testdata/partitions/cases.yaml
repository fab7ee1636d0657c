# The leaders are pinned to the removed N3, and N2 leads. The cluster served every write.
- run: check --fail-on warning pin-to-removed-node/capture.tar.gz
  exit: [0]
  json: {'captures.0.findings.#(rule=="policy-frozen").severity': note}
- run: removable N3 pin-to-removed-node/capture.tar.gz
  exit: [0]

# Partition 0 is frozen on N1 and the removed N4, and did not respond while N1 restarted.
- run: upgrade --to 1.8.1 frozen-on-a-removed-node/capture.tar.gz
  exit: [1]
  json: {'findings.#(class=="blocker")#.rule': [absent-node-referenced], 'findings.#(class=="unknown")': null}

# Restate 1.8.1. N3 was drained, and the metadata store was then restored from an older copy.
# Recalled, N3 served both partitions without 7 of 56 acknowledged writes.
- run: check old-replica-on-drained-node.tar.gz
  exit: [1]
  json:
    'captures.0.plan.#(stage=="repair")#|#.action':
      [preserve-partition-stores, diagnose-partition-start, no-known-repair, no-known-repair]
  says: ['DATA AT RISK', 'Do not reactivate a drained worker']
- run: check old-replica-serves.tar.gz
  exit: [1]
  says: ['DATA AT RISK']

# Restate 1.8.1. The log_id of partition 1 was patched to 41. After a stop and a start, the
# partition stayed down. With the patch undone while the nodes ran, no write was lost.
- run: check missing-log.tar.gz
  exit: [1]
  json:
    'captures.0.plan.#(stage=="repair")#|#.action': [recapture, no-known-repair]
  says: ['log 41', 'Do not restart any node']
- run: whatif --without N1 missing-log.tar.gz
  exit: [1]
  says: ['Do not restart any node']

# Restate 1.8.1. Log 0 was trimmed without a snapshot, and N4 got a replica. A snapshot repaired it,
# and a restart did not.
- run: check replica-without-snapshot.tar.gz
  exit: [0]
  says: ['no snapshot is available']
  never: ['attempt to fast-forward']

# Elections were frozen, and then a worker joined. Partitions 0 and 2 moved to it, and were unavailable until the unfreeze.
- run: check frozen-leader-without-replica.tar.gz
  exit: [1]
  says: [policy-frozen, leadership unfreeze 0 2]

# A full capture of the same moment. The unfreeze alone ended the outage.
- run: check frozen-leader-in-outage.tar.gz
  exit: [1]
  json:
    'captures.0.problems.0.id': policy-frozen@part/leadership-freeze
    'captures.0.plan.#(stage=="repair")#.action': [unfreeze-leadership, check-again]

# Edited by hand: the leader of partition 0 is pinned to N4, which is a tombstone.
- run: check --all pin-names-a-removed-node.txtar/export
  exit: [0, 1]
  says: ['(?i)pinned|affinity', N4]

# A stalled partition still lists the removed N4 as a replica. The other replica is ahead of the log, which no restart changes.
- run: check replica-on-removed-node.tar.gz
  exit: [1]
  json:
    'captures.0.plan.#(action=="restart-nodes")#.action': []
# Edited: that replica reports no reason.
- run: check replica-on-removed-node.tar.gz
  edit: [{files: '*.json', replace: '"ahead_of_log"', with: 'null'}]
  exit: [1]
  json:
    'captures.0.plan.#(action=="restart-nodes").args.nodes': [N3]

# The partition table was edited, so that partition 2 references log 41.
- run: check references-missing-log.tar.gz
  exit: [1]
  json:
    'captures.0.plan.#(stage=="repair")#|#.action': [recapture, no-known-repair]
  says: ['(?i)log 41\b']
  never: ['\d\. Run:']

# One worker is left for the partition replication {zone: 2}, so waiting alone never ended.
- run: check one-worker-for-two-zones.tar.gz
  exit: [1]
  json:
    'captures.0.plan.#(stage=="repair")#|#.action': [add-worker, await-partitions-moved, trim-logs]
    'captures.0.findings.#(rule=="absent-node-referenced").steps': [1, 2, 3]
- run: removable N2 one-worker-for-two-zones.tar.gz
  exit: [1]
  json:
    'nodes.0.steps.#.action': [add-worker, await-partitions-moved, trim-logs]

# An export of Restate 1.8.1. Leader election of partition 0 was frozen, and all nodes were restarted
# in turn. The partition was down until the unfreeze.
- run: check frozen-leader-restarted.tar.gz
  exit: [1]
  json:
    captures.0.health.partitions.unavailable: [0]
    'captures.0.plan.#(stage=="repair")#.action': [unfreeze-leadership, check-again]

# An export of Restate 1.8.1. Partition 0 is frozen on N4 alone, which was restarted without the
# worker role. The partition was down until the unfreeze.
- run: check placement-frozen-without-worker.tar.gz
  exit: [1]
  json:
    captures.0.health.partitions.unavailable: [0]
    'captures.0.problems.#.id': [policy-frozen@part/placement-freeze]
    'captures.0.plan.#(stage=="repair")#.action': [unfreeze-placement, check-again]
  says: [N4 lacks the worker role]
- run: whatif --assume-healthy --without N3 placement-frozen-without-worker.tar.gz
  exit: [1]
