# Restate 1.7.12: N4 (restate-3) was removed at 03:04:16, and N5 joined under its name at 03:06:26.
- run: timeline later-change.tar.gz
  exit: [0]
  says: ['03:02:04 to 03:06:26 restate-3 \(N4\) removed']
  json:
    'metadata_changes.#(kind=="removed").window.earliest': '2026-12-30T03:02:04.000Z'
    'metadata_changes.#(kind=="removed").window.latest': '2026-12-30T03:06:26.941Z'

# Restate 1.7.12: N4 (restate-3) was disabled with --force at 03:03:46, while untrimmed segments
# named it, and removed at 03:04:16.
- run: timeline dangling-reference.tar.gz
  exit: [0]
  says: ['DATA AT RISK since 03:03:46', '03:04:16 restate-3 \(N4\) removed']
  never: ['new segment']
  json:
    'errors.#.fingerprint': [nodeset-removed-node@node/N4]
    'errors.0.ending': ongoing
    'errors.0.changes': ['restate-3 (N4) log server: read-only → disabled']

# The same, with the routine changes.
- run: timeline --all dangling-reference.tar.gz
  exit: [0]
  says: ['new segment']

# No partition has served since 00:21:58. The capture is from an earlier restart, and its capture.json quotes an ERROR of restatectl.
- run: timeline --format json quoted-error.tar.gz logs/quoted-error.tar.zst
  exit: [0]
  says: ['"headline": "[^"]*00:21:58']
  never: [not identify]

# An unrelated service was away for seconds at 03:01:29. The server logs end before N4 was disabled.
- run: timeline dangling-reference.tar.gz logs/dangling-reference.tar.gz
  exit: [0]
  says: ['UTC DATA AT RISK since 03:03:46', 'Server logs, 02:57:59 to 03:03:29', '03:01:29 service']
  never: ['outside the cluster']

# N4 is known only from the exports.
- run: timeline --node N4 dangling-reference.tar.gz
  exit: [0]
  says: ['removed from the cluster']

# See early-removal.tsv. The newest exports have no error.
- run: timeline --node restate-4 early-removal.tar.gz
  exit: [0]
  json:
    'metadata_changes.#.kind': [joined]
    'errors.#.ending': [trimmed]

# The error ended before the selected time.
- run: timeline --since 10s early-removal.tar.gz
  exit: [0]
  says: ['show no error at that time']

# No export is that old.
- run: timeline --until 2026-12-01 early-removal.tar.gz
  exit: [0]
  says: ['Unknown: the checked captures do not cover']

# Restate 1.7.12: N3 and N4 were removed. N2 alone then sealed 1_2, 2_1 and 3_2 as empty, which lost
# 31 acknowledged writes.
- run: timeline sealed-empty
  exit: [0]
  says: ['Records may be lost: 3 segments were sealed as empty']
  json:
    'errors.#(rule=="nodeset-removed-node")#.sealed_empty': [3, 3]

# Restate 1.8.1: N2 and N3 were killed at 07:22:21. The captures are minutes apart.
- run: timeline mixed.tar.zst/logged-outage/captures mixed.tar.zst/logged-outage/logs.tar
  exit: [0]
  says: ['UTC All partitions were unavailable, some for at least 73 s, starting at 07:22:21']
  never: ['went down|came back up|restarted']

# Restate 1.8.1: logs 1 and 3 were trimmed beyond their snapshots. Then all nodes restarted.
- run: diff mixed.tar.zst/trim-gap/before/prod.tar mixed.tar.zst/trim-gap/after/prod.tar
  exit: [1]
  never: ['→ no loss detected']
  json:
    'findings.#(rule=="trim-gap")#.kind': [undecided]

# The same two captures.
- run: timeline mixed.tar.zst/trim-gap
  exit: [0]
  json: {'errors.#.ending': [undecided], 'incidents.#.ending': [undecided]}

# Restate 1.8.1: the only node restarted on an empty volume.
- run: timeline mixed.tar.zst/replaced
  exit: [0]
  says: ['This is a new, empty cluster']
  never: ['No error was found']

# Restate 1.8.1: N1 was cut off, and then N3 was killed. The last capture has the cache of N1.
- run: timeline mixed.tar.zst/stale-cache
  exit: [0]
  never: ['restored']
  json: {'errors.#.rule': [node-dead, node-dead], 'incidents.0.impact': outage}

# N3 had lost its log data, and N1 was down. Starting N1 ended the outage.
- run: timeline mixed.tar.zst/recovered
  exit: [0]
  json:
    'errors.#(ending=="resolved")#.rule': [partition-not-working, node-dead]

# The metadata was restored from a backup at 00:22:04, and no partition served again.
- run: timeline mixed.tar.zst/lasting-outage/exports mixed.tar.zst/lasting-outage/full
  exit: [0]
  says: ['UTC OUTAGE since']
  json:
    'errors.#(rule=="partition-not-working")#.ending': [ongoing]

# N6 and N7 were removed too early at 23:58:40 and 23:59:06. Later the trim point passed their
# segments, which stayed in the chains. Only the full capture shows that.
- run: timeline mixed.tar.zst/trim-point
  exit: [0]
  says: ['UTC DATA WAS AT RISK for at most 5 min', 'began between 23:58:34 and 23:58:40']
  json: {'errors.#.ending': [downgraded, downgraded]}

# That full capture, and the export after it.
- run: diff mixed.tar.zst/trim-point/full/prod-20261231T000229Z.tar mixed.tar.zst/trim-point/exports/prod-20261231T000311Z
  exit: [1]
  json:
    'findings.#(rule=="nodeset-removed-node")#.kind': [undecided, undecided]

# Partition 0 had no leader for 3 s in a rolling restart. Later N6 was removed too early.
- run: timeline mixed.tar.zst/failover
  exit: [0]
  says: ['UTC DATA AT RISK since [^.]*N6']

# An early removal was repaired by 00:21:04. Since 00:21:58 no partition serves.
- run: timeline mixed.tar.zst/repaired/exports mixed.tar.zst/repaired/logs
  exit: [0]
  says: ['UTC All partitions have been unavailable since 00:21:58']

# N6 and N7 were removed too early. The segments of N6 were trimmed first.
- run: timeline mixed.tar.zst/two-removals
  exit: [0]
  says: ['UTC DATA WAS AT RISK', 'ended between 00:02:04 and 00:02:25']

# The metadata was restored from a backup.
- run: timeline mixed.tar.zst/restore
  exit: [0]
  says: ['bifrost_config went back from version 351 to 347']
  json: {gaps: null}

# Restate 1.8.1: N3 was disabled at 23:53:48, by a restatectl whose clock was two hours ahead.
- run: timeline mixed.tar.zst/wrong-clock
  exit: [0]
  says: ['modified_at in \S*b.tar lies outside']
  never: ['01:53']
  json: {'errors.0.began.earliest': '2026-12-30T23:53:42.000Z'}

# Restate 1.8.1: the removed N3 was replaced by N4 with `metadata put`. N4 had none of the records.
- run: timeline mixed.tar.zst/edited
  exit: [0]
  says: ['nodeset was edited in place']
  json: {'errors.#.ending': [undecided]}

# Restate 1.8.1: between two exports, N3 lost its disk and was removed, and an empty server took its id.
- run: timeline incidents.tar.zst/id-reused
  exit: [0]
  says: ['UTC DATA AT RISK', 'cannot tell whether the old disk has returned']
  never: ['restate-lint check']
  json: {'incidents.#.nodes': [[N3]], 'incidents.#.ending': [undecided]}

# The same two exports.
- run: diff incidents.tar.zst/id-reused/exports/prod-1 incidents.tar.zst/id-reused/exports/prod-2
  exit: [1]
  says: ['DATA AT RISK', 'cannot tell whether the old disk has returned']
  json: {'findings.#(severity=="error")#.fingerprint': [nodeset-removed-node@node/N3]}

# The operator has suppressed that error.
- run: timeline --config suppress-n3.yaml incidents.tar.zst/id-reused
  exit: [0]
  json: {'incidents.#.suppressed': [true]}

# The same suppression.
- run: diff --config suppress-n3.yaml incidents.tar.zst/id-reused/exports/prod-1 incidents.tar.zst/id-reused/exports/prod-2
  exit: [1]
  never: ['DATA AT RISK']

# Restate 1.8.1: between two exports, N3 was removed too early, and replaced by N4 with `metadata put`.
- run: timeline incidents.tar.zst/nodeset-edited
  exit: [0]
  json: {'incidents.#.nodes': [[N3]], 'incidents.#.impact': [data-at-risk]}

# The same two exports. The drain of N3 was never completed.
- run: diff incidents.tar.zst/nodeset-edited/exports/prod-20261230T235346Z incidents.tar.zst/nodeset-edited/exports/prod-20261230T235407Z
  exit: [1]
  json: {'findings.#.kind': [new, superseded]}

# Restate 1.7.12: restate-1 started on a new volume, and its request to join was refused every second.
- run: timeline incidents.tar.zst/empty-disk
  exit: [0]
  json: {'events.#(kind=="disk-lost")#.count': [1, 1]}

# The only full capture met a failover of 3 s. Exports follow for 24 minutes, and show an early removal.
- run: timeline incidents.tar.zst/old-failover
  exit: [0]
  json:
    'incidents.#.impact': [data-at-risk, outage]
    'incidents.#.ending': [ongoing, undecided]
    'incidents.#.nodes': [[N6], [N1]]

# Half an hour after that failover, N9 and N10 were killed. No full capture lies in between.
- run: timeline incidents.tar.zst/two-outages
  exit: [0]
  json: {'incidents.#.nodes': [[N9, N10], [N1]], 'incidents.#.partitions': [[0, 1, 2, 3], [0]]}

