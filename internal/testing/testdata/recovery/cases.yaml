# N2 was stopped, and then N3 and N4 were killed and removed. Starting N2 first lost 31 acknowledged writes.
- run: check stale-node-starts-before-removed-disk.tar.gz
  exit: [1]
  json:
    'captures.0.plan.#.action': &preserving [preserve-cluster, read-guide]
    captures.0.plan.0.args.nodes: [N2, N3, N4]
    'captures.0.health.conditions.#(kind=="start-unsafe").nodes': [N3, N4]
  says: ['(?s)Do not start or restart any node.*Keep all disks.*"When a start can lose writes"']
- run: check --format html stale-node-starts-before-removed-disk.tar.gz
  exit: [1]
  never: ['a restart restores']
- run: check stale-node-starts-before-removed-disk.tar.gz erased-member-called-safe.tar.gz
  exit: [1]
  says: ['do not start or restart any node']
- run: explain absent-nodes
  exit: [0]
  says: ['When a start can lose writes', 'If the trim is stuck']
  never: ['```', '\]\(#']

# N2:1 and N3:1 came back with the worker role, and began their open segments anew. 6 writes were lost.
- run: check returning-id-is-the-sequencer.tar.gz
  exit: [1]
  json:
    'captures.0.plan.#.action': *preserving
  says: ['Do not start or restart any node']

# N2 missed records, and the disk of the removed N4 is gone. A cold start without N4 lost 9 writes.
- run: check ../../../../snapshots/examples/unsafe-start.tar.gz
  exit: [1]
  json:
    'captures.0.plan.#.action': [preserve-cluster, create-missing-snapshots, read-guide]
    captures.0.plan.0.args.nodes: [N2, N4]
- run: describe ../../../../snapshots/examples/unsafe-start.tar.gz 1_2
  exit: [0]
  says: ['cannot be sealed safely without N4']

# The removed sequencers N2:2 and N3:2 are back at generation 1. Restarting them lost 26 writes.
- run: check restart-reaches-the-old-sequencer.tar.gz
  exit: [1]
  never: ['unreachable\s+from']
  json:
    'captures.0.plan.#(stage=="repair")#.action': *preserving
    'captures.0.health.conditions.#(kind=="start-unsafe").cause': generation-set-back

# N4 was removed, but without a metadata quorum the capture cannot show that. Plain starts lost 36 writes.
- run: check start-without-seeing-the-nodesets.tar.gz
  exit: [1]
  json:
    'captures.0.plan.#(warning%"*removed, disabled*")#.action': [start-possible-peers]

# A stalled partition still lists the removed N4 as a replica. The other replica is ahead of the log, which no restart changes.
- run: check restart-step-names-a-removed-node.tar.gz
  exit: [1]
  json:
    'captures.0.plan.#(action=="restart-nodes")#.action': []
# Edited: that replica reports no reason.
- run: check restart-step-names-a-removed-node.tar.gz
  edit: [{files: '*.json', replace: '"ahead_of_log"', with: 'null'}]
  exit: [1]
  json:
    'captures.0.plan.#(action=="restart-nodes").args.nodes': [N3]

# N4 and N5 are marked as gone. Forcing one of them without its disk would lose records.
- run: check one-forced-command-for-two-disks.tar.gz
  exit: [1]
  json:
    'captures.0.plan.#(action=="restore-old-disk")#.command':
      [restatectl nodes set-storage-state --nodes NODES --storage-state read-write --force]

# 48 segments name N3, whose disk is gone. A rolling restart freed 12, and a stand-in all of them.
- run: check two-restarts-do-not-free-a-long-chain.tar.gz
  exit: [1]
  json:
    'captures.0.plan.#(branch=="disk-kept")#.action': [start-removed-node]
    'captures.0.plan.#(branch=="disk-lost")#.action':
      [move-log-writes, trim-logs, snapshot-for-stand-in, start-stand-in, trim-with-stand-in, drain-stand-in,
       move-off-stand-in, trim-after-stand-in, remove-stand-in]
  says: ['stuck also reports success', '(?s)Start a stand-in.*all peers accept N3.*Trim the logs']
  never: ['A peer shows N3']
