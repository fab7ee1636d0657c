# One of four log servers was removed too early, and there is no repository. The first restarted worker
# did not come back at once. Its replicas moved within 7 s, and the next stop ended all service.
- run: check round-forgets-the-restarted-node.tar.gz
  exit: [1]
  json:
    'captures.0.plan.#(stage=="repair")#.action': [configure-snapshots, trim-logs]
  says: ['(?s)whatif --without NODE.*Stop the node.*Start it.*Wait until it is alive']
  never: ['applied LSN']
- run: whatif --without n1 round-forgets-the-restarted-node.tar.gz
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
    'captures.0.plan.0.action': start-nodes
    'captures.0.plan.#(action=="trim-logs")#.branch': [disk-lost]

# n3 has the admin role, and was started with a dead metadata address. It joined only after the address
# was corrected and it was restarted.
- run: check waiting-admin-needs-a-restart.tar.gz
  exit: [0]
  says: ['(?s)metadata-client\.addresses.*restart the node, even if it is still starting']

# The same for a worker without the admin role. The printed step repaired it.
- run: check waiting-worker-gets-its-address.tar.gz
  exit: [1, 3]
  json:
    'captures.0.plan.#(action=="fix-metadata-addresses").stage': repair

# N1 has restarted with the first destination, and N2 and N3 have not. No log was ever trimmed.
- run: check resumed-round-says-it-twice.tar.gz
  exit: [1]
  json:
    'captures.0.plan.#(stage=="repair")#.action': [configure-snapshots, trim-logs]
  never: ['already trimmed', '(?s)restate-lint whatif.*restate-lint whatif']
- run: whatif --without N1 resumed-round-says-it-twice.tar.gz
  exit: [1]
  says: ['(?s)First finish .*: set up snapshots on N']
  never: ['without this gate']

# n2 lost its volume, returned empty before the trim, and has restarted since.
- run: check emptied-node-shows-after-restarts.tar.gz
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
