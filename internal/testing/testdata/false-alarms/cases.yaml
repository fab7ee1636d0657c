# Unless a comment says otherwise, these clusters served every write.

# Three nodes were migrated to etcd. They keep the state member, without the role.
- run: check --fail-on warning migrated-cluster/documents.tar.gz
  exit: [0]
  says: [assumes that the metadata was migrated]
- run: upgrade --to 1.8 migrated-cluster/documents.tar.gz
  exit: [3]
  json: {verdict: unknown}
- run: whatif --survey migrated-cluster/documents.tar.gz
  exit: [3]
  never: [OUTAGE]
- run: whatif --without N2 migrated-cluster/documents.tar.gz
  exit: [3]
  json: {answer: unknown}
- run: removable N2 migrated-cluster/documents.tar.gz
  exit: [1]
  json: {undecided.0.missing: [sql/config]}
- run: check --fail-on warning migrated-cluster/capture.tar.gz
  exit: [0]
  json: &external
    captures.0.health.service: available
    captures.0.health.metadata.quorum: null
    'captures.0.health.conditions.#(kind=="external-store-assumed")': null

# Without the setting, the store is known to be external because it responded.
- run: check --fail-on warning migrated-cluster/capture.tar.gz
  edit: &no-type [{files: sql-config.json, replace: 'metadata-client\.type', with: other}]
  exit: [0]
  json: *external

# The setting outranks the roles.
- run: check migrated-cluster/capture.tar.gz
  edit: [{files: sql-config.json, replace: '"etcd"', with: '"replicated"'}]
  exit: [0]
  json: {'captures.0.findings.#(rule=="role-state-mismatch").severity': warning}

# After a migration to an object store, `nodes remove` accepted the drained N3.
- run: removable N3 migrated-node-drained/capture.tar.gz
  exit: [0]
  json: &removable {'nodes.0.steps.#.action': [stop-nodes, remove-nodes]}

# N1 was only a metadata server, and has been stopped since the migration.
- run: check --fail-on warning migrated-dedicated-server/capture.tar.gz
  exit: [0]
  json: *external
- run: check --fail-on warning migrated-dedicated-server/capture.tar.gz
  edit: *no-type
  exit: [0]
  json: *external
- run: upgrade --to 1.8 migrated-dedicated-server/capture.tar.gz
  exit: [0]
  json: &left-out {'findings.#(gate=="unneeded-node-down").class': warning}
- run: removable N1 migrated-dedicated-server/capture.tar.gz
  exit: [1]
  json: &drop-role
    'nodes.0.blockers.#.kind': [metadata-role]
    nodes.0.steps.0.action: drop-metadata-role
    nodes.0.restatectl.accepts: false

# As the second ingress, N1 would be needed.
- run: upgrade --to 1.8 migrated-dedicated-server/capture.tar.gz
  edit: [{files: nodes_config.json, replace: '"metadata-server"', with: '"http-ingress"'}]
  exit: [1]
  json: {'findings.#(gate=="health").class': blocker}

# Restate 1.8.1 under load. `nodes remove` refused the former metadata server N5, and accepted it
# after the first step. Then N4 joined, and N3 was removed by its steps.
- run: removable N5 migrated-to-etcd/server-stopped.tar.gz
  exit: [1]
  json: *drop-role
- run: removable N5 migrated-to-etcd/role-dropped.tar.gz
  exit: [0]
  json: *removable
- run: upgrade --rollback-to 1.7.12 migrated-to-etcd/drained-stopped.tar.gz
  exit: [0]
  json: {'remaining.#.name': [n1, n2, n4]}
- run: check --fail-on warning --require-fault-tolerance migrated-to-etcd/replaced.tar.gz
  exit: [0]
  json: *external

# Had the stopped N3 been the first to be rolled back, the others might stop too.
- run: upgrade --rollback-to 1.7.12 migrated-to-etcd/drained-stopped.tar.gz
  edit: [{files: nodes_config.json, replace: '(n3.restate.test:5122/",\s*"binary_version": )"1.8.1"', with: '$1"1.7.12"'}]
  exit: [1]
  json: {'findings.#(gate=="health").class': blocker}

