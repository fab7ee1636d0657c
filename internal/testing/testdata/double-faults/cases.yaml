# Restate 1.8.1: the metadata is in a bucket that does not respond, and N3 was killed.
- run: check silent-store-with-a-node-down/bucket.tar.gz
  exit: [1]
  says: ['METADATA OUTAGE', 'N3 is down', 'Do not restart any node']
  json:
    'captures.0.health.metadata.state': unavailable
    'captures.0.findings.#(severity=="error")#.rule': [metadata-quorum]

# The same capture, after one from before both faults. N3 is not the cause of the outage.
- run: timeline silent-store-with-a-node-down/store-works.tar.gz silent-store-with-a-node-down/bucket.tar.gz
  exit: [0]
  says: ['OUTAGE[^.]*The metadata store did not respond', 'N3 was down or unreachable as well']

# Restate 1.7.12: N3 was killed, and the syncs of N2's Raft log stall. With N3 there is a quorum.
- run: check silent-store-with-a-node-down/voter.tar.gz
  exit: [1]
  says: ['METADATA OUTAGE', 'N3 is down']
  json:
    'captures.0.health.metadata.state': unavailable
    'captures.0.findings.#(rule=="metadata-quorum").caused_by': [node-dead@node/N3]

# The silent bucket without a dead node.
- run: check silent-store-with-a-node-down/all-up.tar.gz
  exit: [1]
  says: ['OUTAGE', 'metadata-quorum', 'Do not restart any node']

# A dead node, before the bucket stopped.
- run: check silent-store-with-a-node-down/store-works.tar.gz
  exit: [0]
  says: [DEGRADED, node-dead]
  json: {'captures.0.health.metadata.state': available}

# Restate 1.7.12: one node is frozen, and one read of the store failed. The store worked.
- run: check silent-store-with-a-node-down/frozen-node.tar.gz
  exit: [0]
  says: [DEGRADED, node-dead]
  json: {'captures.0.health.metadata.state': no-redundancy}

# Restate 1.8.1, five nodes: the bucket does not respond, and N5 was killed.
- run: check silent-store-with-a-network-fault/process-killed.tar.gz
  exit: [1]
  says: ['METADATA OUTAGE', 'N5 is down', 'Do not restart any node']
  never: ['no metadata quorum']
  json: {'captures.0.health.metadata.state': unavailable}

# As before, and all packets to N5 are dropped.
- run: check silent-store-with-a-network-fault/machine-gone.tar.gz
  exit: [1]
  says: ['METADATA OUTAGE', 'N5 is unresponsive', 'Do not restart any node']
  never: ['no metadata quorum']
  json: {'captures.0.health.metadata.state': unavailable}

# The bucket does not respond. All nodes run, and two of them cannot connect to each other.
- run: check silent-store-with-a-network-fault/link-cut.tar.gz
  exit: [1]
  says: ['METADATA OUTAGE', 'N2 and N3 cannot connect', 'Do not restart any node']
  never: ['no metadata quorum']
  json: {'captures.0.health.metadata.state': unavailable}

# The store works. The capture was taken on a node that reaches neither its peers nor the bucket.
- run: check silent-store-with-a-network-fault/inside-isolated-node.tar.gz
  exit: [1, 3]
  says: [node-dead, Every read of the store failed]
  json: {'captures.0.health.metadata.state': unknown}

# The store works, and one link is cut.
- run: check silent-store-with-a-network-fault/store-works.tar.gz
  exit: [0]
  says: [node-unreachable]
  json: {'captures.0.health.metadata.state': available}

# A network partition with a working majority. All reads of the store failed.
- run: check silent-store-with-a-network-fault/split.tar.gz
  exit: [0, 3]
  says: ['network partition']
  json: {'captures.0.health.metadata.state': no-redundancy}

# Restate 1.8.1: cluster-name was changed in the files of all running nodes, so the store refuses them.
- run: check cluster-name-edited-in-all-files/all.tar.gz
  exit: [1]
  says: ['cluster name mismatch: expected shop, got shop-prod']

# The same capture, with an escape sequence and a credential in the error.
- run: check cluster-name-edited-in-all-files/all.tar.gz
  edit:
    - {files: capture.json, replace: 'got shop-prod', with: 'got \u001b[2J https://host/key?signature=hunter2'}
  exit: [1]
  says: ['cluster name mismatch']
  never: ['\x1b', hunter2]

# The same capture.
- run: whatif --without n1 cluster-name-edited-in-all-files/all.tar.gz
  exit: [1]

# Only one file has another name.
- run: check cluster-name-edited-in-all-files/one.tar.gz
  exit: [1]
  says: [cluster-name, 'Do not restart any node']
  json: {'captures.0.health.metadata.state': available}

# That edit was undone, without a restart.
- run: whatif --without n2 cluster-name-edited-in-all-files/back.tar.gz
  exit: [0]

