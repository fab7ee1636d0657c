# N4 was removed too early, and the printed trim ran once. The six segments with N4 were trimmed on the
# log servers, but stayed in their chains. After restarts, the error was back.
- run: check trimmed-once.tar.gz
  exit: [0]
  says: ['warning N4 was removed', '--trim-log', '(?s)--single-address http.*Repeat the same command']
  never: ['OUTAGE', 'DATA AT RISK']
- run: diff before-trim.tar.gz trimmed-once.tar.gz
  exit: [0, 1]
  says: ['(?i)less severe']
  never: ['(?i)more severe']
- run: timeline before-trim.tar.gz trimmed-once.tar.gz
  exit: [0]
  says: ['N4', 'trim']
  never: ['(?i)ongoing']

# The same on another cluster, with nine segments.
- run: removable N4 unfinished-trim.tar.gz
  exit: [1]
  json:
    'nodes.0.blockers.#.kind': [nodeset-trimmed]
    'nodes.0.steps.#.action': [trim-logs]
- run: upgrade --to 1.8 --uses no-delayed-calls unfinished-trim.tar.gz
  exit: [0]
  says: ['N4', '(?s)\nSteps.*--trim-log']

# Here the trim lacks a write quorum without the removed N3. Its repair must not displace the restarts.
- run: upgrade --to 1.8.2 ../absent-members/sealed-without-write-quorum.tar.gz
  exit: [0]
  says: ['(?s)\nSteps.*--trim-log.*\d\. Restart .*causes downtime']

# The bucket had a usable snapshot of each partition, and only N2 lacked the destination. Restarting N2
# alone repaired the cluster, and no request failed.
- run: check one-worker-lacks-bucket.tar.gz
  exit: [1]
  says: ['N2 needs the same']
  never: ['causes downtime', 'While N1 restarts', 'hold the only copies']
- run: whatif --without N2 one-worker-lacks-bucket.tar.gz
  exit: [1]
  says: ['needs this restart']
- run: whatif --without N1 one-worker-lacks-bucket.tar.gz
  exit: [1]
  never: ['needs this restart']

# A removed node is a member of sealed segments, and no repository is set. The risk ends only after the
# restarts that the gate refuses.
- run: check no-repository.tar.gz
  exit: [1]
  says: ['makes an exception', 'same disk']
- run: whatif --without N2 no-repository.tar.gz
  exit: [1]
  json: {obstacle: data-at-risk}
  says: ['needs this restart', 'same disk']
- run: whatif --without N1,N2 no-repository.tar.gz
  exit: [1]
  never: ['needs this restart']
- run: upgrade --to 1.7.14 no-repository.tar.gz
  exit: [1]

# The same with two replicas that had caught up. All partitions served during the restart.
- run: whatif --without N1 two-replicas.tar.gz
  exit: [1]
  says: ['needs this restart']
  never: ['outage']
- run: upgrade --rollback-to 1.7.12 two-replicas.tar.gz
  exit: [1]
  says: ['N4']

# With one replica, two of four partitions were unavailable until N1 was back.
- run: whatif --without N1 one-replica.tar.gz
  exit: [1]
  says: ['(?s)outage.*needs this restart']
- run: check one-replica.tar.gz
  exit: [1]
  says: ['(?s)may be unavailable.*makes an exception']

# An open segment has a removed member, so only its sequencer N1 is sure to know the tail.
- run: whatif --without N1 sequencer-needed.tar.gz
  exit: [1]
  json: {obstacle: start-unsafe}
  says: ['^NO: [^.]*lose acknowledged writes']
  never: ['needs this restart']
- run: whatif --survey sequencer-needed.tar.gz
  exit: [1]
  says: ['lose acknowledged writes']
- run: check --config known.yaml sequencer-needed.tar.gz
  exit: [0]
  says: ['lose acknowledged writes']
- run: check sequencer-needed.tar.gz
  exit: [1]
  says: ['(?s)logs reconfigure.*no nodeset has N3.*causes downtime.*makes an exception']

# The storage state of the running N3 was set to provisioning. Its restart repairs that, but two logs
# depend on their sequencers until they have moved.
- run: check live-node-provisioning.tar.gz
  exit: [0]
  says: ['(?s)logs reconfigure.*restart the node now']
  never: ['whatif']

# name_lookup was damaged by hand, so that check forbids a restart.
- run: removable N1 damaged-name-lookup.tar.gz
  exit: [1]
  json:
    'nodes.0.steps.#(action=="configure-snapshots")#': []
  says: ['Do not restart']

