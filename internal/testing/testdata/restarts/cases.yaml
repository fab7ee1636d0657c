# A node exits at each start, because files of its metadata store are damaged.
- run: check node-exits-at-each-start/damaged.tar.gz
  exit: [0, 1]
  says: ['1\. Keep N2 stopped, copy the data directory', '"Corruption: Sst file size mismatch']
  never: ['Start N2', 'no loss detected']

# A node of a 1.6.2 cluster was started with 1.8.1, which refuses its data directory.
- run: check node-exits-at-each-start/skipped.tar.gz
  exit: [0, 1]
  says: ['1\. Start N3 with Restate 1\.6\.2 again', '''1\.8\.1'' is backward incompatible']
  never: ['Start N3 with its existing']

# A single node at generation 6 got two new peers eight seconds ago, and never exited by itself.
- run: check single-node-just-grown/grown.tar.gz
  exit: [0, 1]
  never: ['OUTAGE([:,.]| as seen by)', 'crash-looping']

# A single node got two new peers a minute ago. Both partitions served requests.
- run: check single-node-just-grown/a-minute-later.tar.gz
  exit: [0, 1]
  says: ['(?m)^AVAILABLE']
  never: ['OUTAGE([:,.]| as seen by)']

# A log server came back 18 s ago, and the sequencers are waiting to retry. The network was fine.
- run: check log-server-just-back/capture.tar.gz
  exit: [1]
  says: ['Reconfigure logs 2-3 to resume writes']
  never: ['(?i)network']
# In the same capture, N4 is marked as data-loss and N1 is on standby. Neither is in an open nodeset.
- run: check log-server-just-back/capture.tar.gz
  exit: [1]
  json:
    captures.0.problems.1.id: partition-not-working@partitions
    'captures.0.findings.#(rule=="node-metadata-standby").severity': warning

# The repository has snapshots, but after a restart no leader reports one.
- run: whatif --without N1 snapshots-unreported/capture.tar.gz
  exit: [0]
  json:
    'bootstraps.#.source': [unknown]

# Four nodes in two regions, with copies in both. Without one region, no partition was available.
- run: check --all two-regions/capture.tar.gz
  exit: [0]
  says: ['single-point-of-failure', 'loss\s+of\s+region\s+region1\s+or\s+region2']
- run: check --require-fault-tolerance two-regions/capture.tar.gz
  exit: [1]
  says: ['region1', 'does not meet --require-fault-tolerance']

# N3 of three log servers is read-only. No partition was available while N1, and then N2, restarted.
- run: upgrade --to 1.8.1 --uses no-delayed-calls one-of-three-read-only/capture.tar.gz
  exit: [0]
  says: ['stops\s+all\s+partitions', 'N3[^.]*\s+is\s+read-only']
  never: ['partial', 'partitions\s+1-3']

# The only spare replicas were catching up on N2, so N3 must keep its own until then.
- run: removable N3 node-catching-up/capture.tar.gz
  exit: [1]
  says: ['(?s)Wait until all replicas.*--worker-state draining']

# A node that is up may still be catching up, so the restart step names the gate.
- run: upgrade --to 1.8.2 all-nodes-ready/capture.tar.gz
  exit: [0]
  says: ['restate-lint whatif --without']
- run: upgrade --to 1.8.2 node-down/capture.tar.gz
  exit: [1]
  json: {'plan.#(action=="restart-with-change")': null}

# The name of N1 leads to another id, so it could not start again. A suppression does not change that.
- run: check --fail-on never --require-fault-tolerance all-nodes-ready/capture.tar.gz
  edit: [{files: nodes_config.json, replace: '"restate-0": 1', with: '"restate-0": 2'}]
  exit: [1]
- run: check --config suppress-all.yaml --require-fault-tolerance all-nodes-ready/capture.tar.gz
  edit: [{files: nodes_config.json, replace: '"restate-0": 1', with: '"restate-0": 2'}]
  exit: [1]
- run: whatif --survey --all all-nodes-ready/capture.tar.gz
  edit: [{files: nodes_config.json, replace: '"restate-0": 1', with: '"restate-0": 2'}]
  exit: [0]
  says: [Do not start or restart N1]

# N2 is thousands of records behind, whatever its status is called, and even if it has none.
- run: whatif --without N3 node-catching-up/capture.tar.gz
  edit:
    - {files: '*.json', replace: catching_up, with: replaying}
  exit: [1, 3]
  says: [replaying]
- run: whatif --without N3 node-catching-up/capture.tar.gz
  edit:
    - {files: '*.json', replace: '"catching_up"', with: 'null'}
  exit: [1, 3]
