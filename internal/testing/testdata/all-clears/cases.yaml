# The log server of n2 is disabled, so the node exits at every start (Restate 1.7.12). In fixed.tar.gz, its
# file no longer has that role.
- run: whatif --without n2 yes-for-a-disabled-log-server/capture.tar.gz
  exit: [1]
  json:
    answer: 'no'
    obstacle: cannot-restart
  says: ['(?i)disabled|role-state-mismatch']

- run: whatif --without n2 yes-for-a-disabled-log-server/fixed.tar.gz
  exit: [0]
  json:
    answer: 'yes'

- run: whatif --without n1 yes-for-a-disabled-log-server/capture.tar.gz
  exit: [0]
  json:
    answer: 'yes'

- run: upgrade --to 1.8.1 yes-for-a-disabled-log-server/capture.tar.gz
  exit: [0]
  says: ['\AGO', '(?i)cannot restart|log-server from the roles']

- run: removable n2 yes-for-a-disabled-log-server/capture.tar.gz
  exit: [1]
  never: ['restart-forbidden']

# The file of the running n3 got an invalid value. At its next start, the server exited.
- run: whatif --without n3 yes-for-an-invalid-file/capture.tar.gz
  exit: [1]
  json:
    answer: 'no'
    obstacle: cannot-restart
  says: ['(?i)rocksdb-total-memory-size|setting-unusable']

- run: check yes-for-an-invalid-file/capture.tar.gz
  exit: [1]
  says: ['setting-unusable']

# n4 lists only n1, which is down. After a restart, n4 did not rejoin until n1 was back.
- run: whatif --without n4 yes-without-a-metadata-address/capture.tar.gz
  exit: [1]
  json:
    answer: 'no'
    obstacle: cannot-restart
  says: ['(?i)rejoin|metadata-address-single|metadata-client']

- run: whatif --without n1 yes-without-a-metadata-address/capture.tar.gz
  exit: [0]
  json:
    answer: 'yes'

# cluster-name was edited in the file of the running n4 (N2). The store is intact.
- run: check edited-cluster-name-blames-the-store/capture.tar.gz
  exit: [1]
  says: ['cluster-name']
  never: ['metadata-store-unusable']

- run: whatif --without n4 edited-cluster-name-blames-the-store/capture.tar.gz
  exit: [1]
  json:
    answer: 'no'
    obstacle: restart-forbidden

# Syncs of the log store of n2 do not return, or take 5 s. Every write needs both other log servers.
- run: whatif --without n1 slow-disk-counts-as-a-copy/stalled.tar.gz
  exit: [1]
  json:
    answer: 'no'
    obstacle: predicted-outage

- run: whatif --without n3 slow-disk-counts-as-a-copy/slow.tar.gz
  exit: [1]
  json:
    answer: 'no'
    obstacle: predicted-outage

- run: whatif --without n2 slow-disk-counts-as-a-copy/stalled.tar.gz
  exit: [0]
  json:
    answer: 'yes'

- run: check slow-disk-counts-as-a-copy/stalled.tar.gz
  exit: [0]
  says: ['warning .*\bN3\b']
  never: ['(?i)tolerates the loss of any', '(?i)free disk space|filled up', 'node-network-partition']

- run: upgrade --to 1.8.1 slow-disk-counts-as-a-copy/slow.tar.gz
  exit: [1]
  never: ['\AGO']

# Healthy log servers are up to 503 records behind. older.tar.gz has no second reading, and
# writes.tar.gz has 9 metadata writes per second.
- run: whatif --without n1 busy-cluster-is-not-stalled/backlog.tar.gz
  exit: [0]
  json:
    answer: 'yes'

- run: whatif --without n2 busy-cluster-is-not-stalled/backlog.tar.gz
  exit: [0]
  json:
    answer: 'yes'

- run: check busy-cluster-is-not-stalled/backlog.tar.gz
  exit: [0]
  never: ['node-hanging|node-disk-full|DEGRADED|OUTAGE']

- run: whatif --without n1 busy-cluster-is-not-stalled/older.tar.gz
  exit: [0]
  json:
    answer: 'yes'

- run: whatif --without n2 busy-cluster-is-not-stalled/older.tar.gz
  exit: [0]
  json:
    answer: 'yes'

- run: check busy-cluster-is-not-stalled/older.tar.gz
  exit: [0]
  never: ['node-hanging|node-disk-full|DEGRADED|OUTAGE']

- run: whatif --without n1 busy-cluster-is-not-stalled/writes.tar.gz
  exit: [0]
  json:
    answer: 'yes'