# Automatic snapshots: a row has an archived LSN above its applied LSN.
- run: check --fail-on warning fresh-snapshot-looks-restored/capture.tar.gz
  exit: [0]
- run: upgrade --rollback-to 1.7.8 fresh-snapshot-looks-restored/capture.tar.gz
  exit: [0]
- run: check --fail-on warning --require-fault-tolerance busy/snapshot-in-first-sample.tar.gz
  exit: [0]
- run: check --fail-on warning --require-fault-tolerance busy/snapshot-in-last-sample.tar.gz
  exit: [0]

# A snapshot that the next status has still not reached is a contradiction, however small its lead.
- run: check busy/snapshot-in-first-sample.tar.gz
  edit: [{files: '*.json', replace: '"archived_log_lsn":3607', with: '"archived_log_lsn":3705'}]
  exit: [1]
  json: {'captures.0.findings.#(rule=="snapshot-ahead-of-log").severity': error}

# The status of partition 2 is from during an upload, and the trim point from after it. The samples,
# the reads and the manifest were deleted, as in a manual capture.
- run: check --fail-on warning busy/upload-without-samples.tar.gz
  exit: [0]

# All nodes have the same settings, but the query lost some rows of N2 and N3.
# The follower of partition 0 has just moved to N2, which has not started it yet.
- run: check partial-settings/capture.tar.gz
  exit: [3]
  json:
    captures.0.health.service: available
    captures.0.health.fault_tolerance: pending
    'captures.0.findings.#(rule=="settings-differ")': null
- run: check --all partial-settings/capture.tar.gz
  exit: [3]
  says: ['without an interval on N1\n']

# The rows that did arrive are still compared.
- run: check partial-settings/capture.tar.gz
  edit: [{files: sql-config.json, replace: '("N2:1","key":"worker.snapshots.aws-endpoint-url","value":")[^"]*', with: '${1}http://other'}]
  exit: [3]
  json: {'captures.0.findings.#(rule=="settings-differ").severity': warning}

# If N1 had its scheduler disabled, the lost rows could show the same for the other leaders.
- run: check partial-settings/capture.tar.gz
  edit: [{files: sql-config.json, replace: '("N1:2","key":"worker.)snapshots.aws-allow-http', with: '${1}disable-scheduler'}]
  exit: [1, 3]
  json: {'captures.0.health.partitions.unknown.#(==2)': 2}

# A single node changed from local to replicated logs.
- run: check --fail-on warning single-node-left-local-logs/documents.tar.gz
  exit: [0]
- run: check --fail-on warning single-node-left-local-logs/capture.tar.gz
  exit: [0]

# The stopped N4 is one of four ingresses, and has no other role.
- run: upgrade --to 1.8 unneeded-node-down/capture.tar.gz
  exit: [0]
  json: *left-out

# The leaders are pinned to the removed N3, and N2 leads.
- run: check --fail-on warning pin-to-removed-node/capture.tar.gz
  exit: [0]
  json: {'captures.0.findings.#(rule=="policy-frozen").severity': note}
- run: removable N3 pin-to-removed-node/capture.tar.gz
  exit: [0]

# Partition 0 is frozen on N1 and the removed N4, and did not respond while N1 restarted.
- run: upgrade --to 1.8.1 removed-replica-looks-like-damage/capture.tar.gz
  exit: [1]
  json: {'findings.#(class=="blocker")#.rule': [absent-node-referenced], 'findings.#(class=="unknown")': null}

# An outage after two disks were deleted. The cluster only ever ran Restate 1.8.1.
- run: check downgrade-without-evidence/capture.tar.gz
  exit: [1]
  never: [were downgraded]

# A healthy cluster. Its log metadata changed between the export and the query.
- run: check --require-complete --rule nodeset-*,log-not-writable ../whole-captures.txtar/healthy
  exit: [0]
