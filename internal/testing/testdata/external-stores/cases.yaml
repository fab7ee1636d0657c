# One of two SST files of partition 1 had been deleted, and the logs were trimmed.
- run: check --all bucket-copy-lacks-a-file/with-bucket.tar.gz
  exit: [1]
  says: ['DATA AT RISK', 'Partition 1 has a damaged latest snapshot', 'snapshot-unusable', '000019.sst is missing']

# The metadata is in a folder called meta.
- run: check bucket-folder-names/copies.tar.gz
  exit: [0]
  says: ['^orders', 'only data directories']

# A second `aws s3 sync` kept the old latest.json.
- run: check bucket-folder-names/synced.tar.gz
  exit: [1]
  says: ['^orders', 'snapshot-unusable', '--exact-timestamps']

# The store responded, but had forgotten the header of its objects.
- run: check bucket-lost-header/capture.tar.gz
  exit: [1]
  says: ['Content-Encoding: binary/bilrost\+v1']
  never: ['Restore the metadata store|Start the metadata store|unresponsive|did not respond']

# etcd had reached its quota, and the node exited after a restart.
- run: check etcd-full/snapshot.db.gz
  exit: [1]
  says: ['NOSPACE', 'Do not restart any node', '(?s)etcdctl compact.*etcdctl defrag.*alarm disarm']

# The node started on the mirror, and answered every request.
- run: check etcd-mirrored/mirror.json
  exit: [0]
  says: ['NO PROBLEMS FOUND']
  never: ['capture-damaged']
- run: check etcd-mirrored/mirror.db.gz
  exit: [0]
  says: ['NO PROBLEMS FOUND']
  never: ['capture-damaged']
- run: check etcd-namespace/range.json
  exit: [0]
  says: ['^orders', 'NO PROBLEMS FOUND']

# The registry was at 85% of etcd's limit, and the next registration failed.
- run: check --all etcd-request-limit/capture.tar.gz
  exit: [0]
  says:
    - 'metadata-oversize'
    - '8\d% of etcd''s default'
    - 'more than 4 MiB'
    - 'Find the deployments that are no longer in use'
    - 'Remove each of them'

# The registry had 5.0 MB, and the restarted node had no services.
- run: check etcd-schema-unreadable/range.json.zst
  exit: [1]
  says: ['metadata-oversize']
  never: ['max-request-bytes']
- run: check kubectl-millibytes/from-server.yaml
  exit: [0]
  says: ['memory-above-limit', '409.6 MiB']
- run: check kubectl-two-namespaces/all-namespaces.yaml
  exit: [0]
  says: ['^all-namespaces.yaml\s+Read: .*\s+1 WARNING', 'memory-above-limit', '11.2 GiB']
- run: check minio-volume/volume.tar.gz
  exit: [3]
  says: ['MinIO', 'mc mirror']

# With a limit of 1 MiB, the first took no further deployment, and the second took ten.
- run: check registry-size/full.tar.gz
  exit: [1]
  says: ['metadata-oversize', '9\d% of the message size limit']
- run: upgrade --to 1.8.1 --uses no-delayed-calls --config registry-size/limit.yaml registry-size/two-thirds.tar.gz
  exit: [0]
  never: ['size limit']

# Restate 1.8.1: the schema registry had 399,177 bytes in moto 5.2.1, and the next registration
# failed.
- run: check dynamodb-item-limit.tar.gz
  exit: [1]
  says: ['metadata-oversize', '96% of DynamoDB''s item size limit']

# Restate 1.8.1: etcd 3.4.16 with `--max-request-bytes 3000` rejected the log metadata. Partitions
# 0, 2 and 3 had no leader from 09:28:27 on.
- run: check log-metadata-refused.tar.gz
  exit: [1]
  says: ['^.* OUTAGE', 'rejects the log metadata as too large', 'max-request-bytes']
  never: ['downgraded|restart N1']
# N1 is the only member of all segments. A plan that refuses to drop them also forbids its empty start.
- run: whatif --without N1 --format json log-metadata-refused.tar.gz
  exit: [1]
  says: ['do not start N1 with an empty disk']
  never: [drop-lost-segments]
- run: timeline log-metadata-refused.tar.gz
  exit: [0]
  says: ['Partitions 0 and 2-3 have been unavailable since 09:28:27', 'rejects the write as too large']

# Restate 1.8.1: one of three etcd members was stopped.
- run: check --all etcd-member-down.tar.gz
  exit: [0]
  says: ['etcd-member-unreachable', '127.0.0.1:22223']

