# The snapshots of partitions 1 and 12 (390 and 250 MB) took longer than the 13 s that restatectl waits by default.
# The command never trimmed their logs until it had a longer timeout.
- run: check --steps large-snapshot-outlasts-the-command.tar.gz
  exit: [1]
  says: ['--trim-log --request-timeout 3600000', 'export in progress", retry later', 'since their start']
- run: removable N2 large-snapshot-blocks-a-drain.tar.gz
  exit: [1]
  says: ['--trim-log --request-timeout 3600000']

# The files of all three workers had the destination, but only N1 had restarted. The trim broke six followers.
- run: check files-edited-one-worker-restarted.tar.gz
  exit: [1]
  json:
    captures.0.plan.0.action: trim-logs
    captures.0.plan.0.checks: [repository-in-use]
  says: ['makes an exception', 'wait until the node is alive']
- run: whatif --without N2 files-edited-one-worker-restarted.tar.gz
  exit: [1]
  says: ['\nIf `check` asks for this node''s restart', 'restart without this gate']

# N3 came back on a new volume, and there is no repository. Before its return, each restart of a survivor
# stopped all partitions and the metadata store for about 40 s.
- run: check lost-volume-without-repository.tar.gz
  exit: [1]
  json:
    'captures.0.plan.#(branch=="disk-lost")#.action': [move-log-writes, inspect-volume, remove-metadata-member, move-data-aside,
      allow-empty-disk, start-empty, join-metadata-store, use-all-log-servers, configure-snapshots, trim-logs]
    'captures.0.plan.#(action=="configure-snapshots").checks': [nodes-rejoined, starts-succeeded]
  says: ['Do not wait for a bucket', 'a report may look healthy', 'nodeset has N3 again',
    'already started with that same URL', 'If it keeps refusing']
  never: ['has no quorum', 'causes downtime']

# After the restarts for the destination, Restate created no snapshots by itself. On another cluster, an interval
# in the same round broke a replica on a worker that had not restarted yet.
- run: check destination-without-an-interval.tar.gz
  exit: [1]
  says: ['worker\.snapshots\.destination', 'Do not set a snapshot interval yet', 'Only now, set its']

# With the prefix of another cluster, Restate trimmed both logs although this cluster had no snapshot.
- run: check before-the-first-destination.tar.gz
  exit: [1]
  says: ['prefix that no other cluster uses or has used']

# The command printed the id of the lost snapshot, and repaired nothing until clients sent requests.
- run: check idle-partition-keeps-its-lost-snapshot.tar.gz
  exit: [1]
  says: ['idle partition needs client requests']

# Only the running servers have a valid partition table, and the plan can only ask Restate's developers.
- run: check invalid-partition-table-in-store.tar.gz
  exit: [1]
  json:
    'captures.0.plan.#.action': [save-cached-metadata, repair-stored-document]
    'captures.0.findings.#(rule=="no-snapshot-repository").steps': null

# Restate 1.8.1, one node. It took a snapshot, trimmed its log, lost its partition store, and started with a misspelt container.
# Nothing was lost: the partition came back after a restart with the right name.
- run: check misspelt-destination-after-a-lost-store/with-log.tar.gz
  exit: [1]
  json: {captures.0.health.service: outage, captures.0.health.data: at-risk}
  says: ['snapshots\.destination', 'snapshot with the missing records may exist', '--snapshots BUCKET', 'Keep all disks and snapshots']
  never: ['DATA LOST', 'records lost']
- run: check misspelt-destination-after-a-lost-store/without-log.tar.gz
  exit: [1]
  json: {captures.0.health.service: outage, captures.0.health.data: at-risk}
  says: ['snapshots\.destination', 'snapshot with the missing records may exist', '--snapshots BUCKET', 'Keep all disks and snapshots']
  never: ['DATA LOST', 'records lost']
- run: check misspelt-destination-after-a-lost-store/with-repository.tar.gz
  exit: [1]
  says: ['OUTAGE', 'snapshots\.destination']
  never: ['DATA LOST', 'may exist']