# Trims repaired two early removals by 00:02:13. A restore of the metadata lost records at 00:05:52.
- run: timeline incidents.tar.zst/removal-then-loss
  exit: [0]
  says: ['have lost records']
  json:
    'incidents.#(ending=="ongoing")#.impact': [outage, data-at-risk]
    'incidents.#(ending=="resolved")#.nodes': [[N6], [N7]]

# The trimmed segments of those removals stayed in a chain, so exports list them until 00:04:41.
- run: timeline incidents.tar.zst/listed-after-trim
  exit: [0]
  json: {'errors.#.ended.earliest': [null, null], 'incidents.#.ending': [resolved, resolved]}

# Restate 1.8.1: the metadata was restored while all nodes were stopped.
- run: timeline incidents.tar.zst/failed-capture/exports
  exit: [0]
  says: ['351 to 347']

# The full capture of that moment got no document.
- run: timeline incidents.tar.zst/failed-capture
  exit: [0]
  says: ['351 to 347']

# A correct rolling restart. The export named 23:55:22 was retried, and read after two full captures.
- run: timeline incidents.tar.zst/retried-export
  exit: [0]
  never: ['went back']
  json: {incidents: null}

# The logs of 9 of 11 nodes, which replaced each other within 34 minutes.
- run: timeline incidents.tar.zst/many-names
  exit: [0]
  says: ['00:03:27']
  never: ['(?m)^\x20{70,}\S']

# N6 and N7 were removed too early. check counts that as one error.
- run: timeline incidents.tar.zst/two-errors
  exit: [0]
  says: ['N6']
  never: ['\d errors']

# Restate 1.7.12: no partition has served since 00:21:58. The pods of N1 and N2 were deleted before.
- run: timeline incidents.tar.zst/deleted-pods
  exit: [0]
  says: ['UTC All partitions have been unavailable since 00:21:58', 'ahead of the log']

# n2 and n3 were killed at 07:22:21. The lines of nine days of automatic snapshots were added by hand.
- run: timeline logs/routine-snapshots.tar.zst
  exit: [0]
  says: ['UTC All partitions were unavailable, some for at least 73 s, starting at 22 Dec 07:22:21']

# The day of that outage.
- run: timeline --until 2026-12-22 logs/routine-snapshots.tar.zst
  exit: [0]
  says: ['UTC All partitions were unavailable, some for at least 73 s, starting at 07:22:21']

# Restate 1.8.1: no pod could reach another from 06:44:30 to 06:45:35. Partitions 0 and 2 responded by
# 06:45:45, but 1 and 3 only between 06:45:51 and 06:46:00, after the back-off of their sequencers.
- run: timeline incidents.tar.zst/back-off
  exit: [0]
  json:
    'partitions.#(outages.#(to%"*T06:45:5*"))#.partition': [1, 3]

# No server was replaced. Each export was redacted by itself, and so has its own pseudonyms.
- run: timeline routine/exports-redacted-separately.tar.zst/input
  exit: [0]
  never: ['DATA AT RISK', 'nodeset-removed-node', '(?i)reused']

# The same input.
- run: diff routine/exports-redacted-separately.tar.zst/input/quiet-20261231T001735Z.tar routine/exports-redacted-separately.tar.zst/input/quiet-20261231T001811Z.tar
  exit: [0, 1]
  never: ['DATA AT RISK', 'nodeset-removed-node', '(?i)reused']

# The only node (1.8.1) was killed at 00:11:39, and started at 00:11:40. Its log cannot show that it was down so
# briefly.
- run: timeline one-node/down-for-one-second.tar.zst/input
  exit: [0]
  says: ['(?i)outage|unavailable']
  never: ['All partitions were available', 'starting at 00:11:40']

# The same input.
- run: timeline --format json one-node/down-for-one-second.tar.zst/input
  exit: [0]
  says: ['"impact":\s*"outage"']

# The only node (1.8.1, idle) was killed at 11:05:00, and started at 11:06:31. Its last line before that is of
# 11:04:41.
- run: timeline one-node/killed-while-idle.tar.zst/input
  exit: [0]
  says: ['between 11:04:41 and 11:06:31']
  never: ['All partitions were available', 'starting at 11:06:3']

# The same input.
- run: timeline --format json one-node/killed-while-idle.tar.zst/input
  exit: [0]
  says: ['"impact":\s*"outage"']

# Two nodes crashed at 00:03:27, and no partition answered for 51 to 73 s. The input has the log of each running
# process, as after the loss of two pods, and a later capture.
- run: timeline --format json outages/outage-in-the-logs-of-new-pods.tar.zst/input
  exit: [0]
  says: ['"impact":\s*"outage"', '"headline":\s*"[^"]*00:03:2[6-8]']
  never: ['"ending":\s*"ongoing"']

# Two of three nodes crashed at 08:25:21, and no partition answered for 42 to 76 s. The logs of all nodes begin
# after the last election before that, as a query of a calm cluster gives them.
- run: timeline --format json outages/outage-in-a-window-of-the-logs.tar.zst/input
  exit: [0]
  says: ['"impact":\s*"outage"', '"headline":\s*"[^"]*08:25:2[0-2]']
  never: ['"ending":\s*"ongoing"']

# Two of three nodes were down, and none of the four partitions answered.
- run: timeline --format json outages/two-of-three-nodes-down.tar.zst/input
  exit: [0]
  says: ['(?i)"(headline|cause)":\s*"[^"]*(at least (partition|one|1 )|(all|other|more|further|remaining) partitions|others|partitions (0|1)-3)']

# N4, the only worker, was removed by force. No partition answered.
- run: timeline --format json removals/only-worker-removed.tar.zst/input
  exit: [0]
  says: ['"(headline|cause)":\s*"[^"]*(N4[^".]*removed|remov[^".]*N4)']

# No log was writable in the first capture. In the second, all are, and only partition 3 is unavailable.
- run: timeline outages/outage-shrinks.tar.zst/input
  exit: [0]
  says: ['(?i)partition 3\b', 'partition 3 remained unavailable']

# The selected time ends before the log begins, so the header has no period.
- run: timeline --since 10:00:00 --until 10:01:00 one-node/crash-after-a-quiet-time.tar.zst/server.log
  exit: [0]
  says: ['the server logs do not cover that time']
  never: ['to 10:01:00 UTC']

# One real server of 1.8.1 answered at 11:01:50, was killed then, and was started at 11:04:21: an outage of
# about 154 s. Its last line before the crash is of 11:01:15. before.tar shows it serving after that line.
- run: timeline one-node/crash-after-a-quiet-time.tar.zst/server.log
  exit: [0]
  says: ['11:01:[01]\d|3 min']
  never: ['(?i)(starting|began|beginning|started) at 11:04:21\.', 'unavailable for 3 to 4 s']

# The same input.
- run: timeline one-node/crash-after-a-quiet-time.tar.zst/server.log one-node/crash-after-a-quiet-time.tar.zst/before.tar one-node/crash-after-a-quiet-time.tar.zst/after.tar
  exit: [0]
  says: ['11:01:[345]\d|[23] min']
  never: ['(?i)(starting|began|beginning|started) at 11:04:21\.']

# The same input.
- run: timeline --since 11:02:00 --until 11:04:00 one-node/crash-after-a-quiet-time.tar.zst/server.log
  exit: [0]
  never: ['(?m)^All partitions were available']

# One real server of 1.8.1 was stopped at 10:53:16 for 22 s. It was killed at 10:54:34, and served again 10 s
# later. At 10:55:07 it was stopped, and the log ends.
- run: timeline one-node/two-stops-and-a-crash.tar.zst/server.log
  exit: [0]
  says: ['(?i)crash']
  never: ['under 5 s']

# The same input.
- run: timeline one-node/two-stops-and-a-crash.tar.zst/server.log
  exit: [0]
  says: ['\A[^\n]*\n\n(?:[^\n]+\n){0,3}[^\n]*10:55:0[78]']

# crash.log: one real server of 1.6.2 was killed at 11:15:18, and started at 11:16:04. stop.log: another was
# stopped in order at 11:05:50, for 64 s.
- run: timeline one-node/crash-and-stop-on-1.6.2.tar.zst/crash.log
  exit: [0]
  says: ['(?i)unavailable|outage\b']
  never: ['(?m)^All partitions were available']

# The same input.
- run: timeline --since 11:15:30 --until 11:16:00 one-node/crash-and-stop-on-1.6.2.tar.zst/crash.log
  exit: [0]
  never: ['(?m)^All partitions were available']

# The same input.
- run: timeline one-node/crash-and-stop-on-1.6.2.tar.zst/stop.log
  exit: [0]
  says: ['6[345] s', '11:05:50']
  never: ['(?m)^All partitions were available']

# A real server was restarted with a port other than the one that it advertises. It logged "Failed to join", and
# a request timed out. A second restart repaired it. On 1.6.2 the outage lasted from 11:14:04 to 11:14:47, and
# on 1.8.1 from 11:12:57 to 11:13:45.
- run: timeline one-node/restarted-on-another-port.tar.zst/1.6.2.log
  exit: [0]
  says: ['\A[^\n]*\n\n(?:[^\n]+\n){0,3}[^\n]*(11:14:0[45]|(?i:unknown))']
  never: ['(?i)(starting|began|beginning|started) at 11:14:45\.', '(?m)^All partitions were available']

# The same input.
- run: timeline --since 11:14:10 --until 11:14:40 one-node/restarted-on-another-port.tar.zst/1.6.2.log
  exit: [0]
  never: ['(?m)^All partitions were available']

