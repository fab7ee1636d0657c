# N1 had been away for 100 s, and its replica of partition 1 is active, but two minutes of traffic behind.
# After a clean stop of the leader N4, the partition acknowledged nothing for 39 s (Restate 1.8.1).
- run: whatif --without N4 active-spare-is-far-behind/capture.tar.gz
  exit: [1]
  json:
    answer: wait
    obstacle: recovering
    before.fault_tolerance: pending
  says: ['Partition 1 has no spare', '1\d,\d\d\d records behind', 'less traffic or more resources']

# The replica of partition 0 on N3 is active, and 147,000 records behind. A clean stop of the leader N1
# cost 66 s (Restate 1.7.12, 900 requests per second).
- run: whatif --without N1 spare-is-minutes-behind/capture.tar.gz
  exit: [1]
  json:
    answer: wait
    'before.conditions.#(kind=="spares-behind").nodes': [N3]
    'before.conditions.#(kind=="spares-behind").partitions': [0]

# No partition relies on that follower, so its own node may stop.
- run: whatif --without N3 spare-is-minutes-behind/capture.tar.gz
  exit: [0]

# An upgrade restarts the leader too.
- run: upgrade --to 1.7.14 spare-is-minutes-behind/capture.tar.gz
  exit: [1]
  says: ['WAIT', 'Partition 0 has no spare', 'records behind']

# A drain would hand the partition to that follower.
- run: removable N1 spare-is-minutes-behind/capture.tar.gz
  exit: [1]
  json:
    'nodes.0.blockers.#(kind=="replica-not-active").partitions': [0]

# The cluster serves all requests, so the lag fails a check only on request.
- run: check spare-is-minutes-behind/capture.tar.gz
  exit: [0]
  json:
    captures.0.health.fault_tolerance: pending
- run: check --require-fault-tolerance spare-is-minutes-behind/capture.tar.gz
  exit: [1]

# N3 is short of CPU time, and lacks only 600 records, but each has 300 KB. After a stop of N1, the
# partition acknowledged nothing for over 40 s. The samples have the followers' rows.
- run: whatif --without N1 spare-lacks-few-large-records/capture.tar.gz
  exit: [1]
  json:
    answer: wait
    'before.conditions.#(kind=="spares-behind").lag': 596

# Without its samples, that capture must not get the more lenient limits for samples of the leaders only.
- run: whatif --without N1 spare-lacks-few-large-records/capture.tar.gz
  edit:
    - {files: 'sample-*-leaders.json', replace: '(?s).+', with: ''}
    - {files: capture.json, replace: '(effective_mode FROM partition_state.*"exit": )0', with: '${1}124'}
  exit: [1]
  json:
    answer: wait

# With one sample, the lag is unknown. The plan waits for that follower before it drains the leader.
- run: removable N1 spare-lacks-few-large-records/capture.tar.gz
  edit:
    - {files: 'sample-2-*-leaders.json', replace: '(?s).+', with: ''}
    - {files: capture.json, replace: '(2 AS sample.*"exit": )0', with: '${1}124'}
  exit: [1]
  json:
    nodes.0.steps.2.action: await-active-replicas
    nodes.0.steps.3.action: drain-worker

# A drain has just put N4 into the replica set of partition 1, and N4 does not report that replica yet.
# It was ready four minutes later.
- run: whatif --without N1 spare-without-a-row/capture.tar.gz
  exit: [1]
  json:
    answer: wait

# Edited by hand: the last table of nodes has N2 as failing-over. Without N1, one of three nodes would be left.
- run: whatif --without N1 peer-is-shutting-down/capture.tar.gz
  exit: [1]
  json:
    answer: wait
  says: ['N2 was shutting down']

# With 24 partitions, the follower of the busiest is less than two seconds of traffic behind.
- run: whatif --without N4 ordinary-lag/capture.tar.gz
  exit: [0]

# One key gets 770 requests per second. Its follower keeps pace at a distance of 1,850 records.
- run: whatif --without N1 settled-hot-partition/capture.tar.gz
  exit: [0]

# The table has a follower 1,012 records behind an idle leader. In the second sample, it has them.
- run: whatif --without N1 settled-after-a-burst/capture.tar.gz
  exit: [0]

# Many keys share 900 requests per second, and none failed.
- run: whatif --without N1 settled-spread-traffic/capture.tar.gz
  exit: [0]

# At one request per second, the status of a follower is one record older than its leader's.
- run: whatif --without N1 settled-rare-requests/capture.tar.gz
  exit: [0]

