# One of four log servers was removed too early, and there is no repository. The first restarted worker
# did not come back at once. Its replicas moved within 7 s, and the next stop ended all service.
- run: check one-of-four-removed.tar.gz
  exit: [1]
  json:
    'captures.0.plan.#(stage=="repair")#.action': [configure-snapshots, trim-logs]
  says: ['(?s)whatif --without NODE.*Stop the node.*Start it.*Wait until it is alive']
  never: ['applied LSN']
- run: whatif --without n1 one-of-four-removed.tar.gz
  exit: [1]
  says: ['\ANO', 'restart without this gate', 'Wait until it is alive']

# In that round, n1 exits at each start on a mistyped destination. Stopping n2 ended all service.
- run: whatif --without n2 restarted-node-is-not-back.tar.gz
  exit: [1]
  says: ['outage', 'Do not stop N2 yet', 'Wait until N1 is alive']
  never: ['without this gate', 'go on']
- run: check restarted-node-is-not-back.tar.gz
  exit: [1]
  json:
    'captures.0.plan.#(stage=="repair")#.action': [start-nodes, flush-replicas, replace-lost-node, check-again]

# n3 has the admin role, and was started with a dead metadata address. It joined only after the address
# was corrected and it was restarted.
- run: check admin-with-dead-metadata-address.tar.gz
  exit: [0]
  says: ['(?s)metadata-client\.addresses.*restart the node, even if it is still starting']

# A worker without the admin role was started with a dead metadata address. The printed step
# repaired it.
- run: check worker-with-dead-metadata-address.tar.gz
  exit: [1, 3]
  json:
    'captures.0.plan.#(action=="fix-metadata-addresses").stage': repair

# N1 has restarted with the first destination, and N2 and N3 have not. No log was ever trimmed.
- run: check first-worker-restarted.tar.gz
  exit: [1]
  json:
    'captures.0.plan.#(stage=="repair")#.action': [configure-snapshots, trim-logs]
  never: ['already trimmed', '(?s)restate-lint whatif.*restate-lint whatif']
- run: whatif --without N1 first-worker-restarted.tar.gz
  exit: [1]
  says: ['(?s)First finish .*: set up snapshots on N']
  never: ['without this gate']

# n2 lost its volume, returned empty before the trim, and has restarted since.
- run: check emptied-node-after-restarts.tar.gz
  exit: [0, 1]
  json:
    'captures.0.plan.#(action=="trim-logs").stage': repair
  says: ['log-server-data-loss']

# At 225 requests/s, N4 was set to draining. The new replica of partition 0 was elected while it was
# 6,000 records behind, and the partition did not respond for 9.8 s.
- run: removable N4 drain-elects-a-new-replica.tar.gz
  exit: [1]
  says: ['(?s)can pause.*snapshots create --request-timeout.*--worker-state draining',
    'After each start, wait until the node is alive']

# The peers reject N5 until it restarts, so no capture has its rows before that.
- run: whatif --without N5 ../nodesets/id-taken-by-ingress/taken.tar.gz
  exit: [1]
  says: ['restart without this gate']

# N4 was removed too early, and no worker has a repository. On such a cluster, one worker got a mistyped
# prefix. The trim succeeded, and one partition could not be rebuilt.
- run: check removed-without-repository.tar.gz
  exit: [1]
  json:
    'captures.0.plan.#(stage=="repair")#.action': [configure-snapshots, trim-logs]
    'captures.0.plan.#(action=="trim-logs").checks': [round-verified]
    'captures.0.plan.#(action=="trim-logs").precondition_command': export RESTATECTL_ADDRESS=http://127.0.0.11:5122/; restate-lint check NEW-CAPTURE
  says: ['(?i)keep any old disk of N4', '(?i)do not remove any log server', 'Do not set a snapshot interval']
  never: ['(?i)set worker\.snapshots\.snapshot-interval']

# The first capture after a round without a mistake.
- run: check round-is-over.tar.gz
  exit: [1]
  json:
    'captures.0.plan.#(stage=="repair")#.action': [trim-logs]

# N2 has started with a mistyped prefix, and nothing was trimmed.
- run: check one-mistyped-prefix.tar.gz
  exit: [1]
  json:
    'captures.0.plan.#(stage=="repair")#.action': [configure-snapshots, trim-logs]
    'captures.0.plan.0.args.nodes': [N2]
    'captures.0.plan.#(action=="trim-logs").checks': [repository-in-use, round-verified]
  says: ['Do not set an interval', 'settings-differ shows a mistyped endpoint']
  never: ['(?i)set worker\.snapshots\.snapshot-interval']
# If the typo is in the endpoint, a check of the destinations would pass.
- run: check one-mistyped-prefix.tar.gz
  edit:
    - {files: sql-config.json, replace: snpa, with: snap}
    - {files: sql-config.json, replace: '("N2:2","key":"worker.snapshots.aws-endpoint-url","value":"[^"]*):21900', with: '${1}:21090'}
  exit: [1]
  json:
    'captures.0.plan.#(action=="trim-logs").checks': [shared-repository]
  says: ['(?s)aws-endpoint-url leads to the same object store.*--trim-log']
  never: ['have had the same worker\.snapshots\.destination', '(?i)set worker\.snapshots\.snapshot-interval']
