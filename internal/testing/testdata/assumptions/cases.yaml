# Partition 2 had an active leader, and had acknowledged no write for 160 s. The only registered member
# of its open segment had sealed it.
- run: check sealed-open-segment-called-available/capture.tar.gz
  exit: [1]
  json:
    captures.0.health.service: unknown
    captures.0.health.partitions.unknown: [2]

# N2 is only a log server, and lacks the snapshot settings. Snapshots, trims and rebuilds worked.
- run: check worker-setting-on-a-log-server/capture.tar.gz
  exit: [0]
  json: {'captures.0.findings.#(rule=="settings-differ")': null}

# Three nodes on 1.3.2. After a start of 1.5.3, 1.3.2 refused the data.
- run: upgrade --to 1.5 go-skips-a-release
  exit: [3]
- run: upgrade --from 1.3.2 --to 1.5 go-skips-a-release
  exit: [1]
  json: {'findings.#(gate=="skips-release").class': blocker}
- run: upgrade --from 1.5.3 --to 1.6 go-skips-a-release
  exit: [1]
  json: {'findings.#(gate=="from-contradicted").class': unknown}

# No node has the role http-ingress. With these roles, 1.3.2 served requests, and 1.5.3 did not.
- run: check upgrade-ends-ingress
  exit: [0]
- run: upgrade --from 1.4.4 --to 1.5 upgrade-ends-ingress
  exit: [1]
  json:
    'findings.#(rule=="role-missing").class': blocker
    'findings.#(gate=="unknown-release").class': unknown
- run: check no-ingress-on-1.5/capture.tar.gz
  exit: [1]
  json:
    captures.0.health.service: outage
    'captures.0.findings.#(rule=="role-missing").subject.part': http-ingress
- run: upgrade --to 1.6 no-ingress-on-1.5/capture.tar.gz
  exit: [1]
  says: [Add the role http-ingress]
- run: check compose-without-ingress/compose.yaml
  exit: [1]
  says: [No node has the http-ingress role]

# The capture shows 1.5, but not its patch. The outage is a blocker on every patch.
- run: upgrade --to 1.5.3 no-ingress-on-1.5/capture.tar.gz
  exit: [1]
  json:
    'findings.#(class=="unknown").gate': unknown-release

# A healthy cluster on 1.8.1 that began on 1.3.2. The workers N4 to N6 have the state member, and never
# voted. With N3 stopped, a metadata write succeeded.
- run: check --fail-on warning old-workers-are-no-voters
  exit: [0]
  json: {captures.0.plan: []}
- run: whatif --survey old-workers-are-no-voters
  exit: [0, 3]
  never: [OUTAGE]
- run: whatif --without N3 old-workers-are-no-voters
  exit: [3]
- run: removable N6 old-workers-are-no-voters
  exit: [1, 3]
  json: {'nodes.0.blockers.#(kind=="metadata-member")': null}
  says: [whether N6 counts toward the metadata quorum]

# Restate 1.3.2 refused `metadata-server remove-node`, and has no tables config and loglet_workers.
- run: removable N5 removal-on-1.3-never-ends/drained.tar.gz
  exit: [3]
  json: {nodes.0.steps: []}
  says: [only for Restate 1.4 and newer]
- run: removable N3 removal-on-1.3-never-ends/voter.tar.gz
  exit: [1]
  json: {nodes.0.steps: []}
- run: check removal-on-1.3-never-ends/voter.tar.gz
  exit: [0, 3]
  says: [only for Restate 1.4 and newer]
  never: [restate-lint capture]
- run: check removal-on-1.3-never-ends/voter.tar.gz
  edit: [{files: '*.txt', replace: '(?m)^( N3.*)Member ', with: '${1}Standby'}]
  exit: [0, 1, 3]
  says: [commands that work only with Restate 1.4]
  never: [metadata-server remove-node]

# After `ldb repair`, a table refers to a blob file that is gone. `ldb scan` reported corruption.
- run: check blob-file-forgotten/n1.tar.gz
  exit: [3]
  says: ['\d+\.blob']

# After `ldb repair`, the old manifest lies in the folder lost. The node had all writes.
- run: check repaired-store-lost-folder/n1.tar.gz
  exit: [0]

# The schema registry is in the compact encoding, and 1.7.12 started no partition.
- run: upgrade --rollback-to 1.7.12 export-hides-schema-encoding/store.tar.gz
  exit: [1]
  json: {'findings.#(gate=="schema-in-bilrost").class': blocker}

# By its release notes, restatectl 1.8 prints both encodings as JSON.
- run: upgrade --rollback-to 1.7.12 worker-setting-on-a-log-server/capture.tar.gz
  exit: [0, 1]
  json: {'findings.#(gate=="schema-in-bilrost")': null}
