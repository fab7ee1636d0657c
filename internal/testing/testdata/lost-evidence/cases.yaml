# A healthy cluster, captured through a forwarded port by a machine that cannot resolve the
# advertised host names.
- run: check captured-through-one-port/capture.tar.gz
  exit: [0, 3]
  says: ['this time on a node']
  never: [DEGRADED, 'OUTAGE([:,.]| as seen by)', 'Restore the metadata store']
- run: whatif --without N2 captured-through-one-port/capture.tar.gz
  exit: [0, 1, 3]
  says: ['N2']
  never: ['OUTAGE([:,.]| as seen by)']

# A healthy cluster of Restate 1.3.2, which lacks several tables that the capture queries.
- run: check healthy-1.3/capture.tar.gz
  exit: [0]
  says: ['3 nodes']
  never: ['failed to respond', 'node-query-failed', '2 of 3', '(Not checked|not be read):[^.]*bifrost_config']
- run: whatif --without N1 healthy-1.3/capture.tar.gz
  exit: [3]
  says: ['Restate 1\.3 and older', 'restatectl partitions list']

# `restatectl status` timed out. It would have shown that N3 does not vote, so that restarting N1
# ends the metadata quorum.
- run: check status-timed-out.tar.gz
  exit: [0]
  says:
    - '(?i)(fault tolerance|loss of other nodes) is unknown: `restatectl status` failed'
    - 'Run: restatectl status'
    - 'no answer within 10 seconds'
  never: ['(?m)^AVAILABLE(: The cluster tolerates| on its only node)']
- run: whatif --all --without N1 status-timed-out.tar.gz
  exit: [3]
  says: ['UNKNOWN: stopping N1', 'Run: restatectl status']
  never: ['OUTAGE([:,.]| as seen by)']

# The query of loglet_workers timed out. It would have shown that data is at risk.
- run: check loglet_workers-timed-out.tar.gz
  exit: [3]
  says: ['data unknown', 'Run: restatectl sql ''SELECT \* FROM loglet_workers''']
  never: ['(?m)^AVAILABLE(: The cluster tolerates| on its only node)', 'no loss detected']
- run: upgrade --to 1.8.1 loglet_workers-timed-out.tar.gz
  exit: [3]
  says: ['loglet_workers']

# A proven no-go outranks what is unknown.
- run: removable N1 loglet_workers-timed-out.tar.gz
  exit: [1]
  says: ['blocked', 'the query for log server status failed']
- run: whatif --all --without N1,N2,N3 loglet_workers-timed-out.tar.gz
  exit: [1]
  says: ['OUTAGE([:,.]| as seen by)']

# The missing rows of N4 would have shown an outage.
- run: check loglet_workers-lacks-one-node.tar.gz
  exit: [3]
  says: ['(?m)^UNKNOWN', 'N4 did not respond to the query for log server status']
  never: ['(?m)^AVAILABLE(: The cluster tolerates| on its only node)']

# All logs were writable.
- run: check loglet_workers-incomplete-while-writable.tar.gz
  exit: [1, 3]
  never: ['OUTAGE([:,.]| as seen by)']

# The query of partition_state timed out. It would have shown an outage.
- run: check partition_state-timed-out.tar.gz
  exit: [1, 3]
  says: ['(?m)^UNKNOWN', 'Run: restatectl sql ''SELECT \* FROM partition_state''']

# All partitions were available.
- run: check partition_state-incomplete-while-available.tar.gz
  exit: [1, 3]
  never: ['OUTAGE([:,.]| as seen by)']

# N1 has no snapshot destination, and the settings of N2 and N3 are lost. All snapshots exist.
- run: check settings-of-one-node/capture.tar.gz
  exit: [3]
  says: ['N2']
  never: ['DATA AT RISK', 'trim-gap']

# An overloaded observer considered two nodes dead for a moment. All reads got a response.
- run: check overloaded-observer/capture.tar.gz
  exit: [1]
  says: ['version-skew']
  never: ['node-unreachable', 'DEGRADED']

# One node did not respond to a query. Both documents are complete, and no nodeset has an absent member.
- run: check --rule nodeset-* one-query-unanswered/capture.tar.gz
  exit: [0]
- run: check --rule nodeset-* --require-complete one-query-unanswered/capture.tar.gz
  exit: [3]
- run: check --rule nodeset-*,node-dead one-query-unanswered/capture.tar.gz
  exit: [3]
