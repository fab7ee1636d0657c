# Restate 1.7.12 grew from one node to three. Without N1, no new replica started.
- run: check grown-from-one-node/documents.tar.gz
  exit: [0]
  json:
    'captures.0.findings.#(fingerprint=="segment-replication-outdated@node/N1").severity': warning
    'captures.0.findings.#(fingerprint=="segment-replication-outdated@node/N1").affected.count': 4
- run: check grown-from-one-node/grown.tar.gz
  exit: [0]
  json:
    'captures.0.findings.#(fingerprint=="segment-replication-outdated@node/N1").steps.0': 1
    captures.0.plan.0.action: trim-logs
    captures.0.health.fault_tolerance: none
- run: check grown-from-one-node/n1-down.tar.gz
  exit: [0]
  json:
    'captures.0.findings.#(fingerprint=="segment-replication-outdated@node/N1").affected.count': 4
- run: whatif --without N1 grown-from-one-node/grown.tar.gz
  exit: [0]
  json:
    unreadable_segments.certain: ['0_0', '1_0', '2_0', '3_0']
    'bootstraps.#.source': [none]
- run: whatif --without N3 grown-from-one-node/grown.tar.gz
  exit: [0]
  json:
    unreadable_segments: null

# A server with an empty disk took the id of the removed N3. Without N2, no partition was rebuilt.
- run: diff id-reused-empty-disk/before-documents.tar.gz id-reused-empty-disk/after-documents.tar.gz
  exit: [1]
  json:
    'findings.#(fingerprint=="nodeset-removed-node@node/N3").affected.count': 12
    'findings.#(kind=="resolved")': null
- run: diff id-reused-empty-disk/before.tar.gz id-reused-empty-disk/after.tar.gz
  exit: [1]
  json:
    'findings.#(fingerprint=="nodeset-removed-node@node/N3").id_registered_again': true
    'findings.#(kind=="resolved")': null
    'events.#(fact=="data").entities.0.after': unknown
- run: check id-reused-empty-disk/after.tar.gz
  exit: [3]
  json:
    'captures.0.health.conditions.#(kind=="possibly-wiped").nodes': [N3]
- run: check id-reused-empty-disk/after-digest.tar.gz
  exit: [3]
  json:
    'captures.0.health.conditions.#(kind=="possibly-wiped").nodes': [N3]
- run: whatif --without N1 id-reused-empty-disk/after.tar.gz
  exit: [1]
  says: ['Exception: the repair needs this restart']
- run: whatif --without N2 id-reused-empty-disk/after.tar.gz
  exit: [3]
  json:
    obstacle: possible-data-loss
    'unreadable_segments.possible.#': 8
    'bootstraps.#.source': [unknown]

# The log server N5 was erased, and a node with only an ingress got its id.
- run: check id-taken-by-ingress/taken-documents.tar.gz
  exit: [1]
  json:
    'captures.0.findings.#(rule=="nodeset-unknown-node").affected.count': 2
- run: describe --logs id-taken-by-ingress/taken-documents.tar.gz
  exit: [0]
  json:
    'absent_members.0.members.#.node': [N5]
- run: check id-taken-by-ingress/taken.tar.gz
  exit: [1]
  json:
    'captures.0.findings.#(rule=="nodeset-unknown-node").subject.node': N5
- run: diff id-taken-by-ingress/unknown-documents.tar.gz id-taken-by-ingress/taken-documents.tar.gz
  exit: [1]
  json:
    'findings.#(fingerprint%"nodeset-*")': null

# N4 was restarted without the metadata-server role. After its removal, the store lost its quorum.
- run: removable N4 voter-without-role/capture.tar.gz
  exit: [1]
  json:
    'nodes.0.blockers.#.kind': [metadata-member]
    nodes.0.steps.0.action: remove-metadata-member
- run: check voter-without-role/documents.tar.gz
  exit: [0]
  json:
    'captures.0.findings.#(rule=="role-state-mismatch").subject.node': N4
- run: check voter-without-role/capture.tar.gz
  exit: [0]
  json:
    'captures.0.findings.#(rule=="role-state-mismatch").subject.node': N4

