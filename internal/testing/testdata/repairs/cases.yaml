# N3 runs as N4 under another name. No finding may advise starting, killing or replacing N3.
- run: check renamed-node-1.tar.gz
  exit: [1]
  json:
    'captures.0.plan.#(stage=="repair")#|#.action': [identify-server, start-at-free-address, restore-node-name, check-again, remove-replaced-node]
    'captures.0.plan.#(stage=="repair")#|#.branch': [disk-kept, disk-kept, disk-kept, disk-lost]
    'captures.0.findings.#(rule=="node-dead").steps': [1, 2, 3, 4, 5]

# N4 was disabled while segments need it. Making it readable comes before the trim.
- run: check plan-without-first-step-1.tar.gz
  exit: [1]
  json:
    'captures.0.plan.#(stage=="repair")#|#.action':
      - enable-log-server-reads
      - trim-logs
      - check-again
    'captures.0.plan.#(stage=="repair")#|#(branch=="disk-kept")#.args.nodes': [[N4]]

# The snapshots are newer than the logs. Restarting one worker at a time lost acknowledged writes.
- run: check abandon-mixes-histories.tar.gz
  exit: [1]
  json:
    captures.0.plan.0.action: abandon-snapshots
    'captures.0.plan.#(stage=="repair")#|#(do%"*Stop all workers*").id': 1

# After the restarts for a new, empty repository, the nodes no longer know that it has no snapshot.
- run: check snapshot-step-dropped.tar.gz
  exit: [0]
  json:
    captures.0.plan.0.command: 'restatectl snapshots create 0-3 --request-timeout 3600000'

# Each worker has its own destination. A trim left three partitions that could not be rebuilt.
- run: check trim-before-shared-destination.tar.gz
  exit: [1]
  json:
    'captures.0.plan.#(stage=="repair")#|#.action': [move-log-writes, configure-snapshots, trim-logs]
    'captures.0.findings.#(rule=="no-snapshot-repository").steps': [1, 2, 3]
  says: ['Do not stop or restart any node before there is a new segment in log 3: without the sequencer on N1']
- run: removable N3 trim-before-shared-destination.tar.gz
  exit: [1]
  json:
    'nodes.0.steps.#.action': [move-log-writes, configure-snapshots, trim-logs, recheck-removable]

# The first segments have the replication 3 on N1, N2 and the removed N3. Every trim failed.
- run: check trim-needs-write-quorum-before.tar.gz
  exit: [1]
  json:
    'captures.0.plan.#(branch=="disk-kept")#.action': [start-removed-node]
    captures.0.plan.3.action: start-stand-in
    captures.0.plan.0.args.nodes: [N3]
- run: check trim-needs-write-quorum.tar.gz
  exit: [0]
  json:
    'captures.0.findings.#(rule=="log-trim-blocked").steps.0': 1
    captures.0.plan.3.action: start-stand-in
    'captures.0.findings.#(why%"*next trim removes*")': null
- run: removable N3 trim-needs-write-quorum.tar.gz
  exit: [1]
  json:
    nodes.0.verdict: 'already removed too early'

# The open segment of log 3 has the replication 3 on N1, N2 and its removed sequencer N4.
# `logs reconfigure` could not find its tail.
- run: check sequencer-removed-from-write-quorum.tar.gz
  exit: [1]
  json:
    'captures.0.plan.#(stage=="repair")#.action|@reverse|0': read-guide

# The previous step has allowed N3 to start with an empty disk. The next report must not forbid
# that.
- run: check empty-disk-allowed.tar.gz
  exit: [1]
  json:
    'captures.0.plan.#(branch=="disk-lost").action': start-empty

# One worker is left for the partition replication {zone: 2}, so waiting alone never ended.
- run: check removed-worker-never-leaves.tar.gz
  exit: [1]
  json:
    'captures.0.plan.#(stage=="repair")#|#.action': [add-worker, await-partitions-moved, trim-logs]
    'captures.0.findings.#(rule=="absent-node-referenced").steps': [1, 2, 3]
- run: removable N2 removed-worker-never-leaves.tar.gz
  exit: [1]
  json:
    'nodes.0.steps.#.action': [add-worker, await-partitions-moved, trim-logs]

# The only node has local logs. When a node was added before the trim, its replicas never caught up.
- run: removable N1 local-logs.tar.gz
  exit: [1]
  json:
    nodes.0.steps.0.action: replicate-logs
    'nodes.0.steps.#(action%"*trim*")#.id': [2]
    nodes.0.steps.2.action: add-node
  says: ['(?s)each log has moved.*--trim-log']

# The new node N4 is still starting. The next capture had a plan that ended well.
- run: removable N3 gone-member-and-starting-node.tar.gz
  exit: [1]
  json:
    'nodes.0.steps.#(action=="no-known-repair")': null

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

# The upgrade follows only if a new capture shows that the repair has worked.
- run: upgrade --to 1.8 upgrade-step-order.tar.gz
  exit: [1]
  json:
    'plan.#(do%"*rerun restate-lint upgrade*").action': capture-again

