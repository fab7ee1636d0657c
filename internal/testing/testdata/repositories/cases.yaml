# The snapshots of partitions 1 and 12 (390 and 250 MB) took longer than the 13 s that restatectl waits by default.
# The command never trimmed their logs until it had a longer timeout.
- run: check --steps large-snapshot-outlasts-the-command.tar.gz
  exit: [1]
  says: ['--trim-log --request-timeout 3600000', 'export in progress", retry later', 'since their start']
- run: removable N2 large-snapshot-blocks-a-drain.tar.gz
  exit: [1]
  says: ['--trim-log --request-timeout 3600000']

# The files of all three workers had the destination, but only N1 had restarted. The trim broke six followers.
- run: check edited-file-hides-the-restart.tar.gz
  exit: [1]
  json:
    captures.0.plan.0.action: trim-logs
    captures.0.plan.0.checks: [repository-in-use]
  says: ['makes an exception', 'wait until the node is alive']
- run: whatif --without N2 edited-file-hides-the-restart.tar.gz
  exit: [1]
  says: ['\nIf `check` asks for this node''s restart', 'restart without this gate']

# N3 came back on a new volume, and there is no repository. Before its return, each restart of a survivor
# stopped all partitions and the metadata store for about 40 s.
- run: check lost-volume-costs-two-outages.tar.gz
  exit: [1]
  json:
    'captures.0.plan.#(branch=="disk-lost")#.action': [move-log-writes, inspect-volume, remove-metadata-member, move-data-aside,
      allow-empty-disk, start-empty, join-metadata-store, use-all-log-servers, configure-snapshots, trim-logs]
    'captures.0.plan.#(action=="configure-snapshots").checks': [nodes-rejoined, starts-succeeded]
  says: ['Do not wait for a bucket', 'a report may look healthy', 'nodeset has N3 again',
    'already started with that same URL', 'If it keeps refusing']
  never: ['has no quorum', 'causes downtime']

# After the restarts for the destination, Restate created no snapshots by itself. On another cluster, an interval
# in the same round broke a replica on a worker that had not restarted yet.
- run: check destination-without-an-interval.tar.gz
  exit: [1]
  says: ['worker\.snapshots\.destination', 'Do not set a snapshot interval yet', 'Only now, set its']

# With the prefix of another cluster, Restate trimmed both logs although this cluster had no snapshot.
- run: check first-destination-must-be-unused.tar.gz
  exit: [1]
  says: ['prefix that no other cluster uses or has used']

# The command printed the id of the lost snapshot, and repaired nothing until clients sent requests.
- run: check idle-partition-keeps-its-lost-snapshot.tar.gz
  exit: [1]
  says: ['idle partition needs client requests']

# Only the running servers have a valid partition table, and the plan can only ask Restate's developers.
- run: check restart-after-asking-the-developers.tar.gz
  exit: [1]
  json:
    'captures.0.plan.#.action': [save-cached-metadata, repair-stored-document]
    'captures.0.findings.#(rule=="no-snapshot-repository").steps': [2]

# Restate 1.8.1, one node. It took a snapshot, trimmed its log, lost its partition store, and started with a misspelt container.
# Nothing was lost: the partition came back after a restart with the right name.
- run: check misspelt-destination-after-a-lost-store/with-log.tar.gz
  exit: [1]
  json: {captures.0.health.service: outage, captures.0.health.data: at-risk}
  says: ['snapshots\.destination', 'snapshot with the missing records may exist', '--snapshots BUCKET', 'Keep all disks and snapshots']
  never: ['DATA LOST', 'records lost']
- run: check misspelt-destination-after-a-lost-store/without-log.tar.gz
  exit: [1]
  json: {captures.0.health.service: outage, captures.0.health.data: at-risk}
  says: ['snapshots\.destination', 'snapshot with the missing records may exist', '--snapshots BUCKET', 'Keep all disks and snapshots']
  never: ['DATA LOST', 'records lost']
- run: check misspelt-destination-after-a-lost-store/with-repository.tar.gz
  exit: [1]
  says: ['OUTAGE', 'snapshots\.destination']
  never: ['DATA LOST', 'may exist']