# The same input.
- run: timeline one-node/restarted-on-another-port.tar.zst/1.8.1.log
  exit: [0]
  says: ['4[6-9] s', '\A[^\n]*\n\n(?:[^\n]+\n){0,3}[^\n]*11:12:5[78]']

# One real server of 1.8.1 was killed at 11:26:27, and started at 11:27:08. Edited: the times after that start
# are five times closer together, so that it takes under a second, as on an idle machine.
- run: timeline one-node/quick-start-after-a-crash.tar.zst/server.log
  exit: [0]
  says: ['(?i)unavailable|outage\b']
  never: ['(?m)^All partitions were available', '(?i)(starting|began|beginning|started) at 11:27:08\.']

# All partitions stopped at 00:03:27, and six are still unavailable when the logs end. Edited: each line about
# one of four partitions was repeated for five further ids.
- run: timeline outages/some-of-24-partitions-stay-down.tar.zst/logs
  exit: [0]
  says: ['(?i)until the end|ongoing|still (unavailable|down)|(has|have) been unavailable|last seen|(did|had|have) not recover|remain']

# All four partitions stopped at 00:03:27. Each file in during/ is the beginning of the one in after/.
- run: timeline outages/logs-saved-during-and-after.tar.zst/during outages/logs-saved-during-and-after.tar.zst/after
  exit: [0]
  says: ['(?i)(all (4 )?partitions|partitions 0-3|4 of 4 partitions) (were )?unavailable']
  never: ['(?i)lines are missing']

# All four partitions stopped at 00:03:27, and partition 3 for longest. The logs of deleted pods are missing.
- run: timeline outages/one-partition-down-for-longer.tar.zst/logs
  exit: [0]
  says: ['(?i)partition 3\b|(all (4 )?partitions|partitions 0-3) (were )?unavailable']

# Restate 1.8.1: idle logs were moved off the removed N3 while their sequencers ran. The replaced segments had no records.
- run: timeline removals/idle-logs-moved.tar.zst
  exit: [0]
  says: ['normal if its log was idle']
  json:
    'errors.0.sealed_empty': 5

# The same two exports.
- run: diff removals/idle-logs-moved.tar.zst/shop-20261231T192012Z removals/idle-logs-moved.tar.zst/shop-20261231T192020Z
  exit: [0, 1]
  says: ['normal if its log was idle']

# Three nodes on one machine became ready within three seconds.
- run: timeline routine/one-clock.tar.zst
  exit: [0]
  json:
    'events.#(kind=="clock-skew")': null
    'nodes.#': 3

# Three nodes on one machine, of which N3 joined a second after the others.
- run: timeline routine/third-node-joins-late.tar.zst
  exit: [0]
  json:
    'events.#(kind=="clock-skew")': null
    'nodes.#': 3

# Four periodic exports left empty files while the cluster was down.
- run: timeline outages/exports-during-an-outage.tar.zst
  exit: [3]
  says: ['191940Z and 3 more']
  never: ['get -k bifrost_config']
  json:
    'gaps.#.count': [4]

# The node restate-0 handed over a partition.
- run: timeline routine/first-start-and-handover.tar.zst
  exit: [0]
  says: ['restate-0 gave up leadership']
  never: ['Restate-\d']

# An excerpt of a scale-up, with a capture from eight minutes earlier. Partition 0 changed its leader, and no request failed.
- run: timeline routine/handover-in-a-scale-up.tar.zst
  exit: [0]
  says: ['unavailable for 1\.5 s, starting at 23:42:18']
  never: ['OUTAGE']

# The only node stopped at 12:01:09. Its start at 12:01:51 was rotated out of the log, which goes on with 13 elections.
- run: timeline one-node/start-rotated-out-of-the-log.tar.zst
  exit: [0]
  json:
    'incidents.#.impact': [outage]
    'incidents.0.ending': undecided
    'nodes.0.downtimes.#.to': ['2026-12-31T12:01:54.200Z']

# The drained N1 was stopped, and all requests succeeded. It is the only node that these excerpts name.
- run: timeline routine/drained-node-stopped.tar.zst
  exit: [0]
  says: ['Unknown']
  json:
    'incidents': null

# Excerpts in which all three nodes were paused from 19:13:58 to 19:14:28. Requests to all partitions failed.
- run: timeline outages/all-nodes-paused.tar.zst
  exit: [0]
  says: ['unavailable for 30 s, starting at 19:13:58']
  json:
    'incidents.0.partitions.#': 24

# With gossip-failure-threshold = 450, restate-2 was killed at 19:30:24, and declared dead at 19:31:28. No node stalled.
- run: timeline outages/high-gossip-threshold.tar.zst
  exit: [0]
  says: ['19:30:24 restate-2 crashed']
  never: ['All partitions were unavailable']
  json:
    'nodes.#.downtimes.#.cause': [[], [stopped], [crashed]]
    'metadata_quorum_losses': []

# Whole logs at the level warn, with a pause and two crashes. No link was broken.
- run: timeline outages/logs-at-level-warn.tar.zst
  exit: [0]
  says: ['log level info']
  never: ['longer excerpt']
  json:
    'events.#(kind=="broken-link")': null

# A second pod exited three times on the locked data directory of the only node, which served all 257 requests.
- run: timeline one-node/second-pod-on-locked-directory.tar.zst
  exit: [0]
  says: ['another process uses its data directory']
  json:
    'incidents': null
    'nodes.0.downtimes': []
    'events.#.count': [3]

# Excerpts in which no pod reached another from 06:44:30. The partitions were unavailable for 67 to 87 s.
- run: timeline outages/all-nodes-isolated.tar.zst
  exit: [0]
  says: ['OUTAGE from 06:44:30']
  json:
    'incidents.#.ending': [resolved]
    'incidents.0.nodes.#': 3

# An upgrade from 1.7.12 to 1.8.1. Partition 0 acknowledged nothing for 40 s, while its new leader migrated it.
- run: timeline outages/slow-migration.tar.zst
  exit: [0]
  says: ['partition 0 unavailable for 38 s']
  json:
    'events.#(kind=="migration")#.partitions': [[0]]

# N2 lost its data. The later export was edited by hand, as after a start with an empty disk and without a trim.
- run: diff removals/emptied-server.tar.zst/before removals/emptied-server.tar.zst/after
  exit: [0, 1]
  says: ['Undecided: no longer reported, but nothing shows that the node has its old records']
  never: ['Resolved']

# The same two exports.
- run: timeline removals/emptied-server.tar.zst/before removals/emptied-server.tar.zst/after
  exit: [0]
  json:
    'errors.#.ending': [undecided]

# Real exports of such a repair, after which all old segments were trimmed.
- run: diff removals/emptied-server.tar.zst/trimmed/before removals/emptied-server.tar.zst/trimmed/after
  exit: [0, 1]
  says: ['Resolved']
  never: ['Undecided']

# An upgrade from 1.7.12 to 1.8.1 under traffic. Partition 0 was silent for 21 s, during a won campaign.
- run: timeline --partition 0 --since 03:35:45 --until 03:35:55 busy/busy-upgrade-and-replacement.tar.zst/logs
  exit: [0]
  says: ['for 21 s, starting at 03:35:39']
  json:
    'incidents.#.impact': [outage]

# It was also silent from 03:39:41 to 03:40:00, during a lost campaign.
- run: timeline --partition 0 --since 03:39:45 --until 03:39:55 busy/busy-upgrade-and-replacement.tar.zst/logs
  exit: [0]
  json:
    'incidents.#.impact': [outage]

# The failover after the stop of n1 took 40 s.
- run: timeline --partition 19 --since 03:26:40 --until 03:26:50 busy/busy-upgrade-and-replacement.tar.zst/logs
  exit: [0]
  json:
    'incidents.#.impact': [outage]

# The migration took 16 s.
- run: timeline --partition 0 --since 03:31:25 --until 03:31:30 busy/busy-upgrade-and-replacement.tar.zst/logs
  exit: [0]
  says: ['finish the migration']
  json:
    'incidents.#.impact': [outage]

# Nothing happened in this time.
- run: timeline --partition 0 --since 03:23:00 --until 03:26:20 busy/busy-upgrade-and-replacement.tar.zst/logs
  exit: [0]
  says: ['were available as far as the server logs show', 'The server logs end at 03:40:08']
  json:
    'incidents': null

# Restate itself sealed two logs at 03:27:06.
- run: timeline --until 03:30:00 busy/busy-upgrade-and-replacement.tar.zst/logs
  exit: [0]
  says: ['logs 10 and 17 reconfigured']
  never: ['manual']

# N1 was drained and removed properly. The newest capture is an export, which cannot show an outage.
- run: timeline busy/busy-upgrade-and-replacement.tar.zst
  exit: [0]
  says: ['N1 removed from the cluster']
  never: ['newest capture', 'N1 restarted']
  json:
    'incidents.#(impact!="outage")#': []
    'metadata_changes.#(description%"Restate: *")#.repeated': [true, true, true]

# The host was short of CPU, and gossip was late. Partitions 1-3 acknowledged all requests.
- run: timeline --partition 2 --since 03:46:08 --until 03:46:14 busy/late-gossip.tar.zst
  exit: [0]
  json:
    'incidents': null

# The same, half a minute later.
- run: timeline --partition 1 --since 03:46:38 --until 03:46:43 busy/late-gossip.tar.zst
  exit: [0]
  json:
    'incidents': null

# Partition 0 was silent in that time.
- run: timeline --partition 0 --since 03:46:10 --until 03:46:40 busy/late-gossip.tar.zst
  exit: [0]
  json:
    'incidents.#.impact': [outage]