# Partition 0 has the replicas [3,1,2]. N2 leads, N3 keeps up, and N1 was held back by 15,000 records.
# After the stop of N2, Restate 1.7.12 elected N1, and the partition did not respond for 51 s.
- run: whatif --without N2 next-in-line-lags/capture.tar.gz
  exit: [1]
  json:
    answer: wait
    'before.conditions.#(kind=="spares-behind").nodes': [N1]
  says: ['replica on N1']
- run: whatif --without N1 next-in-line-lags/capture.tar.gz
  exit: [0]
- run: whatif --without N3 next-in-line-lags/capture.tar.gz
  exit: [0]
- run: check next-in-line-lags/capture.tar.gz
  exit: [0]

# In the same replica set, N3 is 11,000 records behind. After the stop of N2, N1 led within 1.5 s.
- run: whatif --without N2 lagging-follower-is-not-next/capture.tar.gz
  exit: [0]

# N1 finished the migration of partition 0 between the samples. Its only follower N3 was still migrating,
# and has the same status in both.
- run: whatif --without N1 follower-is-still-migrating/capture.tar.gz
  exit: [1]
  json:
    answer: wait
- run: whatif --without N2 follower-is-still-migrating/capture.tar.gz
  exit: [0]

# A settled cluster with 24 partitions gets bursts of requests, with 1.5 ms of network delay each way.
- run: whatif --without N4 bursts-with-network-delay/capture.tar.gz
  exit: [0]
- run: whatif --without N3 bursts-with-network-delay/capture.tar.gz
  exit: [0]

# Healthy log servers are up to 503 records behind. older.tar.gz has no second reading, and
# writes.tar.gz has 9 metadata writes per second.
- run: whatif --without n1 busy-log-servers/backlog.tar.gz
  exit: [0]
  json:
    answer: 'yes'

- run: whatif --without n2 busy-log-servers/backlog.tar.gz
  exit: [0]
  json:
    answer: 'yes'

- run: check busy-log-servers/backlog.tar.gz
  exit: [0]
  never: ['node-hanging|node-disk-full|DEGRADED|OUTAGE']

- run: whatif --without n1 busy-log-servers/older.tar.gz
  exit: [0]
  json:
    answer: 'yes'

- run: whatif --without n2 busy-log-servers/older.tar.gz
  exit: [0]
  json:
    answer: 'yes'

- run: check busy-log-servers/older.tar.gz
  exit: [0]
  never: ['node-hanging|node-disk-full|DEGRADED|OUTAGE']

- run: whatif --without n1 busy-log-servers/writes.tar.gz
  exit: [0]
  json:
    answer: 'yes'

- run: check busy-log-servers/writes.tar.gz
  exit: [0]
  never: ['node-hanging|node-disk-full|DEGRADED|OUTAGE']

- run: upgrade --to 1.8.1 --uses no-delayed-calls busy-log-servers/writes.tar.gz
  exit: [0]
  says: ['\AGO']

# A snapshot was taken during the capture of a busy cluster. Edited: the next status has still not
# reached it, which is a contradiction, however small its lead.
- run: check snapshots-during-capture/snapshot-in-first-sample.tar.gz
  edit: [{files: '*.json', replace: '"archived_log_lsn":3607', with: '"archived_log_lsn":3705'}]
  exit: [1]
  json: {'captures.0.findings.#(rule=="snapshot-ahead-of-log").severity': error}

# The status of partition 2 is from during an upload, and the trim point from after it. The samples,
# the reads and the manifest were deleted, as in a manual capture. The cluster served every write.
- run: check --fail-on warning snapshots-during-capture/upload-without-samples.tar.gz
  exit: [0]

# While N2 was being drained, N4 became the candidate for partition 1 with a backlog of 10,000 records.
# The partition was back after 37 s.
- run: check replay-during-drain.tar.gz
  exit: [1]
  json:
    captures.0.health.service: outage
    'captures.0.findings.#(rule=="drain-incomplete").severity': note
    'captures.0.plan.#(stage=="repair")#|#.action': [await-replay, check-again]
  says: ['error Partition 1 is unavailable']

# If the candidate applies nothing, it is stalled, and the drain is still not the cause.
- run: check replay-during-drain.tar.gz
  edit: [{files: sql-partition_state.json, replace: '19:22:56\.217Z', with: '19:20:00.000Z'}]
  exit: [1]
  json: {captures.0.plan.0.action: restart-nodes}
  says: ['error Partition 1 is unavailable']

# The nodes ran on one overloaded machine, so their clocks agreed. The statuses of N1 were 1.1 s late.
- run: check overloaded-machine.tar.gz
  exit: [1]
  json: {'captures.0.plan.#.action': [diagnose-dead-verdict, check-again]}