- run: whatif --without N1 one-mistyped-prefix.tar.gz
  exit: [1]
  json:
    exception: null
  never: ['Exception:']
- run: whatif --without N2 one-mistyped-prefix.tar.gz
  exit: [1]
  json:
    answer: 'no'
    exception: configure-snapshots

# The logs were trimmed while N2 had a mistyped prefix. Once N2 was corrected, no capture showed
# that snapshots were missing.
- run: check trimmed-with-mistyped-prefix.tar.gz
  exit: [1]
  json:
    'captures.0.plan.#(stage=="repair")#.action': [configure-snapshots, create-missing-snapshots]
    'captures.0.plan.0.args.nodes': [N2]
    'captures.0.plan.1.checks': [round-verified]
  says: ['they hold the only copies']

# N1 and N2 have different destinations, and N3 has none.
- run: check two-destinations-are-equally-common.tar.gz
  exit: [1]
  json:
    'captures.0.plan.0.action': configure-snapshots
    'captures.0.plan.0.args': null
  says: ['Restart N1, N2 and N3']

# N1 is starting in the middle of a round. Bringing back the removed N4 then failed about 135 requests.
- run: check node-starting-beside-removed-one.tar.gz
  exit: [1]
  json:
    'captures.0.plan.#(stage!="separate")#.action': [await-startup, check-again]
    'captures.0.plan.0.args.nodes': [N1]
    'captures.0.verdict.prohibition': >-
      Keep any old disk of N4. Do not remove any log server that a segment names.
      Unless a step says so, do not start N4 with an empty disk or from a backup.
      Do not set a snapshot interval yet: automatic trims can break replicas on other workers.
  says: ['not finished', 'restate-lint removable N1']

# N1 is down in the middle of a round. If it never returns, removable has the whole repair.
- run: check node-down-beside-removed-one.tar.gz
  exit: [1]
  json:
    'captures.0.plan.#(stage!="separate")#.action': [start-nodes, flush-replicas, replace-lost-node, check-again]
    'captures.0.plan.2.command': restate-lint removable N1 NEW-CAPTURE
  says: ['any old disk of N4', 'Keep the disk of N1', 'do not start N1 or N4 with an empty disk or from a backup']
- run: removable N1 node-down-beside-removed-one.tar.gz
  exit: [1]
  json:
    'nodes.0.steps.#(action=="start-removed-node").branch': disk-kept
    'nodes.0.steps.#(action=="configure-snapshots").branch': disk-lost
    'nodes.0.steps.#(action=="trim-logs").branch': disk-lost
- run: whatif --without N2 node-down-beside-removed-one.tar.gz
  exit: [1]
  says: ['Wait until N1 is alive']
  never: ['Exception:']

# One partition is briefly without a leader. whatif allows no stop during an outage, so a round that
# is planned now would have no gate.
- run: check partition-without-leader.tar.gz
  exit: [1]
  json:
    'captures.0.plan.#(stage!="separate")#.action': [restart-nodes, check-again]
  says: ['any old disk of N3', 'Do not remove any log server', 'do not start N3 with an empty disk']

# A log server starts with an empty disk before the round. Later reports need not show that.
- run: check emptied-node-before-the-round.tar.gz
  exit: [1]
  json:
    'captures.0.plan.#(action=="configure-snapshots").stage': repair
    'captures.0.plan.#(action=="trim-logs").checks': [round-verified]

# A removed id has returned with an empty disk. Only rows in the memory of the servers hint at that.
- run: check ../nodesets/id-reused-empty-disk/after-digest.tar.gz
  exit: [3]
  json:
    'captures.0.plan.#(action=="trim-logs").checks': [round-verified]

# The node that is down may already start with an empty disk, after which it looks intact.
- run: check ../lost-disks/empty-disk-allowed.tar.gz
  exit: [1]
  json:
    'captures.0.plan.#(action=="start-empty").stage': repair
    'captures.0.plan.#(action=="trim-logs").stage': repair

# One node is starting in an outage, and another has lost its disk. Waiting may not end the outage.
- run: check ../lost-disks/gone-member-and-starting-node.tar.gz
  exit: [1]
  json:
    'captures.0.plan.#(action=="restore-old-disk").stage': repair

# A node is down in an outage, and an empty start could lose acknowledged writes.
- run: check ../nodesets/data-loss-member-blocks-seal.tar.gz
  exit: [1]
  json:
    'captures.0.plan.#(action=="no-known-repair").risk': command

# N4 was removed, and N3 is permanently lost. Old segments have no write quorum without them, so the
# trim kept failing.
- run: check lost-node-blocks-the-trim.tar.gz
  exit: [1]
  json:
    'captures.0.plan.#(stage!="separate")#.action': [start-nodes, snapshot-replicas, replace-lost-node, check-again]
- run: removable N3 lost-node-blocks-the-trim.tar.gz
  exit: [1]
  json:
    'nodes.0.steps.#(action=="recreate-lost-node").branch': disk-lost
    'nodes.0.steps.#(action=="trim-logs").branch': disk-lost