# It was also silent during a lost campaign.
- run: timeline --partition 0 --since 03:43:51 --until 03:43:53 busy/late-gossip.tar.zst
  exit: [0]
  json:
    'incidents.#.impact': [outage]

# A won campaign followed.
- run: timeline --partition 0 --since 03:43:57 --until 03:44:02 busy/late-gossip.tar.zst
  exit: [0]
  json:
    'incidents.#.impact': [outage]

# The network never failed, and two of three metadata servers always ran.
- run: timeline busy/late-gossip.tar.zst
  exit: [0]
  says: ['n3 lost contact with other nodes for 18 s, the longest of 6 times']
  never: ['(?s)n3 lost contact.*n3 lost contact']
  json:
    'events.#(kind=="isolated")#': []
    'metadata_quorum_losses': []

# Gossip was on time from then on.
- run: timeline --since 03:48:00 busy/late-gossip.tar.zst
  exit: [0]
  json:
    'caveats': []

# A window of the logs without the earlier elections. Partition 15 was silent for 12 s.
- run: timeline --partition 15 --since 03:27:54 --until 03:27:57 busy/slow-failover-in-a-window.tar.zst
  exit: [0]
  says: ['for at least 11 s']
  json:
    'incidents.#.impact': [outage]

# Partitions were silent for up to 41 s from 03:26:30. The window shows only a part of that.
- run: timeline busy/logs-begin-in-an-outage.tar.zst
  exit: [0]
  says: ['OUTAGE for at least 17 s', 'ended after 03:27:02']
  json:
    'partitions.0.outages.#.at_least': [true]

# Leaders stopped 8 s before the logs end, and requests failed until after that end.
- run: timeline busy/logs-end-without-a-leader.tar.zst
  exit: [0]
  says: ['served after 19:17:40']
  never: ['(were|have been) available']
  json:
    'incidents.0.impact': outage

# Only the running containers. All partitions had been down for 85 s, and a handover followed.
- run: timeline busy/handover-after-an-outage.tar.zst
  exit: [0]
  says: ['The server logs begin with a restart']
  json:
    'incidents.0.impact': outage

# After a handover of 2 s, n2 was killed and started on an empty volume.
- run: timeline busy/lost-disk-after-a-handover.tar.zst
  exit: [0]
  json:
    'incidents.#.impact': [data-at-risk, outage]
    'incidents.0.records_lost': null
    'events.#(kind=="disk-lost")#.name': [n2]

# Two of three log servers were down from 03:16:54 to 03:17:14. The idle leader of partition 0 logged nothing.
- run: timeline --partition 0 --since 03:16:30 busy/idle-partition-in-an-outage.tar.zst/logs
  exit: [0]
  says: ['Unknown']
  json:
    'partitions.0.unknown.#': 1

# Before that, only one node was down at a time.
- run: timeline --partition 0 --since 03:14:10 --until 03:16:30 busy/idle-partition-in-an-outage.tar.zst/logs
  exit: [0]
  says: ['were available']
  json:
    'partitions.0.unknown': null
    'partitions.0.outages': []

# A capture was taken while both were down.
- run: check busy/idle-partition-in-an-outage.tar.zst/outage.tar.gz
  exit: [1]
  says: ['4 of 4']

# That capture alone does not show their return.
- run: timeline busy/idle-partition-in-an-outage.tar.zst/outage.tar.gz
  exit: [0]
  json:
    'errors.#(rule=="node-dead")#.ending': [ongoing, ongoing]

# The capture adds partition 0 to the outage, and the logs bound its errors.
- run: timeline busy/idle-partition-in-an-outage.tar.zst
  exit: [0]
  json:
    'caveats': []
    'incidents.0.partitions': [0, 1, 2, 3]
    'errors.#(began.earliest%"*T03:16:5*")#.ending': [resolved, resolved, resolved, resolved, resolved]

# Those bounds also hold for partition 0 alone, although only the capture shows its outage.
- run: timeline --partition 0 --since 03:14:10 busy/idle-partition-in-an-outage.tar.zst
  exit: [0]
  says: ['OUTAGE from about 03:17 for at most 30 s']

# Restate 1.7.12: N3 was removed. 19 s later the leader of partition 3, on N4, was frozen for 8 s.
# N3 is in no nodeset of log 3, and has no replica.
- run: timeline removals/leader-frozen-after-removal.tar.zst
  exit: [0]
  says: ['DATA AT RISK[^.]*\. The cluster also had an outage', 'no working leader\. The cause is unknown']
  json:
    'incidents.#.impact': [data-at-risk, outage]
    'incidents.1.nodes': null
    'errors.#(rule=="partition-not-working").caused_by': null

# The capture of that freeze. The wait for a leader does not repair the nodesets.
- run: check removals/leader-frozen-after-removal.tar.zst/2027-01-01T14-30-48Z
  exit: [1]
  says: ['Cause: Unknown']
  json:
    'captures.0.findings.#(rule=="partition-not-working").caused_by': null
    'captures.0.plan.0.problems': ['partition-not-working@partitions']
    'captures.0.plan.0.goal': Get the partitions to work

# The trim of 14:02:44 ended the risk from N4, and began another, because the snapshots were in two
# places. Data was at risk without a break, from before the first capture until 14:06:33.
- run: timeline removals/trim-with-two-destinations.tar.zst
  exit: [0]
  says:
    - 'DATA WAS AT RISK for at least 4 min'
    - 'began by 14:00:24: N4 was removed'
    - 'then between 14:02:20 and 14:02:52: Partitions'
    - 'ended between 14:05:20 and 14:06:48'

# Restate 1.7.12, with equal clocks. n2 (N2) stopped at 14:17:46 and was removed. The stand-in n3 ran
# as N2 from 14:18:44 to 14:19:02. The only outage took 6 s from 14:18:17, and nothing crashed.
- run: timeline removals/stand-in.tar.zst
  exit: [0]
  never: [Incomplete]
  json:
    'events.#(kind=="clock-skew")': null
    'events.#(kind=="crashed")': null
    'events.#(kind=="address-changed")': null
    'events.#(node=="N2")#.title':
      - n2 (N2) left the metadata cluster
      - n2 (N2) shut down on request
      - n3 (N2) started
      - n3 (N2) shut down on request
    'incidents.#.ending': [resolved]
    'incidents.0.began.latest': '2027-01-01T14:18:17.373Z'

# The same, if the log of n1 ends inside its last message on a peer's shutdown. n1 did not stop there.
- run: timeline removals/stand-in.tar.zst
  edit: [{files: n1.log, replace: '(?s)(T14:19:02[^\n]*\n  Peer shutdown notification received\n).*', with: '${1}'}]
  exit: [0]
  json:
    'incidents.#.ending': [resolved]

# The same without the log of the stand-in.
- run: timeline removals/stand-in.tar.zst/n1.log removals/stand-in.tar.zst/n2.log
  exit: [0]
  json:
    'events.#(node=="N2")#.name': [n2, n2, N2, N2]
    'incidents.#.ending': [resolved]

# The same without the log of the removed node.
- run: timeline removals/stand-in.tar.zst/n1.log removals/stand-in.tar.zst/n3.log
  exit: [0]
  json:
    'events.#(kind=="clock-skew")': null
    'events.#(kind=="stopped")#.name': [N2, n1, n3]

# The name of an earlier holder of an id selects that node.
- run: timeline --node n2 removals/stand-in.tar.zst
  exit: [0]
  says: ['14:17:46 n2 \(N2\) shut down']

# Exports show when the last segment left its chain. A trimmed segment can stay there for minutes.
- run: timeline ../../../../snapshots/examples/history
  exit: [0]
  json:
    'errors.0.ending': trimmed
    'errors.0.resolution': the last of 6 segments left the metadata (its trim may be earlier)

# All three workers were killed at 19:50:26. Partitions 2 and 3 were back after 8 s. Partitions 0 and 1 had no usable
# snapshot, and were down for 161 s. The dedicated log servers n2 and n5 kept running, but logged nothing after 19:50:32.
- run: timeline outages/long-outage-beside-quiet-log-servers.tar.gz
  exit: [0]
  json:
    'partitions.#(outages.#(from%"*T19:50:2*"))#.partition': [0, 1, 2, 3]
    'partitions.#(outages.#(to%"*T19:53:0*"))#.partition': [0, 1]
    'partitions.#(outages.#(to%"*T19:50:3*"))#.partition': [2, 3]
  says:
    - 'at least 2 min, starting at 19:50:26'
    - 'crashed[^.]*, and partitions 0-1 fail to start\.'
    - 'partitions 0-3 unavailable, some for at least 2 min'
  never: ['at least 3 min']

# The failure of partitions 0 and 1 did not cause the outage of the others.
- run: timeline --partition 2,3 outages/long-outage-beside-quiet-log-servers.tar.gz
  exit: [0]
  says: ['starting at 19:50:26\. [^.]*crashed']
  never: ['fail to start\.']

# The process of n1 started 2.5 s after its stop, but could not join until a frozen disk thawed at 20:14:59.
- run: timeline outages/start-on-a-frozen-disk.tar.gz
  exit: [0]
  says:
    - '20:13:35 n3 shut down on request, back after [2-4](\.5)? s'
    - '20:14:26 n1 shut down on request, back after 3[34] s'

# N3 and N4 were removed once, at 19:47:19. Their segments were dropped, and some were restored at 19:52:02.
- run: timeline removals/dropped-segments-restored.tar.gz
  exit: [0]
  json:
    'incidents.#.ending': [ongoing, ongoing, resolved, resolved]
  says: ['N3 was removed while 8 ', 'between 19:52:02 and 19:52:12: N3, removed earlier, was needed again by 4 ']
  never: ['was removed while 4 ']

