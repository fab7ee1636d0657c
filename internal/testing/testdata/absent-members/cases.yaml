# Partition 2 had an active leader, and had acknowledged no write for 160 s. The only registered member
# of its open segment had sealed it.
- run: check ../changes/open-segment-is-sealed/prod.tar.gz
  exit: [1]
  json:
    captures.0.health.service: unknown
    captures.0.health.partitions.unknown: [2]

# A removal with 1.2 leaves the name in name_lookup, which was patched in here. 1.8.1 served with it.
- run: check name-of-removed-node
  exit: [0]
  json: {'captures.0.findings.#(rule=="node-name-conflict")': null}

# The only registered member of an open segment has sealed it. A trim, which usually repairs an
# outdated replication, is not safe then.
- run: check --all ../changes/open-segment-is-sealed/prod.tar.gz
  exit: [1, 3]
  says: [segment-replication-outdated]
  never: [--trim-log]

# Restate 1.7.12. N4 restarted while log 3 was idle, so 3_2 replaced 3_1. N4 was removed a minute
# later. 3_2 names N4, and all 96 acknowledged writes were read back.
- run: diff idle-restart-before.tar.gz idle-restart-after.tar.gz
  exit: [1]
  says: ['N4 was removed']
  never: ['(?i)records may be lost']

- run: timeline idle-restart-before.tar.gz idle-restart-after.tar.gz
  exit: [0]
  says: ['N4 was removed']
  never: ['(?i)records may be lost']

# Written by hand: the segment that replaced the empty one does not name the member.
- run: diff empty-segment-replaced-before.tar.gz empty-segment-replaced-after.tar.gz
  exit: [1]
  says: ['records may be lost']

# One of two members was removed, and the sequencer was gone. The worker could not find the tail.
- run: describe tail-not-found.tar.gz 0_0
  exit: [0]
  says: ['N3', 'tail may not be found']
  never: ['its tail found']
- run: describe tail-not-found-documents.tar.gz 0_0
  exit: [0]
  says: ['N3', 'tail may not be found']
  never: ['its tail found']

# N2 was stopped, and then N3 and N4 were killed and removed. Starting N2 first lost 31 acknowledged writes.
- run: check ../changes/sealed-empty/before/prod.tar.gz
  exit: [1]
  json:
    'captures.0.plan.#.action': [preserve-cluster, read-guide]
    captures.0.plan.0.args.nodes: [N2, N3, N4]
    'captures.0.health.conditions.#(kind=="start-unsafe").nodes': [N3, N4]
  says: ['(?s)Do not start or restart any node.*Keep all disks.*"When a start can lose writes"']
- run: check --format html ../changes/sealed-empty/before/prod.tar.gz
  exit: [1]
  never: ['a restart restores']
- run: check ../changes/sealed-empty/before/prod.tar.gz only-member-erased.tar.gz
  exit: [1]
  says: ['do not start or restart any node']
- run: explain absent-nodes
  exit: [0]
  says: ['When a start can lose writes', 'If the trim is stuck']
  never: ['```', '\]\(#']

# N2 missed records, and the disk of the removed N4 is gone. A cold start without N4 lost 9 writes.
- run: check ../../../../snapshots/examples/unsafe-start.tar.gz
  exit: [1]
  json:
    'captures.0.plan.#.action': [preserve-cluster, create-missing-snapshots, read-guide]
    captures.0.plan.0.args.nodes: [N2, N4]
- run: describe ../../../../snapshots/examples/unsafe-start.tar.gz 1_2
  exit: [0]
  says: ['cannot be sealed safely without N4']

# N4 was removed, but without a metadata quorum the capture cannot show that. Plain starts lost 36 writes.
- run: check removed-without-quorum.tar.gz
  exit: [1]
  json:
    'captures.0.plan.#(warning%"*removed, disabled*")#.action': [start-possible-peers]

# 48 segments name N3, whose disk is gone. A rolling restart freed 12, and a stand-in all of them.
- run: check long-chain.tar.gz
  exit: [1]
  json:
    'captures.0.plan.#(branch=="disk-kept")#.action': [start-removed-node]
    'captures.0.plan.#(branch=="disk-lost")#.action':
      [move-log-writes, trim-logs, snapshot-for-stand-in, start-stand-in, trim-with-stand-in, drain-stand-in,
       move-off-stand-in, trim-after-stand-in, remove-stand-in]
  says: ['stuck also reports success', '(?s)Start a stand-in.*all peers accept N3.*Trim the logs']
  never: ['A peer shows N3']
