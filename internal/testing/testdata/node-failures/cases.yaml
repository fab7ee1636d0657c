# Syncs of the log store of n2 do not return, or take 5 s. Every write needs both other log servers.
- run: whatif --without n1 slow-log-disk/stalled.tar.gz
  exit: [1]
  json:
    answer: 'no'
    obstacle: predicted-outage

- run: whatif --without n3 slow-log-disk/slow.tar.gz
  exit: [1]
  json:
    answer: 'no'
    obstacle: predicted-outage

- run: whatif --without n2 slow-log-disk/stalled.tar.gz
  exit: [0]
  json:
    answer: 'yes'

- run: check slow-log-disk/stalled.tar.gz
  exit: [0]
  says: ['warning .*\bN3\b']
  never: ['(?i)tolerates the loss of any', '(?i)free disk space|filled up', 'node-network-partition']

- run: upgrade --to 1.8.1 slow-log-disk/slow.tar.gz
  exit: [1]
  never: ['\AGO']

# restatectl lists the frozen leader of partition 3 as active.
- run: check frozen-leader.tar.gz
  exit: [1]
  says: ['(?i)restart']
  never: ['shows a leader for each partition\.']

# Syncs of the log store of n2 do not return. Edited: the second query for the tails, which would
# have shown the stall, failed.
- run: whatif --without n1 slow-log-disk/stalled.tar.gz
  edit:
    - {files: capture.json, replace: '(2 AS sample.*syncing_node.*"exit": )0', with: '${1}1'}
  exit: [3]
  json:
    obstacle: lost-evidence

# N3 of an idle cluster was restarted on its disk. It lacks three segments, which N1 and N2 hold.
- run: check --require-fault-tolerance idle-restart/capture.tar.gz
  exit: [0]
  json: {captures.0.health.data: safe}
  never: [--trim-log]

# If N2 lacks the last record of one of them, that record has only one copy.
- run: check --require-fault-tolerance idle-restart/capture.tar.gz
  edit: [{files: sql-loglet_workers.json, replace: '("N2:1","loglet_id":"0_0"[^}]*?"local_tail"):4', with: '$1:3'}]
  exit: [1]
  json: {'captures.0.findings.#(rule=="log-server-data-loss").subject.node': N3}

# N2 had been restarted with its disk 45 s earlier, and missed two short segments.
- run: check restarted-server.tar.gz
  exit: [0]
  json: {captures.0.health.data: safe, captures.0.health.service: available}
  never: ['none of the older records']

# Edited as if the address of the healthy N1 led to a local server, as behind a forwarded port.
- run: check restarted-server.tar.gz
  edit:
    - files: capture.json
      replace: '"asked":'
      with: '"other_clusters": [{"address": "http://127.0.0.10:5122/"}], "asked":'
  exit: [0]
  json:
    captures.0.health.service: available
    'captures.0.health.conditions.#(kind=="other-cluster-answers")#.kind': []

# The stopped N4 is one of four ingresses, and has no other role. The cluster served every write.
- run: upgrade --to 1.8 unneeded-node-down/capture.tar.gz
  exit: [0]
  json: {'findings.#(gate=="unneeded-node-down").class': warning}

# Restate 1.8.1. N4 is a metadata server on standby. A later start with the same configuration
# succeeded.
- run: check refused-by-standby.tar.gz
  exit: [0]
  says: ['Start N4 again, with the same configuration', 'expected Unspecified']
  never: ['cluster-name']

# c (N3) was killed, and d (N4) started at its address with an empty disk. Both are members of the metadata
# store. When b was stopped, the store lost its quorum. The export does not show which of c and d runs.
- run: whatif --without b replaced-at-its-address.txtar/replaced
  exit: [3]
  says: [^UNKNOWN, shares its address]
- run: whatif --without d replaced-at-its-address.txtar/replaced
  exit: [3]
  says: [^UNKNOWN, shares its address]
- run: whatif --without a replaced-at-its-address.txtar/replaced/nodes_config.json replaced-at-its-address.txtar/replaced/bifrost_config.json
  exit: [3]
  says: [^UNKNOWN, shares its address]
- run: whatif --replication 4 replaced-at-its-address.txtar/replaced
  exit: [3]
  says: [^UNKNOWN, shares its address]
