# N1 had just been upgraded from 1.7.12 to 1.8.1, and partition 0 was migrating 277,000 invocations.
# The outage ended without any intervention after 40 s.
- run: check migration.tar.gz
  exit: [1]
  json:
    captures.0.health.service: outage
    'captures.0.plan.#(stage=="repair")#|#.action': [await-migration, check-again]
  says: [VQueues Migration Progress]
- run: upgrade --to 1.8.1 migration.tar.gz
  exit: [1]
  says: [Wait for the migration]
- run: whatif --without N1 migration.tar.gz
  exit: [1]
- run: redact migration.tar.gz
  exit: [0]

# Without the reads, the outage is not observed, but the step is the same.
- run: check migration.tar.gz
  edit: [{files: ingress-reads.json, replace: timed-out, with: not-connected}]
  exit: [3]
  json: {captures.0.plan.0.action: await-migration}

# The same status without a pending migration is a stall.
- run: check migration.tar.gz
  edit: [{files: sql-partition_state.json, replace: journal_v2, with: vqueues}]
  exit: [1]
  json: {captures.0.plan.0.action: restart-nodes}

# N4 took two minutes to download the snapshot of partition 1, and logged no error.
- run: check download.tar.gz
  exit: [0]
  says: [may be downloading, can read the snapshot repository]
- run: whatif --without N1 download.tar.gz
  exit: [1, 3]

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
- run: check overload.tar.gz
  exit: [1]
  json: {'captures.0.plan.#.action': [diagnose-dead-verdict, check-again]}

# N2 and the dead N3 were the only admin nodes. Without N2, no partition came back after a restart of the worker.
- run: removable N2 last-running-admin.tar.gz
  exit: [1]
  json:
    'nodes.0.blockers.#.kind': [last-of-role]
    nodes.0.steps.0.action: start-nodes
- run: removable N3 last-running-admin.tar.gz
  exit: [0]

# N4 had no metadata server, and listed only N1. Once N1 was removed, N4 did not survive a restart.
- run: removable N1 only-address.tar.gz
  exit: [1]
  says: ['1\. Add the addresses of N2 and N3 to metadata-client\.addresses of N4']
- run: removable N1 only-address-drained.tar.gz
  exit: [1]
  json:
    'nodes.0.blockers.#.kind': [metadata-address]
    nodes.0.blockers.0.nodes: [N4]
- run: check only-address-drained.tar.gz
  exit: [0]
  json: {'captures.0.findings.#(rule=="metadata-address-single").severity': warning}

# With the address of N2 instead, nothing depends on N1.
- run: removable N1 only-address-drained.tar.gz
  edit: [{files: sql-config.json, replace: '(\[\\"http://10\.0\.0\.)1', with: '${1}2'}]
  exit: [0]

# N4 after that restart. Further restarts did not help, and the address of N2 did.
- run: check unjoined.tar.gz
  exit: [3]
  json: {captures.0.plan.1.action: fix-metadata-addresses}
  says: ['metadata-client\.addresses of N4']
- run: check unjoined-with-log.tar.gz
  exit: [3]
  json: {captures.0.plan.1.action: fix-metadata-addresses}

# N2, N3 and N4 were restarted with a metadata address at which nothing listened. N2 and N4 had been
# killed, and N3 shut down. N3 and N4 had the admin role.
- run: check three-unjoined.tar.gz
  exit: [3]
  says: ['its metadata-client\.addresses', 'their metadata-client\.addresses']

# After a restore from an older backup, new replicas lacked 21 of 82 acknowledged writes.
- run: whatif --replication 3 ../repairs/abandon-mixes-histories.tar.gz
  exit: [1]
  json: {obstacle: start-unsafe}
  never: [config set]
