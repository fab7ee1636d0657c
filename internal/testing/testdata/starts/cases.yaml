# N1 has just started on Restate 1.8.1. The table predates its election, and the second sample shows it as
# BecomingLeader. N1 and N3 were migrating partition 0, which ended by itself after 12 s.
- run: check migration-begins.tar.gz
  exit: [1]
  json:
    'captures.0.plan.#(stage=="repair")#|#.action': [await-startup, await-migration, check-again]
- run: check migration-begins.tar.gz
  edit: [{files: 'sample-*.json', replace: BecomingLeader, with: becoming_leader}]
  exit: [1]
  json:
    'captures.0.plan.#(stage=="repair")#|#.action': [await-startup, await-migration, check-again]
- run: whatif --without N2 migration-begins.tar.gz
  exit: [1]

# Partitions 1 to 3 were returning to the restarted N2, and had no leader for 4 to 5 s (Restate 1.7.12).
# No request failed, and nothing was wrong with the ingress of N3.
- run: check handover.tar.gz
  exit: [1]
  json:
    captures.0.health.service: outage
    'captures.0.plan.#(stage=="repair")#|#.action': [await-startup, await-new-leaders, check-again]
  never: [node-hanging]
- run: whatif --without N3 handover.tar.gz
  exit: [1]

# The samples show that election even if N2 has been up for long.
- run: check handover.tar.gz
  edit:
    - {files: status.txt, replace: ' 7s ', with: ' 7m '}
    - {files: 'seen-by-*.json', replace: dead, with: alive}
  exit: [1]
  json:
    'captures.0.plan.#(stage=="repair")#|#.action': [await-new-leaders, check-again]

# Two workers restarted while two of three log servers stayed down. Both stores and the snapshot were
# intact, and the partition served once the log servers ran (Restate 1.8.1).
- run: check log-servers-down.tar.gz
  exit: [1]
  json:
    captures.0.health.service: outage
    captures.0.health.data: unknown
    'captures.0.plan.#(stage=="repair")#|#.action': [start-nodes, check-again, diagnose-unready-replicas, no-known-repair]
  says: ['until their logs are sealed\. Keep all disks and snapshots']

# A single node restarted without the log-server role. With the role, 36 of 36 writes were there.
- run: check no-role.tar.gz
  exit: [1]
  json:
    captures.0.health.service: outage
    captures.0.health.data: at-risk
  says: ['Add log-server to the roles of N1', 'Keep all disks and snapshots']

# A copy of that node has all roles, but not its directory db. It has sealed its logs.
- run: check partition-store-lost.tar.gz
  exit: [1]
  json:
    captures.0.health.data: lost

# Restate 1.8.1 runs with a networking.message-size-limit of 8 KiB. At 83% of it, N2 restarted without harm.
- run: whatif --without N2 size-limit/roomy.tar.gz
  exit: [0]

# The next restart, of N1, left two of four partitions without a leader until two trims made room.
- run: whatif --without N1 size-limit/before.tar.gz
  exit: [1]
  json:
    obstacle: store-defect
- run: check size-limit/outage.tar.gz
  exit: [1]
  json:
    captures.0.health.service: outage
    'captures.0.plan.#(stage=="repair")#|#.action': [make-room-for-log-metadata, trim-logs, check-again]
  says: ['Raise networking.message-size-limit', 'snapshots create 1-2 ']

# The repair for an absent member would seal logs that cannot get their next segment.
- run: check size-limit/before.tar.gz
  edit: [{files: bifrost_config.json, replace: '(nodeset\\":\[)', with: '${1}9,'}]
  exit: [1]
  says: [nodeset-unknown-node, 'until metadata-oversize is gone']
  never: [logs reconfigure]

# A first repository would take restarts.
- run: check size-limit/before.tar.gz
  edit: [{files: sql-config.json, replace: '(snapshots.destination","value":")[^"]*', with: '${1}null'}]
  exit: [1]
  json:
    'captures.0.plan.#(stage=="repair")#|#.action': [make-room-for-log-metadata, check-again]
  says: ["without a restart, no repair is known: ask Restate's developers"]

# Without the settings, the server log shows the refusal.
- run: check size-limit/outage.tar.gz
  edit: [{files: sql-config.json, replace: 'message-size-limit', with: other}]
  exit: [1]
  json:
    captures.0.health.store_defects.#.kind: [rejects-write]
  says: ['Raise networking.message-size-limit']

# A capture that shows room outranks the refusals of half a minute before.
- run: check size-limit/outage.tar.gz
  edit:
    - {files: sql-config.json, replace: '8\.0 KiB', with: '1.0 MiB'}
    - {files: capture.json, replace: '("captured_at": "[^T]*T)[^"]*', with: '${1}03:56:00Z'}
  exit: [1]
  json:
    captures.0.health.store_defects: null

# On a single node, a restart took the last three partitions down too. A higher limit in restate.toml ended
# the outage within 6 s.
- run: check size-limit/single.tar.gz
  exit: [1]
  json:
    captures.0.health.service: outage
    'captures.0.plan.#(stage=="repair")#|#.action': [make-room-for-log-metadata, trim-logs, check-again]
- run: timeline size-limit/single.log.gz
  exit: [0]
  says: ['Partitions 2-6 have been unavailable since 03:11:49', 'too large for the message size limit']

# N1 started a second ago, and N3 still throttles its connections to it. The network was fine.
- run: check start-with-throttled-connection.tar.gz
  exit: [0]
  json: {'captures.0.findings.#(rule=="node-unreachable")': null}
  says: [N1 is still starting]

# Restate 1.8.1. N2 and N3 respond that they are not ready. N1 knows only their previous processes.
- run: check two-nodes-not-ready.tar.gz
  exit: [1]
  says: [N2 and N3 are still starting, 'No response from N2 and N3, so']
