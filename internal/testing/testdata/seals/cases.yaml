# Restate 1.8.1, {node: 3} on three nodes. All were killed, and N2 lost its volume. Its empty start
# lost 16 acknowledged writes, although the other nodes had every record.
- run: check emptied-member-seals-alone.tar.gz
  exit: [1]
  json:
    'captures.0.plan.#(stage=="repair")#|#.action':
      [restore-old-disk, check-again, no-known-repair]
  says: ['lose acknowledged writes', 'explain absent-nodes/when-a-disk-is-lost']
  never: ['unless a running node has a copy']

# The same with {node: 2} on two log servers: 16 writes were lost.
- run: check emptied-member-of-two.tar.gz
  exit: [1]
  json:
    'captures.0.plan.#(stage=="repair")#|#.action':
      [restore-old-disk, check-again, no-known-repair]
  says: ['lose acknowledged writes', 'explain absent-nodes/when-a-disk-is-lost']

# As the first case, but N2 stayed down and is still read-write. Its empty start lost 27 writes. A
# withheld branch alone puts no data at risk.
- run: check dead-member-would-seal-alone.tar.gz
  exit: [1]
  json:
    'captures.0.plan.#(stage=="repair")#|#.action':
      [start-nodes, check-again, no-known-repair]
  says: ['lose acknowledged writes', 'explain absent-nodes/when-a-disk-is-lost']
  never: ['DATA AT RISK']

# N2 missed the open segments, N3 has restarted, and N4 was removed. Starting the only worker lost
# 11 writes, because the response of N2 was enough for a seal.
- run: check running-stale-member-seals.tar.gz
  exit: [1]
  json:
    'captures.0.plan.#(stage=="repair")#|#.action':
      [preserve-cluster, read-guide]
  says: ['lose acknowledged writes']

# The data directories of a stopped cluster. N2 and N3 were sequencers at generation 2, and returned
# at generation 1. Starting all nodes lost 15 writes.
- run: check stopped-below-the-sequencer.tar.gz
  exit: [1]
  json:
    'captures.0.plan.#(stage=="repair")#|#.action':
      [recapture-nodes, preserve-cluster, read-guide]
  says: ['lose acknowledged writes']
  never: ['start all its nodes']

# N4, the sequencer, was removed. All registered nodes run. `logs reconfigure` lost 12 writes.
- run: check sequencer-removed.tar.gz
  exit: [1]
  json:
    'captures.0.plan.#(stage=="repair")#|#.action':
      [preserve-cluster, read-guide]
  says: ['lose acknowledged writes', 'full capture']

# The usual lost volume, with {node: 2} on three nodes. The logs have moved by themselves, and the
# empty start lost no write.
- run: check emptied-member-after-the-logs-moved.tar.gz
  exit: [1]
  json:
    'captures.0.plan.#(stage=="repair")#|#.action':
      [restore-old-disk, trim-logs, inspect-volume, remove-metadata-member, move-data-aside, allow-empty-disk, start-empty, join-metadata-store, check-again]

# N3 missed the open segments, and N2 lost its disk. The empty start alone lost 28 writes, and none
# after `logs reconfigure`.
- run: check lost-disk-beside-stale-member.tar.gz
  exit: [1]
  json:
    'captures.0.plan.#(stage=="repair")#|#.action':
      [restore-old-disk, move-log-writes, trim-logs, inspect-volume, move-data-aside, allow-empty-disk, start-empty, check-again]
  says: ['(?s)no nodeset has N2\. restatectl logs list.*--storage-state provisioning']

# N3 lost its data, and untrimmed segments need it. With both documents, the old disk comes first.
- run: check data-loss-both-documents.tar.gz
  exit: [1]
  json:
    captures.0.plan.0.action: restore-old-disk

# Nodesets that were not read are unknown, and not empty.
- run: check data-loss-only-nodes.tar.gz
  exit: [1, 3]
  json:
    'captures.0.plan.#(stage=="repair")#|#.action':
      [capture-nodesets]

# The export of the log metadata failed, and left an empty file.
- run: check data-loss-empty-log-metadata.tar.gz
  exit: [1, 3]
  json:
    'captures.0.plan.#(stage=="repair")#|#.action':
      [capture-nodesets]

# Only the first tenth of the log metadata is left.
- run: check data-loss-log-metadata-cut-off.tar.gz
  exit: [1, 3]
  json:
    'captures.0.plan.#(stage=="repair")#|#.action':
      [capture-nodesets]

# All nodesets were read, and none needs the node any more.
- run: check lost-node-in-no-nodeset.tar.gz
  exit: [1]
  json:
    'captures.0.plan.#(stage=="repair")#|#.action':
      [inspect-volume, move-data-aside, allow-empty-disk, start-empty, join-metadata-store]

# The table logs was deleted from this capture by hand, so it cannot show whether a start is safe.
- run: check capture-without-table-logs.tar.gz
  exit: [1, 3]
  says: ['explain absent-nodes']

# N3 and N4 were removed while open segments needed them.
- run: check two-removed-from-open-segments.tar.gz
  exit: [1]
  json:
    'captures.0.plan.#(stage=="repair")#|#.action':
      [preserve-cluster, read-guide]
  says: ['DATA AT RISK']

# N2 runs on the disk of another cluster. Starts are unsafe, but stopping N2 limits the damage.
- run: check ../nodesets/disk-of-another-cluster/capture.tar.gz
  exit: [1]
  json:
    'captures.0.plan.#(stage=="repair")#|#.action':
      [stop-foreign-nodes, preserve-cluster, read-guide]
  says: ['not create a snapshot']
  never: ['Do not stop or restart a running node', 'Start a node again']

