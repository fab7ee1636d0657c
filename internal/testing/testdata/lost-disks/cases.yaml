# N1 and N3 lost their volumes, and ran again on empty ones. No partition responded.
- run: check empty-majority.tar.gz
  exit: [1]
  json:
    captures.0.health.data: unknown
    'captures.0.health.conditions.#(kind=="unprovisioned").nodes': [N1, N3]
    captures.0.plan.0.action: attach-own-disks
  says: ['old disks', 'Do not run `restatectl provision`']
  never: ['unknown reason']

# Without the rows of their metadata servers, the two voters have not shown their disks either.
- run: check empty-majority.tar.gz
  edit: [{files: metadata-servers.txt, replace: '.*Provisioning.*\n', with: ''}]
  exit: [1]
  json: {captures.0.health.data: unknown}

# N2 was down for a while. Later N4 came back empty, and restarted: 146 records had too few copies.
# `replicated-loglet info` had run for each sealed segment.
- run: check emptied-server-asked.tar.gz
  exit: [1]
  json:
    captures.0.health.data: at-risk
    'captures.0.health.conditions.#(kind=="under-replicated").nodes': [N4]

# If N4 has some old records too, the capture does not show which of the two lost data.
- run: check emptied-server-asked.tar.gz
  edit: [{files: sql-loglet_workers.json, replace: '"local_tail":1,', with: '"local_tail":9,'}]
  exit: [1]
  json:
    captures.0.health.data: at-risk
    'captures.0.health.conditions.#(kind=="under-replicated").nodes': [N2, N4]
  says: ['N2 and N4 lack log records']

# The segments end at offset 34. One record less on N2 is a missing copy, and all of them are not.
- run: check emptied-server-asked.tar.gz
  edit: [{files: sql-loglet_workers.json, replace: '"local_tail":16,', with: '"local_tail":33,'}]
  exit: [1]
- run: check emptied-server-asked.tar.gz
  edit: [{files: sql-loglet_workers.json, replace: '"local_tail":16,', with: '"local_tail":34,'}]
  exit: [3]
  json: {captures.0.health.data: unknown}

# The same cluster before anybody asked. An intact server has no rows after a restart either.
- run: check emptied-server-unasked.tar.gz
  exit: [0]

# N3 was set to gone by force. It kept running with its disk.
- run: check marked-gone.tar.gz
  exit: [1]
  says: ['N3 is marked as gone']
  never: ['lost (its )?log data']
- run: check marked-gone-documents.tar.gz
  exit: [1]
  json: {captures.0.health.unresponsive_nodes: []}
  says: ['N3 is marked as gone']
  never: ['lost (its )?log data']

# A member in the state provisioning may start on an empty disk. A read-only one has its data.
- run: check marked-gone-documents.tar.gz
  edit: [{files: nodes_config.json, replace: '"gone"', with: '"provisioning"'}]
  exit: [0]
  json: {captures.0.health.data: unknown}
- run: check marked-gone-documents.tar.gz
  edit: [{files: nodes_config.json, replace: '"gone"', with: '"read-only"'}]
  exit: [0]
  json: {captures.0.health.data: safe}

# N3 started on an empty disk, and all nodes restarted later. 453 records had too few copies. N3 reports
# nothing of four first segments, and only recent records of two other logs.
- run: check emptied-server-restarted.tar.gz
  exit: [3]
  json:
    captures.0.health.data: unknown
    'captures.0.health.conditions.#(kind=="possibly-wiped").nodes': [N3]
    captures.0.plan.1.action: trim-logs
- run: check emptied-server-restarted.tar.gz
  exit: [3]
  says: [cannot rule out a loss of data]
- run: check --rule nodeset-* emptied-server-restarted.tar.gz
  exit: [0]

# N1 and N2 had the only copies of those records. N3 itself may stop, and a finished upgrade stops nothing.
- run: whatif --without N1 emptied-server-restarted.tar.gz
  exit: [3]
  says: [last copy, N3 may have lost records, there is an exception]
  json:
    obstacle: possible-data-loss
- run: whatif --assume-healthy --without N2 emptied-server-restarted.tar.gz
  exit: [3]
- run: whatif --without N3 emptied-server-restarted.tar.gz
  exit: [0]
  never: [Exception, Do not stop]
- run: whatif --replication 3 emptied-server-restarted.tar.gz
  exit: [3]
  says: [last copy, N3 may have lost records]
  never: [config set]
  json:
    obstacle: possible-data-loss
- run: whatif --replication 1 emptied-server-restarted.tar.gz
  exit: [3]
  never: [config set]
- run: upgrade --rollback-to 1.7.12 emptied-server-restarted.tar.gz
  exit: [3]
  says: [last copy, --trim-log]
- run: upgrade --to 1.8.1 emptied-server-restarted.tar.gz
  exit: [0]
  says: [DONE]

# An outage after two disks were deleted. The cluster only ever ran Restate 1.8.1.
- run: check two-disks-deleted/capture.tar.gz
  exit: [1]
  never: [were downgraded]

# Restate 1.8.1, one node, metadata in etcd. The node started once before its volume was mounted, and marked itself as
# data-loss. A start with --metadata-migration-mode, the command, and a usual restart kept all writes.
# data-directory.tar.gz (without RocksDB's LOG and OPTIONS files) and server-log.tar.gz are from a stopped node with its own
# metadata server, which had started once without its directory log-store.
- run: check only-node-marked-data-loss/etcd.json
  exit: [1]
  says: ['metadata-migration-mode|without (the|its) log[-\s]server|--roles']
  never: ['Before step 1: - Check that (all nodes are|N1 is) up']