# Edited by hand: the store has no schema registry, but the nodes use one. Only a warning reports that.
- run: upgrade --to 1.8.2 store-lacks-schema-registry.tar.gz
  exit: [1]
  says: ['older', 'Do not restart']
- run: check store-lacks-schema-registry.tar.gz
  exit: [3]
  json: {captures.0.health.fault_tolerance: none}
  says: ['older', 'Do not restart']
- run: check store-lacks-schema-registry.tar.gz unfinished-trim.tar.gz
  exit: [3]
  says: ['; a restart is forbidden']
- run: check --config known-store.yaml store-lacks-schema-registry.tar.gz
  exit: [0]
  says: ['1 suppressed finding', 'Do not restart']

# N2 got SIGTERM late in the capture, and never returned. Stopping N1 would have left one node of three.
- run: whatif --without N1 peer-dead-at-end.tar.gz
  exit: [1]
  json: {answer: wait}
  says: ['N2 was considered dead']
- run: whatif --survey peer-dead-at-end.tar.gz
  exit: [0]
  json: {failures.0.service: unknown}
- run: upgrade --to 1.8.2 peer-dead-at-end.tar.gz
  exit: [1]

# Exported during a lasting outage, which had left all logs sealed.
- run: upgrade --assume-healthy --to 1.8.2 --uses no-delayed-calls sealed-export.tar.gz
  exit: [0]
  says: ['^.*\nLogs 0-3 are not writable in this export', 'check a full capture']

# N2 has lost its volume, and N1 has had its restart. In the plan that the operator held, the round was
# step 10, and step 1 forced a storage state. N2 lacks the endpoint of the bucket too.
- run: whatif --without N2 resumed-round.tar.gz
  exit: [1]
  json:
    answer: "no"
    exception: configure-snapshots
  says: ['\ANO', 'restart without this gate', 'destination and the other worker.snapshots settings']
  never: ['(?i)\bsteps? \d']
# The exception stays if the capture gets no connection to N3.
- run: whatif --without N2 resumed-round.tar.gz
  edit:
    - files: capture.json
      replace: '"exit": 0, "through": "N3"'
      with: '"exit": 1, "through": "N3", "error": "Error: The service is currently unavailable: tcp connect error: deadline has elapsed"'
    - {files: metadata-servers.txt, replace: ' N3 +Member.*\n', with: ''}
    - {files: seen-by-N3.json, replace: '(?s).+', with: ''}
  exit: [1]
  json:
    exception: configure-snapshots
    'before.conditions.#(kind=="nodes-unconnected").nodes': [N3]
- run: check resumed-round.tar.gz
  exit: [1]
  says: ['(?s)Take NEW-CAPTURE in the same way as before \(through http://127.0.0.11:5122/.*whatif --without NODE NEW-CAPTURE']

# The follower of partition 5 on N5 is stuck. N3 has no replica of that partition.
- run: whatif --without N3 stalled-elsewhere.tar.gz
  exit: [1]
  json:
    exception: null
  says: ['show no progress']
  never: ['(?i)price']

# Restate 1.8.1, {node: 1} on N1 to N3. N2 is down, and all partitions serve. After `config set
# --log-replication 2`, 0 of 16 requests were answered until N2 was started.
- run: whatif --replication 2 single-copy/member-down.tar.gz
  exit: [1]
  json:
    obstacle: failed-precondition
  says: ['\ANO', 'seal the open segment']
  never: ['config set']
- run: check single-copy/member-down.tar.gz
  exit: [1]
  says: ['(?s)Start n3.*config set --log-replication']
# The node that is down is in no nodeset.
- run: whatif --replication 2 single-copy/other-node-down.tar.gz
  exit: [0]
  says: ['config set --log-replication']

# N1 is still starting after its restart in a round, so a script gets no permission to stop N2.
- run: whatif --without N2 ../rounds/node-starting-beside-removed-one.tar.gz
  exit: [1]
  json:
    answer: "no"
    exception: null
# The round is over. Only the operator knows whether a worker has missed its restart.
- run: whatif --without N1 ../rounds/round-is-over.tar.gz
  exit: [1]
  json:
    answer: "no"
    exception: null

# A higher replication stopped all logs while the node was down.
- run: check --steps single-copy/member-down.tar.gz
  exit: [1]
  says: ['(?s)Start n3.*config set --log-replication 2']
