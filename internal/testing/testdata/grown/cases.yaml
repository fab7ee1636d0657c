# Unless a comment says otherwise, these clusters ran Restate 1.8.1, and began as one node. The first segment of each
# log therefore has its only copy on N1.

# N1 is down, and there is a repository without a snapshot. One kill -9 of N2 then ended two partitions permanently.
# A node that joined before the snapshot never caught up.
- run: check --steps last-copy-is-in-memory/capture.tar.gz
  exit: [0, 1]
  json:
    'captures.0.plan.#(stage=="repair")#.action': [start-nodes, snapshot-replicas, replace-lost-node]
- run: check --steps last-copy-is-in-memory/capture.tar.gz
  exit: [0, 1]
  says: ['(?i)Start N1 with its existing']
  never: ['Run: restatectl nodes remove']
- run: whatif --without N2 last-copy-is-in-memory/capture.tar.gz
  exit: [1]
  says: ['\ANO']

# N1 lost its disk, and was removed by force. The snapshot, the trim and the drop kept all 468 writes.
- run: check --steps only-member-removed/capture.tar.gz
  exit: [1]
  says: ['nodeset-removed-node', '(?s)still exists.*snapshots create.*if-the-trim-is-stuck']
  never: ['(?i)no (tested )?repair is known']

# N1 has lost its disk, and N4 has joined. Its replicas never caught up until the segments were dropped.
- run: removable N1 only-member-lost-and-replaced/no-snapshot.tar.gz
  exit: [1]
  says: ['if-the-trim-is-stuck']
  never: ['(?i)no (tested )?repair is known', '(?s)Wait until all replicas.*if-the-trim-is-stuck']
- run: removable N1 only-member-lost-and-replaced/no-snapshot.tar.gz
  exit: [1]
  says: ['\ANO', '(?i)old disk of N1 still exists']
  never: ['Run: restatectl nodes remove']
- run: removable N1 only-member-lost-and-replaced/snapshot.tar.gz
  exit: [1]
  says: ['if-the-trim-is-stuck']
  never: ['(?i)no (tested )?repair is known', '(?s)Wait until all replicas.*if-the-trim-is-stuck']
- run: removable N1 only-member-lost-and-replaced/snapshot.tar.gz
  exit: [1]
  says: ['\ANO', '(?i)old disk of N1 still exists']
  never: ['Run: restatectl nodes remove']

# N1 restarted with an empty disk. A snapshot, new segments, the drop and then the empty start kept all writes.
- run: check --steps only-member-lost-data/capture.tar.gz
  exit: [1]
  says: ['if-the-trim-is-stuck|drop-segments|--trim-log']
  never: ['(?i)no (tested )?repair is known']
- run: check --steps only-member-lost-data/capture.tar.gz
  exit: [1]
  says: ['(?s)old disk of N1 still exists.*snapshots create.*logs reconfigure.*if-the-trim-is-stuck.*storage-state provisioning']

# N1 runs on an empty disk. Once the other nodes had restarted, no trim deleted its segments, but the drop did.
- run: check --steps only-member-runs-empty/capture.tar.gz
  exit: [1]
  says: ['if-the-trim-is-stuck|drop-segments|--trim-log']
  never: ['(?i)no (tested )?repair is known', '\bof none\b']
- run: check only-member-runs-empty/capture.tar.gz
  exit: [1]
  says: ['log-server-data-loss']

# Restate 1.7.12. The first trim after the restarts deleted nothing, but its snapshots ended the finding.
- run: check trim-that-left-the-only-copies/export.tar.gz
  exit: [0]
  says: ['only copy on N1']
- run: check trim-that-left-the-only-copies/capture.tar.gz
  exit: [0]
  never: ['DATA AT RISK']
- run: check --steps trim-that-left-the-only-copies/before.tar.gz
  exit: [0]
  says: ['only copy on N1', '--trim-log']
  never: ['if-the-trim-is-stuck']