# The same, if the remaining members have no record of a segment. The trim of such a segment was stuck.
- run: check long-chain.tar.gz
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
- run: check erased-member-blocks-seal.tar.gz
  exit: [1]
  json:
    'captures.0.plan.#(action=="preserve-cluster").args.nodes': [N3]

# The only member of a sealed segment was erased. A new worker could apply no record.
- run: check only-member-erased.tar.gz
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
- run: check empty-segment-without-members.tar.gz
  exit: [1]
  json:
    captures.0.health.data: at-risk
    'captures.0.plan.#(action=="create-missing-snapshots").args.partitions': [0]

# N2, the only member of a sealed segment, was erased. The leader serves, and has applied its
# records. Neither two documents nor a stopped partition show as much.
- run: check only-member-erased.tar.gz
  exit: [1]
  says: &replicas [Running replicas still have the state]
- run: check erased-member-documents.tar.gz
  exit: [1]
  never: *replicas
- run: check unknown-node-has-the-only-copy.tar.gz
  exit: [1]
  never: *replicas

# N4 was disabled while segments need it. Making it readable comes before the trim.
- run: check disabled-member.tar.gz
  exit: [1]
  json:
    'captures.0.plan.#(stage=="repair")#|#.action':
      - enable-log-server-reads
      - trim-logs
      - check-again
    'captures.0.plan.#(stage=="repair")#|#(branch=="disk-kept")#.args.nodes': [[N4]]

# The first segments have the replication 3 on N1, N2 and the removed N3. Every trim failed.
- run: check sealed-without-write-quorum-before.tar.gz
  exit: [1]
  json:
    'captures.0.plan.#(branch=="disk-kept")#.action': [start-removed-node]
    captures.0.plan.3.action: start-stand-in
    captures.0.plan.0.args.nodes: [N3]
- run: check sealed-without-write-quorum.tar.gz
  exit: [0]
  json:
    'captures.0.findings.#(rule=="log-trim-blocked").steps.0': 1
    captures.0.plan.3.action: start-stand-in
    'captures.0.findings.#(why%"*next trim removes*")': null
- run: removable N3 sealed-without-write-quorum.tar.gz
  exit: [1]
  json:
    nodes.0.verdict: 'already removed too early'

# The open segment of log 3 has the replication 3 on N1, N2 and its removed sequencer N4.
# `logs reconfigure` could not find its tail.
- run: check sequencer-removed-from-write-quorum.tar.gz
  exit: [1]
  json:
    'captures.0.plan.#(stage=="repair")#.action|@reverse|0': read-guide

# N2 was removed and N4 is lost, so the open segments of logs 1-3 have one member left. Restarts did
# not help.
- run: check open-segments-with-one-member.tar.gz
  exit: [1]
  json:
    'captures.0.plan.#(stage=="repair")#.action|@reverse|0': read-guide

# The same with the sequencer lost: `logs reconfigure` failed with "cannot find the tail of the
# loglet".
- run: check open-segment-without-sequencer.tar.gz
  exit: [1]
  json:
    captures.0.health.logs.unknown: [2, 3]
    'captures.0.plan.#(stage=="repair")#.action|@reverse|0': read-guide

# N3 and N4 were removed. Partition 0 waits for the tail of its log, and partition 2 for lost
# records. Restarts did not help.
- run: check two-members-removed.tar.gz
  exit: [1]
  json:
    'captures.0.plan.#(stage=="repair")#.action|@reverse|0': read-guide

# N4 was erased from the nodes configuration. The capture shows that this document is current.
- run: removable --survey erased-node.tar.gz
  exit: [1]
  json:
    'nodes.#(node=="N4").verdict': 'already removed too early'
- run: check erased-node.tar.gz
  exit: [1]
  json:
    'captures.0.plan.#(stage=="repair")#|#.action': [trim-logs]

# Two of three members were removed. The two documents do not show which repair is safe.
- run: check two-of-three-removed.tar.gz
  exit: [1]
  json:
    'captures.0.plan.#(stage=="repair")#|#.action': [start-removed-node, check-again, check-full-capture]