- run: check busy-cluster-is-not-stalled/writes.tar.gz
  exit: [0]
  never: ['node-hanging|node-disk-full|DEGRADED|OUTAGE']

- run: upgrade --to 1.8.1 busy-cluster-is-not-stalled/writes.tar.gz
  exit: [0]
  says: ['\AGO']

# The given address of a healthy cluster accepted connections a moment late. In two-down.tar.gz, two of
# three metadata servers were killed.
- run: check late-server-is-no-outage/late-forward.tar.gz
  exit: [0]
  json:
    captures.0.health.service: available
    'captures.0.findings.#(severity=="error")#.rule': []

- run: check late-server-is-no-outage/lost-packets.tar.gz
  exit: [0]
  json:
    captures.0.health.service: available
    'captures.0.findings.#(severity=="error")#.rule': []

- run: check late-server-is-no-outage/two-down.tar.gz
  exit: [1]
  json:
    captures.0.health.service: outage
    'captures.0.findings.#(severity=="error")#.rule': [log-not-writable, metadata-quorum, node-dead, node-dead, partition-not-working]

# The link between n2 and n3 is cut, and the stop of n1 ended all writes. Except in asked.tar.gz, the
# script rejected the addresses or ids of the nodes, and probed none.
- run: whatif --without n1 unasked-nodes-give-no-yes/no-scheme.tar.gz
  exit: [3]
  json:
    answer: unknown
    obstacle: lost-evidence

- run: whatif --without n1 unasked-nodes-give-no-yes/long-ids.tar.gz
  exit: [3]
  json:
    answer: unknown
    obstacle: lost-evidence

- run: check --require-fault-tolerance unasked-nodes-give-no-yes/no-scheme.tar.gz
  exit: [3]

- run: whatif --without n1 unasked-nodes-give-no-yes/asked.tar.gz
  exit: [1]
  json:
    answer: 'no'
    obstacle: predicted-outage

- run: whatif --without n1 unasked-nodes-give-no-yes/exports.tar.gz
  exit: [0]
  json:
    answer: 'yes'

- run: check unasked-nodes-give-no-yes/exports.tar.gz
  exit: [0]

# n2 reloaded another cluster-name, and putting it back was enough. mixed has the exports of one cluster
# beside the settings of another.
- run: check edited-name-is-no-foreign-store/edited.tar.gz
  exit: [1]
  json:
    captures.0.health.service: available
    'captures.0.findings.#(severity=="error")#.rule': [settings-differ]

- run: check edited-name-is-no-foreign-store/mixed.tar.gz
  exit: [0]
  json:
    captures.0.health.service: unknown
  says: [different clusters]

# A mistyped prefix was later corrected in the file only, and 3 of 4 partitions could not be rebuilt.
- run: check correction-needs-a-restart/capture.tar.gz
  exit: [1]
  says: ['After any correction, restart that worker']

# One worker runs with a mistyped prefix, although its file has been corrected.
- run: check corrected-file-is-not-trusted/capture.tar.gz
  exit: [1]
  says: ['(?s)while a worker was running.*do not trim yet.*--trim-log']

# After the round, only N2 has a mistyped prefix.
- run: check typo-restarts-one-worker/capture.tar.gz
  exit: [1]
  says: ['no-snapshot-repository', '(?s)--without N2.*--trim-log']
  never: ['Restart N1']

# restatectl lists the frozen leader of partition 3 as active.
- run: check frozen-leader-is-listed/capture.tar.gz
  exit: [1]
  says: ['(?i)restart']
  never: ['shows a leader for each partition\.']

# A leader still writes to a mistyped prefix, so new snapshots do not change the report.
- run: check leader-writes-elsewhere/capture.tar.gz
  exit: [1]
  says: ['trim-gap', 'listed another location', 'still writes to its old destination']

# Only the mistyped prefix has a sufficient snapshot of partition 1, which could not be rebuilt.
- run: check two-prefixes-are-merged/capture.tar.gz
  exit: [1]
  says: ['trim-gap']

# The repository is complete, but --snapshots named an empty prefix.
- run: check listed-location-is-mistyped/capture.tar.gz
  exit: [1]
  says: ['trim-gap', 'listed another location', 'still writes to its old destination']

# The whole bucket was listed after a correct drop. A rebuild had all writes.
- run: check correct-drop-is-clean/capture.tar.gz
  exit: [0]
  never: ['trim-gap', 'nodeset-removed-node', 'snapshot-unusable']

# After a drop, the listing failed because aws is not installed.
- run: check unfinished-check-does-not-pass/capture.tar.gz
  exit: [3]
  says: ['aws']
  never: ['trim-gap']

