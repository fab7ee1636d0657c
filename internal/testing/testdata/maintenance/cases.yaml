# Done: Five nodes with a snapshot repository; N5 and N4 stopped without draining.
# Measured: All partitions are available.
- run: check captures.tar.zst/scaled-down/1-two-stopped
  exit: [0, 1]
  json:
    captures.0.health.partitions.unavailable: []
    'captures.0.findings.#(rule=="node-dead").rule': node-dead
- run: removable N4,N5 captures.tar.zst/scaled-down/1-two-stopped
  exit: [1]
  json:
    'nodes.0.steps.#(command%"*restatectl *")#.command':
      - 'restatectl metadata-server remove-node N4,N5'
      - 'restatectl nodes set-storage-state --nodes N4,N5 --storage-state read-only'
      - 'restatectl logs reconfigure --log-id 0-3'
      - 'env -u RESTATECTL_ADDRESS restatectl snapshots create 0-3 --trim-log --request-timeout 3600000 --single-address http://127.0.0.1:21010/'
- run: removable N3 captures.tar.zst/scaled-down/1-two-stopped
  exit: [0, 1]
  says: ['(?s)Start N4 .* --nodes N3 --storage-state read-only']

# Done: The steps of removable N4,N5 run in their order.
# Measured: All partitions are available. The reconfigure for N4 put a new segment of log 3 on N5,
# which is dead: a second round was needed.
- run: check captures.tar.zst/scaled-down/2-steps-typed
  exit: [0, 1]
  json:
    captures.0.health.partitions.unavailable: []

# Done: Second round of steps.
# Measured: No nodeset names N4 or N5. nodes remove was accepted.
- run: check captures.tar.zst/scaled-down/3-trimmed
  exit: [0, 1]
  json:
    captures.0.health.partitions.unavailable: []
    'captures.0.plan.#(stage=="repair")#|#(command%"*restatectl *")#.command': []
- run: removable N4,N5 captures.tar.zst/scaled-down/3-trimmed
  exit: [0]
  json:
    'nodes.0.steps.#(command%"*restatectl *")#.command': ['restatectl nodes remove --nodes N4,N5']
  says: ['nodes remove --nodes N4']

# Done: Both removed.
# Measured: All partitions are available; nothing lost.
- run: check captures.tar.zst/scaled-down/4-removed
  exit: [0]
  json:
    captures.0.health.partitions.unavailable: []
    captures.0.health.service: available
    'captures.0.findings.#(rule=="absent-node-referenced")': null
    'captures.0.findings.#(rule=="nodeset-removed-node")': null

# Done: The two removed nodes start again with their old disks: N4 with force-node-id, the other
# without (it becomes N6, and exits).
# Measured: All partitions are available through N1 to N3. N4 is N4:1 again, which the others
# remember as shut down. It votes in the metadata store: with N2 killed all stayed available.
# Address and network are fine; a restart of N4 repaired it.
- run: check captures.tar.zst/scaled-down/5-scaled-up-old-disks
  exit: [0, 1, 3]
  json:
    captures.0.health.partitions.unavailable: []
    'captures.0.findings.#(rule=="role-state-mismatch")': null
  never: ['(Check|Correct) the advertised-address']
- run: whatif --without N2 captures.tar.zst/scaled-down/5-scaled-up-old-disks
  exit: [0, 3]
  json:
    after.partitions.unavailable: []
    after.partitions.unknown: []

# Done: N4 restarted; N6 exits at each start (its log store belongs to N5).
# Measured: All partitions are available.
- run: check captures.tar.zst/scaled-down/6-n4-restarted
  exit: [0, 1, 3]
  json:
    captures.0.health.partitions.unavailable: []
    'captures.0.findings.#(rule=="node-dead").rule': node-dead
    captures.0.health.service: degraded
  says: ['partitions 4 of 4 available']