# N1 is a stand-in. Exporting the nodes configuration again changed nothing.
- run: check stand-in-in-export.tar.gz
  exit: [1]
  json:
    'captures.0.plan.#(stage=="repair")#|#.action': [recapture-nodes]
    captures.0.plan.0.command: 'restate-lint check NEW-CAPTURE'

# Replication 1. Trims did not end the outage, and starting N1 from its disk did.
- run: check --steps single-copy.tar.gz
  exit: [1]
  json:
    'captures.0.plan.#(stage=="repair")#|#.action': [start-removed-node, check-again, check-full-capture]
    captures.0.plan.0.branch: disk-kept
  says: ['disk of N1', 'force-node-id = 1']

# Only every fourth of 128 generated logs has the removed N4.
- run: check --steps every-fourth-log.tar.gz
  exit: [1]
  json:
    'captures.0.plan.#(stage=="repair")#|#.action': [move-log-writes, trim-logs]
  says: ['--log-id 120 --log-id 124', 'create 0 4 8 ']
  never: ['(--log-id|create) \d+-']

# N2 was starting, and came up once the metadata store had a quorum.
- run: check member-is-starting.tar.gz
  exit: [1]
  json:
    'captures.0.plan.#(stage=="repair")#.action|@reverse|0': read-guide

# Two of five nodes were removed. One trim cleared every nodeset, although one had no write quorum.
- run: check two-of-five-removed.tar.gz
  exit: [1]
  json:
    'captures.0.plan.#(branch=="disk-lost").action': trim-logs
  says: ['skip the stand-in']

# Only the oldest of 40 segments references N4, and `logs describe` lists the last 25.
- run: check --steps only-in-oldest-segment.tar.gz
  exit: [1]
  says: [until nodeset-\w+-node is gone]
  never: [logs describe]

# Without a destination, the trim printed four errors and exited with 0.
- run: check --steps no-destination.tar.gz
  exit: [1]
  says: ['(?s)Check that .* If not, .* restatectl sql [^\n]*destination.* --trim-log .*Snapshot created.* exits with 0']

# Edited: the nodes configuration is that of another cluster.
- run: check two-of-five-removed.tar.gz
  edit: [{files: nodes_config.json, replace: '127.0.0.1', with: '127.0.0.2'}]
  exit: [1, 3]
  json:
    captures.0.plan.0.action: capture-separately

# Replication 1, no repository. N3 was drained, and removed before a trim. A digest showed that six records of loglet 2_3 were
# only on N3, although no node had been down.
- run: check single-copy-before-a-trim/removed.tar.gz
  exit: [1]
  json:
    captures.0.plan.0.action: flush-replicas
    'captures.0.health.conditions.#(kind=="cannot-replay").uncertain_partitions': [0, 2]
  says: [may not start again, '(?s)storage compact.*worker\.snapshots\.destination.*snapshots create 0 2.*--log-replication.*--trim-log']
- run: removable N2 single-copy-before-a-trim/removed.tar.gz
  exit: [1]
  says: ['(?s)storage compact.*worker\.snapshots\.destination']
- run: whatif --without N2 single-copy-before-a-trim/removed.tar.gz
  exit: [1]
  says: [storage compact]
- run: whatif --replication 2 single-copy-before-a-trim/removed.tar.gz
  exit: [1]
  says: ['(?s)\ANO.*storage compact']
  never: [config set]
- run: whatif --replication 2 single-copy-before-a-trim/removed.tar.gz
  exit: [1]
  json: {obstacle: failed-precondition}
# A flush raises the durable LSNs, but does not help a new replica.
- run: whatif --replication 2 single-copy-before-a-trim/removed.tar.gz
  edit: [{files: '*.json', replace: '"durable_log_lsn":0', with: '"durable_log_lsn":855'}]
  exit: [1]
  says: [before a snapshot]
  never: [storage compact, config set]
- run: upgrade --to 1.8.1 single-copy-before-a-trim/removed.tar.gz
  exit: [1]
  says: [storage compact]

# A node was then added, and the replication raised. The new replica of partition 2 stalls.
- run: check --steps single-copy-before-a-trim/new-replica-stalls.tar.gz
  exit: [1]
  says: ['(?s)storage compact.*worker\.snapshots\.destination']

# N2 then lost power without a flush. Partition 2 is down, and 98 of 470 acknowledged writes are out of reach.
- run: check --steps single-copy-before-a-trim/crashed.tar.gz
  exit: [1]
  says: [OUTAGE, force-node-id = 3]