# N1 lost its disk, and N2 then crashed. Only that disk could have brought partitions 1 and 3 back.
- run: check --steps last-copy-has-crashed/capture.tar.gz
  exit: [1]
  says: ['(?i)Start N1 with its existing']
  never: ['if-the-trim-is-stuck|drop-segments|storage-state disabled']
- run: removable N1 last-copy-has-crashed/capture.tar.gz
  exit: [1]
  says: ['(?i)Start N1 with its existing']
  never: ['if-the-trim-is-stuck|drop-segments|storage-state disabled']

# The first segments were trimmed before N1 lost its disk, and a plain trim repaired the cluster.
- run: removable N1 trimmed-before-the-loss/capture.tar.gz
  exit: [1]
  says: ['--trim-log']
  never: ['if-the-trim-is-stuck|drop-segments', '(?i)no (tested )?repair is known']

# N2 was the first log server, and is down. After a kill -9 of the workers N3 and N4, no partition served until N2
# returned. A clean stop of one worker was harmless.
- run: check workers-run-on-memory/down.tar.gz
  exit: [0, 1]
  says: ['(?s)After a crash.* without the disk of N2']
  json:
    'captures.0.health.conditions.#(kind=="cannot-replay").nodes': [N2]
    'captures.0.health.data': safe
- run: check --steps workers-run-on-memory/down.tar.gz
  exit: [0, 1]
  json:
    'captures.0.plan.#(stage=="repair")#.action': [start-nodes, snapshot-replicas, replace-lost-node]
- run: check --steps workers-run-on-memory/down.tar.gz
  exit: [0, 1]
  says: ['(?i)Start N2 with its existing']
  never: ['Run: restatectl nodes remove']
- run: check workers-run-on-memory/n3-restarted.tar.gz
  exit: [0, 1]
  says: ['(?s)After a crash.* without the disk of N2']
  json:
    'captures.0.health.conditions.#(kind=="cannot-replay").nodes': [N2]
    'captures.0.health.data': safe
- run: check --steps workers-run-on-memory/n3-restarted.tar.gz
  exit: [0, 1]
  json:
    'captures.0.plan.#(stage=="repair")#.action': [start-nodes, snapshot-replicas, replace-lost-node]
- run: check --steps workers-run-on-memory/n3-restarted.tar.gz
  exit: [0, 1]
  says: ['(?i)Start N2 with its existing']
  never: ['Run: restatectl nodes remove']
- run: whatif --without N3 workers-run-on-memory/down.tar.gz
  exit: [0]
  says: ['\AYES']
- run: whatif --without N4 workers-run-on-memory/n3-restarted.tar.gz
  exit: [1]
  says: ['\ANO']

# N1 is down, and there is no repository. After the flush, all 279 writes survived a kill -9 of N2 and N3.
- run: check on-memory-without-a-repository/down.tar.gz
  exit: [0, 1]
  says: ['(?s)After a crash.* without the disk of N1']
  json:
    'captures.0.health.conditions.#(kind=="cannot-replay").nodes': [N1]
    'captures.0.health.data': safe
- run: check --steps on-memory-without-a-repository/down.tar.gz
  exit: [0, 1]
  json:
    'captures.0.plan.#(stage=="repair")#.action': [start-nodes, flush-replicas, replace-lost-node]
- run: check --steps on-memory-without-a-repository/down.tar.gz
  exit: [0, 1]
  says: ['(?i)Start N1 with its existing']
  never: ['Run: restatectl nodes remove']
- run: check on-memory-without-a-repository/after.tar.gz
  exit: [0]
  never: ['DATA AT RISK', 'OUTAGE', '(?i)crash|memory|flush']
  json:
    'captures.0.health.conditions.#(kind%"cannot-*")': null
    'captures.0.plan.#(action%"*-replicas")': null

# Two of four log servers are down. After a snapshot and a kill -9 of both workers, no partition served.
- run: check serving-logs-cannot-be-sealed/down.tar.gz
  exit: [0, 1]
  says: ['cannot be sealed']
  json:
    'captures.0.health.conditions.#(kind=="cannot-seal").nodes': [N3, N4]
    'captures.0.plan.0.action': start-nodes