# The capture script cannot read these stores, so the error names a tool that copies them.
- run: capture --snapshots az://backup/prod
  exit: [2]
  says: ['az storage blob download-batch --source backup --pattern ''prod/\*''']
- run: capture --snapshots gs://backup/prod
  exit: [2]
  says: ['gcloud storage rsync --recursive gs://backup/prod DIR']
- run: capture --snapshots abfss://backup@a.dfs.core.windows.net/prod
  exit: [2]
  says: ['rclone copy']

# The snapshot bucket began to respond with 403. All attempts to create a snapshot failed.
- run: check bucket-refuses/capture.tar.gz
  exit: [0, 1]
  says: ['N1 cannot read the snapshot repository']
- run: timeline bucket-refuses/n1.log.gz
  exit: [0]
  says: ['snapshot of partitions 0-3 requested manually, but failed: access .* is denied']
  never: ['created manually']

# The schema registry had 5.0 MB in etcd. After a restart the node had no services.
- run: check etcd-schema-unreadable/restarted.tar.gz
  exit: [1]
  says: ['schema.registry in the metadata store is too large']
  never: ['(?m)^AVAILABLE(: The cluster tolerates| on its only node)']

# The same etcd, with the registry replaced by a small one that is padded to 5.0 MB.
- run: check etcd-schema-unreadable/range.json.gz
  exit: [1]
  says: ['schema.registry in the metadata store is too large', 'Do not restart any node']

# etcd was restored from a backup. After the next restart no request got a response.
- run: check store-behind-the-nodes/etcd-restored.tar.gz
  exit: [1]
  says: ['metadata store is older', 'Do not restart any node']
  never: ['(?m)^AVAILABLE(: The cluster tolerates| on its only node)']
- run: whatif --without N1 store-behind-the-nodes/etcd-restored.tar.gz
  exit: [1]
  says: ['do not stop N1\. The metadata store']

# etcd was restored from before three changes to a service. Every registration failed.
- run: check store-behind-the-nodes/etcd-restored-schema.tar.gz
  exit: [1]
  says: ['metadata store is older', 'version 8, not 11']
  never: ['(?m)^AVAILABLE(: The cluster tolerates| on its only node)']

# A healthy cluster. Its etcd 3.7.5 was once restored with --bump-revision, which leaves an empty record.
- run: check etcd-bumped-revision.db.gz
  exit: [0]
  never: [capture-damaged]

# With etcd, a reconfiguration within 10 seconds of a drain selected the drained log server again.
- run: removable N2 ../exports/etcd-backend-1.7.12/1-healthy
  exit: [1]
  says: ['(?s)wait at least 10 seconds.*logs reconfigure']

# N1 has the only ingress, and keeps running while another node gets the role.
- run: check --all etcd-bumped-revision.db.gz
  exit: [0]
  says: ['one more node, such as N2']

# Restate 1.8.1. The bucket answered each write with 403, and went on answering reads. N2 was stopped cleanly, and started again.
# No partition had a leader until writes were allowed again, 10 s before the last capture.
- run: check bucket-denies-writes/node-starting.tar.gz
  exit: [1]
  json:
    captures.0.health.metadata.state: read-only
    'captures.0.health.store_defects.#.kind': [read-only]
    captures.0.plan.0.action: allow-metadata-writes
  says: ['metadata store refuses writes', 'is denied', 'Do not restart any node']
  never: ['Cause: Unknown', 'restart N2', 'metadata available']
- run: whatif --survey bucket-denies-writes/node-stopped.tar.gz
  exit: [1]
  says: ['N1 outage read-only']
- run: check bucket-denies-writes/node-stopped.tar.gz
  exit: [1]
  json:
    captures.0.health.metadata.state: read-only
    'captures.0.health.store_defects.#.kind': [read-only]
    captures.0.plan.0.action: allow-metadata-writes
  says: ['metadata store refuses writes', 'Do not restart any node']
  never: ['NO FULL REPAIR']
- run: check bucket-denies-writes/recovered.tar.gz
  exit: [0]
  json: {captures.0.health.metadata.state: available}
  never: ['refuses writes', 'Do not restart any node']
- run: timeline bucket-denies-writes/node-starting.tar.gz
  exit: [0]
  says: ['cannot elect a leader: access to the metadata store is denied']
  never: ['unresponsive']