# A mistyped prefix was later corrected in the file only, and 3 of 4 partitions could not be rebuilt.
- run: check before-a-mistyped-prefix/capture.tar.gz
  exit: [1]
  says: ['After any correction, restart that worker']

# One worker runs with a mistyped prefix, although its file has been corrected.
- run: check prefix-corrected-in-file/capture.tar.gz
  exit: [1]
  says: ['(?s)while a worker was running.*do not trim yet.*--trim-log']

# After a round of restarts that set the destination, only N2 has a mistyped prefix.
- run: check one-mistyped-prefix/capture.tar.gz
  exit: [1]
  says: ['no-snapshot-repository', '(?s)--without N2.*--trim-log']
  never: ['Restart N1']

# A leader still writes to a mistyped prefix, so new snapshots do not reach the repository.
- run: check leader-writes-elsewhere/capture.tar.gz
  exit: [1]
  says: ['trim-gap', 'listed another location', 'still writes to its old destination']

# Only the mistyped prefix has a sufficient snapshot of partition 1, which could not be rebuilt.
- run: check two-prefixes/capture.tar.gz
  exit: [1]
  says: ['trim-gap']

# The server log shows a replica that finds no snapshot.
- run: check replica-finds-no-snapshot/capture.tar.gz
  exit: [0]
  says: ['replica-not-ready']
  never: ['(?s)Fix the error.*Fix the error']

# Edited: the workers write to neither of the two listed prefixes.
- run: check two-prefixes/capture.tar.gz
  edit:
    - {files: sql-config.json, replace: 's3://bucket/snap', with: 's3://bucket/third'}
  exit: [3]
  json:
    captures.0.health.data: unknown
  says: [pass exactly the workers]

# Automatic snapshots: a row has an archived LSN above its applied LSN. The cluster served every
# write.
- run: check --fail-on warning fresh-snapshot/capture.tar.gz
  exit: [0]
- run: upgrade --rollback-to 1.7.8 fresh-snapshot/capture.tar.gz
  exit: [0]
- run: check --fail-on warning --require-fault-tolerance ../traffic/snapshots-during-capture/snapshot-in-first-sample.tar.gz
  exit: [0]
- run: check --fail-on warning --require-fault-tolerance ../traffic/snapshots-during-capture/snapshot-in-last-sample.tar.gz
  exit: [0]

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

# The snapshots are newer than the logs. Restarting one worker at a time lost acknowledged writes.
- run: check snapshots-newer-than-logs.tar.gz
  exit: [1]
  json:
    captures.0.plan.0.action: abandon-snapshots
    'captures.0.plan.#(stage=="repair")#|#(do%"*Stop all workers*").id': 1

# After the restarts for a new, empty repository, the nodes no longer know that it has no snapshot.
- run: check new-empty-repository.tar.gz
  exit: [0]
  json:
    captures.0.plan.0.command: 'restatectl snapshots create 0-3 --request-timeout 3600000'

# Each worker has its own destination. A trim left three partitions that could not be rebuilt.
- run: check destination-per-worker.tar.gz
  exit: [1]
  json:
    'captures.0.plan.#(stage=="repair")#|#.action': [move-log-writes, configure-snapshots, trim-logs]
    'captures.0.findings.#(rule=="no-snapshot-repository").steps': [1, 2, 3]
  says: ['Do not stop or restart any node before there is a new segment in log 3: without the sequencer on N1']
- run: removable N3 destination-per-worker.tar.gz
  exit: [1]
  json:
    'nodes.0.steps.#.action': [move-log-writes, configure-snapshots, trim-logs, recheck-removable]

# The destination was null on all workers, and thus the same.
- run: check --steps destination-is-null.tar.gz
  exit: [1]
  json:
    'captures.0.plan.#(stage=="repair")#|#.action': [trim-logs]
  says: ['not null', 'any old disk of N3']

# N4 took two minutes to download the snapshot of partition 1, and logged no error.
- run: check slow-download.tar.gz
  exit: [0]
  says: [may be downloading, can read the snapshot repository]
- run: whatif --without N1 slow-download.tar.gz
  exit: [1, 3]