- run: whatif --without N2 serving-logs-cannot-be-sealed/down.tar.gz
  exit: [1]
  says: ['\ANO']
- run: check --steps serving-logs-cannot-be-sealed/down.tar.gz
  exit: [0, 1]
  says: ['(?i)Start N3 (and|or) N4']
  never: ['Run: restatectl logs reconfigure']

# N1 is down. In both clusters, all partitions served with all writes after a kill -9 of N2 and N3.
- run: check first-node-down-with-other-copies/born-with-two-copies.tar.gz
  exit: [0]
  never: ['DATA AT RISK', 'OUTAGE', '(?i)crash|memory|flush']
  json:
    'captures.0.health.conditions.#(kind%"cannot-*")': null
    'captures.0.plan.#(action%"*-replicas")': null
- run: check first-node-down-with-other-copies/born-with-two-copies.tar.gz
  exit: [0]
  json:
    'captures.0.health.data': safe
    'captures.0.health.conditions.#(kind%"cannot-*")': null
- run: check first-node-down-with-other-copies/grown-with-a-snapshot.tar.gz
  exit: [0]
  never: ['DATA AT RISK', 'OUTAGE', '(?i)crash|memory|flush']
  json:
    'captures.0.health.conditions.#(kind%"cannot-*")': null
    'captures.0.plan.#(action%"*-replicas")': null
- run: check first-node-down-with-other-copies/grown-with-a-snapshot.tar.gz
  exit: [0]
  json:
    'captures.0.health.data': safe
    'captures.0.health.conditions.#(kind%"cannot-*")': null

# Restate 1.7.12. While N1 was stopped for the upgrade, a kill -9 of N2 and N3 stopped three partitions. All writes
# returned with N1.
- run: upgrade --to 1.8.1 --uses no-delayed-calls upgrade-with-single-copies/before.tar.gz
  exit: [0]
  says: ['(?i)(only|single|one) cop(y|ies)|segment-replication-outdated']
- run: upgrade --to 1.8.1 --uses no-delayed-calls upgrade-with-single-copies/before.tar.gz
  exit: [0]
  says: ['\AGO']
- run: whatif --without N1 upgrade-with-single-copies/before.tar.gz
  exit: [0]
  says: ['\AYES']
- run: check upgrade-with-single-copies/n1-stopped.tar.gz
  exit: [0]
  never: ['DATA AT RISK', 'OUTAGE']

# N2 joined a single node with a wrong port in its advertised address. Only listening at that port brought the quorum
# back, and a restart of N1 ended all service. With a copy of the address of N1 (Restate 1.7.12), no repair was found.
- run: check --steps new-voter-has-a-wrong-address/capture.tar.gz
  exit: [1]
  says: ['(?i)no quorum', '127\.0\.0\.12:5123']
- run: whatif --without N1 new-voter-has-a-wrong-address/capture.tar.gz
  exit: [1]
  says: ['\bNO\b']
- run: check --steps new-voter-has-a-wrong-address/copied-address.tar.gz
  exit: [1]
  says: ['(?i)same address']
  never: ['at an address that no other node uses']
- run: check --steps new-voter-has-a-wrong-address/ordinary-dead-node.tar.gz
  exit: [0, 1]
  says: ['Start N3']
  never: ['(?i)first start|cannot be registered|never (finished|joined)']

# N3 lists only the metadata servers N1 and N2, and N1 is stopped. After N2 had stopped too, N3 could not rejoin.
- run: removable N2 listed-metadata-server-is-stopped/one-stopped.tar.gz
  exit: [0, 1, 3]
  says: ['(?s)N3.{0,100}metadata-client\.addresses|metadata-client\.addresses.{0,60}N3']
- run: removable N1 listed-metadata-server-is-stopped/one-stopped.tar.gz
  exit: [0]
- run: removable N1 listed-metadata-server-is-stopped/both.tar.gz
  exit: [0]