# Done: Three nodes. N3 replaced by an empty pod with another cluster-name; its log is in the
# capture.
# Measured: All partitions are available. N3 exits; its log says "cluster name mismatch".
- run: check captures.tar.zst/replaced/0-wrong-cluster-name
  exit: [0, 1]
  json:
    captures.0.health.partitions.unavailable: []
  says: ['(?s)cluster.name']

# Done: N3 starts under its name with an empty volume.
# Measured: All partitions are available. N3 marks itself data-loss and exits. Steps 2 to 10 worked,
# nothing was lost.
- run: check captures.tar.zst/replaced/1-same-name-empty
  exit: [1]
  json:
    captures.0.health.partitions.unavailable: []
    'captures.0.findings.#(rule=="log-server-data-loss").rule': log-server-data-loss

# Done: Steps 2 to 5 run, then asked again.
# Measured: All partitions are available. N3 is out of the metadata store, and stayed standby after
# its start until add-node.
- run: check captures.tar.zst/replaced/2-halfway
  exit: [0, 1]
  json:
    captures.0.health.partitions.unavailable: []
    'captures.0.plan.#(stage=="repair")#|#(command%"*restatectl *")#.command':
      - 'restatectl nodes set-storage-state --nodes N3 --storage-state provisioning --force'
      - 'restatectl metadata-server add-node N3'
  says: ['add-node', 'no longer need']
  never: ['provided the disk of N3 is intact']

# Done: N3 started empty; add-node not run yet.
# Measured: All partitions are available. The bucket has snapshots at LSN 1867 and 1938; N3 has just
# started from them. archived_log_lsn of the leaders dates from an earlier term of theirs.
- run: check captures.tar.zst/replaced/3-before-add-node
  exit: [0, 1]
  json:
    captures.0.health.partitions.unavailable: []
    captures.0.health.data: unknown
    'captures.0.findings.#(rule=="trim-gap")': null
    'captures.0.findings.#(rule=="metadata-views-differ")': null

# Done: All ten steps run.
# Measured: Healthy; the same snapshots.
- run: check captures.tar.zst/replaced/4-done
  exit: [0]
  json:
    captures.0.health.partitions.unavailable: []
    captures.0.health.service: available
    captures.0.health.data: unknown
    'captures.0.findings.#(rule=="trim-gap")': null

# Done: N3 replaced by a server with a new name and an EMPTY volume, at the same address (N6).
# Measured: All partitions are available. Running step 1 took the quorum from the metadata store (2
# of 4).
- run: check captures.tar.zst/new-name/1-same-address
  exit: [0, 1]
  json:
    captures.0.health.partitions.unavailable: []
  says: ['(?s)EITHER, if the old disk of N3 still exists: .* set node-name .* OR, if the old disk of N3 is gone']

# Done: That step run.
# Measured: All partitions are available; the metadata store has no quorum. One process runs at the
# address, and waits to be provisioned. There is no network partition. Starting it as N6 again
# repaired it.
- run: check captures.tar.zst/new-name/2-step-typed
  exit: [0, 1]
  json:
    captures.0.health.partitions.unavailable: []
  says: ['no quorum']
  never: ['Restore network connectivity', 'All of these nodes are running']

# Done: N6 back; the steps of removable N3 run.
# Measured: All partitions are available. Nothing needs N3; N6 is in every nodeset. nodes remove
# worked.
- run: check captures.tar.zst/new-name/3-old-node-drained
  exit: [0, 1]
  json:
    captures.0.health.partitions.unavailable: []
  never: ['(?i)set node-name']

# Done: N3 removed.
# Measured: All partitions are available; nothing lost.
- run: check captures.tar.zst/new-name/4-removed
  exit: [0]
  json:
    captures.0.health.partitions.unavailable: []
    captures.0.health.service: available

# Done: Five running nodes; the steps of removable N4,N5 run once.
# Measured: All partitions are available. The reconfigure for N4 put a new segment on N5: a second
# round was needed.
- run: check captures.tar.zst/two-at-once/1-one-round
  exit: [0, 1]
  json:
    captures.0.health.partitions.unavailable: []

