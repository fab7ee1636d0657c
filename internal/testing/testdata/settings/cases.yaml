# The cluster was provisioned with 0 partitions, and 0 of 24 requests got a response.
- run: check no-partitions/capture.tar.gz
  exit: [1]
  says: ['OUTAGE([:,.]| as seen by)', '--num-partitions', 'no partitions']

# worker.disable-scheduler was left on, and 0 of 24 requests got a response.
- run: check scheduler-disabled/capture.tar.gz
  exit: [1]
  says: ['OUTAGE([:,.]| as seen by)', '4 of 4 partitions', 'Remove worker.disable-scheduler']
- run: check --all scheduler-disabled/restate.toml
  exit: [0]
  says: ['disable-scheduler is a maintenance option']
- run: describe scheduler-disabled/capture.tar.gz
  exit: [0]
  says: ['worker.disable-scheduler maintenance N\d,N\d,N\d']
  never: ['disable-telemetry']

# The files in fixes are written by hand.
# The volume is mounted beside the data directory, so a running server has its only copy in the container.
- run: check fixes/volume-elsewhere.yml
  exit: [0]
  says: ['(?s)first copy /restate-data.*mount that volume']

# Under a new hostname, Restate 1.6.2, 1.7.12 and 1.8.1 exit with RT0002.
- run: check --all fixes/no-node-name.yml
  exit: [0]
  says: [refuses to start]

# The start command builds the advertised address from RESTATE_GATEWAY_HOST.
- run: check fixes/start-script.yml
  exit: [0, 3]
  says: [Keep it if a script]
  never: ['(?i)(remove|delete) RESTATE_GATEWAY']

# Restate 1.8.1 ignores this table, and applies it as [default-retry-policy].
- run: check fixes/restate.toml
  exit: [0]
  says: ['to \[default-retry-policy\]']
  never: [Remove]

# The file was written by hand. Restate 1.7.12 and 1.8.1 took snapshots with the same destination and variables.
- run: check azure-emulator/compose.yaml
  exit: [0]
  never: ['AZURE_STORAGE_ACCOUNT_NAME']
- run: check azure-emulator/without-emulator.yaml
  exit: [1]
  says: ['AZURE_STORAGE_ACCOUNT_NAME']

# The log server of n2 is disabled, so the node exits at every start (Restate 1.7.12). In fixed.tar.gz, its
# file no longer has that role.
- run: whatif --without n2 role-of-a-disabled-log-server/capture.tar.gz
  exit: [1]
  json:
    answer: 'no'
    obstacle: cannot-restart
  says: ['(?i)disabled|role-state-mismatch']

- run: whatif --without n2 role-of-a-disabled-log-server/fixed.tar.gz
  exit: [0]
  json:
    answer: 'yes'

- run: whatif --without n1 role-of-a-disabled-log-server/capture.tar.gz
  exit: [0]
  json:
    answer: 'yes'

- run: upgrade --to 1.8.1 --uses no-delayed-calls role-of-a-disabled-log-server/capture.tar.gz
  exit: [0]
  says: ['\AGO', '(?i)cannot restart|log-server from the roles']

- run: removable n2 role-of-a-disabled-log-server/capture.tar.gz
  exit: [1]
  never: ['restart-forbidden']

# The file of the running n3 got an invalid value. At its next start, the server exited.
- run: whatif --without n3 invalid-value-in-file/capture.tar.gz
  exit: [1]
  json:
    answer: 'no'
    obstacle: cannot-restart
  says: ['(?i)rocksdb-total-memory-size|setting-unusable']

- run: check invalid-value-in-file/capture.tar.gz
  exit: [1]
  says: ['setting-unusable']

# cluster-name was edited in the file of the running n4 (N2). The store is intact.
- run: check cluster-name-edited/capture.tar.gz
  exit: [1]
  says: ['cluster-name']
  never: ['metadata-store-unusable']

- run: whatif --without n4 cluster-name-edited/capture.tar.gz
  exit: [1]
  json:
    answer: 'no'
    obstacle: restart-forbidden

# n2 reloaded another cluster-name, and putting it back was enough. mixed has the exports of one cluster
# beside the settings of another.
- run: check cluster-name-reloaded/edited.tar.gz
  exit: [1]
  json:
    captures.0.health.service: available
    'captures.0.findings.#(severity=="error")#.rule': [settings-differ]

- run: check cluster-name-reloaded/mixed.tar.gz
  exit: [0]
  json:
    captures.0.health.service: unknown
  says: [different clusters]

# No gate passes while a node runs with an edited cluster-name.
- run: whatif --without n1 cluster-name-edited/capture.tar.gz
  exit: [1]
  says: [cluster-name]

- run: whatif --replication 3 cluster-name-edited/capture.tar.gz
  exit: [1]
  says: [cluster-name]

- run: whatif --survey cluster-name-edited/capture.tar.gz
  exit: [1]
  says: [cluster-name]

- run: upgrade --to 1.8.1 cluster-name-edited/capture.tar.gz
  exit: [1]
  says: [cluster-name]