- run: check only-node-marked-data-loss/migration-mode.tar.gz
  exit: [1]
  says: ['--storage-state read-write']
  never: ['(?s)\d\. When the migration is complete.*--storage-state read-write']
- run: check only-node-marked-data-loss/etcd.json
  exit: [1]
  says: ['--storage-state read-write', '(?i)original data directory|old disk']
  never: ['--storage-state provisioning']
- run: check only-node-marked-data-loss/repaired.tar.gz
  exit: [0]
  says: ['AVAILABLE']
  never: ['data-loss']
- run: check only-node-marked-data-loss/data-directory.tar.gz
  exit: [1]
  says: ['N1 lost its log data', '(?s)with --metadata-migration-mode.*read-write --force.*Restart N1 without']
  never: ['is running, but']
- run: check only-node-marked-data-loss/server-log.tar.gz
  exit: [3]
  says: ['explain ending-an-outage/if-the-only-node-is-marked-as-data-loss']

# N4 and N5 are marked as gone. Forcing one of them without its disk would lose records.
- run: check two-marked-gone.tar.gz
  exit: [1]
  json:
    'captures.0.plan.#(action=="restore-old-disk")#.command':
      [restatectl nodes set-storage-state --nodes NODES --storage-state read-write --force]

# N3 has lost its disk, and has been allowed to start with an empty one.
- run: check empty-disk-allowed.tar.gz
  exit: [1]
  json:
    'captures.0.plan.#(branch=="disk-lost").action': start-empty

# N3 has lost its disk, and the new node N4 is still starting. Once N4 was up, the removal of N3
# ended well.
- run: removable N3 gone-member-and-starting-node.tar.gz
  exit: [1]
  json:
    'nodes.0.steps.#(action=="no-known-repair")': null

# The open segments have one copy on N2 and N3, which lost its data. `logs reconfigure` failed, and
# stopped a working partition.
- run: check member-of-open-single-copy.tar.gz
  exit: [1]
  json:
    'captures.0.plan.#(stage=="repair")#|#.action': [restore-old-disk, check-again, no-known-repair]
  says: ['Do not start N3 with an empty disk']

# N5 runs on the volume of the removed N3, and exits at each start. An empty volume worked.
- run: check retained-volume.tar.gz
  exit: [0]
  json:
    captures.0.plan.1.action: replace-retained-volume
  says: ['MEMBERS does not have N5']
# N2 has been drained, and nothing depends on it any more.
- run: removable N2 ../maintenance/drained-node.tar.gz
  exit: [0]
  says: ['delete its volume']

# The only member of the first segment of log 0 has lost its disk. An export does not show whether it may be dropped.
- run: check ../exports/storage-dataloss-1.7.12/3-data-loss-state
  edit: [{files: bifrost_config.json, replace: '(loglet_id\\":0,[^}]*node\\":)2([^[]*)\[[\d,]+\]', with: '${1}1${2}[3]'}]
  exit: [1]
  says: ['Check a full capture', 'any old disk of N3']
  never: ['if-the-trim-is-stuck', 'storage-state provisioning']

# N4 was removed with its disk kept, and N3 lost its disk. An empty start of N3 lost 23 acknowledged
# writes. On a twin cluster, starting N4 first lost none.
- run: check beside-a-removed-node.tar.gz
  exit: [1]
  json:
    'captures.0.plan.#(action=="preserve-cluster").args.nodes': [N3, N4]
- run: removable N3 beside-a-removed-node.tar.gz
  exit: [1]
  json:
    nodes.0.steps.0.action: preserve-cluster

# N4 returned with an empty volume. It has no row for log 1, of which 44 records had one copy left.
- run: check emptied-server-lacks-a-row.tar.gz
  exit: [1]
  json:
    captures.0.plan.0.command: env -u RESTATECTL_ADDRESS restatectl snapshots create --trim-log --request-timeout 3600000 --single-address http://127.0.0.1:21010/

# N5 exits on the volume of the removed N3, and the capture has no server log. An empty volume worked.
- run: check retained-volume-without-log.tar.gz
  exit: [1]
  never: ['last copy', 'can gain a vote']
  json:
    'captures.0.plan.#(stage=="repair")#|#.action': [identify-volume, keep-stopped, remove-metadata-member, replace-retained-volume, join-metadata-store, trim-logs]

# The remaining disks have the only copies of what is left.
- run: check only-copies-remain.tar.gz
  exit: [1]
  says: ['Meanwhile: Keep all disks and snapshots']
  json:
    'captures.0.plan.#(action=="preserve-cluster").action': preserve-cluster

# N1 has the only log server, and was started on a copy of its volume that was 40 seconds old. Only the followers on N2 have the
# writes since then. After a restart of N1 and N2, all eight replicas stayed in `starting`.
- run: check follower-ahead-of-restored-log/capture.tar.gz
  exit: [1]
  json:
    captures.0.plan.0.action: flush-replicas
    'captures.0.plan.#(action=="restart-nodes")': null
  says: [log-records-lost, Do not restart N2, Keep the disk of N2, only on N2]
- run: removable N1 follower-ahead-of-restored-log/capture.tar.gz
  exit: [1]
  says: [Do not restart N2, storage compact]
- run: whatif --without N2 follower-ahead-of-restored-log/capture.tar.gz
  exit: [1]
  says: [Do not restart N2, storage compact]

# The same cluster, just before N1 was killed.
- run: check follower-ahead-of-restored-log/before.tar.gz
  exit: [0, 1]
  never: [log-records-lost, Do not restart N2, Keep the disk of N2]

# A plain start does not bring back a node whose disk counts as lost.
- run: check --format html two-marked-gone.tar.gz
  exit: [1]
  says: ['<em>gone</em>', 'Do not stop any node']
  never: ['a restart restores']