# Done: Second round; both stopped and removed.
# Measured: All partitions are available, also with N1 killed; nothing lost.
- run: check captures.tar.zst/two-at-once/2-removed
  exit: [0]
  json:
    captures.0.health.partitions.unavailable: []
    captures.0.health.service: available
- run: whatif --without N1 captures.tar.zst/two-at-once/2-removed
  exit: [0]
  json:
    after.partitions.unavailable: []
    after.partitions.unknown: []

# Done: Three nodes; N3 set to read-only (step 2 of removable). All nodesets have three members.
# Measured: All partitions are available. With N2 killed, 1 to 3 (which it led) were unavailable
# until it returned: their new segments were on N1 and the dead N2.
- run: check captures.tar.zst/read-only/1-one-of-three
  exit: [0, 1]
  json:
    captures.0.health.partitions.unavailable: []
    captures.0.health.fault_tolerance: none
- run: whatif --without N2 captures.tar.zst/read-only/1-one-of-three
  exit: [1]
  json:
    after.partitions.unavailable: [1, 2, 3]
    after.partitions.unknown: []

# Done: Then N2 killed.
# Measured: Only partition 0 is available.
- run: check captures.tar.zst/read-only/2-one-dead
  exit: [1]
  json:
    captures.0.health.partitions.unavailable: [1, 2, 3]
    'captures.0.plan.#(stage=="repair")#|#(command%"*restatectl *")#.command':
      - 'restatectl nodes set-storage-state --nodes N3 --storage-state read-write'
      - 'restatectl logs reconfigure --log-id 1-3'
      - 'restatectl nodes set-storage-state --nodes N2 --storage-state data-loss --force'
      - 'restatectl logs reconfigure --log-id 0-3'
      - 'restatectl metadata-server remove-node N2'
      - 'restatectl nodes set-storage-state --nodes N2 --storage-state provisioning --force'
      - 'restatectl metadata-server add-node N2'
      - 'env -u RESTATECTL_ADDRESS restatectl snapshots create 0-3 --trim-log --request-timeout 3600000 --single-address http://127.0.0.1:21010/'

# Done: A running N3 with all its data forced to data-loss, then to provisioning.
# Measured: All partitions are available. A restart of N3 made it read-write.
- run: check captures.tar.zst/typed/1-live-node-provisioning
  exit: [0, 1]
  json:
    captures.0.health.partitions.unavailable: []
  never: ['not all of its roles are in use']

# Done: config set --log-replication 1.
# Measured: All partitions are available.
- run: check captures.tar.zst/typed/2-log-replication-1
  exit: [0, 1]
  json:
    captures.0.health.partitions.unavailable: []
    'captures.0.findings.#(rule=="log-single-copy").rule': log-single-copy

# Done: Set back to 2. Sealed segments with one copy remain.
# Measured: All partitions are available, also with N2 killed.
- run: check captures.tar.zst/typed/3-log-replication-2-again
  exit: [0, 1]
  json:
    captures.0.health.partitions.unavailable: []
- run: whatif --without N2 captures.tar.zst/typed/3-log-replication-2-again
  exit: [0]
  json:
    after.partitions.unavailable: []
    after.partitions.unknown: []

# Done: Then N2 killed.
# Measured: All partitions are available.
- run: check captures.tar.zst/typed/4-one-dead
  exit: [0, 1]
  json:
    captures.0.health.partitions.unavailable: []
- run: removable N3 captures.tar.zst/typed/4-one-dead
  exit: [0, 1]
  says: ['(?s)Start N2 .* --nodes N3 --storage-state read-only']
  never: ['(?s)Start N2 .* Start N2', 'recreate the node']