# An error that states no refusal counts too, because the same node can read from the store.
- run: check bucket-denies-writes/node-starting.tar.gz
  edit: [{files: 'srv_*.log', replace: 'Network The operation lacked.*', with: 'service error'}]
  exit: [1]
  json:
    captures.0.health.metadata.state: read-only
    'captures.0.health.store_defects.#.kind': [read-only]
    captures.0.plan.0.action: allow-metadata-writes

# It does not count if those reads failed.
- run: check bucket-denies-writes/node-starting.tar.gz
  edit:
    - {files: 'srv_*.log', replace: 'Network The operation lacked.*', with: 'service error'}
    - {files: capture.json, replace: '(--key nodes_config", [^}]*"exit": )0(, "through")', with: '${1}1${2}'}
  exit: [1]
  never: ['refuses writes']

# The errors ended before the capture began.
- run: check bucket-denies-writes/node-starting.tar.gz
  edit: [{files: capture.json, replace: '"captured_at": "[^"]*"', with: '"captured_at": "2027-01-04T18:17:25Z"'}]
  exit: [1]
  never: ['refuses writes']

# The same with a bucket that answered each write with 503 SlowDown. Each partition logged that about every 12 s. All partitions
# served 15 s after the throttling ended, while N2 stayed down.
- run: check bucket-throttles-writes/node-stopped.tar.gz
  exit: [1]
  json:
    captures.0.health.metadata.state: read-only
    'captures.0.health.store_defects.#.kind': [read-only]
    captures.0.plan.0.action: allow-metadata-writes
  says: ['throttles requests', 'Do not restart any node']
- run: check bucket-throttles-writes/recovered.tar.gz
  exit: [0]
  json: {captures.0.health.metadata.state: available}
  never: ['refuses writes', 'Do not restart any node']

# Three nodes were migrated to etcd. They keep the state member, without the role. The cluster
# served every write.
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

# After a migration to an object store, `nodes remove` accepted the drained N3. The cluster served
# every write.
- run: removable N3 migrated-node-drained/capture.tar.gz
  exit: [0]
  json: &removable {'nodes.0.steps.#.action': [stop-nodes, remove-nodes]}

# N1 was only a metadata server, and has been stopped since the migration. The cluster served every
# write.
- run: check --fail-on warning migrated-dedicated-server/capture.tar.gz
  exit: [0]
  json: *external
- run: check --fail-on warning migrated-dedicated-server/capture.tar.gz
  edit: *no-type
  exit: [0]
  json: *external
- run: upgrade --to 1.8 migrated-dedicated-server/capture.tar.gz
  exit: [0]
  json: {'findings.#(gate=="unneeded-node-down").class': warning}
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
# after the first step. Then N4 joined, and N3 was removed by its steps. The cluster served every
# write.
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

# Restate 1.8.1. The only node exits at its start, because etcd has the alarm NOSPACE.
- run: check exit-on-full-etcd.tar.gz
  exit: [3]
  says: ['database space exceeded', 'the metadata store is full']

# The bucket with the metadata was silent, and a node was killed.
- run: check silent-store.tar.gz
  exit: [1]
  says: [OUTAGE, not restart any node, N2 is down]

# Restate 1.8.1, one node, metadata in a bucket that answers 403 after a restart of the node. The cluster has no metadata
# server. Only with-error.tar.gz was taken by a capture script that asks with --single-address.
- run: check bucket-refuses-after-restart/capture.tar.gz
  exit: [1]
  says: ['(?i)bucket|object store']
  never: ['too few metadata servers']
- run: check bucket-refuses-after-restart/with-config.tar.gz
  exit: [1]
  says: ['(?i)bucket|object store']
  never: ['too few metadata servers']
- run: check bucket-refuses-after-restart/with-log.tar.gz
  exit: [1]
  says: ['(?i)bucket|object store']
  never: ['too few metadata servers']
- run: check bucket-refuses-after-restart/capture.tar.gz
  exit: [1]
  says: ['OUTAGE', '(?i)(do not|never) run `restatectl provision']
  never: ['Run: restatectl provision']
- run: check bucket-refuses-after-restart/with-error.tar.gz
  exit: [1]
  says: ['403 Forbidden"', 'Do not run `restatectl provision']
  never: ['too few metadata servers', 'SignatureDoesNotMatch']
- run: check bucket-refuses-after-restart/with-config.tar.gz
  exit: [1]
  json:
    'captures.0.plan.#.action': [diagnose-store-access]
- run: check bucket-refuses-after-restart/with-log.tar.gz
  exit: [1]
  says: ['Never run `restatectl provision']
  never: ['metadata-client\.addresses']