- run: removable n3 cluster-name-edited/capture.tar.gz
  exit: [1]
  says: [cluster-name]

# Edited: the file of N2 was emptied, which also resets the destination that it reports.
- run: check cluster-name-edited/capture.tar.gz
  edit:
    - {files: sql-config.json, replace: '("N2:\d+","key":"worker.snapshots.destination","value":)"[^"]*"', with: '$1"null"'}
  exit: [1]
  json:
    'captures.0.plan.#.action': [restore-cluster-name]
  never: [DATA AT RISK]

# Edited: only N2 reports a name, as when the other nodes still run Restate 1.6. The store serves those.
- run: check cluster-name-edited/capture.tar.gz
  edit:
    - {files: sql-config.json, replace: '"cluster-name","value":"shop"', with: '"other","value":"shop"'}
  exit: [1]
  says: [N2 runs with the wrong cluster-name]
  never: [metadata-store-unusable]

# Edited: the first node has been upgraded.
- run: check cluster-name-edited/capture.tar.gz
  edit:
    - {files: nodes_config.json, replace: '(?s)\A(.*?)1\.7\.12', with: '${1}1.8.1'}
  exit: [1]
  says: [N2 runs with the wrong cluster-name]

# Only the file of n3 has an invalid value, so n1 can start again.
- run: whatif --without n1 invalid-value-in-file/capture.tar.gz
  exit: [0]

# The invalid file of n3 also blocks an upgrade. Without its node-name, any node may use that file.
- run: upgrade --to 1.8.1 invalid-value-in-file/capture.tar.gz
  exit: [1]
  json:
    'findings.#(rule=="setting-unusable").class': blocker
- run: whatif --without n1 invalid-value-in-file/capture.tar.gz
  edit: [{files: '*.toml', replace: 'node-name = "n3"', with: ''}]
  exit: [1]
  json:
    obstacle: cannot-restart

# N2 is only a log server, and lacks the snapshot settings. Snapshots, trims and rebuilds worked.
- run: check worker-setting-on-a-log-server/capture.tar.gz
  exit: [0]
  json: {'captures.0.findings.#(rule=="settings-differ")': null}

# Restate 1.8.1. N3 started on an empty directory with the cluster name "other". With the name
# corrected, it exited because of that directory. Its own directory brought it back.
- run: check wrong-cluster-name.tar.gz
  exit: [0]
  says: ['expected shop, got other', 'of this cluster, "shop"']
- run: check cluster-name-corrected.tar.gz
  exit: [0]
  says: ["belonging to cluster 'other'", 'with its own data directory']
  never: ['expected shop, got other', 'existing data directory']
- run: timeline --all cluster-name-corrected.tar.gz
  exit: [0, 1]
  says: ['its cluster-name is not that of the cluster']

# N3 runs as N4 under another name. No finding may advise starting, killing or replacing N3.
- run: check renamed-node.tar.gz
  exit: [1]
  json:
    'captures.0.plan.#(stage=="repair")#|#.action': [identify-server, start-at-free-address, restore-node-name, check-again, remove-replaced-node]
    'captures.0.plan.#(stage=="repair")#|#.branch': [disk-kept, disk-kept, disk-kept, disk-lost]
    'captures.0.findings.#(rule=="node-dead").steps': [1, 2, 3, 4, 5]

# Two of three voters were restarted without their role. Waiting did not help.
- run: check voters-without-role.tar.gz
  exit: [1]
  json:
    'captures.0.plan.#(stage=="repair")#|#.action': [restore-metadata-role, check-again]

# The running N3 has reloaded a file with another node-name. All gates must refuse its restart, but not that of N2.
- run: check reloaded/another-name.tar.gz
  exit: [1]
  json:
    'captures.0.findings.#(severity=="error")#.fingerprint': [settings-differ@node/N3/part/node-name]
- run: whatif --without N3 reloaded/another-name.tar.gz
  exit: [1]
  says: ['node-name']
- run: removable --role admin N3 reloaded/another-name.tar.gz
  exit: [1]
- run: upgrade --to 1.8.2 reloaded/another-name.tar.gz
  exit: [1]
  says: ['undo the edit of node-name']
- run: whatif --without N2 reloaded/another-name.tar.gz
  exit: [0]
# It has reloaded another force-node-id instead.
- run: whatif --without N3 reloaded/another-id.tar.gz
  exit: [1]
  says: ['force-node-id']
# A renamed server has reloaded its first name, which is the repair.
- run: check reloaded/first-name.tar.gz
  exit: [0, 1]
  json:
    'captures.0.findings.#(rule=="settings-differ")#.rule': []

# N3 has reloaded a file without log-server. It is read-only, first with and then without segments.
- run: whatif --without N3 reloaded/without-draining-log-server.tar.gz
  exit: [1]
  says: ['without log-server']
- run: removable --role log-server N3 reloaded/without-draining-log-server.tar.gz
  exit: [1]
  says: ['--trim-log']
- run: whatif --without N3 reloaded/without-drained-log-server.tar.gz
  exit: [0]
- run: removable --role log-server N3 reloaded/without-drained-log-server.tar.gz
  exit: [0]