# The same, although no export shows the first error.
- run: >-
    timeline removals/dropped-segments-restored.tar.gz/shop-20270101T195202Z
    removals/dropped-segments-restored.tar.gz/shop-20270101T195212Z
  exit: [0]
  says: ['N3, removed earlier']

# Two exports, renamed to lie a day apart. N4 was disabled and removed at 19:45:57, by several commands in a row.
- run: timeline removals/disabled-and-removed-at-once.tar.gz
  exit: [0]
  says: ['DATA AT RISK.* N4 was removed', 'began between 1 Jan 19:45:00 and 19:45:57']

# Likewise. The removal at 20:18:15 was the last of three writes, and the error may have begun with an earlier one.
- run: timeline removals/last-of-three-writes.tar.gz
  exit: [0]
  says: ['began between 1 Jan 06:00:00 and 20:18:15', 'the clock of the machine that made the change']

# Nodes restarted after that removal, and replaced its modified_at.
- run: timeline removals/stamp-of-a-later-restart.tar.gz
  exit: [0]
  says: ['began between 1 Jan 06:00:00 and 20:(19|2\d)', '1 Jan 06:00:00 to \S+ N4 removed']

# modified_at was edited by hand to lie before the first export, as from a slow clock.
- run: timeline removals/stamp-before-the-first-export.tar.gz
  exit: [0]
  says: ['began between 1 Jan 06:00:00 and 2 Jan 06:00:00']

# The second of three exports failed during an outage. That moment cannot be captured again.
- run: timeline outages/second-export-failed.tar.gz
  exit: [3]
  says: ['194705Z']
  never: ['NEW-CAPTURE', 'Check the output of']

# Without the third export, the failure may last.
- run: >-
    timeline outages/second-export-failed.tar.gz/payments-20270101T194645Z
    outages/second-export-failed.tar.gz/payments-20270101T194705Z
  exit: [3]
  says: ['NEW-CAPTURE', 'Check the output of']

# The bucket with the metadata was silent from 10:38:42 to 10:38:59, and n3 was killed at 10:38:44. Partitions 1-3
# returned with the bucket, before n3 did. So the logged outage does not date the fault of the store.
- run: timeline outages/silent-store/captures outages/silent-store/logs.tar.gz
  exit: [0]
  says:
    - 'crashed\. The metadata store did not respond\.'
    - '(?s)10:38:35 to 10:39:01 error: The metadata store.*error ended'

# The same without the logs.
- run: timeline outages/silent-store/captures
  exit: [0]
  says: ['OUTAGE.*: Partitions 1-3 are unavailable\. The metadata store did not respond\. began', n3]

# n2, the Raft leader, was frozen at 10:14:55, and no partition acknowledged a write for 10 s. The leader of partition 0
# logged only a failed append at 10:14:58, and the new segment at 10:15:05.
- run: timeline outages/frozen-leader/logs.tar.gz
  exit: [0]
  says: ['All partitions were unavailable for up to 10 s']

# n4 stopped at 10:30:26. Partition 0 acknowledged nothing for 5.3 s, until its leader found that the log had a new
# segment. The next retry on the old segment was due at 10:30:35.
- run: timeline outages/new-segment-ends-the-outage.tar.gz
  exit: [0]
  says: ['partition 0 was unavailable for at least 4 s', '10:30:31 log 0 is writable', '2 outages of under 5 s']

# N3 was removed too early, and then N2 was killed. No request succeeded for 36 s. check has two findings of one rule:
# logs 0 and 2, and logs 1 and 3.
- run: timeline exports-beside-captures.tar.zst/removed-then-killed
  exit: [0]
  json:
    'incidents.#.impact': [outage, data-at-risk]
    'errors.#(rule=="log-not-writable").title': Logs 0-3 are not writable
  says: ['OUTAGE, ongoing: Logs 0-3 are not writable\. N2 was down', 'All partitions']

# The logs were trimmed without a snapshot, N4 was drained, and N1 crashed. The second finding of trim-gap is the worse.
- run: timeline exports-beside-captures.tar.zst/no-replica
  exit: [0]
  says: ['at risk: No node has a usable replica of partition 3\. Partitions 0-2 cannot be rebuilt']

# The same with a capture from before the drain, in which each partition still has a usable replica. It is one risk.
- run: timeline exports-beside-captures.tar.zst/trimmed-then-drained
  exit: [0]
  json:
    'incidents.#.ending': [ongoing, ongoing]
    'incidents.1.began.latest': '2026-12-26T08:21:46.000Z'
    'metadata_changes.#(kind=="error-changed").window.earliest': '2026-12-26T08:21:39.000Z'
  says:
    - 'cannot be rebuilt on another node\. Later: No node has a usable replica of partition 3'
    - '08:21:39 to 08:23:04 error changed: No node has a usable replica of partition 3'

# N6 and N7 were removed too early between the two exports. The capture is newer than both, as the versions in its
# tables show. Its metadata store had no quorum.
- run: timeline exports-beside-captures.tar.zst/undated/before exports-beside-captures.tar.zst/undated/during exports-beside-captures.tar.zst/silent-store/capture
  exit: [0]
  json:
    'incidents.#.impact': [outage, data-at-risk, data-at-risk]
    'incidents.0.ending': ongoing

- run: timeline exports-beside-captures.tar.zst/undated/before exports-beside-captures.tar.zst/silent-store/capture
  exit: [0]
  json:
    'incidents.0.ending': ongoing
  says: ['removed from the cluster', N6]

# The same exports, named in the local time of Berlin.
- run: timeline exports-beside-captures.tar.zst/berlin exports-beside-captures.tar.zst/silent-store/capture
  exit: [0]
  json:
    'incidents.#.impact': [outage, data-at-risk, data-at-risk]
    'incidents.0.ending': ongoing

# The third export is from after the capture.
- run: timeline exports-beside-captures.tar.zst/undated exports-beside-captures.tar.zst/silent-store/capture
  exit: [0]
  json:
    'incidents.#(impact=="outage").ending': undecided
    'incidents.#(impact=="older-metadata")#': []

# The capture was taken during a restart, some minutes after the export, and lacks the stored documents.
- run: timeline exports-beside-captures.tar.zst/restart/export exports-beside-captures.tar.zst/restart/capture
  exit: [0]
  never: ['(?i)went back|restore|older metadata']

# The same export, under a name that dates it after the capture.
- run: timeline exports-beside-captures.tar.zst/restart/prod-20261231T120000Z exports-beside-captures.tar.zst/restart/capture
  exit: [0]
  says: ['went back']

# The export of 10:16:20 UTC has the name that date gives it in Berlin. Nothing was restored, but the files cannot show that.
- run: timeline exports-beside-captures.tar.zst/local-name/mixed
  exit: [0]
  json:
    'captures.may_be_local': incident-2026-12-30_11-16-20
  says: ['as after a restore', 'If it is in local time']

# The name without a zone is only minutes later.
- run: timeline exports-beside-captures.tar.zst/local-name/soon
  exit: [0]
  says: ['as after a restore']

# No name has a zone, so the order is right in any zone.
- run: timeline exports-beside-captures.tar.zst/local-name/restored
  exit: [0]
  json:
    'incidents.#(impact=="older-metadata").ending': resolved
    'captures.may_be_local': null
    'captures.may_be_copy': null

# No time zone explains three days.
- run: timeline exports-beside-captures.tar.zst/local-name/days-later
  exit: [0]
  json:
    'incidents.#(impact=="older-metadata").ending': resolved
    'captures.may_be_local': null

# A name in UTC without a Z keeps its time.
- run: timeline exports-beside-captures.tar.zst/local-name/plain
  exit: [0]
  says: ['10:16:20']
  never: ['(?i)time zone|local time|went back|restore']

# drill is a copy of the disk of prod, which ran beside it and was upgraded. prod was neither upgraded nor restored.
- run: timeline exports-beside-captures.tar.zst/copy
  exit: [0]
  json:
    'captures.may_be_copy': [prod-20270104T045627Z, drill-20270104T045637Z]
  says: ['from a copy of the cluster']

- run: >-
    timeline exports-beside-captures.tar.zst/copy/prod-20270104T045639Z exports-beside-captures.tar.zst/copy/prod-20270104T045655Z
    exports-beside-captures.tar.zst/copy/prod-20270104T045704Z
  exit: [0]
  json:
    incidents: null

# N1 was down at 23:34:50 for 6 s, and at 23:39:19 for 10 s. The cluster served in between.
- run: timeline exports-beside-captures.tar.zst/two-outages/first exports-beside-captures.tar.zst/two-outages/second
  exit: [0]
  json:
    'incidents.#.ending': [ongoing, undecided]
    'errors.#(rule=="node-dead").seen_at.#': 2

# An export from between the two shows the restart.
- run: timeline exports-beside-captures.tar.zst/two-outages
  exit: [0]
  json:
    'incidents.#.ending': [ongoing, undecided]

# The same export without a date.
- run: timeline exports-beside-captures.tar.zst/two-outages/first exports-beside-captures.tar.zst/between exports-beside-captures.tar.zst/two-outages/second
  exit: [0]
  json:
    'incidents.#.ending': [ongoing, undecided]
  never: ['at least']

# Two captures of one outage, which lasted from 00:03:27 to 00:04:33.
- run: timeline exports-beside-captures.tar.zst/one-outage
  exit: [0]
  json:
    'incidents.#.ending': [ongoing]
  says: ['OUTAGE, ongoing for at least 33 s']

# N1 to N3 on 1.7.12 were replaced by N4 to N6 on 1.8.1.
- run: timeline exports-beside-captures.tar.zst/new-nodes
  exit: [0]
  says: ['joined with Restate 1\.8\.1 \(earlier nodes: 1\.7\.12\)']