- run: upgrade --rollback-to 1.7.12 worker-setting-on-a-log-server/capture.tar.gz
  edit: [{files: capture.json, replace: 'restatectl 1\.7\.12', with: restatectl 1.8.1}]
  exit: [1, 3]
  json: {'findings.#(gate=="schema-in-bilrost").class': unknown}

# The second container runs the CLI from the server's image.
- run: check --fail-on warning cli-container-is-no-server/compose.yaml
  exit: [0]

# A removal with 1.2 leaves the name in name_lookup, which was patched in here. 1.8.1 served with it.
- run: check name-of-removed-node
  exit: [0]
  json: {'captures.0.findings.#(rule=="node-name-conflict")': null}

# 1.3.2 provisioned {node: 2} with the older name of the setting.
- run: check --fail-on warning old-replication-setting/compose.yaml
  exit: [0]
  says: [only for Restate 1.5 and newer]

# RESTATE_BASE_DIR lies on an emptyDir, as in restatedev/restate-operator #193.
- run: check --fail-on warning operator-data-on-emptydir/cluster.yaml
  exit: [1]
  json: {'captures.0.findings.#(rule=="data-not-kept").severity': warning}

# N3 of an idle cluster was restarted on its disk. It lacks three segments, which N1 and N2 hold.
- run: check --require-fault-tolerance idle-restart-looks-like-loss/capture.tar.gz
  exit: [0]
  json: {captures.0.health.data: safe}
  never: [--trim-log]

# If N2 lacks the last record of one of them, that record has only one copy.
- run: check --require-fault-tolerance idle-restart-looks-like-loss/capture.tar.gz
  edit: [{files: sql-loglet_workers.json, replace: '("N2:1","loglet_id":"0_0"[^}]*?"local_tail"):4', with: '$1:3'}]
  exit: [1]
  json: {'captures.0.findings.#(rule=="log-server-data-loss").subject.node': N3}

# A log server was erased, and N5 took its id without the role. The table has no storage state for N5.
- run: check tables-pass-a-taken-id/sql-nodes.json tables-pass-a-taken-id/sql-logs.json
  exit: [3]
  json:
    captures.0.outcome.cause: not-understood
    captures.0.health.data: unknown
    'captures.0.unchecked.#(rule=="nodeset-unknown-node").rule': nodeset-unknown-node

# The secret volume has only a signing key. The three servers of apart.yaml know nothing of each other.
- run: check manifests/apart.yaml
  exit: [1]
  json:
    'captures.0.findings.#(severity=="error")#.rule': [node-finds-no-cluster, settings-differ]
- run: removable manifests/unchanged.yaml manifests/capture.tar.gz
  exit: [0]

# With envFrom, a secret may have the addresses of the other servers, or may not.
- run: check manifests/from-secret.yaml
  exit: [0]
  json:
    captures.0.verdict.severity: note
    'captures.0.unchecked.#(rule=="node-finds-no-cluster").rule': node-finds-no-cluster
    'captures.0.unchecked.#(rule=="settings-differ").rule': settings-differ
  says: [PARTLY CHECKED, may come from a secret]
- run: check --require-complete manifests/from-secret.yaml
  exit: [3]
- run: check --require-complete manifests/unchanged.yaml
  exit: [0]

# kustomize renamed the service, but not the variable from which the advertised address is built.
- run: check manifests/prefixed.yaml
  exit: [1]
  says: [eu-restate-0.restate-cluster]

# With 3 replicas and an autoscaler that allows 2, kube-controller-manager 1.34.3 deleted restate-2.
- run: removable manifests/scaled.yaml manifests/capture.tar.gz
  exit: [3]
  says: [autoscaler]

# N2 is thousands of records behind, whatever its status is called, and even if it has none.
- run: whatif --without N3 ../restarts/gate-catching-up/capture.tar.gz
  edit:
    - {files: '*.json', replace: catching_up, with: replaying}
  exit: [1, 3]
  says: [replaying]
- run: whatif --without N3 ../restarts/gate-catching-up/capture.tar.gz
  edit:
    - {files: '*.json', replace: '"catching_up"', with: 'null'}
  exit: [1, 3]

# The releases after 1.8.1 in the following cases were written by hand into healthy captures.
- run: check later-release/1.8.1.tar.gz
  edit:
    - {files: '*.json', replace: '("binary_version": ?")1\.8\.1', with: '${1}2.0.0'}
  exit: [0]
  json:
    captures.0.newer_release: 2.0.0
  says: [Restate 2.0.0 is newer]