- run: whatif --survey replaced-at-its-address.txtar/replaced
  exit: [3]
  says: [Losing 1 node may cause an outage, N2 unknown unknown, shares its address]
  never: [degraded]
- run: whatif --assume-healthy --without b replaced-at-its-address.txtar/before
  exit: [0]
- run: check replaced-at-its-address.txtar/replaced
  exit: [1]
  says: [duplicate-address]
- run: upgrade --to 1.8.1 replaced-at-its-address.txtar/replaced
  exit: [1]
- run: removable c replaced-at-its-address.txtar/replaced
  exit: [1]
  says: [metadata-server remove-node N3, removable N3 NEW-CAPTURE]

# The Raft leader was frozen as the capture began. Two of three log servers responded, with replication 2.
- run: check raft-leader-frozen.tar.gz
  exit: [1]
  says: [N2 is down]
  never: [Too few log servers]
# The Raft leader was killed, which paused the store for 1.4 s.
- run: check raft-leader-killed.tar.gz
  exit: [0]
  says: [N1 is down]
  never: [OUTAGE]

# A node was replaced. In a rolling restart, N3 restarted once, and N2 was stopped. All writes succeeded.
- run: check restart-after-replacement.tar.gz
  exit: [0]
  never: ['node-crash-loop', '(?i)crash.loop']

# Two of three nodes were replaced. The old one, N3, restarted once, 25 s before. All requests succeeded.
- run: check --fail-on warning old-node-beside-new-ones.tar.gz
  exit: [0]
  never: ['node-crash-loop', '(?i)crash.loop']

# The disk of N2 filled up. N2 kept sequencing, and was restarted. Digests showed two copies of each record.
- run: check leader-restarted-after-a-full-disk.tar.gz
  exit: [0]
  json: {'captures.0.findings.#(rule=="log-server-data-loss")': null}
  never: [lost its older, DATA AT RISK]
- run: whatif --without N1 leader-restarted-after-a-full-disk.tar.gz
  exit: [0]
  says: ['(?m)^YES']
# The same capture, as if N3 had restarted since. It may then have gaps, so the cause is open.
- run: check --all leader-restarted-after-a-full-disk.tar.gz
  edit: [{files: sql-loglet_workers.json, replace: '"gen_node_id":"N3:1"', with: '"gen_node_id":"N3:2"'}]
  exit: [1]
  says: ['N2 is running, but lacks log records', full or stalled, restored, lost power]
  never: ['(has|have) lost', lost its]
# The disk of N2 stalled for 20 s, and N2 was killed. Digests showed two copies of each record.
- run: check leader-killed-with-a-stalled-disk.tar.gz
  exit: [0]
  json: {'captures.0.findings.#(rule=="log-server-data-loss")': null}
  never: [lost its older, DATA AT RISK]
# Without fsync, N3 was down for 7 s, and then the sequencer N2 lost power. 75 records have one copy,
# although N1 and N3 both report the full tails.
- run: check power-cut-leaves-one-copy.tar.gz
  exit: [1]
  json: {'captures.0.findings.#(rule=="log-server-data-loss").severity': error}
  says: [DATA AT RISK, N2]
- run: whatif --without N1 power-cut-leaves-one-copy.tar.gz
  exit: [1, 3]
  never: ['(?m)^YES']

# All nodes ran on one machine, and so on one clock. N3 and N4 were only overloaded.
- run: check overloaded-nodes-on-one-clock.tar.gz
  exit: [1]
  says: [clock skew or overload, look for an overload of N3 and N4]

# Restate 1.8.1. No peer reaches N3, and a record of log 0 is on N1 only. Partition 0 did not respond.
- run: check append-waits-beside-unreachable-node.tar.gz
  exit: [1]
  json: {captures.0.health.partitions.unknown: [0], captures.0.health.logs.unknown: [0]}
# The same cluster 45 s later. All partitions responded.
- run: check unreachable-node-while-all-serve.tar.gz
  exit: [3]
  json: {captures.0.health.service: degraded}

# Restate 1.8.1: N2 has an older copy of its disk, and its metadata server panics at every start.
- run: check node-panics-at-every-start.tar.gz
  exit: [0]
  says: ['1\. Fix the error with which N2 exited', 'reports the panic "to_commit 67 is out of range']
  never: ['1\. Start N2']