# Replication 2, no repository. N2 was removed before a trim, and every record has a copy on another member.
- run: check --steps one-of-three-removed.tar.gz
  exit: [1]
  says: [snapshots create]
  never: [storage compact]

# N2 and N4 were removed before a trim, and the stores were flushed. A power cut of all nodes then lost none of 425 writes.
- run: check --steps two-removed-and-stores-flushed.tar.gz
  exit: [1]
  says: [snapshots create]
  never: [storage compact]

# Edited: log 0 got segment 5 during the capture, so only the table logs has it. Its nodeset has the removed N4.
- run: check removed-member-in-newest-segment.tar.gz
  exit: [1]
  json: {'captures.0.findings.#(severity=="error")#.fingerprint': [nodeset-removed-node@node/N4]}
  says: ['loglet 0_5', 'sql-logs\.json']
- run: upgrade --to latest removed-member-in-newest-segment.tar.gz
  exit: [1]
  says: [nodeset-removed-node]
- run: removable N4 removed-member-in-newest-segment.tar.gz
  exit: [1]
  never: ['N4: safe']
# The same with a member that was never registered.
- run: check --rule nodeset-* removed-member-in-newest-segment.tar.gz
  edit: &unknownMember [{files: sql-logs.json, replace: N4, with: N9}]
  exit: [1]
  json: {'captures.0.findings.#.fingerprint': [nodeset-unknown-node@node/N9]}
- run: upgrade --to latest removed-member-in-newest-segment.tar.gz
  edit: *unknownMember
  exit: [1]
  says: [nodeset-unknown-node]
- run: removable N9 removed-member-in-newest-segment.tar.gz
  edit: *unknownMember
  exit: [1, 3]
  says: [newer than bifrost_config reference N9]
  never: ['N9: safe']
# The same with a registered member.
- run: check removed-member-in-newest-segment.tar.gz
  edit: [{files: sql-logs.json, replace: N4, with: N2}]
  exit: [0]

# The page marks a list that is cut, and an export gives no node an impact of 0.
- run: check --format html every-fourth-log.tar.gz
  exit: [1]
  says: ['and 20 more segments', '<b>N2</b><small class="impact">unknown']
  never: ['<small class="impact">0<']

# N1 and N2 were drained, and restarted without the log-server role before a trim. The replicas of the
# new worker N5 then stayed at LSN 0, and caught up once the role was back.
- run: check roles-dropped-after-a-drain/before.tar.gz
  exit: [0]
- run: check roles-dropped-after-a-drain/after.tar.gz
  exit: [1]
  says: ['DATA AT RISK, 1 ERROR: N1 and N2 lack the log-server role', on its original disk]
  never: [--trim-log]
- run: timeline roles-dropped-after-a-drain/before.tar.gz roles-dropped-after-a-drain/after.tar.gz
  exit: [0]
  says: ['AT RISK[^\n]* began [^\n]*N1 lacks the log-server role']
- run: check roles-dropped-after-a-drain/new-worker.tar.gz
  exit: [1]
  json:
    'captures.0.findings.#(rule=="replica-not-ready").caused_by': [role-state-mismatch@node/N1, role-state-mismatch@node/N2]
- run: whatif --without N2 roles-dropped-after-a-drain/new-worker.tar.gz
  exit: [1]
  says: [restart without this gate]
  never: [Ask again in a minute]

# N2 was gone and empty, N3 had its disk but no role, and N4 had missed the open segment. With the role
# given to N2 first, 5 of 30 acknowledged writes were left. With the role given only to N3, all were.
- run: check gone-member-without-role.tar.gz
  exit: [1]
  json:
    captures.0.plan.0.action: add-log-server-role
    captures.0.plan.0.args.nodes: [N3]
  never: [roles of N2]

# A new replica began with an old store, and waited in 3_0. The first trim left that segment in the chain.
- run: check --steps replica-waits-in-trimmed-segment.tar.gz
  exit: [1]
  json: {captures.0.plan.0.action: trim-logs}
  never: [Search the server log]
  says: ['1 log segment \(sealed\)', '\] loglet 2_0', 'trimmed loglet 3_0']

# Log 1 is sealed until its next write, so the plan begins with an optional step.
- run: whatif --without N3 idle-log-sealed-during-repair.tar.gz
  exit: [1]
  says: [Exception]
  never: [not even for the repair]
