# N1 is a canary on 1.8.1, and N4 has crashed. The refusal of a rollback refers to the steps of check, which
# once upgraded N2 and N3. Three more partitions migrated irreversibly.
- run: check rollback-told-to-upgrade.tar.gz
  exit: [0]
  says: [version-skew, 'upgrade --to 1\.8\.1 NEW-CAPTURE', 'upgrade --rollback-to 1\.7\.12 NEW-CAPTURE']
  never: ['Upgrade N\d']
  json:
    'captures.0.plan.#(stage=="later")': null
- run: upgrade --rollback-to 1.7.12 rollback-told-to-upgrade.tar.gz
  exit: [1]
  says: [NO-GO, not edit state]
  never: ['Upgrade N\d']
- run: upgrade --to 1.8 rollback-told-to-upgrade.tar.gz
  exit: [1]
  says: [NO-GO, not edit state]
# upgrade cannot judge a release that it does not know, so the step stays.
- run: check --steps rollback-told-to-upgrade.tar.gz
  edit:
    - {files: '*.json', replace: '1\.8\.1', with: 1.99.1}
    - {files: '*.json', replace: '1\.7\.12', with: 1.98.1}
  exit: [0, 3]
  says: ['Upgrade N2 and N3 to 1\.99\.1']

# N1, the first of four nodes, has just started with 1.8.1. After the wait, each restart keeps the quorum.
- run: check upgrade-said-to-cause-downtime.tar.gz
  exit: [0]
  says: [starting]
  never: [causes downtime, has no quorum]
- run: upgrade --to 1.8 upgrade-said-to-cause-downtime.tar.gz
  exit: [1]
  says: [WAIT, not edit state]

# N3 was removed too early, and the rollout has stopped N4. Starting N4 and two trims repaired the cluster.
- run: check no-go-revives-removed-node.tar.gz
  exit: [1]
  says: [Start N4]
  never: [Start N3]
- run: upgrade --to 1.8 --config rule-off.yaml no-go-revives-removed-node.tar.gz
  exit: [1]
  says: [Start N4, not edit state, 'upgrade --to 1\.8\.1 --config.*rule-off.* NEW-CAPTURE']
  never: [Start N3, check NEW-CAPTURE]
- run: upgrade --to 1.8 --all no-go-revives-removed-node.tar.gz
  exit: [1]
  says: [Start N4, 'upgrade --to 1\.8\.1 NEW-CAPTURE', 'upgrade --rollback-to 1\.7\.12 NEW-CAPTURE']
  never: [Start N3]
- run: upgrade --to 1.8 no-go-revives-removed-node.tar.gz
  exit: [1]
  says: ['1\. Start N4', check --steps]
  never: ['(?m)^\s+2\. ']

# c (N3) was killed, and d (N4) started at its address with an empty disk. Both are members of the metadata
# store. When b was stopped, the store lost its quorum. The export does not show which of c and d runs.
- run: whatif --without b one-address.txtar/replaced
  exit: [3]
  says: [^UNKNOWN, shares its address]
- run: whatif --without d one-address.txtar/replaced
  exit: [3]
  says: [^UNKNOWN, shares its address]
- run: whatif --without a one-address.txtar/replaced/nodes_config.json one-address.txtar/replaced/bifrost_config.json
  exit: [3]
  says: [^UNKNOWN, shares its address]
- run: whatif --replication 4 one-address.txtar/replaced
  exit: [3]
  says: [^UNKNOWN, shares its address]
- run: whatif --survey one-address.txtar/replaced
  exit: [3]
  says: [Losing 1 node may cause an outage, N2 unknown unknown, shares its address]
  never: [degraded]
- run: whatif --without b one-address.txtar/before
  exit: [0]
- run: check one-address.txtar/replaced
  exit: [1]
  says: [duplicate-address]
- run: upgrade --to 1.8.1 one-address.txtar/replaced
  exit: [1]
- run: removable c one-address.txtar/replaced
  exit: [1]
  says: [metadata-server remove-node N3, removable N3 NEW-CAPTURE]

# The Raft leader was frozen as the capture began. Two of three log servers responded, with replication 2.
- run: check raft-leader-frozen.tar.gz
  exit: [1]
  says: [N2 is down]
  never: [Too few log servers]
# The Raft leader was killed, which paused the store for 1.4 s.
- run: check raft-leader-killed.tar.gz
  exit: [0]
  says: [N1 is down]
  never: [OUTAGE]

# The bucket with the metadata was silent, and a node was killed.
- run: check silent-store.tar.gz
  exit: [1]
  says: [OUTAGE, not restart any node, N2 is down]

# Edited by hand: the leader of partition 0 is pinned to N4, which is a tombstone.
- run: check --all pin-names-a-removed-node.txtar/export
  exit: [0, 1]
  says: ['(?i)pinned|affinity', N4]

# N1 and N2 run 1.8.1, and N3 runs 1.7.12. N2 was killed 3 s after each start, as by a memory limit.
# It then started on 1.7.12, the rollback was completed, and none of 1,127 writes was lost.
- run: upgrade --rollback-to 1.7.12 node-dies-on-the-new-release/capture.tar.gz
  exit: [0, 1]
  says: ['(?i)\bstart\b[^.]{0,80}1\.7\.12', 'experimental-enable-vqueues', '(?i)not\s+edit\s+state', '(?i)empty\s+data']
- run: upgrade --to 1.8.1 node-dies-on-the-new-release/capture.tar.gz
  exit: [1]
  never: ['(?i)\bstart\b[^.]{0,80}1\.7\.12']
- run: upgrade --rollback-to 1.6.2 node-dies-on-the-new-release/capture.tar.gz
  exit: [1]
  never: ['(?i)\bstart\s[^.]{0,40}1\.6\.2']
- run: upgrade --rollback-to 1.7.12 --uses schema-in-bilrost node-dies-on-the-new-release/capture.tar.gz
  exit: [1]
  never: ['(?i)\bstart\s+(Restate|(it|N\d)\s+(with|on)(\s+Restate)?)\s+1\.7\.12']
- run: upgrade --rollback-to 1.7.12 node-dies-on-the-new-release/capture.tar.gz
  exit: [1]
  says: ['start it with Restate 1.7.12', 'cannot show with which options N2 ran']

# The same capture, with an unknown member in each nodeset: more than the stopped node speaks against the rollback.
- run: upgrade --all --rollback-to 1.7.12 node-dies-on-the-new-release/capture.tar.gz
  edit: [{files: bifrost_config.json, replace: '(nodeset\\":\[)', with: '${1}9,'}]
  exit: [1]
  never: ['start it with Restate 1.7.12']