# Done: metadata-server remove-node N3 while N2 is dead.
# Measured: All partitions are available; the store has no quorum. Starting N2 repaired it.
- run: check captures.tar.zst/typed/5-live-member-removed
  exit: [0, 1]
  json:
    captures.0.health.partitions.unavailable: []
    captures.0.plan.0.action: start-nodes
    captures.0.plan.0.args.nodes: [N2]
  says: ['no quorum']

# Done: N2 started.
# Measured: All partitions are available; N3 is standby.
- run: check captures.tar.zst/typed/6-two-members-left
  exit: [0, 1]
  json:
    captures.0.health.partitions.unavailable: []
    captures.0.health.fault_tolerance: pending
    'captures.0.plan.#(stage=="repair")#|#(command%"*restatectl *")#.command': ['restatectl metadata-server add-node N3']
- run: removable N1 captures.tar.zst/typed/6-two-members-left
  exit: [0, 1]
  says: ['(?s)add-node N3 .* remove-node N1']
  never: ['(?s)add-node N3 .* add-node N3']

# Done: Four nodes, NO repository. nodes remove said "You need to trim this loglet", so logs trim
# was run.
# Measured: All partitions are available. No new replica can ever start; durable_log_lsn is 0
# everywhere, so each crash destroys the replicas of that node. After the printed drain, one crash
# stopped partition 3.
- run: check captures.tar.zst/hand-trim/1-logs-trimmed
  exit: [0, 1]
  json:
    captures.0.health.partitions.unavailable: []
    captures.0.health.data: at-risk
    'captures.0.findings.#(rule=="trim-gap").rule': trim-gap
- run: removable N4 captures.tar.zst/hand-trim/1-logs-trimmed
  exit: [1]
  says: ['snapshot-missing', '(?s)worker.snapshots.destination.* snapshots create 0-3 .* --worker-state draining']
  never: ['(?s)--worker-state draining .* snapshots create']

# Done: The printed step run: N4 draining.
# Measured: All partitions are available. The new replicas cannot start. The disk of N4 has one of
# the last two replicas of 0, 2, 3.
- run: check captures.tar.zst/hand-trim/2-drained
  exit: [0, 1]
  json:
    captures.0.health.partitions.unavailable: []
    captures.0.health.fault_tolerance: none
    captures.0.health.data: at-risk
    'captures.0.findings.#(rule=="trim-gap").rule': trim-gap
  says: ['Keep the disks of [^.]*N4']
- run: removable N4 captures.tar.zst/hand-trim/2-drained
  exit: [1]
  says: ['replica-not-active']
  never: ['nodes remove --nodes']
- run: upgrade --to 1.8.1 captures.tar.zst/hand-trim/2-drained
  exit: [1]
  says: ['without a usable snapshot']

# Done: N1 killed and started at once.
# Measured: Partition 3 is unavailable. Its only replica was on N4: set to active, N4 brought it
# back whole.
- run: check captures.tar.zst/hand-trim/3-n1-crashed
  exit: [0, 1]
  json:
    captures.0.health.partitions.unavailable: [3]
    captures.0.health.data: at-risk
  says: ['--nodes N4 --worker-state active', '(?s)--worker-state active .* snapshots create 0-3']
  never: ['downgraded']

# Done: N2 killed and started at once.
# Measured: 1 and 3 are unavailable. No node could start partition 1 any more.
- run: check captures.tar.zst/hand-trim/4-n2-crashed
  exit: [0, 1]
  json:
    captures.0.health.partitions.unavailable: [1, 3]
    captures.0.health.data: at-risk

# Done: Three nodes. While N2 was stopped, N1 and N3 took writes. Then N3 got an older log store, N1
# was killed, N2 and N3 started.
# Measured: 1 to 3 have no leader, and are unavailable for 45 s and more. Partition 0 is available,
# and has lost 22 of 118 acknowledged writes. All replicas on N3 are parked: ahead_of_log.
- run: check captures.tar.zst/rolled-back/1-one-dead
  exit: [1]
  json:
    captures.0.health.partitions.unavailable: [1, 2, 3]
    captures.0.health.partitions.unknown: []
    captures.0.health.data: at-risk
  says: ['lost records|records (were|have been) lost|ahead of (its|the) log']