# restatectl drained N4, which lacks the log-server role, only with --force.
- run: removable N4 log-server-without-role/capture.tar.gz
  exit: [1]
  json:
    nodes.0.steps.0.action: drain-former-log-server

# Partition 2 is frozen on N2 and N3, which is no worker. It stopped with N2.
- run: whatif --without N2 frozen-on-a-non-worker/capture.tar.gz
  exit: [1]
  json:
    'after.partitions.unavailable.#(==2)': 2

# With {region: 1, zone: 2}, three logs stayed sealed until the replication was {zone: 2}.
- run: check zones-below-one-region/after.tar.gz
  exit: [1]
  json:
    captures.0.health.partitions.unavailable: [0, 2, 3]
    'captures.0.plan.#(stage=="repair")#|#(command%"*restatectl *")#.command': ['restatectl config set --log-replication ''{zone: 2}''']
- run: check zones-below-one-region/after-documents.tar.gz
  exit: [1]
  json:
    'captures.0.findings.#(rule=="replication-unsatisfiable").severity': error
- run: whatif --replication {region:1,zone:2} zones-below-one-region/before.tar.gz
  exit: [1]
  json:
    logs.may_be_rejected: true
    logs.example_nodeset: null
- run: whatif --replication {zone:2} zones-below-one-region/before.tar.gz
  exit: [1]
  json:
    logs.possible: true

# N3 moved to the zone of N2, after both had acknowledged all records. Every partition responded.
- run: check zone-changed-idle/capture.tar.gz
  exit: [0]
  json:
    captures.0.health.service: available

# N5 leads partition 3, and is not its sequencer yet. The partition stopped with N5.
- run: whatif --without N5 sequencer-about-to-move/capture.tar.gz
  exit: [3]
  json:
    after.partitions.unknown: [3]

# N2 runs on the data directory of an earlier cluster with the same name.
- run: check disk-of-another-cluster/capture.tar.gz
  exit: [1]
  json:
    'captures.0.findings.#(rule=="log-store-foreign").subject.node': N2
    'captures.0.plan.#(stage=="repair")#|#.action': [stop-foreign-nodes, preserve-cluster, read-guide]
    'captures.0.health.conditions.#(kind=="disks-needed")': null
- run: check disk-of-another-cluster/with-data-dir.tar.gz
  exit: [1]
  json:
    'captures.0.findings.#(rule=="fingerprint-mismatch").caused_by': ['log-store-foreign@node/N2']

# The open segment is {node: 1} on N3 and N2, which lost its data. The node of the sequencer was
# restarted, and the new leader could not find the tail.
- run: check --all data-loss-member-blocks-seal.tar.gz
  exit: [1]
  json:
    captures.0.health.logs.unavailable: [0]
    'captures.0.findings.#(rule=="partition-not-working").caused_by.#(%"log-*")#|#': 1
  says: ['sequencer N1:4 is gone']
- run: describe data-loss-member-blocks-seal.tar.gz 0_2
  exit: [0]
  says: ['As captured: write quorum not possible']

# Some records of a {node: 1} segment went to N2 alone, which was then removed. The only replica
# stopped before them, and logged nothing.
- run: check single-copy-member-removed.tar.gz
  exit: [1]
  json:
    'captures.0.findings.#(rule=="partition-not-working").caused_by.#(%"nodeset-removed-node@*")#|#': 1
    'captures.0.plan.#(action=="diagnose-partition-start")': null
  says: [no copy left without N2]
  never: [one copy left, records are under-replicated, copies of some records]
- run: check --all single-copy-member-removed.tar.gz
  exit: [1]
  says: [segment 0_0 without N2]
# With two copies, N3 would have every record.
- run: check --all single-copy-member-removed.tar.gz
  edit: [{files: bifrost_config.json, replace: 'node\\":1', with: 'node\":2'}]
  exit: [1]
  never: [no copy left, segment 0_0 without]