- run: check --all later-release/1.8.1.tar.gz
  edit:
    - {files: '*.json', replace: '("binary_version": ?")1\.8\.1', with: '${1}2.0.0'}
  exit: [0]
  says: [Restate 2.0.0 is newer, may apply]
- run: describe later-release/1.8.1.tar.gz
  edit:
    - {files: '*.json', replace: '("binary_version": ?")1\.8\.1', with: '${1}1.9.0'}
  exit: [0]
  says: [Restate 1.9.0 is newer]
- run: whatif --without N1 later-release/1.8.1.tar.gz
  edit:
    - {files: '*.json', replace: '("binary_version": ?")1\.8\.1', with: '${1}1.9.0'}
  exit: [0]
  says: [Restate 1.9.0 is newer]
- run: whatif --survey later-release/1.8.1.tar.gz
  edit:
    - {files: '*.json', replace: '("binary_version": ?")1\.8\.1', with: '${1}1.9.0'}
  exit: [0]
  says: [Restate 1.9.0 is newer]
- run: removable N1 later-release/1.8.1.tar.gz
  edit:
    - {files: '*.json', replace: '("binary_version": ?")1\.8\.1', with: '${1}1.9.0'}
  exit: [1]
  says: [Restate 1.9.0 is newer]
- run: upgrade --to 1.9.1 later-release/1.8.1.tar.gz
  edit:
    - {files: '*.json', replace: '("binary_version": ?")1\.8\.1', with: '${1}1.9.0'}
  exit: [3]
  says: [Restate 1.9.0 is newer]
- run: diff later-release/1.8.1.tar.gz later-release/1.8.1.tar.gz
  edit:
    - {files: '*.json', replace: '("binary_version": ?")1\.8\.1', with: '${1}1.9.0'}
  exit: [0, 1]
  says: [Restate 1.9.0 is newer]
- run: timeline later-release/1.8.1.tar.gz
  edit:
    - {files: '*.json', replace: '("binary_version": ?")1\.8\.1', with: '${1}1.9.0'}
  exit: [0, 3]
  says: [Restate 1.9.0 is newer]
- run: redact later-release/1.8.1.tar.gz
  edit:
    - {files: '*.json', replace: '("binary_version": ?")1\.8\.1', with: '${1}1.9.0'}
  exit: [0]
  says: [Restate 1.9.0 is newer]

# Each location has a third level. That is corrupt in 1.8.1, and proves nothing about 1.9.
- run: check later-release/prod
  exit: [3]
  json:
    captures.0.outcome.cause: not-understood
    captures.0.findings: []
    'captures.0.unchecked.#(rule=="nodeset-removed-node")': null
- run: check later-release/prod
  edit:
    - {files: '*.json', replace: '1\.9\.0', with: 1.8.1}
  exit: [3]
  json:
    captures.0.findings.0.rule: metadata-corrupt

# The nodesets are checked all the same.
- run: check later-release/prod
  edit:
    - {files: 'bifrost*', replace: '(nodeset\\":\[)', with: '${1}9,'}
  exit: [1]
  json:
    captures.0.findings.0.rule: nodeset-unknown-node

# The mistyped setting may be a new one.
- run: check --require-complete --rule setting-ignored later-release/compose.yaml
  exit: [3]
  json:
    captures.0.unchecked.0.rule: setting-ignored

# A hotfix comes after its release, and has its faults.
- run: upgrade --to 1.8.1-hotfix.3 later-release/1.8.1.tar.gz
  exit: [0]
- run: upgrade --rollback-to 1.8.1 later-release/1.8.1.tar.gz
  edit:
    - {files: '*.json', replace: '("binary_version": ?")1\.8\.1', with: '${1}1.8.1-hotfix.3'}
  exit: [0, 3]
- run: check --all later-release/1.8.1.tar.gz
  edit:
    - {files: '*.json', replace: '("binary_version": ?")1\.8\.1', with: '${1}1.8.1-hotfix.3'}
  exit: [0]
  json:
    captures.0.newer_release: null
  says: ['5587']

# The exports of one healthy cluster, with the pp_epoch documents in epochs/0.json to 3.json.
- run: check epochs-in-a-subfolder.tar.gz/run/...
  exit: [0]
  json: {'captures.#': 1}
- run: describe --documents epochs-in-a-subfolder.tar.gz
  exit: [0]
  says: [pp_epoch]

# The usual repair of an outdated replication is a trim, which this report forbids.
- run: check --all sealed-open-segment-called-available/capture.tar.gz
  exit: [1, 3]
  says: [segment-replication-outdated]
  never: [--trim-log]
