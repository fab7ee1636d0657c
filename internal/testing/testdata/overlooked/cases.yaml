# Restate 1.7.12, one node. After the first snapshot, the bucket refused connections.
- run: check bucket-down.tar.gz
  exit: [0]
  json:
    'captures.0.findings.#.rule': [snapshot-unusable]
  says: ['1 WARNING: N1 cannot create snapshots', 'Connection refused']
  never: ['127\.0\.0\.1:21900', OUTAGE]

# Edited: the archived LSN rises between the samples, after the last failure.
- run: check bucket-down.tar.gz
  edit:
    - &rises {files: sample-2-by-N1-leaders.json, replace: ':884', with: ':1900'}
    - &dayOld {files: srv_1.log, replace: '2027-01-04', with: '2027-01-03'}
  exit: [0]
  json:
    'captures.0.findings.#': 0

# Edited: it may have risen before the last failure.
- run: check bucket-down.tar.gz
  edit: [*rises]
  exit: [0]
  says: ['N1 cannot create snapshots']

# Edited: the log ends a day before the capture, which shows no later snapshot.
- run: check --steps bucket-down.tar.gz
  edit: [*dayOld]
  exit: [0]
  says: ['N1 could not create snapshots when its server log ended', 'last failure was at 2027-01-03 05:26']

# The bucket was back, and a snapshot had succeeded since.
- run: check bucket-back.tar.gz
  exit: [0]
  json:
    'captures.0.findings.#': 0

# Restate 1.8.1, one node. Two deployments had revision 1 of a service. Over six restarts, calls
# went to one or the other.
- run: check one-revision-twice.tar.gz
  exit: [0]
  says: ['1 WARNING: [^.]*\.8\.1 can send invocations to the wrong deployment', 'deployments register --force']

# One of the deployments was registered again, and got revision 2.
- run: check --all registered-again.tar.gz
  exit: [0]
  says: [AVAILABLE]
  never: ['6065']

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

# Restate 1.8.1, three nodes behind Traefik 3.7.1. One was killed, and another exited at its start
# because of the proxy's 502. N1 was healthy, and the proxy closed its connections to both.
- run: check dead-peers-behind-proxy.tar.gz
  exit: [1]
  json:
    'captures.0.findings.#(rule=="node-flaky")#': []
  says: ['OUTAGE', 'N2 and N3 are down', '502 Bad Gateway']
  never: ['packet loss']

# Restate 1.7.12, two nodes behind HAProxy 2.6.12, whose timeout closed an idle connection. Every
# call got its response.
- run: check proxy-closes-idle-link.tar.gz
  exit: [0]
  json:
    'captures.0.findings.#(rule=="node-flaky")#': []
  says: [AVAILABLE]

# latest.json was in the storage class GLACIER. `aws s3 ls` succeeded, and `aws s3 cp` skipped it.
- run: check archived-latest-json.tar.gz
  exit: [3]
  json:
    'captures.0.health.lost_evidence.#.request': [the download of snapshot metadata]
  says: ['latest\.json\. Object is of storage class GLACIER']

# Edited: the listing failed too.
- run: check archived-latest-json.tar.gz
  edit:
    - files: capture.json
      replace: '(aws s3 ls .*)"exit": 0'
      with: '$1"exit": 255, "error": "Unable to locate credentials"'
  exit: [3]
  json:
    'captures.0.health.lost_evidence.#.request': [the listing of the snapshot repository]

# The data file of the only snapshot was in the storage class GLACIER, so a new replica could not
# start. The bucket gave the cause in XML.
- run: check archived-snapshot.tar.gz
  exit: [0]
  says: ['"403 Forbidden: InvalidObjectState"']

# A lifecycle rule had deleted schema_registry. The running node still served its one service.
- run: check expired-schema.tar.gz
  exit: [1]
  says: ['2 partitions · captured', 'schema registry is missing']