- run: removable N1 N2 listed-metadata-server-is-stopped/both.tar.gz
  exit: [1]
  says: ['metadata-client\.addresses']

# Restate 1.7.12. All partitions have snapshots, which no replica reports since a restart.
- run: removable n4 snapshots-unreported-after-restart/capture.tar.gz
  exit: [1]
  never: ['they hold the only copies']
- run: removable n4 snapshots-unreported-after-restart/capture.tar.gz
  exit: [1]
  says: ['snapshots create 0-3', '(?i)keep the nodes']

# The same clusters, with what their reports must name.
- run: check --steps trim-that-left-the-only-copies/before.tar.gz
  exit: [0]
  says: ['lists only the last segment']
- run: upgrade --to 1.8.1 --uses no-delayed-calls upgrade-with-single-copies/before.tar.gz
  exit: [0]
  says: ['N1 has the only copy', 'keep its disk', 'Create snapshots first']
- run: check new-voter-has-a-wrong-address/capture.tar.gz
  exit: [1]
  says: ['Do not restart a node that responds']
  json:
    'captures.0.health.conditions.#(kind=="voter-unreached").name': http://127.0.0.12:5123/
    'captures.0.plan.0.action': listen-at-registered-address
- run: check new-voter-has-a-wrong-address/copied-address.tar.gz
  exit: [1]
  says: ['Do not restart N1']
  json:
    'captures.0.plan.0.action': no-known-repair

# The snapshot precedes both branches, and no new node is recommended before it.
- run: removable N1 last-copy-is-in-memory/capture.tar.gz
  exit: [1]
  says: ['(?s)snapshots create.*EITHER']
  never: ['Consider adding a node']

# Edited: the new voter has an unexpanded placeholder in its address, or the first node needs a restart for its address.
- run: check new-voter-has-a-wrong-address/capture.tar.gz
  edit: [{files: '*.json', replace: '127\.0\.0\.12:5123', with: '$${POD_NAME}:5122'}]
  exit: [1]
  says: ['Do not restart N1']
  json:
    'captures.0.plan.0.action': no-known-repair
- run: check new-voter-has-a-wrong-address/capture.tar.gz
  edit: [{files: '*.json', replace: '127\.0\.0\.12:5123', with: '10.0.0.2:5122'}]
  exit: [1]
  json:
    'captures.0.plan.#(action=="restart-with-change")': null

# The cluster grew from N1, has no snapshot repository, and then lost the disk of N1. In removed.tar.gz
# (1.7.12), N1 was removed by force. In wiped.tar.gz (1.8.1), it came back empty, and exited. One power cut
# of N2 then lost 131 of 291 and 97 of 193 acknowledged writes. After a flush, power cuts lost none.
- run: check --steps first-disk-lost/removed.tar.gz
  exit: [1]
  json:
    'captures.0.plan.0.action': flush-replicas
    'captures.0.plan.0.branch': null
  says: ['(?s)storage compact --database partition-store.*worker\.snapshots\.destination']
  never: ['needless']
- run: check --steps first-disk-lost/wiped.tar.gz
  exit: [1]
  json:
    'captures.0.plan.0.action': flush-replicas
    'captures.0.plan.0.branch': null
  says: ['(?s)storage compact --database partition-store.*worker\.snapshots\.destination', 'without the disk of N1']
  never: ['needless']
# N1 was removed after the stores had been flushed.
- run: check --steps first-disk-lost/flushed.tar.gz
  exit: [1]
  says: ['snapshots create']
  never: ['storage compact --database']
# This cluster had three nodes from the beginning, so each record still has a copy.
- run: check --steps first-disk-lost/born-with-three.tar.gz
  exit: [1]
  says: ['snapshots create']
  never: ['storage compact --database']

# N1 of a grown cluster without a repository is in the state data-loss, and a worker has crashed since.
# Two partitions have stopped. The other two serve from memory, and would not survive another crash.
- run: check --steps first-disk-lost-and-worker-crashed/capture.tar.gz
  exit: [1]
  says: ['(?s)storage compact --database partition-store.*EITHER,']