- run: check --rule nodeset-* one-query-unanswered/capture.tar.gz
  edit: [{files: '*.json', replace: '("(worker_state|replay_status)": ?)"active"', with: '$1"resting"'}]
  exit: [0]
- run: check --rule nodeset-* one-query-unanswered/capture.tar.gz
  edit: [{files: '*.json', replace: '"read-write"', with: '"resting"'}]
  exit: [3]
- run: check one-query-unanswered/capture.tar.gz
  exit: [3]

# Restate 1.8.1. A firewall on N3 dropped new connections to port 5122, and kept the open ones. After a clean stop of N1, the metadata
# store and one partition stalled for the whole minute that was observed.
- run: check node-takes-no-new-connections.tar.gz
  exit: [0]
  json:
    captures.0.health.service: available
    captures.0.health.fault_tolerance: unknown
  says: ['no connection to N3', 'firewall']
- run: check --require-fault-tolerance node-takes-no-new-connections.tar.gz
  exit: [3]
- run: whatif --without N1 node-takes-no-new-connections.tar.gz
  exit: [3]
  says: ['\AUNKNOWN', 'no connection to N3']
- run: whatif --without N2 node-takes-no-new-connections.tar.gz
  exit: [3]
  says: ['\AUNKNOWN', 'no connection to N3']
- run: whatif --without N3 node-takes-no-new-connections.tar.gz
  exit: [3]
  says: ['\AUNKNOWN', 'no connection to N3']
- run: upgrade --to 1.8.2 node-takes-no-new-connections.tar.gz
  exit: [3]
  says: ['\AUNKNOWN', 'no connection to N3']
- run: whatif --replication 3 node-takes-no-new-connections.tar.gz
  exit: [3]
  says: ['no connection to N3']
  never: ['config set']
- run: removable N2 node-takes-no-new-connections.tar.gz
  exit: [1]
  json:
    nodes.0.steps.0.action: capture-on-node
- run: whatif --without N1,N2 node-takes-no-new-connections.tar.gz
  exit: [1]

# All nodes have the same settings, but the query lost some rows of N2 and N3. The follower of
# partition 0 has just moved to N2, which has not started it yet. The cluster served every write.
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

# N4 lacks the log-server role, and some requests failed. Without a drain, its partitions never moved.
- run: removable N4 worker-without-log-server-role.tar.gz
  exit: [1, 3]
  json:
    nodes.0.steps.2.action: drain-worker
    nodes.0.steps.3.action: await-partitions-moved

# The latest of 111 snapshots has lost its .sst file.
- run: check damaged-snapshot-in-slow-bucket/complete.tar.gz
  exit: [1]
  json: {'captures.0.findings.#(rule=="snapshot-unusable").severity': error}

# The same bucket was slow, so the script stopped the download before the metadata.json of that snapshot.
- run: check damaged-snapshot-in-slow-bucket/timed-out.tar.gz
  exit: [0]
  says: ['The download of snapshot metadata failed: no answer within 30 seconds']
  json: {'captures.0.unchecked.#(rule=="snapshot-unusable").reason': the metadata.json of a latest snapshot was not captured}

# N1 lost its volume before any trim, so the plan ends in a drop of segments. The pod has no aws
# command, and the guide to the drop relies on the report to say that.
- run: check pod-without-aws-before-the-first-trim.tar.gz
  exit: [1]
  says: ["The listing of the snapshot repository failed: timeout: can't execute 'aws'", if-the-trim-is-stuck]
  json: {'captures.0.gaps.#(kind=="snapshot_repository").cause': failed-request}

# The same failure on a healthy cluster whose logs have lost their first segments.
- run: check pod-without-aws-after-a-trim.tar.gz
  exit: [3]
  says: ['the listing of the snapshot repository failed']

# aws was killed, and so printed no error.
- run: check pod-without-aws-after-a-trim.tar.gz
  edit: [{files: capture.json, replace: '"exit": 127, "error": "[^"]*"', with: '"exit": 137'}]
  exit: [3]
  says: ['the listing of the snapshot repository failed']

# No log is trimmed, so an upgrade does not depend on the snapshots that could not be downloaded.
- run: upgrade --to 1.8.1 damaged-snapshot-in-slow-bucket/timed-out.tar.gz
  exit: [0]
  says: ['The download of snapshot metadata failed']

# Just after a change of leader, partition_state still has the old one, and the samples show only the new one.
# The query of the settings timed out.
- run: check settings-after-change-of-leader.tar.gz
  exit: [3]
  json:
    'captures.0.findings.#(rule=="partition-not-working")#.rule': []