# Restate 1.8.1: the destination in the file of n3 became bucket/snap. After a stop, n3 exited at each start.
- run: whatif --without n3 invalid-file-of-a-running-node/no-scheme.tar.gz
  exit: [1]
  says: ['destination is not a bucket URL']

# The same capture. The other nodes can restart.
- run: whatif --without n1 invalid-file-of-a-running-node/no-scheme.tar.gz
  exit: [0]

# A quote is missing in the file of n3, so the capture script could not copy it.
- run: whatif --without n3 invalid-file-of-a-running-node/not-toml.tar.gz
  exit: [1]
  says: ['n3.toml: the capture could not copy this configuration file: invalid TOML', setting-unusable]

# That script did not record whose file it was.
- run: whatif --without n1 invalid-file-of-a-running-node/not-toml.tar.gz
  exit: [1]

# Edited: today's script records the name, so only that node is refused.
- run: whatif --without n1 invalid-file-of-a-running-node/not-toml.tar.gz
  edit: &named
    - {files: capture.json, replace: invalid TOML, with: invalid TOML in line 12 for the node n3}
  exit: [0]
- run: whatif --without n3 invalid-file-of-a-running-node/not-toml.tar.gz
  edit: *named
  exit: [1]
  says: ['The configuration of n3 is not valid TOML', 'in line 12']

# The file of n3 has an invalid duration.
- run: whatif --without n3 invalid-file-of-a-running-node/bad-duration.tar.gz
  exit: [1]
  says: [snapshot-interval]

# The file was corrected.
- run: whatif --without n3 invalid-file-of-a-running-node/corrected.tar.gz
  exit: [0]

# Restate 1.7.12: N2 froze as the capture began. N1 and N3 responded, and got its replicas afterwards.
- run: check node-freezes-during-capture/capture.tar.gz
  exit: [0, 3]
  says: [node-dead, 'lacks rows of N1 and N3']
  never: ['N1 and N3 did not respond']

# Restate 1.7.12: N2 was removed too early, and N4 is starting. Once N4 was up, a trim worked without N2.
- run: check start-beside-a-removed-node/starting.tar.gz
  exit: [1]
  says: ['N4 is still starting', 'no write quorum without N2 and N4', 'cannot read segment 5_1 without N2 and N4']

# N4 has started.
- run: check start-beside-a-removed-node/started.tar.gz
  exit: [1]
  says: ['--trim-log']
  json: {'captures.0.findings.#(rule=="log-trim-blocked")#.rule': []}

# Restate 1.8.1: restate-2 was killed at 04:50:29, and its next process repeats its last warning.
- run: timeline logs/warning-repeats-after-a-crash.tar.gz/logs
  exit: [0]
  says: ['(?i)all partitions', '04:50:29', '04:51:19']
  never: ['(?i)lines are missing', '(?i)unobserved', 'log 1 cannot get a new segment']
  json: {'nodes.#(name=="restate-2").downtimes.0.cause': crashed}

# The same logs, 38 s shorter.
- run: timeline logs/warning-repeats-after-a-crash.tar.gz/earlier
  exit: [0]
  says: ['(?i)all partitions', '04:50:29']
  never: ['(?i)lines are missing']

# The longer logs, without 27 s of n1.log.
- run: timeline logs/warning-repeats-after-a-crash.tar.gz/lines-missing
  exit: [0]
  says: ['(?i)missing|incomplete']

# Restate 1.8.1: the clock of N3 is 3 s ahead, and another node started a few seconds ago.
- run: check clock-skew-and-restart/restarted.tar.gz
  exit: [0, 1, 3]
  says: ['DEGRADED: N3 [^.]*its peers consider it dead', 'node-clock-skew|node-unreachable']

# The same clock, before that restart.
- run: check clock-skew-and-restart/before.tar.gz
  exit: [0, 1, 3]
  json: {'captures.0.findings.#(rule=="node-clock-skew")#.fingerprint': [node-clock-skew@node/N3]}

# A node is starting, and all clocks are right.
- run: check clock-skew-and-restart/no-skew.tar.gz
  exit: [0, 1, 3]
  json: {'captures.0.findings.#(rule=="node-clock-skew")#.fingerprint': []}

# Restate 1.7.12: the Raft leader N1 was stopped as the capture began. The store was silent for 1 s, which all
# reads met. Partition 0 got a new leader 2 s later, and responded to the reads of the capture.
- run: check election-during-capture.tar.gz
  exit: [1]
  says: ['N1 is down']
  json: {'captures.0.health.partitions.unavailable': []}

# N7 was dead, and N1 and N2 were cut off, so logs 0, 2 and 4 served but could not be sealed. A new node
# would have begun a seal, and a simulated failure of N1 does not change that.
- run: whatif --all --without N1 dead-node-and-network-partition.tar.gz
  exit: [1]
  never: [add a new node]

# Restate 1.8.1. Log 0 is sealed, and its only live members, N3 and N6, cannot reach each other.
# Partition 0 did not respond.
- run: check sealed-log-across-cut-link.tar.gz
  exit: [3]
  json: {captures.0.health.partitions.unknown: [0]}