# Done: Step 1 run: N1 started.
# Measured: All partitions are available. The 22 writes stay lost.
- run: check captures.tar.zst/rolled-back/2-n1-started
  exit: [1]
  json:
    captures.0.health.partitions.unavailable: []
    captures.0.health.data: at-risk
  says: ['lost records|records (were|have been) lost|ahead of (its|the) log', 'any old disk of N3']

# Done: Three nodes, no repository; N3 starts with an empty volume.
# Measured: All partitions are available. Steps 2 to 10 worked; all were available again 5 s after
# each restart; nothing lost.
- run: check captures.tar.zst/no-repository-1.7.12/1-empty-volume
  exit: [0, 1]
  json:
    captures.0.health.partitions.unavailable: []
    'captures.0.findings.#(rule=="log-server-data-loss").rule': log-server-data-loss
  says: ['snapshots.destination']

# Done: Steps 2 to 5 run.
# Measured: All partitions are available. N3 later joined the metadata store by itself.
- run: check captures.tar.zst/no-repository-1.7.12/2-trimmed
  exit: [0, 1]
  json:
    captures.0.health.partitions.unavailable: []
    captures.0.plan.0.action: inspect-volume
    captures.0.plan.0.args.nodes: [N3]

# Done: All steps run.
# Measured: All partitions are available, also with N1 killed.
- run: check captures.tar.zst/no-repository-1.7.12/3-done
  exit: [0]
  json:
    captures.0.health.partitions.unavailable: []
    captures.0.health.service: available
- run: whatif --without N1 captures.tar.zst/no-repository-1.7.12/3-done
  exit: [0]
  json:
    after.partitions.unavailable: []
    after.partitions.unknown: []

# Done: Five nodes; N4 and N5 killed, volumes deleted.
# Measured: All partitions are available.
- run: check captures.tar.zst/two-gone-1.7.12/1-both-gone
  exit: [0, 1]
  json:
    captures.0.health.partitions.unavailable: []

# Done: N4 set to provisioning and started empty; captured 1 s later.
# Measured: All partitions are available. N4 has just started, and considers even itself dead. All
# nodes share one clock.
- run: check captures.tar.zst/two-gone-1.7.12/2-just-started
  exit: [0, 1]
  json:
    captures.0.health.partitions.unavailable: []
  never: ['clock']

# Done: 20 s later.
# Measured: All partitions are available.
- run: check captures.tar.zst/two-gone-1.7.12/3-later
  exit: [0, 1]
  json:
    captures.0.health.partitions.unavailable: []
    'captures.0.findings.#(rule=="log-server-data-loss").rule': log-server-data-loss

# Done: Four nodes after a removal and return, 8 restarts (3 by kill), 8 reconfigures, a seal,
# replication 3 and back, 4 trims; 42 segments.
# Measured: All partitions are available; nothing lost.
- run: check captures.tar.zst/aged/1-many-operations
  exit: [0]
  json:
    captures.0.health.partitions.unavailable: []
    captures.0.health.service: available
    captures.0.health.fault_tolerance: any-one-node
  never: ['Findings']

# Done: One more trim.
# Measured: All partitions are available.
- run: check captures.tar.zst/aged/2-trimmed
  exit: [0]
  json:
    captures.0.health.partitions.unavailable: []
    captures.0.health.service: available
    captures.0.health.fault_tolerance: any-one-node
  never: ['Findings']

# Done: HEALTHY CONTROL. One node, default durability settings, no repository. Restarted three
# times; 11 minutes after a flush it trimmed by itself.
# Measured: All partitions are available. Log 0 starts at LSN 60; durable_log_lsn is 89. The same
# trim skipped logs 1 to 3. After kill -9 all were available in 2 s; 0 of 984 acknowledged writes
# lost.
- run: check captures.tar.zst/trimming/single-node/1-trimmed-by-itself
  exit: [0]
  json:
    captures.0.health.partitions.unavailable: []
    captures.0.health.service: available
    'captures.0.findings.#(rule=="trim-gap")': null
  never: ['DATA (AT RISK|LOST)']