# N4 was removed too early. The replica of partition 0 on N1 stayed before segment 0_1, although N3
# had every record. Neither waiting nor restarts changed that.
- run: check --all stranded-replica.tar.gz
  exit: [1]
  json:
    'captures.0.findings.#(rule=="replica-not-ready").caused_by.#(%"nodeset-removed-node@*")#|#': 1
  says: [segment 0_1 without N4]
  never: [still catching up, no copy left]
- run: upgrade --to 1.8.1 stranded-replica.tar.gz
  exit: [1]
  says: [nodeset-removed-node]
  never: [still catching up]
# A replica that has passed that segment is only behind.
- run: check stranded-replica.tar.gz
  edit: [{files: sql-partition_state.json, replace: '"applied_log_lsn": ?16\b', with: '"applied_log_lsn":77'}]
  exit: [1]
  json:
    'captures.0.findings.#(rule=="replica-not-ready")': null

# The first segments are on N1 alone. While it was down, new replicas stayed at LSN 0.
- run: check grown-from-one-node/n1-down.tar.gz
  exit: [0]
  json:
    'captures.0.findings.#(rule=="replica-not-ready").caused_by.#(%"node-dead@*")#|#': 1

# A second worker joined a node with local logs, and led partition 2 on an empty log. A counter that
# stood at 2 answered 1. The switch to replicated logs then cut off the log of N1.
- run: check local-log-moved.tar.gz
  exit: [1]
  json:
    captures.0.health.data: at-risk
    'captures.0.plan.#(stage=="repair")#|#.action': [preserve-partition-stores, no-known-repair]
  says: [Partition 2 moved]
# Back on N1, the partition lacked the write that N2 had acknowledged.
- run: check local-log-moved.tar.gz
  edit: [{files: pp_epoch_2.json, replace: '\[\s*2\b', with: '[1'}]
  exit: [1]
  json:
    captures.0.health.data: unknown
# A partition that began on N2 has its whole log there.
- run: check local-log-moved.tar.gz
  edit: [{files: pp_epoch_2.json, replace: '"version": 2', with: '"version": 1'}]
  exit: [1]
  json:
    captures.0.health.data: safe

# The replica started as soon as the tail of its log could be found. That needs the old disk of N2,
# which is in the open segment.
- run: check data-loss-member-blocks-seal.tar.gz
  exit: [1]
  json:
    'captures.0.plan.#(action=="no-known-repair")#.branch': [disk-lost]

# Three copies on three nodes, seconds after N3 was killed and removed (Restate 1.8.1). Partition 1 had
# just applied a record, but no partition responded.
- run: check just-lost-write-quorum.tar.gz
  exit: [1]
  says: [at most 1 of 4 available]

# The switch to replicated logs cut off the longer log, so the HTML report must not advise it either.
- run: check --format html local-log-moved.tar.gz
  exit: [1]
  says: [Do not switch]
  never: ['config set', 'need the switch']

# This export was written by hand, as if it had been taken on a machine that is not a node. There, a
# command without an address sealed the log of an unrelated server on localhost.
- run: check --steps open-segment-with-unknown-member
  exit: [1]
  says: ['(?s)export RESTATECTL_ADDRESS=http://pay-0:5122,http://pay-1:5122,http://pay-2:5122\n.*logs reconfigure',
         '--single-address http://pay-0:5122']
  never: ['--address http']

# No node is drained or restarted while the cluster has damage that its removal does not repair.
- run: removable N2 local-log-moved.tar.gz
  exit: [1]
  json:
    'nodes.0.steps.#.action': [preserve-partition-stores, recheck-removable, no-known-repair]
- run: removable N1 ../params-not-json
  exit: [3]
  json:
    'nodes.0.steps.#.action': [save-cached-metadata, repair-stored-document]
- run: removable N1 ../absent-members/single-copy.tar.gz
  exit: [1]
  json:
    nodes.0.steps.0.action: start-removed-node
  never: [draining, read-only]

# A second worker joined a node with local logs. Edited: the epoch metadata of partition 2 is empty.
# That document might forbid the other steps, so it is fetched first.
- run: check local-log-moved.tar.gz
  edit: [{files: pp_epoch_2.json, replace: '(?s).+', with: ''}]
  exit: [3]
  json:
    captures.0.plan.0.action: repeat-request