# The server log shows a replica that finds no snapshot.
- run: check same-step-twice/capture.tar.gz
  exit: [0]
  says: ['replica-not-ready']
  never: ['(?s)Fix the error.*Fix the error']

# No gate passes while a node runs with an edited cluster-name.
- run: whatif --without n1 edited-cluster-name-blames-the-store/capture.tar.gz
  exit: [1]
  says: [cluster-name]

- run: whatif --replication 3 edited-cluster-name-blames-the-store/capture.tar.gz
  exit: [1]
  says: [cluster-name]

- run: whatif --survey edited-cluster-name-blames-the-store/capture.tar.gz
  exit: [1]
  says: [cluster-name]

- run: upgrade --to 1.8.1 edited-cluster-name-blames-the-store/capture.tar.gz
  exit: [1]
  says: [cluster-name]

- run: removable n3 edited-cluster-name-blames-the-store/capture.tar.gz
  exit: [1]
  says: [cluster-name]

# Edited: the file of N2 was emptied, which also resets the destination that it reports.
- run: check edited-cluster-name-blames-the-store/capture.tar.gz
  edit:
    - {files: sql-config.json, replace: '("N2:\d+","key":"worker.snapshots.destination","value":)"[^"]*"', with: '$1"null"'}
  exit: [1]
  json:
    'captures.0.plan.#.action': [restore-cluster-name]
  never: [DATA AT RISK]

# Edited: only N2 reports a name, as when the other nodes still run Restate 1.6. The store serves those.
- run: check edited-cluster-name-blames-the-store/capture.tar.gz
  edit:
    - {files: sql-config.json, replace: '"cluster-name","value":"shop"', with: '"other","value":"shop"'}
  exit: [1]
  says: [N2 runs with the wrong cluster-name]
  never: [metadata-store-unusable]

# Edited: the first node has been upgraded.
- run: check edited-cluster-name-blames-the-store/capture.tar.gz
  edit:
    - {files: nodes_config.json, replace: '(?s)\A(.*?)1\.7\.12', with: '${1}1.8.1'}
  exit: [1]
  says: [N2 runs with the wrong cluster-name]

# Edited: the workers write to neither of the two listed prefixes.
- run: check two-prefixes-are-merged/capture.tar.gz
  edit:
    - {files: sql-config.json, replace: 's3://bucket/snap', with: 's3://bucket/third'}
  exit: [3]
  json:
    captures.0.health.data: unknown
  says: [pass exactly the workers]

# Edited: the only prefix in the bucket is not the destination.
- run: check correct-drop-is-clean/capture.tar.gz
  edit:
    - {files: sql-config.json, replace: 's3://bucket/snap', with: 's3://bucket/other'}
  exit: [3]

# Edited: the second query for the tails, which would have shown the stall, failed.
- run: whatif --without n1 slow-disk-counts-as-a-copy/stalled.tar.gz
  edit:
    - {files: capture.json, replace: '(2 AS sample.*syncing_node.*"exit": )0', with: '${1}1'}
  exit: [3]
  json:
    obstacle: lost-evidence

# The invalid file is that of n3 alone.
- run: whatif --without n1 yes-for-an-invalid-file/capture.tar.gz
  exit: [0]

# The capture asked no node, so it does not show that the members could seal the logs.
- run: whatif --replication 1 late-server-is-no-outage/late-forward.tar.gz
  exit: [3]
  never: ['config set']

# The invalid file of n3 also blocks an upgrade. Without its node-name, any node may use that file.
- run: upgrade --to 1.8.1 yes-for-an-invalid-file/capture.tar.gz
  exit: [1]
  json:
    'findings.#(rule=="setting-unusable").class': blocker
- run: whatif --without n1 yes-for-an-invalid-file/capture.tar.gz
  edit: [{files: '*.toml', replace: 'node-name = "n3"', with: ''}]
  exit: [1]
  json:
    obstacle: cannot-restart

# The capture was edited, so that only n1 was asked. The link between n2 and n3 is then unseen.
- run: check unasked-nodes-give-no-yes/asked.tar.gz
  edit: [{files: capture.json, replace: '.*"through": "N[23]".*\n', with: ''}]
  exit: [0, 1, 3]
  json:
    'captures.0.health.conditions.#(kind=="requests-failed").kind': requests-failed
- run: check unasked-nodes-give-no-yes/asked.tar.gz
  exit: [0, 1, 3]
  json:
    'captures.0.health.conditions.#(kind=="requests-failed")#': []