# N4 was erased from the nodes configuration. The capture shows that this document is current.
- run: removable --survey unknown-node-in-full-capture.tar.gz
  exit: [1]
  json:
    'nodes.#(node=="N4").verdict': 'already removed too early'
- run: check unknown-node-in-full-capture.tar.gz
  exit: [1]
  json:
    'captures.0.plan.#(stage=="repair")#|#.action': [trim-logs]

# All four logs are long, and the disks stay full after a trim until they are compacted.
- run: check four-long-chains.tar.gz
  exit: [0]
  json:
    'captures.0.plan.#(stage=="later")#|#(action=="trim-logs").args.logs': [0, 1, 2, 3]
    'captures.0.plan.#(stage=="later")#|@reverse.0.action': compact-storage

# The worker N4 returned under its removed id, as N4:1 again. One restart ended the outage.
- run: check returned-id-same-generation.tar.gz
  exit: [1]
  json:
    'captures.0.plan.#(stage=="repair")#|#.action': [renew-generation, check-again]
    captures.0.plan.0.args.nodes: [N4]

# The same for a stand-in. Its address and the network were fine.
- run: check stand-in-blamed-on-network.tar.gz
  exit: [3]
  json:
    'captures.0.plan.#(stage=="repair")#|#.action': [renew-generation]

# The open segments have one copy on N2 and N3, which lost its data. `logs reconfigure` failed, and
# stopped a working partition.
- run: check reconfigure-cannot-seal.tar.gz
  exit: [1]
  json:
    'captures.0.plan.#(stage=="repair")#|#.action': [restore-old-disk, check-again, no-known-repair]
  says: ['Do not start N3 with an empty disk']

# A worker took the id of a log server. With the role, the two documents showed no problem.
- run: check role-before-trim.tar.gz
  exit: [1]
  json:
    'captures.0.plan.#(stage=="repair")#|#.action': [recapture-nodes, move-log-writes, trim-logs, add-log-server-role]
    captures.0.plan.1.checks: [nodes-up, members-up]

# Two of three members were removed. The two documents do not show which repair is safe.
- run: check stand-in-stays-dead.tar.gz
  exit: [1]
  json:
    'captures.0.plan.#(stage=="repair")#|#.action': [start-removed-node, check-again, check-full-capture]

# N1 is a stand-in. Exporting the nodes configuration again changed nothing.
- run: check export-again-forever.tar.gz
  exit: [1]
  json:
    'captures.0.plan.#(stage=="repair")#|#.action': [recapture-nodes]
    captures.0.plan.0.command: 'restate-lint check NEW-CAPTURE'

# Replication 1. Trims did not end the outage, and starting N1 from its disk did.
- run: check --steps old-disk-not-offered.tar.gz
  exit: [1]
  json:
    'captures.0.plan.#(stage=="repair")#|#.action': [start-removed-node, check-again, check-full-capture]
    captures.0.plan.0.branch: disk-kept
  says: ['disk of N1', 'force-node-id = 1']

# The destination was null on all workers, and thus the same.
- run: check --steps no-destination-passes-check.tar.gz
  exit: [1]
  json:
    'captures.0.plan.#(stage=="repair")#|#.action': [trim-logs]
  says: ['not null', 'any old disk of N3']

# Two of three voters were restarted without their role. Waiting did not help.
- run: check outage-role-dropped.tar.gz
  exit: [1]
  json:
    'captures.0.plan.#(stage=="repair")#|#.action': [restore-metadata-role, check-again]

# Only every fourth of 128 generated logs has the removed N4.
- run: check --steps reconfigure-healthy-logs.tar.gz
  exit: [1]
  json:
    'captures.0.plan.#(stage=="repair")#|#.action': [move-log-writes, trim-logs]
  says: ['--log-id 120 --log-id 124', 'create 0 4 8 ']
  never: ['(--log-id|create) \d+-']

# N5 runs on the volume of the removed N3, and exits at each start. An empty volume worked.
- run: check retained-volume.tar.gz
  exit: [0]
  json:
    captures.0.plan.1.action: replace-retained-volume
- run: removable N2 drained-node.tar.gz
  exit: [0]
  says: ['delete its volume']

# No node is drained or restarted while the cluster has damage that its removal does not repair.
- run: removable N2 ../nodesets/local-log-moved.tar.gz
  exit: [1]
  json:
    'nodes.0.steps.#.action': [preserve-partition-stores, recheck-removable, no-known-repair]
- run: removable N1 ../params-not-json
  exit: [3]
  json:
    'nodes.0.steps.#.action': [save-cached-metadata, repair-stored-document]
- run: removable N1 old-disk-not-offered.tar.gz
  exit: [1]
  json:
    nodes.0.steps.0.action: start-removed-node
  never: [draining, read-only]

# A worker has the id of a removed log server, whose disk may still be needed.
- run: check role-before-trim.tar.gz
  exit: [1]
  says: [any old disk of N3]
