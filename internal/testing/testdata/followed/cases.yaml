# All captures are of Restate 1.8.1.

# N3 was drained, and the metadata store was then restored from an older copy. Recalled, N3 served both
# partitions without 7 of 56 acknowledged writes.
- run: check recall-before.tar.gz
  exit: [1]
  json:
    'captures.0.plan.#(stage=="repair")#|#.action':
      [preserve-partition-stores, diagnose-partition-start, no-known-repair, no-known-repair]
  says: ['DATA AT RISK', 'Do not reactivate a drained worker']
- run: check recall-after.tar.gz
  exit: [1]
  says: ['DATA AT RISK']

# N2 runs on the directory of an earlier cluster with the same name, which only its marker shows. After a
# restart of all nodes, the cluster served 30 foreign writes.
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

# n1 started with an empty disk, and provisioned its own cluster of the same name.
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

# The log_id of partition 1 was patched to 41. After a stop and a start, the partition stayed down. With
# the patch undone while the nodes ran, no write was lost.
- run: check missing-log.tar.gz
  exit: [1]
  json:
    'captures.0.plan.#(stage=="repair")#|#.action': [recapture, no-known-repair]
  says: ['log 41', 'Do not restart any node']
- run: whatif --without N1 missing-log.tar.gz
  exit: [1]
  says: ['Do not restart any node']

# Log 0 was trimmed without a snapshot, and N4 got a replica. A snapshot repaired it, and a restart did not.
- run: check replica-without-snapshot.tar.gz
  exit: [0]
  says: ['no snapshot is available']
  never: ['attempt to fast-forward']

# N3 started on an empty directory with the cluster name "other". With the name corrected, it exited
# because of that directory. Its own directory brought it back.
- run: check wrong-name.tar.gz
  exit: [0]
  says: ['expected shop, got other', 'of this cluster, "shop"']
- run: check name-corrected.tar.gz
  exit: [0]
  says: ["belonging to cluster 'other'", 'with its own data directory']
  never: ['expected shop, got other', 'existing data directory']
- run: timeline --all name-corrected.tar.gz
  exit: [0, 1]
  says: ['its cluster-name is not that of the cluster']

# N4 is a metadata server on standby. A later start with the same configuration succeeded.
- run: check refused-by-standby.tar.gz
  exit: [0]
  says: ['Start N4 again, with the same configuration', 'expected Unspecified']
  never: ['cluster-name']

# The only node exits at its start, because etcd has the alarm NOSPACE.
- run: check exit-on-full-etcd.tar.gz
  exit: [3]
  says: ['database space exceeded', 'the metadata store is full']

# A deployment at 127.0.0.1 was registered again at another address, and then removed.
- run: check deployment-local.tar.gz
  exit: [0]
  says: ['deployment-address-local', 'deployments register']
- run: check deployment-registered.tar.gz
  exit: [0]
  says: ['deployments remove dp_', 'no running invocation']
  never: ['deployments register']
- run: check deployment-removed.tar.gz
  exit: [0]
  never: ['deployment-address-local']