- run: diff exports-beside-captures.tar.zst/new-nodes/prod-20270104T045758Z exports-beside-captures.tar.zst/new-nodes/prod-20270104T050203Z
  exit: [1]
  says: ['N4, N5, N6 joined with Restate 1\.8\.1']

# A replacement within 1.8.1, but not in the zone of the old node.
- run: diff exports-beside-captures.tar.zst/same-release/before exports-beside-captures.tar.zst/same-release/after
  exit: [1]
  says: ['N4 joined with location eu\.a \(earlier nodes: eu\.a, eu\.b, eu\.c\)']
  never: ['joined with Restate']

# The first two nodes warned of a missing spare log server until the third joined, 42 s after their start.
- run: timeline --all routine/first-start-and-handover.tar.zst
  exit: [0]
  json:
    'events.#(kind=="no-spare-log-server")#': []

# This cluster stayed at two nodes.
- run: timeline removals/stand-in.tar.zst
  exit: [0]
  says: ['14:17:15 logs 0-3 have no spare log server']

# Three exports of 23:58:34, 23:58:41 and 00:03:11, each named with its time in UTC and a commit hash, such as -0341e7c.
- run: timeline restores/suffixes.tar.zst/commits
  exit: [0]
  json: {'incidents.#(impact=="older-metadata")#': [], 'captures.newest': prod-20261231-000311-b52d9e0}
  says: ['DATA AT RISK']
  never: ['03:39']

# The same exports with build numbers, such as -1207.
- run: timeline restores/suffixes.tar.zst/builds
  exit: [0]
  json: {'incidents.#(impact=="older-metadata")#': [], 'captures.window.latest': '2026-12-31T00:03:11.000Z'}
  says: ['DATA AT RISK']

# The exports of snapshots/examples/history, named as prod-30.12.2026_101504. The risk ended, and nothing was restored.
- run: timeline restores/date-formats.tar.zst/day-first
  exit: [0]
  json: {'incidents.#.impact': [data-at-risk], 'captures.year_last': prod-30.12.2026_101504}
  says: ['DATA WAS AT RISK', 'Write the year first']

# The same exports, named as "prod-2026-12-30 10.15.04".
- run: timeline restores/date-formats.tar.zst/year-first
  exit: [0]
  json: {'captures.year_last': null}
  says: ['at most 51 s']

# These names end in real offsets from UTC.
- run: timeline restores/suffixes.tar.zst/zones
  exit: [0]
  json:
    'incidents.#(impact=="older-metadata")#': []
    'captures.window.earliest': '2026-12-30T23:58:34.000Z'
    'captures.window.latest': '2026-12-31T00:03:11.000Z'

# Restate 1.8.1, one node: stopped for a backup at 13:06:35, restored at 13:06:46, and restarted at 13:07:16. Each stop took about 4 s.
- run: timeline restores/one-node.tar.zst/restored
  exit: [0]
  json: {'incidents.#.impact': [older-metadata, outage, outage, outage]}
  says: ['13:06:35[^\n]*unavailable for 4 s', 'writes may be lost', '3 outages of under 5 s']

# The same log up to 13:06:43. A restart is not a restore.
- run: timeline restores/one-node.tar.zst/before
  exit: [0]
  json: {'incidents.#.impact': [outage]}
  says: ['unavailable for 4 s']

# Restate 1.8.1, three nodes: stopped for a backup at 13:16:50, and restored at 13:17:40. Each stop took about 9 s. Nothing was migrated.
- run: timeline restores/stopped.tar.zst
  exit: [0]
  json:
    'incidents.#.impact': [older-metadata, outage, outage]
    'incidents.#.ending': [resolved, resolved, resolved]
    'events.#(kind=="migration")#': []
  says: ['from 13:17:40', '2 outages, the longest of 9 s']

# Restate 1.8.1, three nodes: stopped for a backup at 15:19:44, killed at 15:20:24, and started on the backup at 15:20:27. That lost all
# 462 writes that had been acknowledged in between. three-nodes.json has the pauses that a client saw, the longest of 12 s.
- run: timeline restores/three-nodes.tar.zst/logs
  exit: [0]
  json:
    'incidents.#.impact': [older-metadata, outage, outage]
    'incidents.#.ending': [resolved, resolved, resolved]
  says: ['OLDER METADATA from 15:20:27', 'writes may be lost']

# The exports show the same restore, which stays one incident.
- run: timeline restores/three-nodes.tar.zst
  exit: [0]
  never: [segment edited]
  json: {'incidents.#.impact': [older-metadata, outage, outage]}
  says: ['OLDER METADATA from 15:20:27', 'writes may be lost']

# Restate 1.7.12: three nodes were started on copies of their volumes, which lost 737 of 825 writes. The bucket kept its later snapshots.
# In the last capture the logs have grown past them. A clean stop of N2 then lost 346 of 924 writes.
- run: diff restores/log-outgrows-snapshot.tar.zst/captures/prod-20270104T232957Z restores/log-outgrows-snapshot.tar.zst/captures/prod-20270104T233050Z
  exit: [0]
  says: ['Before and after: AVAILABLE, DATA AT RISK']

- run: timeline restores/log-outgrows-snapshot.tar.zst
  exit: [0]
  json: {'incidents.#(impact=="data-at-risk")#.ending': [ongoing]}

# The same, if the uptimes do not prove that the snapshots are older than their records.
- run: diff restores/log-outgrows-snapshot.tar.zst/captures/prod-20270104T232957Z restores/log-outgrows-snapshot.tar.zst/captures/prod-20270104T233050Z
  edit: [{files: status.txt, replace: ' 2m  ', with: ' 2h  '}]
  exit: [1]
  json: {'findings.#(rule=="snapshot-ahead-of-log")#.doubt': [snapshot-not-replaced]}
  says: ['DATA MAY STILL BE AT RISK']

- run: timeline restores/log-outgrows-snapshot.tar.zst
  edit: [{files: status.txt, replace: ' 2m  ', with: ' 2h  '}]
  exit: [0]
  json: {'incidents.#(impact=="data-at-risk")#.ending': [undecided], 'incidents.#(impact=="older-metadata")#.impact': [older-metadata]}
  says: ['writes may be lost', 'must not be used']

# Only the logs are known to have gone back, as they also do after a power cut without fsync.
- run: timeline restores/log-outgrows-snapshot.tar.zst/logs
  exit: [0]
  says: ['LOGS REWOUND', 'writes may be lost', 'must not be used']
  never: ['(?i)older metadata', 'was restored', 'the backup']

- run: diff restores/log-outgrows-snapshot.tar.zst/captures/prod-20270104T232843Z restores/log-outgrows-snapshot.tar.zst/captures/prod-20270104T232904Z
  exit: [1]
  says: ['went back', 'writes may be lost', 'must not be used']
  never: ['was restored', 'the backup']

# Restate 1.8.1: after a restore, the only node got a new, empty destination, and created snapshots there.
- run: diff restores/new-destination.tar.zst/prod-20270104T233205Z restores/new-destination.tar.zst/prod-20270104T233214Z
  exit: [1]
  json: {'findings.#(rule=="snapshot-ahead-of-log")#.kind': [resolved]}
  never: ['(?i)undecided']

# Restate 1.8.1: a node with the default settings was started on a cold backup, which lost 96 of 178 writes. The second export has
# older logs, but is not outdated: its nodes_config was written later.
- run: diff restores/cold-backup.tar.zst/exports/prod-20270104T225932Z restores/cold-backup.tar.zst/exports/prod-20270104T225934Z
  exit: [1]
  says: ['was restored to an earlier state\.', 'writes may be lost', 'newer than the backup must not be used']

- run: timeline restores/cold-backup.tar.zst
  exit: [0]
  json: {'incidents.#.impact': [older-metadata]}
  says: ['was restored to an earlier state\.', 'writes may be lost', 'newer than the backup must not be used']

# Restate 1.8.1, one node: restored at 23:24:07, which lost 200 writes. Restate answered a request for snapshots with those from before
# the restore. A crash at 23:24:16 lost nothing. The log has its levels, but no warning.
- run: timeline restores/later-crash.tar.zst
  exit: [0]
  json: {'incidents.#(impact=="older-metadata")#.impact': [older-metadata]}
  says: ['writes may be lost', 'n1 crashed']
  never: ['2 times', 'stripped']

# Three nodes were upgraded from 1.7.12 to 1.8.1, rolled back, and then killed at once under traffic. All 705 writes were kept.
- run: timeline restores/killed-under-traffic.tar.zst
  exit: [0]
  json: {'incidents.#(impact=="older-metadata")#': []}

- run: diff restores/killed-under-traffic.tar.zst/captures/prod-20270104T230428Z restores/killed-under-traffic.tar.zst/captures/prod-20270104T230450Z
  exit: [0]
  json: {restore_warning: null}

# Restate 1.8.1: the only node was stopped at 13:02:01, and started on an empty volume. One file has both processes.
- run: timeline restores/one-node.tar.zst/emptied
  exit: [0]
  says: ['13:01:48 to 13:02:01 UTC ANOTHER CLUSTER', '13:02:05 to 13:02:10 UTC ANOTHER CLUSTER']
  never: ['unavailable since', 'went back']

# Restate 1.7.12: the only node was killed at 15:05:31, and started on an empty volume at 15:05:35. All 36 writes of the client were lost.
# Each process has its own file.
- run: timeline restores/empty-volume.tar.zst/logs
  exit: [0]
  says: ['ANOTHER CLUSTER', 'began between 15:05:23 and 15:05:35', 'writes may be lost']

