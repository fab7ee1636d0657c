# Restate 1.8.1, with an empty bucket. The cluster was rebuilt, and n3 kept its old disk.
- run: timeline old-disk.log
  exit: [0]
  says: ['another cluster']
  never: ['snapshots belong']

# N1 provisioned its own cluster, and was restarted. The bucket was empty.
- run: check --all own-cluster-disk.tar.gz
  exit: [0]
  says: ['N1', 'another cluster than a peer or the metadata store']
  never: ['snapshots belong', 'Do not delete any snapshot']

# Two clusters shared a snapshot destination.
- run: timeline --all shared-bucket.log
  exit: [0]
  says: ['snapshots belong to another cluster']

# The sequencer of 2_1 was edited in the document of a healthy cluster.
- run: check edited-sequencer.tar.gz
  exit: [1]
  json:
    captures.0.health.data: unknown
    'captures.0.plan.#.action': [compare-log-metadata]
- run: whatif --without N2 edited-sequencer.tar.gz
  exit: [1, 3]

# If the other members confirm the document, the one that differs has a foreign disk.
- run: check edited-sequencer.tar.gz
  edit:
    - files: sql-loglet_workers.json
      replace: '("gen_node_id":"N[14]:\d","loglet_id":"2_1"[^}]*"sequencer":)"N3:1"'
      with: '${1}"N4:1"'
  exit: [1]
  json:
    'captures.0.health.conditions.#(kind=="foreign-disks").nodes': [N3]
    captures.0.plan.0.action: stop-foreign-nodes

# Restate 1.8.1. N1 kept auto-provision on, returned with an empty disk, and provisioned a cluster
# of its own. Only base-dir is edited.
- run: check own-cluster.tar.gz
  exit: [0]
  json:
    'captures.0.health.conditions.#(kind=="other-cluster-answers").nodes': [N1]
    captures.0.plan.0.action: set-aside-other-cluster
    captures.0.plan.1.action: start-on-original-disk
    captures.0.plan.2.action: replace-lost-node
  says: ['address of N1 answers for another cluster', 'Do not delete or empty that directory']
  never: ['unresponsive', 'hung', 'existing data directory']

# The commands of a removal have no address, and could reach the other cluster.
- run: removable N1 own-cluster.tar.gz
  exit: [1]
  json:
    nodes.0.steps.0.action: set-aside-other-cluster

# N1 runs a cluster of its own. Edited as if it had been marked as data-loss before. Its volume must
# not pass for a new one.
- run: check own-cluster.tar.gz
  edit:
    - files: nodes_config.json
      replace: '"read-write"(\s*\},[^}]*\},\s*"name": "n1")'
      with: '"data-loss"$1'
  exit: [1]
  json:
    captures.0.plan.0.action: set-aside-other-cluster
  says: ['address of N1 answers for another cluster']

# Restate 1.8.1. N2 runs on the directory of an earlier cluster with the same name, which only its
# marker shows. After a restart of all nodes, the cluster served 30 foreign writes.
- run: check foreign-marker.tar.gz
  exit: [1]
  json:
    'captures.0.health.conditions.#(kind=="foreign-disks").nodes': [N2]
    captures.0.plan.0.action: stop-foreign-nodes
  never: ['restart N1', 'no loss detected']
# Edited: no node has the name of that directory.
- run: check foreign-marker.tar.gz
  edit: [{files: '*.json', replace: '"n2"', with: '"second"'}]
  exit: [1]
  json:
    'captures.0.health.conditions.#(kind=="mixed-disks").nodes': [N1, N2, N3]
    captures.0.health.data: unknown
    'captures.0.plan.#(stage=="repair")#|#.action': [compare-data-dirs, check-again]
# In another run, the log stores showed it. Once N2 was stopped, the next report asked for its start.
- run: check foreign-sequencers.tar.gz
  exit: [1]
  says: ['Stop N2', 'even if a later report says so']

# Restate 1.8.1. n1 started with an empty disk, and provisioned its own cluster of the same name.
- run: check foreign-store.tar.gz
  exit: [1]
  json:
    'captures.0.health.conditions.#(kind=="foreign-disks").nodes': [N1]
  never: ['Start N1', 'start all its nodes', 'Check that N1']
- run: check foreign-store-with-markers.tar.gz
  exit: [1]
  json:
    'captures.0.health.conditions.#(kind=="foreign-disks").nodes': [N1]
  never: ['Start N1', 'start all its nodes', 'Check that N1']

# The sequencer of one segment was edited in bifrost_config. All members agree with each other.
- run: check edited-sequencer.tar.gz
  exit: [1]
  json:
    'captures.0.plan.#(action%"stop-*")#': []

# N1 provisioned its own cluster. A lower replication brought it to life beside that of the other servers.
- run: check self-provisioned.tar.gz
  exit: [1]
  says: ['auto-provision', 'move their data directories aside', 'Do not delete or empty those directories']
  never: ['--log-replication']