# N2 is lost while N3 is read-only. The warning against the empty start must come before any step
# about N3.
- run: check lost-beside-read-only.tar.gz
  exit: [1]
  json:
    'captures.0.plan.#(stage=="repair")#|#.action': [restore-writable, start-nodes, check-again, no-known-repair]

# {node: 3} on three nodes, and N3 lost its disk. bifrost_config was deleted from the capture by hand,
# and the table logs does not show that no new segment can be placed.
- run: check three-copies-without-bifrost_config.tar.gz
  exit: [1]
  says: ['Do not start N3 with an empty disk']
  never: ['--storage-state provisioning']

# {node: 2}. N3 and N4 lost their disks while N2 was down for maintenance. After an empty start,
# three partitions served without 70 acknowledged writes, 64 of which were in snapshots.
- run: check empty-start-forks-the-history.tar.gz
  exit: [1]
  json:
    'captures.0.plan.#(stage=="repair")#|#.action':
      [start-any-node, check-again, no-known-repair]
  says: ['Do not start N3 or N4 with an empty disk', 'absent-nodes/when-a-disk-is-lost', 'A backup or a volume snapshot']

# The same with five nodes. A replica had applied records that the surviving member lacked, and its
# partition stayed down after an empty start.
- run: check empty-start-below-a-running-replica.tar.gz
  exit: [1]
  json:
    'captures.0.plan.#(stage=="repair")#|#.action':
      [start-any-node, check-again, no-known-repair]
  says: ['Do not start N1 or N4 with an empty disk', 'absent-nodes/when-a-disk-is-lost', 'A backup or a volume snapshot']

# One copy. N1 lost its volume while N2 was down. After its empty start, logs 1 and 3 ended below
# their snapshots, and both partitions stayed down.
- run: check one-copy-empty-start-below-the-snapshot.tar.gz
  exit: [1]
  json:
    'captures.0.plan.#(stage=="repair")#|#.action':
      [restore-old-disk, check-again, no-known-repair]
  says: ['Do not start N1 with an empty disk', 'absent-nodes/when-a-disk-is-lost', 'A backup or a volume snapshot']
- run: check one-copy-empty-start-below-the-snapshot-documents.tar.gz
  exit: [1]
  json:
    'captures.0.plan.#(stage=="repair")#|#.action':
      [restore-old-disk, check-again, no-known-repair]
  says: ['Do not start N1 with an empty disk', 'absent-nodes/when-a-disk-is-lost', 'A backup or a volume snapshot']
# The same, edited as if the operator had already allowed the empty disk.
- run: check one-copy-empty-start-below-the-snapshot.tar.gz
  edit: [{files: '*.json', replace: data-loss, with: provisioning}]
  exit: [1]
  json:
    'captures.0.health.conditions.#(kind=="start-unsafe").nodes': [N1]
    'captures.0.plan.#(action=="restart-nodes")': null

# {zone: 2}. N2, alone in its zone, lost its volume, and the full capture met it during a failing
# start. A volume snapshot in place of the old disk lost 33 acknowledged writes.
- run: check lone-member-of-zone-lost.tar.gz
  exit: [1]
  json:
    'captures.0.plan.#(stage=="repair")#|#.action':
      [restore-old-disk, check-again, no-known-repair]
  says: ['Do not start N2 with an empty disk', 'absent-nodes/when-a-disk-is-lost', 'A backup or a volume snapshot']
- run: check lone-member-of-zone-lost-documents.tar.gz
  exit: [1]
  json:
    'captures.0.plan.#(stage=="repair")#|#.action':
      [restore-old-disk, check-again, no-known-repair]
  says: ['Do not start N2 with an empty disk', 'absent-nodes/when-a-disk-is-lost', 'A backup or a volume snapshot']

# The usual lost volume: {node: 2} on three nodes. These steps repaired it without a loss.
- run: check lost-volume.tar.gz
  exit: [1]
  json:
    'captures.0.plan.#(stage=="repair")#|#.action':
      [restore-old-disk, move-log-writes, trim-logs, inspect-volume, remove-metadata-member, move-data-aside,
       allow-empty-disk, start-empty, join-metadata-store, check-again]
  says: ['no nodeset has N2\. restatectl logs list']
- run: check lost-volume-documents.tar.gz
  exit: [1]
  json:
    'captures.0.plan.#(stage=="repair")#|#.action':
      [restore-old-disk, move-log-writes, trim-logs, inspect-volume, remove-metadata-member, move-data-aside,
       allow-empty-disk, start-empty, join-metadata-store, check-again]
  says: ['no nodeset has N2\. restatectl logs list']

# N2 is down and read-write, so the move before the fork selects it again. All logs must move once
# more after it is data-loss.
- run: check ../reports/named-node-is-down.tar.gz
  exit: [1]
  json:
    'captures.0.plan.#(stage=="repair")#|#.action':
      [restore-writable, move-to-writable-servers, start-nodes, mark-data-loss, move-log-writes, inspect-volume,
       remove-metadata-member, move-data-aside, recreate-lost-node, join-metadata-store, trim-logs, check-again]
  says: ['(?s)data-loss --force.*reconfigure --log-id 0-3.*no nodeset has N2\. restatectl logs list']

# Restate 1.7.12, five nodes. N3 was removed while open segments named it, and N2 is down. The plan of check ends
# before the return of N3, which may take several restarts. That of removable includes it.
- run: removable N3 member-removed-beside-a-dead-node.tar.gz
  exit: [1]
  says: ['(?s)Do not stop or restart any node.*only exception is a step that stops or restarts N3\..*Restart the node until']
- run: check member-removed-beside-a-dead-node.tar.gz
  exit: [1]
  says: [Do not stop or restart any node]
  never: [only exception]
