# A node exits at each start, because files of its metadata store are damaged.
- run: check cause-in-captured-log/damaged.tar.gz
  exit: [0, 1]
  says: ['1\. Keep N2 stopped, copy the data directory', '"Corruption: Sst file size mismatch']
  never: ['Start N2', 'no loss detected']

# A node of a 1.6.2 cluster was started with 1.8.1, which refuses its data directory.
- run: check cause-in-captured-log/skipped.tar.gz
  exit: [0, 1]
  says: ['1\. Start N3 with Restate 1\.6\.2 again', '''1\.8\.1'' is backward incompatible']
  never: ['Start N3 with its existing']

# A single node at generation 6 got two new peers eight seconds ago, and never exited by itself.
- run: check false-outage-after-growing/grown.tar.gz
  exit: [0, 1]
  never: ['OUTAGE([:,.]| as seen by)', 'crash-looping']

# A single node got two new peers a minute ago. Both partitions served requests.
- run: check false-outage-after-growing/a-minute-later.tar.gz
  exit: [0, 1]
  says: ['(?m)^AVAILABLE']
  never: ['OUTAGE([:,.]| as seen by)']

# A log server came back 18 s ago, and the sequencers are waiting to retry. The network was fine.
- run: check network-blamed-after-restart/capture.tar.gz
  exit: [1]
  says: ['Reconfigure logs 2-3 to resume writes']
  never: ['(?i)network']

# The repository has snapshots, but after a restart no leader reports one.
- run: whatif --without N1 unseen-snapshots-outage/capture.tar.gz
  exit: [0]
  json:
    'bootstraps.#.source': [unknown]

# Four nodes in two regions, with copies in both. Without one region, no partition was available.
- run: check --all region-loss-not-named/capture.tar.gz
  exit: [0]
  says: ['single-point-of-failure', 'loss\s+of\s+region\s+region1\s+or\s+region2']
- run: check --require-fault-tolerance region-loss-not-named/capture.tar.gz
  exit: [1]
  says: ['region1', 'does not meet --require-fault-tolerance']

# N3 of three log servers is read-only. No partition was available while N1, and then N2, restarted.
- run: upgrade --to 1.8.1 read-only-server-stops-every-restart/capture.tar.gz
  exit: [0]
  says: ['stops\s+all\s+partitions', 'N3[^.]*\s+is\s+read-only']
  never: ['partial', 'partitions\s+1-3']

# The only spare replicas were catching up on N2, so N3 must keep its own until then.
- run: removable N3 gate-catching-up/capture.tar.gz
  exit: [1]
  says: ['(?s)Wait until all replicas.*--worker-state draining']

# A node that is up may still be catching up, so the restart step names the gate.
- run: upgrade --to 1.8.2 gate-ready/capture.tar.gz
  exit: [0]
  says: ['restate-lint whatif --without']
- run: upgrade --to 1.8.2 gate-node-down/capture.tar.gz
  exit: [1]
  json: {'plan.#(action=="restart-with-change")': null}

# The name of N1 leads to another id, so it could not start again. A suppression does not change that.
- run: check --fail-on never --require-fault-tolerance gate-ready/capture.tar.gz
  edit: [{files: nodes_config.json, replace: '"restate-0": 1', with: '"restate-0": 2'}]
  exit: [1]
- run: check --config suppress-all.yaml --require-fault-tolerance gate-ready/capture.tar.gz
  edit: [{files: nodes_config.json, replace: '"restate-0": 1', with: '"restate-0": 2'}]
  exit: [1]
- run: whatif --survey --all gate-ready/capture.tar.gz
  edit: [{files: nodes_config.json, replace: '"restate-0": 1', with: '"restate-0": 2'}]
  exit: [0]
  says: [Do not start or restart N1]
