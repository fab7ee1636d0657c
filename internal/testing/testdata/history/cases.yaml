# Restate 1.7.12: N4 (restate-3) was removed at 03:04:16, and N5 joined under its name at 03:06:26.
- run: timeline later-change.tar.gz
  exit: [0]
  says: ['03:02:04 to 03:07:03 restate-3 \(N4\) removed']
  json:
    'metadata_changes.#(kind=="removed").window.earliest': '2026-12-30T03:02:04.000Z'
    'metadata_changes.#(kind=="removed").window.latest': '2026-12-30T03:07:03.000Z'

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

# An unrelated service was away for seconds at 03:01:29. The logs end before N4 was disabled.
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
  says: ['UTC All partitions were unavailable starting at 07:22:21']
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
  says: ['UTC DATA AT RISK from a time between 23:58:34 and 23:58:41']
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
  says: ['UTC DATA AT RISK [^.]*until a time between 00:02:04 and 00:02:25']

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
  says: ['UTC All partitions were unavailable starting at 22 Dec 07:22:21']

# The day of that outage.
- run: timeline --until 2026-12-22 logs/routine-snapshots.tar.zst
  exit: [0]
  says: ['UTC All partitions were unavailable starting at 07:22:21']

# Restate 1.8.1: no pod could reach another from 06:44:30 to 06:45:35. Partitions 0 and 2 responded by
# 06:45:45, but 1 and 3 only between 06:45:51 and 06:46:00, after the back-off of their sequencers.
- run: timeline incidents.tar.zst/back-off
  exit: [0]
  json:
    'partitions.#(outages.0.to%"*T06:45:5*")#.partition': [1, 3]