# After a restore from an older backup, new replicas lacked 21 of 82 acknowledged writes.
- run: whatif --replication 3 snapshots-newer-than-logs.tar.gz
  exit: [1]
  json: {obstacle: start-unsafe}
  never: [config set]

# N1 led partition 3, created a snapshot, and the log was trimmed to it. Then N1, N2 and the client were cut off from the other
# nodes. N1 is now a follower, and reports no archived LSN. The bucket has the snapshot.
- run: check former-leader-in-minority.tar.gz
  exit: [1]
  says: [OUTAGE]
  never: [trimmed without a usable snapshot, only usable replica]

# The snapshots of partition 1 were deleted, and the capture lists the bucket.
- run: check snapshots-of-one-partition-deleted.tar.gz
  exit: [1]
  says: [trim-gap]

# The logs are trimmed, and the bucket is empty. The destination has no prefix, so aws exited with 0.
# That entry was added to capture.json, in the form that the script writes with aws 1.45.11.
- run: check emptied-bucket-without-prefix.tar.gz
  exit: [1]
  says: ['DATA AT RISK']
- run: whatif --without N1 emptied-bucket-without-prefix.tar.gz
  exit: [1]

# The same, if aws also prints a warning.
- run: check emptied-bucket-without-prefix.tar.gz
  edit: [{files: capture.json, replace: '("command": "aws s3 ls [^"]*",)', with: '$1 "error": "PythonDeprecationWarning",'}]
  exit: [1]
  says: ['DATA AT RISK']

# For an empty prefix, aws exits with 1.
- run: check emptied-bucket-without-prefix.tar.gz
  edit: [{files: capture.json, replace: '("command": "aws s3 ls [^"]*)",', with: '${1}orders/", "exit": 1,'}]
  exit: [1]
  says: ['DATA AT RISK']

# Restate 1.8.1 was restored from a backup, and its logs have grown past the snapshots of the abandoned
# history. A stop of N2 then lost 322 of 480 acknowledged writes.
- run: check logs-outgrew-snapshots/with-bucket.tar.gz
  exit: [1]
  json: {'captures.0.health.data_risks.#.partition': [0, 1, 2, 3], 'captures.0.health.data_risks.0.records': null}
  says: ['snapshot-ahead-of-log', 'First copy the snapshot repository', 'capture,\s+taken\s+with\s+--snapshots']
  never: ['Stop all workers']
- run: whatif --without N2 logs-outgrew-snapshots/with-bucket.tar.gz
  exit: [1]

# The same capture without --snapshots. The replica set of partition 0 has changed since the restore.
- run: check logs-outgrew-snapshots/without-bucket.tar.gz
  exit: [1]
  json: {'captures.0.health.data_risks.#.partition': [1, 2, 3]}
- run: whatif --without N2 logs-outgrew-snapshots/without-bucket.tar.gz
  exit: [1]

# The same, if the status has no uptimes.
- run: whatif --without N2 logs-outgrew-snapshots/with-bucket.tar.gz
  edit: [{files: capture.json, replace: '(3000 status", [^}]*"exit": )0', with: '${1}1'}, {files: status.txt, replace: '(?s).+', with: ''}]
  exit: [3]

# One log is still behind its snapshot, so Restate would discard a new one.
- run: check logs-outgrew-snapshots/with-bucket.tar.gz
  edit: [{files: latest.json, replace: '"min_applied_lsn": 607', with: '"min_applied_lsn": 6070'}]
  exit: [1]
  says: ['Stop all workers']
  never: ['First copy the snapshot repository']

# After such a restore and `restatectl snapshots create`, the same stop lost none of 320 writes.
- run: whatif --without N2 logs-outgrew-snapshots/replaced.tar.gz
  exit: [0]

# A restored cluster with untrimmed logs. The folder of the bucket was deleted from the capture. With
# that folder, the answer was NO.
- run: whatif --without N2 listed-bucket-is-missing.tar.gz
  exit: [3]
- run: whatif --replication 3 listed-bucket-is-missing.tar.gz
  exit: [3]