# The same, if the remaining members have no record of a segment. The trim of such a segment was stuck.
- run: check two-restarts-do-not-free-a-long-chain.tar.gz
  edit: [{files: '*loglet_workers.json', replace: '("loglet_id":"0_1",[^}]*"local_tail":)\d+', with: '${1}1'}]
  exit: [1]
  json:
    'captures.0.plan.#(action=="drop-segments").args.nodes': [N3]
    'captures.0.plan.#(action=="start-stand-in")#': []

# An older nodes configuration erased N4, which has the only copies. Its disk ended the outage, and a
# higher replication changed nothing.
- run: check unknown-node-has-the-only-copy.tar.gz
  exit: [1]
  json:
    captures.0.health.data: at-risk
    'captures.0.plan.#(action=="preserve-cluster").args.nodes': [N4]
    'captures.0.plan.#(action=="raise-replication")#': []

# The open segment cannot be sealed without the erased N3. Its disk ended the outage.
- run: check erased-member-disk-not-offered.tar.gz
  exit: [1]
  json:
    'captures.0.plan.#(action=="preserve-cluster").args.nodes': [N3]

# The only member of a sealed segment was erased. A new worker could apply no record.
- run: check erased-member-called-safe.tar.gz
  exit: [1]
  json:
    captures.0.health.data: at-risk
    'captures.0.plan.#(action=="start-removed-node").args.nodes': [N2]
    'captures.0.plan.#(action=="drop-segments").branch': disk-lost
- run: check erased-member-documents.tar.gz
  exit: [1]
  json:
    captures.0.health.data: at-risk
    captures.0.plan.0.action: recapture-nodes

# Both members of an empty open segment were removed. The leader could still create a snapshot.
- run: check empty-segment-called-data-lost.tar.gz
  exit: [1]
  json:
    captures.0.health.data: at-risk
    'captures.0.plan.#(action=="create-missing-snapshots").args.partitions': [0]

# With bifrost.disable-auto-improvement, plain `logs reconfigure` opened another segment with one copy.
- run: check reconfigure-keeps-one-copy.tar.gz
  exit: [1]
  json:
    captures.0.plan.0.command: restatectl logs reconfigure --log-id 0 --replication 2
# The same before the default is raised.
- run: check reconfigure-keeps-one-copy.tar.gz
  edit: [{files: bifrost_config.json, replace: '\{node: 2\}', with: '{node: 1}'}]
  exit: [1]
  json:
    'captures.0.plan.#(action=="move-log-writes").command': restatectl logs reconfigure --log-id 0 --replication 2

# The worker N4 was stopped on 1.6.2, and the others were upgraded to 1.8.1. It worked with neither release.
- run: check forgotten-worker-must-start.tar.gz
  exit: [0]
  json:
    'captures.0.plan.#(stage=="repair")#|#.action': [remove-outdated-node]
- run: removable N4 forgotten-worker-must-start.tar.gz
  exit: [0]
# On the release of the others, it may be started or removed.
- run: check forgotten-worker-must-start.tar.gz
  edit: [{files: '*.json', replace: '1\.6\.2', with: '1.8.1'}]
  exit: [0]
  json:
    'captures.0.plan.#(stage=="repair")#|#.action': [start-nodes]
    captures.0.plan.0.warning: null
  says: ['Nothing depends on N4']

# The partition table was edited, so that partition 2 references log 41.
- run: check missing-log-plan-contradicts.tar.gz
  exit: [1]
  json:
    'captures.0.plan.#(stage=="repair")#|#.action': [recapture, no-known-repair]
  says: ['(?i)log 41\b']
  never: ['\d\. Run:']

# The sequencer of one segment was edited in bifrost_config. All members agree with each other.
- run: check all-members-called-foreign.tar.gz
  exit: [1]
  json:
    'captures.0.plan.#(action%"stop-*")#': []

# Log 0 moved off the removed N3 during the capture, so the nodes' cached copy shows an older open segment.
- run: check log-moved-during-capture.tar.gz
  exit: [1]
  json:
    'captures.0.plan.#(action=="start-stand-in").args.nodes': [N3]

# The leader serves, and has applied the records of N2. Neither two documents nor a stopped partition
# show as much.
- run: check erased-member-called-safe.tar.gz
  exit: [1]
  says: &replicas [Running replicas still have the state]
- run: check erased-member-documents.tar.gz
  exit: [1]
  never: *replicas
- run: check unknown-node-has-the-only-copy.tar.gz
  exit: [1]
  never: *replicas