# Done: HEALTHY CONTROL. One node, default durability-mode, a repository, snapshot-interval 1h.
# Traffic flushed the partitions. trim-delay-interval is 0s.
# Measured: All partitions are available. Snapshots are at LSN 39; the logs trimmed themselves to
# 263-425, the durable LSNs. After kill -9: 0 of 763 lost. Without the folder db no partition
# started. Workers added later could not start replicas until a new snapshot existed.
- run: check captures.tar.zst/trimming/single-node/2-repository-1.7.12
  exit: [0]
  json:
    captures.0.health.partitions.unavailable: []
    captures.0.health.service: available
  never: ['DATA (AT RISK|LOST)']

# Done: HEALTHY CONTROL. Three nodes, a repository, default durability-mode, num-retained 3, three
# snapshots by hand. trim-delay-interval is 0s.
# Measured: All partitions are available. The logs trimmed themselves to the oldest snapshot (94,
# 95); the newest are at 179 to 186. Every follower has durable_log_lsn 0, below the trim point.
# With N3 stopped all were available, and its replacements started from snapshots.
- run: check captures.tar.zst/trimming/balanced/1-healthy
  exit: [0]
  json:
    captures.0.health.partitions.unavailable: []
    captures.0.health.service: available
    'captures.0.findings.#(rule=="trim-gap")': null
    captures.0.health.fault_tolerance: any-one-node
    captures.0.health.data: safe
  never: ['DATA (AT RISK|LOST)']
- run: whatif --without N3 captures.tar.zst/trimming/balanced/1-healthy
  exit: [0]
  json:
    after.partitions.unavailable: []
    after.partitions.unknown: []

# Done: Three nodes, each with its own snapshot destination; snapshot-interval-num-records 60.
# trim-delay-interval is 0s.
# Measured: All partitions are available, and archived_log_lsn covers every trim point. But only the
# leader can read each snapshot: after kill -9, N1 could not start partitions 1 and 3.
- run: check captures.tar.zst/trimming/different-destinations/1-trimmed
  exit: [0, 1]
  json:
    captures.0.health.partitions.unavailable: []
    captures.0.health.data: at-risk
  never: ['from their snapshots']
- run: whatif captures.tar.zst/trimming/different-destinations/1-trimmed
  exit: [0, 1]
  never: ['from their snapshots']

# Done: One node restored from a backup of its data directory; the repository has newer snapshots.
# Then snapshots create.
# Measured: All partitions are available. archived_log_lsn (292, 313) is beyond the log tail (about
# 100): the snapshots belong to an abandoned history, and new ones are discarded. Without the folder
# db all four partitions were ahead_of_log. Once the log had passed the snapshots, they were
# imported without an error.
- run: check captures.tar.zst/trimming/restored-backup/1-snapshot-newer-than-log
  exit: [0, 1]
  json:
    captures.0.health.partitions.unavailable: []
    captures.0.health.data: at-risk
  says: ['snapshot']

# A snapshot destination with neither interval. Up to Restate 1.8.1, no snapshot is ever created.
- run: check --all --target-version 1.8.1 captures.tar.zst/settings/destination-without-interval
  exit: [0, 1]
  says: ['snapshot-interval']
  never: ['no (problems|findings)']

# A running cluster with the same settings.
- run: check --all captures.tar.zst/single/destination-without-interval
  exit: [0, 1]
  says: ['snapshot-interval']

# Done: The leader of partition 0 moved from N1 to N4, which created a snapshot and trimmed the log,
# and moved back.
# Measured: The snapshot and the trim point are both at LSN 613. N1 still reports the archived LSN
# 478.
- run: check captures.tar.zst/single/stale-archived-lsn
  exit: [0]
  json:
    captures.0.health.service: available
  never: ['DATA AT RISK|without a usable snapshot|only usable replica|cannot be rebuilt on another node']