# A grown cluster that lost N1 after a flush.
- run: check --steps first-disk-lost-and-worker-crashed/flushed.tar.gz
  exit: [1]
  says: ['snapshots create']
  never: ['storage compact --database']

# Restate 1.7.12, grown from one node, without a repository. N1 has lost its disk, and N4 has joined. The replicas on N4 wait
# for records that only N1 had, so each partition has one active replica. A restart of N2 or N3 stops its partitions for some
# seconds, and loses nothing. moved.tar.gz was taken after the logs had got new segments.
- run: removable N1 lost-disk-without-repository/joined.tar.gz
  exit: [1]
  says: ['(?i)downtime|unavailable|interrupt']
  never: ['only if it says YES\.']
- run: removable N1 lost-disk-without-repository/moved.tar.gz
  exit: [1]
  says: ['(?i)downtime|unavailable|interrupt']
  never: ['only if it says YES\.']
- run: whatif --without N2 lost-disk-without-repository/moved.tar.gz
  exit: [1]
  never: ['\AYES']
- run: removable N1 lost-disk-without-repository/joined.tar.gz
  exit: [1]
  says: ['While N2 restarts, partitions 1 and 3 are unavailable\. While N3 restarts, partitions 0 and 2 are unavailable\.']
  never: ['While N4 restarts']

# Restate 1.8.1, grown from one node. N1 is down. A snapshot destination was added to the files of the running workers, so the
# snapshot failed with "not configured". After a flush, all 283 writes survived a kill of both workers.
- run: check --steps destination-only-in-files/capture.tar.gz
  exit: [0]
  says: ['(?is)(?:storage compact|HUP).*Replace a node that cannot come back']
- run: check --steps destination-only-in-files/capture.tar.gz
  exit: [0]
  says: ['(?is)(?:crash|\bkill|memory|flush|power).*Replace a node that cannot come back', '(?i)Start N1 with its existing']

# The replication must wait for the snapshots if the only member has lost its records, but not if it is merely down.
- run: whatif --replication 2 only-member-lost-data/capture.tar.gz
  exit: [1]
  says: [snapshots create]
  never: [config set]
- run: whatif --replication 2 last-copy-is-in-memory/capture.tar.gz
  exit: [0]
  says: ['(?s)precaution.*snapshots create']

# Restate 1.7.12, grown from one node. The bucket refuses all requests, and N1 is down, so three replacement replicas stay in
# "starting". after-the-step.tar.gz follows a failed snapshot of partition 2, which flushed its leader. A kill of both workers
# then stopped partitions 0, 1 and 3 until N1 was back.
- run: check --steps replicas-cannot-start/down.tar.gz
  exit: [0]
  says: ['(?is)(?:snapshots create (?:0-3|--)|storage compact).*Replace a node that cannot come back']
- run: check --steps replicas-cannot-start/after-the-step.tar.gz
  exit: [0]
  says: ['(?is)(?:snapshots create|storage compact).*Replace a node that cannot come back']
- run: check --steps replicas-cannot-start/down.tar.gz
  exit: [0]
  says: ['(?i)Start N1 with its existing']
  never: ['OUTAGE', 'DATA AT RISK']
- run: check replicas-cannot-start/after-the-step.tar.gz
  exit: [0]
  json:
    'captures.0.health.conditions.#(kind=="cannot-replay").partitions': [0, 1, 3]

# Restate 1.8.1, without a repository. The host of N1 was lost, N4 joined, and N2 has just restarted. The replicas on N4
# are at LSN 0, and wait for a segment that only N1 has. Neither less traffic nor more resources would have helped.
- run: whatif --without N3 new-replicas-behind-a-lost-segment.tar.gz
  exit: [1]
  says: [records that only an unresponsive node has]
  never: [less traffic]
- run: whatif --without N2 new-replicas-behind-a-lost-segment.tar.gz
  exit: [1]
  never: [less traffic]