# With one copy of each record, the two documents do not show whether a trim can succeed.
- run: check role-before-trim.tar.gz
  edit: [{files: bifrost_config.json, replace: 'node\\":2', with: 'node\":1'}]
  exit: [1]
  says: [Check a full capture, any old disk of N3]
  never: [--trim-log]

# The only member of the first segment of log 0 has lost its disk. An export does not show whether it may be dropped.
- run: check ../exports/storage-dataloss-1.7.12/3-data-loss-state
  edit: [{files: bifrost_config.json, replace: '(loglet_id\\":0,[^}]*node\\":)2([^[]*)\[[\d,]+\]', with: '${1}1${2}[3]'}]
  exit: [1]
  says: ['Check a full capture', 'any old disk of N3']
  never: ['if-the-trim-is-stuck', 'storage-state provisioning']

# The missing document might forbid the other steps, so it is fetched first.
- run: check ../nodesets/local-log-moved.tar.gz
  edit: [{files: pp_epoch_2.json, replace: '(?s).+', with: ''}]
  exit: [3]
  json:
    captures.0.plan.0.action: repeat-request

# N4 was removed with its disk kept, and N3 lost its disk. An empty start of N3 lost 23 acknowledged
# writes. On a twin cluster, starting N4 first lost none.
- run: check empty-start-before-old-disk.tar.gz
  exit: [1]
  json:
    'captures.0.plan.#(action=="preserve-cluster").args.nodes': [N3, N4]
- run: removable N3 empty-start-before-old-disk.tar.gz
  exit: [1]
  json:
    nodes.0.steps.0.action: preserve-cluster

# `nodes list --extra` showed the returning N2 as Alive while its peers refused it.
- run: check alive-is-the-nodes-own-word.tar.gz
  exit: [1]
  json:
    'captures.0.plan.#(verification%"A new capture shows that all peers accept N2*")#.action':
      [start-removed-node, start-stand-in]
  never: [list --extra]

# N4 returned with an empty volume. It has no row for log 1, of which 44 records had one copy left.
- run: check emptied-server-one-log-left-out.tar.gz
  exit: [1]
  json:
    captures.0.plan.0.command: env -u RESTATECTL_ADDRESS restatectl snapshots create --trim-log --request-timeout 3600000 --single-address http://127.0.0.1:21010/

# Three nodes were reduced to one. The lower replication ended the outage within 5 s, but it
# seals log 2 without two of its members, whose disks may exist.
- run: check gives-up-before-its-own-repair.tar.gz
  exit: [1]
  json:
    'captures.0.plan.#(stage=="repair")#.action|@reverse|0': read-guide
  never: [NO FULL REPAIR]

# N5 exits on the volume of the removed N3, and the capture has no server log. An empty volume worked.
- run: check never-started-node-must-keep-data.tar.gz
  exit: [1]
  never: ['last copy']
  json:
    'captures.0.plan.#(stage=="repair")#|#.action': [identify-volume, keep-stopped, remove-metadata-member, replace-retained-volume, join-metadata-store, trim-logs]

# N2 was starting, and came up once the metadata store had a quorum.
- run: check stand-in-for-a-starting-node.tar.gz
  exit: [1]
  json:
    'captures.0.plan.#(stage=="repair")#.action|@reverse|0': read-guide

# Two of five nodes were removed. One trim cleared every nodeset, although one had no write quorum.
- run: check trim-works-without-stand-in.tar.gz
  exit: [1]
  json:
    'captures.0.plan.#(branch=="disk-lost").action': trim-logs
  says: ['skip the stand-in']

# The remaining disks have the only copies of what is left.
- run: check no-repair-keeps-no-disks.tar.gz
  exit: [1]
  says: ['Meanwhile: Keep all disks and snapshots']
  json:
    'captures.0.plan.#(action=="preserve-cluster").action': preserve-cluster

# Only the oldest of 40 segments references N4, and `logs describe` lists the last 25.
- run: check --steps trim-check-passes-untrimmed.tar.gz
  exit: [1]
  says: [until nodeset-\w+-node is gone]
  never: [logs describe]

# Without a destination, the trim printed four errors and exited with 0.
- run: check --steps trim-step-lost-its-checks.tar.gz
  exit: [1]
  says: ['(?s)Check that .* If not, .* restatectl sql [^\n]*destination.* --trim-log .*Snapshot created.* exits with 0']

# The nodes configuration is that of another cluster.
- run: check trim-works-without-stand-in.tar.gz
  edit: [{files: nodes_config.json, replace: '127.0.0.1', with: '127.0.0.2'}]
  exit: [1, 3]
  json:
    captures.0.plan.0.action: capture-separately

# N4 lacks the log-server role, and some requests failed. Without a drain, its partitions never moved.
- run: removable N4 wait-without-drain.tar.gz
  exit: [1, 3]
  json:
    nodes.0.steps.2.action: drain-worker
    nodes.0.steps.3.action: await-partitions-moved