# An export shows that the old cluster still ran after its last line.
- run: timeline restores/empty-volume.tar.zst
  exit: [0]
  says: ['began between 15:05:31 and 15:05:35']

# Restate 1.8.1: three nodes were stopped at 15:13:54, and started on empty volumes. All 74 writes of the client were lost.
- run: timeline restores/empty-volumes.tar.zst
  exit: [0]
  says: ['ANOTHER CLUSTER', 'began between 15:13:55 and 15:13:59']
  never: ['unavailable since']

# Restate 1.8.1: only n1 of three nodes started on an empty volume, and created a cluster of its own. The others kept serving all 442 writes.
- run: timeline restores/one-of-three.tar.zst
  exit: [0]
  says: ['One may have replaced the other']
  never: ['ANOTHER CLUSTER', 'writes may be lost']

# The log of n1 alone shows that the old cluster had two more nodes, which may still serve it.
- run: timeline restores/one-of-three.tar.zst/n1.log
  exit: [0]
  says: ['One may have replaced the other']
  never: ['ANOTHER CLUSTER', 'writes may be lost']

# Two scheduled exports from before a start on an empty volume, and capture.tar from afterwards.
- run: timeline restores/named.tar.zst/incident
  exit: [0]
  says: ['ANOTHER CLUSTER', 'began between 13:02:01 and 13:02:22']

# One export of each of those clusters, without dates.
- run: timeline restores/named.tar.zst/pair/before restores/named.tar.zst/pair/after
  exit: [0]
  says: ['One may have replaced the other']
  never: ['ANOTHER CLUSTER', 'writes may be lost']

- run: diff restores/named.tar.zst/pair/before restores/named.tar.zst/pair/after
  exit: [1]
  says: ['different cluster']

# The same exports, named as two clusters that ran side by side.
- run: timeline restores/named.tar.zst/side-by-side
  exit: [0]
  never: ['ANOTHER CLUSTER', 'writes may be lost']

# A rolling restart. The full capture ran from 12:05:42 to 12:05:56, and has newer nodes but older logs than the export of 12:05:48.
# That export already has the new segment of log 18.
- run: timeline --all restores/around-an-export.tar.zst
  exit: [0]
  json: {incidents: null}
  says: ['12:05:43 to 12:05:48 logs 6-8, 13, 18-19, 21 continued', '\(N3\) restarted', '12:05:48 to 12:05:53 logs 11-12, 14 continued']

# Restate 1.8.1, three nodes. Their volumes were copied at 20:09:19 while they ran. They were killed at 20:09:34, and started on the
# copies. That lost 240 of 324 acknowledged writes. One capture precedes the backup, two follow it, and two follow the restore.
- run: timeline restores/volume-snapshot.tar.zst/restored/full
  exit: [0]
  json:
    'incidents.#.impact': [older-metadata]
    incidents.0.undone_at: '2027-01-04T20:09:22.744Z'
  says: ['logs 0-3 were rewound', 'writes may be lost, at least since 20:09:2\d, so keep all disks', 'snapshot-ahead-of-log\.\s*\z']
- run: diff restores/volume-snapshot.tar.zst/restored/full/live-20270104T200930Z restores/volume-snapshot.tar.zst/restored/full/live-20270104T200946Z
  exit: [1]
  json: {'events.#(fact=="history").entities.#': 4}
  says: ['as after a restore', 'writes may be lost']
  never: ['routine']

# By the last capture, the logs are longer than before the restore.
- run: diff restores/volume-snapshot.tar.zst/restored/full/live-20270104T200930Z restores/volume-snapshot.tar.zst/restored/full/live-20270104T201000Z
  exit: [1]
  json: {'events.#(fact=="history").entities.#': 4}

# The restore undid nothing that the capture before the backup shows.
- run: diff restores/volume-snapshot.tar.zst/restored/full/live-20270104T200914Z restores/volume-snapshot.tar.zst/restored/full/live-20270104T200946Z
  exit: [0]

# The table has the restore, so the list of events omits it. JSON keeps the event.
- run: timeline --all restores/volume-snapshot.tar.zst/restored
  exit: [0]
  json: {'metadata_changes.#(kind=="older-metadata")#.kind': [older-metadata]}
  never: ['(?s)the cluster went back.*the cluster went back.*the cluster went back']

# The same with a backup at 20:16:23, partition snapshots at 20:16:30, and the restore at 20:16:38.
- run: timeline restores/volume-snapshot.tar.zst/restored-with-snapshots/logs
  exit: [0]
  json: {'incidents.#.impact': [older-metadata, outage]}
  says: ['at least since 20:16:30']
- run: timeline restores/volume-snapshot.tar.zst/restored-with-snapshots
  exit: [0]
  json: {'incidents.#.impact': [older-metadata, outage]}
  says: ['at least since 20:16:(2[4-9]|30)']

# All three nodes were killed, and N2 lost its partition stores. Later N1 crashed, which moved a leader. The captures went through
# different nodes. No write was lost.
- run: timeline restores/volume-snapshot.tar.zst/crashed
  exit: [0]
  never: ['OLDER METADATA', '(?i)restore', 'rewound', 'writes may be lost']

# Restate 1.7.12, one node. Its volume was copied at 18:04:44 while it ran, and restored after a kill at 18:05:31. That lost 241 of
# 403 acknowledged writes. Exports lie between the two full captures.
- run: timeline restores/one-volume.tar.zst/restored/full
  exit: [0]
  says: ['went back to an earlier state, as after a restore', 'at least since 18:05:2']
- run: timeline restores/one-volume.tar.zst/restored
  exit: [0]
  json: {'incidents.#(impact=="older-metadata")#.ending': [resolved]}
  says: ['went back to an earlier state, as after a restore', 'at least since 18:05:2']
- run: diff restores/one-volume.tar.zst/restored/full/prod-20270104T180519Z restores/one-volume.tar.zst/restored/full/prod-20270104T180537Z
  exit: [1]
  says: ['as after a restore']
  never: ['routine']

# Restate 1.8.1, one node. It was killed, and rebuilt its partition store without a loss.
- run: timeline restores/one-volume.tar.zst/crashed
  exit: [0]
  never: ['OLDER METADATA', '(?i)restore', 'rewound', 'writes may be lost']
- run: diff restores/one-volume.tar.zst/crashed/full/prod-20270104T181353Z restores/one-volume.tar.zst/crashed/full/prod-20270104T181402Z
  exit: [0]
  never: ['OLDER METADATA', '(?i)restore', 'rewound', 'writes may be lost']
- run: timeline restores/one-volume.tar.zst/crashed-with-snapshots
  exit: [0]
  never: ['OLDER METADATA', '(?i)restore', 'rewound', 'writes may be lost']

# Its volume was copied at 17:57:36, it took snapshots at 17:57:52, and was restored at 17:57:57. That lost 112 of 214 writes.
- run: timeline restores/one-volume.tar.zst/restored-with-snapshots
  exit: [0]
  says: ['LSN 63 of partition \d follows LSN 183', 'at least since 17:57:52']

# Restate 1.8.1, three nodes, restored at 17:56:45. The logs begin after the last election before that.
- run: timeline restores/recent-logs.tar.zst/restored
  exit: [0]
  says: ['generation 3 of N1 occurs twice', 'at least since 17:56:4[34]']
- run: timeline restores/recent-logs.tar.zst/restarted
  exit: [0]
  never: ['OLDER METADATA', '(?i)restore', 'rewound', 'writes may be lost']

# Restate 1.7.12, one node. It was stopped for a backup, started and exported, and then started on the backup and exported again.
- run: timeline restores/same-version.tar.zst/restored
  exit: [0]
  says: ['version 5 of nodes_config was written twice', 'at least since 18:14:12']
- run: diff restores/same-version.tar.zst/restored/prod-20270104T181412Z restores/same-version.tar.zst/restored/prod-20270104T181417Z
  exit: [1]
  says: ['version 5 of nodes_config was written twice', 'writes may be lost']

# Three members stamp a version with their own clocks. modified_at was moved by hand: by 5 ms, and then by 4 minutes.
- run: timeline restores/same-version.tar.zst/another-member
  exit: [0]
  never: ['OLDER METADATA', '(?i)restore', 'rewound', 'writes may be lost']
- run: diff restores/same-version.tar.zst/another-member/prod-20270104T180105Z restores/same-version.tar.zst/another-member/prod-20270104T180205Z
  edit: [{files: nodes_config.json, replace: '"modified_at": 663079', with: '"modified_at": 663080'}]
  exit: [0]
  never: ['OLDER METADATA', '(?i)restore', 'rewound', 'writes may be lost']

# An upgrade from 1.7.12 to 1.8.1. A partition panics on a delayed call, which makes the runtime panic, and then both servers exit.
- run: timeline outages/delayed-call-crashes-two-nodes.tar.zst
  exit: [0]
  says:
    - 'n2 exited: panic .Invocation have started., which means that a delayed call[^(]*\(\S*n2\.log:148\)'
    - 'The server logs end without a metadata quorum, and with n2 and n3 down after the panic .Invocation have started.'
  never: ['must not panic', 'runtime panicked']

# N4 stopped 17 s before an outage, which began with a seal that needed N4. It had left permanently before the later outages.
- run: timeline outages/outage-long-after-stop.tar.zst
  exit: [0]
  says: ['failed append\. The outage ended after kiwi-ledger-4 returned']
  never: ['request\. The outage ended after']
  json:
    'incidents.0.nodes': [N4]

# No pod reached another from 06:44:30 to 06:45:35. The logs include no start.
- run: timeline outages/all-nodes-isolated-in-excerpt
  exit: [0]
  says: ['OUTAGE from 06:44:30', 'N1, N2 and N3 were isolated']
  never: ['change of leader']

