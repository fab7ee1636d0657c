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
  exit: [0]

# The same cluster before anybody asked. An intact server has no rows after a restart either.
- run: check emptied-server-unasked.tar.gz
  exit: [0]

# N2 had been restarted with its disk 45 s earlier, and missed two short segments.
- run: check restarted-server.tar.gz
  exit: [0]
  json: {captures.0.health.data: safe, captures.0.health.service: available}
  never: ['none of the older records']

# N4 returned as the sequencer of its old segment, and parked its replica. No write was missing.
- run: check parked-replica.tar.gz
  exit: [1]
  json:
    captures.0.health.data: at-risk
    'captures.0.health.conditions.#(kind=="replicas-parked").partitions': [0]
    'captures.0.health.conditions.#(kind=="records-lost")': null
  says: ['may have lost records', 'N4']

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

# N3 stopped and started again while the capture ran. All nodes were on loopback.
- run: check restart-during-capture.tar.gz
  exit: [3]
  json:
    'captures.0.health.conditions.#(kind=="nodes-restarted").nodes': [N3]
    'captures.0.health.conditions.#(kind=="unreachable")': null
  never: ['(?i)network link', 'connectivity']
- run: whatif --without N2 restart-during-capture.tar.gz
  exit: [1, 3]

# The address was a name for three nodes, of which the first was paused. The others served.
- run: check paused-pod.tar.gz
  exit: [3]
  json: {captures.0.health.service: unknown}
  says: ['restate-cluster']
- run: check --format prometheus paused-pod.tar.gz
  exit: [3]
  says: ['(?m)^restate_lint_service\{[^}]*"outage"\} 0']
- run: check paused-pod.tar.gz
  edit: [{files: capture.json, replace: '"error": ".*"', with: '"error": "no answer within 10 seconds"'}]
  exit: [3]
  json: {captures.0.health.service: unknown}

# A node that is being restarted refuses connections. A server that reports the loss of its leader shows an outage.
- run: check paused-pod.tar.gz
  edit: [{files: capture.json, replace: 'Timeout expired', with: 'Connection refused'}]
  exit: [3]
  json: {captures.0.health.service: unknown}
- run: check paused-pod.tar.gz
  edit: [{files: capture.json, replace: '(metadata get.*)Timeout expired', with: '${1}not leader'}]
  exit: [1]
  json: {captures.0.health.service: outage}

# One of two members was removed, and the sequencer was gone. The worker could not find the tail.
- run: describe tail-not-found.tar.gz 0_0
  exit: [0]
  says: ['N3', 'tail may not be found']
  never: ['its tail found']
- run: describe tail-not-found-documents.tar.gz 0_0
  exit: [0]
  says: ['N3', 'tail may not be found']
  never: ['its tail found']

# The sequencer of 2_1 was edited in the document of a healthy cluster.
- run: check disputed-sequencer.tar.gz
  exit: [1]
  json:
    captures.0.health.data: unknown
    'captures.0.plan.#.action': [compare-log-metadata]
- run: whatif --without N2 disputed-sequencer.tar.gz
  exit: [1, 3]

# If the other members confirm the document, the one that differs has a foreign disk.
- run: check disputed-sequencer.tar.gz
  edit:
    - files: sql-loglet_workers.json
      replace: '("gen_node_id":"N[14]:\d","loglet_id":"2_1"[^}]*"sequencer":)"N3:1"'
      with: '${1}"N4:1"'
  exit: [1]
  json:
    'captures.0.health.conditions.#(kind=="foreign-disks").nodes': [N3]
    captures.0.plan.0.action: stop-foreign-nodes

# N3 started on an empty disk, and all nodes restarted later. 453 records had too few copies. N3 reports
# nothing of four first segments, and only recent records of two other logs.
- run: check emptied-server-restarted.tar.gz
  exit: [0]
  json:
    captures.0.health.data: unknown
    'captures.0.health.conditions.#(kind=="possibly-wiped").nodes': [N3]
    captures.0.plan.1.action: trim-logs

# That is only a suspicion, so the gates stay open.
- run: whatif --without N1 emptied-server-restarted.tar.gz
  exit: [0]
- run: upgrade --rollback-to 1.7.12 emptied-server-restarted.tar.gz
  exit: [0]

# Restate 1.3.2 registered P3 and P4 with the service protocols 3 and 4. After the upgrade to 1.6.2,
# their requests got status 400. Neither the responses nor the server log had an error code.
- run: check --all old-protocols.tar.gz
  exit: [1]
  says: ['New requests to "?P3"? fail with status 400', 'New requests to "?P4"? fail with status 400']
  never: ['RT0020']

# Restate 1.8.1. N1 kept auto-provision on, returned with an empty disk, and provisioned a cluster of its
# own. An earlier report called it unresponsive, and started it with that directory. Only base-dir is edited.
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

# The same, edited as if N1 had been marked as data-loss before. Its volume must not pass for a new one.
- run: check own-cluster.tar.gz
  edit:
    - files: nodes_config.json
      replace: '"read-write"(\s*\},[^}]*\},\s*"name": "n1")'
      with: '"data-loss"$1'
  exit: [1]
  json:
    captures.0.plan.0.action: set-aside-other-cluster
  says: ['address of N1 answers for another cluster']

# Edited as if the address of the healthy N1 led to a local server, as behind a forwarded port.
- run: check restarted-server.tar.gz
  edit:
    - files: capture.json
      replace: '"asked":'
      with: '"other_clusters": [{"address": "http://127.0.0.10:5122/"}], "asked":'
  exit: [0]
  json:
    captures.0.health.service: available
    'captures.0.health.conditions.#(kind=="other-cluster-answers")#.kind': []