# Restate 1.8.1, one node, metadata in three members of etcd. One member was replaced by an empty etcd that formed its own
# cluster, so about a third of all reads returned null. Half of six registrations failed.
- run: check store-answers-null-at-random/three-nulls.tar.gz
  exit: [0, 1, 3]
  says: ['WARNING|ERROR|UNKNOWN|DEGRADED']
- run: check store-answers-null-at-random/nodes-null.tar.gz
  exit: [0, 1, 3]
  says: ['WARNING|ERROR|UNKNOWN|DEGRADED']
- run: check store-answers-null-at-random/before.tar.gz
  exit: [0]
  says: ['AVAILABLE']
  never: ['WARNING|ERROR|UNKNOWN|DEGRADED']
- run: check store-answers-null-at-random/three-nulls.tar.gz
  exit: [1]
  says: ['lacked bifrost_config in one read', 'same store', 'Do not restart any node', 'Do not run `restatectl provision']

# Restate 1.8.1, metadata on MinIO. A second `rclone sync` had dropped Content-Encoding from the
# partition table. The node had its id, and became ready once the header was back.
- run: check joined-without-partition-table.tar.gz
  exit: [1]
  json:
    'captures.0.plan.#.action': [restore-store-contents, restore-content-encoding, start-possible-peers]
  says: ['has joined its cluster, but has not loaded the partition table', 'Do not run `restatectl provision`']

# The same capture, edited: the node has all documents, and is still starting.
- run: check joined-without-partition-table.tar.gz
  edit:
    - {files: nodes.txt, replace: 'v0      v0', with: 'v1      v3'}
  exit: [1]
  json:
    'captures.0.plan.#.action': [start-possible-peers, inspect]
  says: ['has joined its cluster, but is not ready', 'Do not run `restatectl provision`']

# Edited: the node is a metadata server, so its store is not a bucket.
- run: check joined-without-partition-table.tar.gz
  edit:
    - {files: nodes.txt, replace: 'META  NODES', with: 'META    NODES'}
    - {files: nodes.txt, replace: '-     v7', with: 'Member  v7'}
  exit: [1]
  json:
    'captures.0.plan.#.action': [restore-store-contents, start-possible-peers]

# Edited: only the server log shows that the node has an id.
- run: check joined-without-partition-table.tar.gz
  edit:
    - {files: nodes.txt, replace: '(?s).+', with: ''}
    - {files: 1.log, replace: "Trying to join the provisioned cluster 'shop'", with: 'My Node ID is N1:5'}
  exit: [1, 3]
  says: ['Do not run `restatectl provision`']
  never: ['Run: restatectl provision']

# Edited: nothing shows an id, so the cluster may be new.
- run: check joined-without-partition-table.tar.gz
  edit:
    - {files: nodes.txt, replace: '(?s).+', with: ''}
  exit: [1, 3]
  says: ['Run: restatectl provision']

# All objects had lost the header, and the node exited at its start.
- run: check lost-header-in-log.tar.gz
  exit: [3]
  json:
    'captures.0.plan.0.action': restore-content-encoding
  says: ['expected map', 'Restate 1\.5 or older']

# Restate 1.8.1, metadata at gs://. The objects lost their header while the node ran.
- run: check lost-header-in-gcs.tar.gz
  exit: [1]
  says: ['Run: gcloud storage objects update OBJECT --content-encoding=binary/bilrost\+v1', 'Do not restart any node']
  never: ['aws s3']

# Edited: the settings do not show where the bucket is.
- run: check lost-header-in-gcs.tar.gz
  edit:
    - {files: sql-config.json, replace: 'gs://shop/meta', with: '<REDACTED>'}
  exit: [1]
  says: ['aws s3 cp OBJECT', 'gcloud storage objects update OBJECT']

# A whole copy of a bucket from which partition_table had been deleted. The node did not become
# ready after its next restart. A filtered copy looks the same, so this is not an error.
- run: check bucket-without-partition-table.tar.gz
  exit: [3]
  json:
    'captures.0.outcome.state': not-checked
    'captures.0.findings.#(severity=="error")#': []
  says: ['NOT CHECKED: the copy of the bucket has no partition_table']
- run: check whole-bucket.tar.gz
  exit: [0]
  says: ['NO PROBLEMS FOUND']

# A lifecycle rule had deleted schema_registry. The running node still served its one service.
- run: check expired-schema.tar.gz
  exit: [1]
  says: ['2 partitions · captured', 'schema registry is missing']