# Two of those logs leave the third node no peer.
- run: timeline outages/all-nodes-isolated-in-excerpt/restate-0.log.gz outages/all-nodes-isolated-in-excerpt/restate-1.log.gz
  exit: [0]
  says: ['OUTAGE from 06:44:30']
  never: ['change of leader']

# One of them does not show whether the other two nodes reached each other.
- run: timeline outages/all-nodes-isolated-in-excerpt/restate-0.log.gz
  exit: [0]
  says: ['Unknown: ']
  never: ['OUTAGE']

# restate-0 died at 02:53:15, while restate-1 restarted. Its connections broke 0.1 s after its last gossip.
- run: timeline outages/crash-during-restart-of-peer.tar.zst
  exit: [0]
  says: ['unavailable since 02:53:13', '02:53:15 restate-0 crashed', 'on request, restate-0 crashed, and the metadata store lost']
  never: ['received no gossip']

# A single node served again from about 12:03:08. An export succeeded at 12:03:04, while a capture recorded the outage.
- run: timeline outages/export-during-a-capture.tar.zst
  exit: [0]
  says: ['began by 12:03:06 ended between 12:02:57 and 12:03:39', '12:02:57 to 12:03:39 error ended']

# Restate 1.8.1: N4 and N3 were restarted without the log-server role. The error of N4 later extended
# to further segments, which is no second stage.
- run: timeline removals/two-roles-dropped.tar.gz
  exit: [0]
  json:
    'incidents.#(nodes.0=="N4").title': 'N4 lacks the log-server role, but log segments still need its records'

# Restate 1.8.1, with a client for each partition: n3 was restarted without the metadata-server role,
# and stayed a voter. n2 was killed at 19:05:05, which stopped partitions 1-3 for 76 to 82 s. The others
# served until n1 was restarted at 19:05:40. It then waited for a quorum until n2 started at 19:06:18.
- run: timeline outages/crash-then-restart-without-quorum.tar.zst
  exit: [0]
  says:
    - 'UTC At least partitions 2 and 3 were unavailable for up to 81 s, starting at 19:05:05\. N2 crashed, and the metadata store lost its quorum\.'
    - 'also show partitions 0 and 4-5 unavailable[^.]* from 19:05:40, when N1 shut down on request'
  json:
    'metadata_quorum_losses.#.from': ['2027-01-09T19:05:05.244Z']
    'metadata_quorum_losses.#.to': ['2027-01-09T19:06:19.795Z']

# Restate 1.8.1: n3 and n4 were frozen at 18:59:55, killed at 19:00:35, and started at 19:00:50.
# Partitions 0, 2, 4 and 5 failed for 57 to 59 s. The server log of n4 was not saved.
- run: timeline outages/two-nodes-frozen-then-killed.tar.zst
  exit: [0]
  says: ['starting at 18:59:55\. N3 and N4 crashed or became unresponsive', '18:59:55 N3, N4 crashed or became unresponsive']

# Restate 1.8.1: all nodes were killed at 18:57:32, and no partition served for 65 s. n1 started at
# 18:57:52, and n2 at 18:58:27. From 18:59:27, the nodes were stopped one by one, 8 s apart.
- run: timeline outages/all-killed-then-stopped-in-turn.tar.zst
  exit: [0]
  says: ['UTC OUTAGE from about 18:57 for 45 to 87 s', 'end with the cluster down since 18:59:35']

# The same without the server log of n3. The start of n2 reveals its crash, but does not date it.
- run: >-
    timeline outages/all-killed-then-stopped-in-turn.tar.zst/logs/n1.log
    outages/all-killed-then-stopped-in-turn.tar.zst/logs/n2.log
  exit: [0]
  says: ['also show partitions 1 and 3 unavailable for at least 9 s, from 18:58:27\.']

# Restate 1.7.12: N2 lost its disk at 02:08:41, and N1 was stopped from 02:09:26 to 02:10:14.
# Partitions 0 and 2 failed for 59 s, and 1 and 3 for 2 min.
- run: timeline outages/voter-wiped-then-peer-stopped.tar.zst
  exit: [0]
  says: ['starting at 02:09:26', 'Data may also be at risk: restate-1 lost the data on its disk']

# Without the log of N3, only failovers are certain.
- run: timeline outages/voter-wiped-then-peer-stopped.tar.zst/logs/restate-0.log outages/voter-wiped-then-peer-stopped.tar.zst/logs/restate-1.log
  exit: [0]
  says: ['do not show whether partitions 0-3 were available from 02:08:41', 'no quorum from 02:09:26 to 02:10:14']

# The exports of that incident. The last one was edited, so that N2 is removed in it.
- run: timeline removals/disk-lost-then-node-removed.tar.gz
  exit: [0]
  says:
    - 'began between 02:08:23 and 02:08:48: N2 lost its log data then between 02:11:18 and 02:11:29: N2 was removed'
    - 'newest capture, \S*disk-lost-then-node-removed\.tar\.gz/exports/forms-20270110T021129Z\.'

# Restate 1.8.1: N3 was cut off from 02:12:13 to 02:13:47, and waited to join after its restart at
# 02:12:47. N2 crashed at 02:13:07, and all partitions failed for about 48 s.
- run: timeline outages/isolated-node-restarted-then-peer-crashes.tar.zst
  exit: [0]
  says: ['isolated by a network partition for 9\d s']
  never: [lines are missing]
  json:
    'incidents.0.began.earliest': '2027-01-10T02:13:07.535Z'
    'incidents.0.partitions': [0, 1, 2, 3]
    'nodes.1.downtimes.#.cause': [crashed]

# The isolated N3 declared N2 dead at 02:12:14. That is no evidence, even without the log of N2.
- run: timeline outages/isolated-node-restarted-then-peer-crashes.tar.zst/logs/restate-0.log outages/isolated-node-restarted-then-peer-crashes.tar.zst/logs/restate-2.log
  exit: [0]
  json:
    'nodes.1.downtimes.#.from': ['2027-01-10T02:13:07.535Z']

# Restate 1.8.1: a rollout dropped the log-server role of N4 and N3. Partitions 0, 2, 4 and 5 failed from
# 16:11:28 for over 2 min. All nodes were restarted at 16:12:15. Three exports show the same outage.
- run: timeline outages/role-dropped-then-all-restarted.tar.zst
  exit: [0]
  says: ['OUTAGE from about 16:11 for 75 s to 3 min: All partitions were unavailable for some or all of that time']
  json:
    'incidents.#(errors.0=="log-not-writable@logs")#.impact': [outage]

# Without the log of N2, there is more to hedge. The first paragraph still has at most 110 words.
- run: timeline outages/role-dropped-then-all-restarted.tar.zst/exports outages/role-dropped-then-all-restarted.tar.zst/logs/restate-0.log outages/role-dropped-then-all-restarted.tar.zst/logs/restate-2.log outages/role-dropped-then-all-restarted.tar.zst/logs/restate-3.log
  exit: [0]
  says: ['UTC\s+OUTAGE(\s+\S+){20,109}\s+Start\s+Length']

# Restate 1.8.1: N4 was removed too early, N3 crashed at 16:16:01, and the restart of the others at 16:16:37
# stopped all partitions for about 35 s. N2 gave up three partitions at 16:17:37, after a manual snapshot.
- run: timeline outages/two-lost-then-survivors-restarted.tar.zst
  exit: [0]
  json:
    'incidents.0.began.earliest': '2027-01-09T16:16:37.403Z'
    'events.#(kind=="manual-snapshot").caused_outage': null

# Restate 1.7.12: the storage of N3 was disabled. N2 crashed at 16:35:50, and all partitions failed for
# 86 s. The others were restarted at 16:36:30, which is all that the logs of N2 and N3 prove.
- run: timeline outages/storage-disabled-then-crash.tar.zst/logs/restate-1.log outages/storage-disabled-then-crash.tar.zst/logs/restate-2.log
  exit: [0]
  says: ['may already have been unavailable from 16:35:50, when restate-1 crashed']

# Restate 1.7.12: all partitions failed for 25 s from 16:22:33, and for up to 80 s from 16:23:39.
- run: timeline outages/two-outages-then-shutdown.tar.zst
  exit: [0]
  says: ['for up to 80 s, starting at 16:23:39']

# Restate 1.8.1: n1 lost its disk and its log at 04:57:15, and exited when it was started again. n3 crashed
# at 04:57:55, n2 was restarted, and n3 started at 04:58:47. All partitions failed for 60 to 61 s.
- run: timeline outages/log-lost-with-disk-then-peer-crashes.tar.zst
  exit: [0]
  says: ['n1 lost the data on its disk\. The cluster also had an outage of 60 s']

# Restate 1.7.12: n4 was stopped from 05:00:11 to 05:01:17, and n2 lost its disk at 05:00:32. Partitions 1-3
# failed for 48 s. The log of n2 is left out, as if it had been on that disk.
- run: timeline outages/disk-lost-while-peer-is-stopped.tar.zst/logs/n1.log outages/disk-lost-while-peer-is-stopped.tar.zst/logs/n3.log outages/disk-lost-while-peer-is-stopped.tar.zst/logs/n4.log
  exit: [0]
  says: ['for 47 to 69 s: At least partitions 1-3 were unavailable', 'ended at 05:01:19']

# Without the log of n3, the stop for the backup has no known end. The restore still leads.
- run: timeline ../../../../snapshots/examples/restore.tar.gz/n1.log ../../../../snapshots/examples/restore.tar.gz/n2.log
  exit: [0]
  json: {incidents.0.impact: older-metadata}