# Done: Two of three log servers set to read-only at once.
# Measured: No log can get a new segment. Setting them back to read-write repaired it.
- run: check captures.tar.zst/single/too-many-read-only
  exit: [1]
  json:
    'captures.0.plan.#(stage=="repair")#|#(command%"*restatectl *")#.command':
      - 'restatectl nodes set-storage-state --nodes N2,N4 --storage-state read-write'
  says: ['--storage-state read-write']
  never: ['Lower the log replication']

# Done: The replicas on N2 stay in the state starting, because its release is too old for what N3
# wrote.
# Measured: 15 s after N3 was stopped, neither partition responded.
- run: whatif --without N3 captures.tar.zst/single/blocked-replicas
  exit: [1]
  never: ['N\d (may|can) be restarted']

# Done: {zone: 2} with six log servers in three zones, and a seventh without a location.
# Measured: After the next restart all logs stayed sealed. Setting the seventh to read-only ended
# the outage.
- run: check captures.tar.zst/single/zone-missing
  exit: [1]
  says: ['read-only']
  never: ['(?i)too few log servers']

# Edited: the second read of nodes_config failed. That matters only if a node has a newer version.
- run: whatif --without N1 captures.tar.zst/scaled-down/4-removed
  edit:
    - {files: capture.json, replace: '^\{', with: '{"final_versions": {"nodes_config": null},'}
  exit: [0]
  says: ['YES: you may stop N1']
- run: whatif --without N1 captures.tar.zst/scaled-down/4-removed
  edit:
    - {files: capture.json, replace: '^\{', with: '{"final_versions": {"nodes_config": null},'}
    - {files: sql-nodes.json, replace: '("nodes_configuration_version": ?)26', with: '${1}27'}
  exit: [3]
  says: ['the second request for nodes_config failed']

# Edited: all leaders are catching up.
- run: check captures.tar.zst/scaled-down/4-removed
  edit:
    - {files: sql-partition_state.json, replace: '("replay_status": ?)"active"', with: '$1"catching_up"'}
    - {files: sql-partition_state.json, replace: '"last_record_applied_at"', with: '"unused"'}
  exit: [3]
  says: ['does not show whether partitions 0-3 are available']

# Edited: the store has no epoch metadata for partition 0.
- run: check captures.tar.zst/scaled-down/4-removed
  edit:
    - {files: pp_epoch_0.json, replace: '(?s)^.*$', with: 'null'}
  exit: [1]
  says: ['The epoch metadata of a partition is missing from the metadata store']

# Edited: the query of loglet_workers timed out on a single node.
- run: check captures.tar.zst/trimming/single-node/2-repository-1.7.12
  edit:
    - {files: sql-loglet_workers.json, replace: '(?s)^.*$', with: '[]'}
    - {files: capture.json, replace: '(FROM loglet_workers"[^}]*"exit": ?)0', with: '${1}124'}
  exit: [3]
  says: ['Data safety is unknown']

# Nothing depends on N4 any more. Edited: one of the replicas that replace it is still catching up.
- run: removable N4 captures.tar.zst/scaled-down/3-trimmed
  exit: [0]
- run: removable N4 captures.tar.zst/scaled-down/3-trimmed
  edit:
    - {files: sql-partition_state.json, replace: '(?s)^(.*?"replay_status":)"active"', with: '$1"catching_up"'}
  exit: [1]
  json:
    'nodes.0.blockers.#.kind': [replica-not-active]
  never: ['nodes remove --nodes']

# N3 was killed, with N4 free. Until its storage state was changed, 6 of 6 new segments named N3 again.
- run: removable N3 dead-node-with-spare.tar.gz
  exit: [1]
  says: ['(?s)--storage-state read-only.*logs reconfigure.*--trim-log']
