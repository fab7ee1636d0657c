# A log server was erased, and N5 took its id without the role. The table has no storage state for N5.
- run: check taken-id-in-tables/sql-nodes.json taken-id-in-tables/sql-logs.json
  exit: [3]
  json:
    captures.0.outcome.cause: not-understood
    captures.0.health.data: unknown
    'captures.0.unchecked.#(rule=="nodeset-unknown-node").rule': nodeset-unknown-node

# Restate 1.8.1. N3 and N5 were removed, came back from their disks, and restarted once. N1 and N2
# refused N3 as shut down or removed, and N5 accepted it. One more restart of N3 ended the fault.
- run: check returned-and-refused.tar.gz
  exit: [0]
  says: ['network link of N3', 'restart N3']

# The same cluster before the restarts.
- run: check two-returned.tar.gz
  exit: [3]
  says: ['Restart N3 and N5']

# Restate 1.8.1. N5 and N3 were removed in a row, and the open segments of logs 1 and 3 name N3. The
# restarts of the returning nodes lost no write.
- run: check --steps two-removed.tar.gz
  exit: [1]
  json: {captures.0.plan.0.action: start-removed-node}
  says: ['without the sequencer on N2', 'The only exception is a step that stops or restarts N3 or N5\.']

# N4 returned as the sequencer of its old segment, and parked its replica. No write was missing.
- run: check parked-replica.tar.gz
  exit: [1]
  json:
    captures.0.health.data: at-risk
    'captures.0.health.conditions.#(kind=="replicas-parked").partitions': [0]
    'captures.0.health.conditions.#(kind=="records-lost")': null
  says: ['may have lost records', 'N4']

# N2:1 and N3:1 came back with the worker role, and began their open segments anew. 6 writes were lost.
- run: check returning-id-is-the-sequencer.tar.gz
  exit: [1]
  json:
    'captures.0.plan.#.action': [preserve-cluster, read-guide]
  says: ['Do not start or restart any node']

# The removed sequencers N2:2 and N3:2 are back at generation 1. Restarting them lost 26 writes.
- run: check sequencers-back-at-generation-1.tar.gz
  exit: [1]
  never: ['unreachable\s+from']
  json:
    'captures.0.plan.#(stage=="repair")#.action': [preserve-cluster, read-guide]
    'captures.0.health.conditions.#(kind=="start-unsafe").cause': generation-set-back

# The worker N4 returned under its removed id, as N4:1 again. One restart ended the outage.
- run: check returned-id-same-generation.tar.gz
  exit: [1]
  json:
    'captures.0.plan.#(stage=="repair")#|#.action': [renew-generation, check-again]
    captures.0.plan.0.args.nodes: [N4]

# A stand-in took a removed id, and its peers refused it. Its address and the network were fine.
- run: check refused-stand-in.tar.gz
  exit: [3]
  json:
    'captures.0.plan.#(stage=="repair")#|#.action': [renew-generation]

# A worker took the id of a log server. With the role, the two documents showed no problem.
- run: check worker-took-an-id.tar.gz
  exit: [1]
  json:
    'captures.0.plan.#(stage=="repair")#|#.action': [recapture-nodes, move-log-writes, trim-logs, add-log-server-role]
    captures.0.plan.1.checks: [nodes-up, members-up]

# A worker has the id of a removed log server, whose disk may still be needed.
- run: check worker-took-an-id.tar.gz
  exit: [1]
  says: [any old disk of N3]
# With one copy of each record, the two documents do not show whether a trim can succeed.
- run: check worker-took-an-id.tar.gz
  edit: [{files: bifrost_config.json, replace: 'node\\":2', with: 'node\":1'}]
  exit: [1]
  says: [Check a full capture, any old disk of N3]
  never: [--trim-log]

# `nodes list --extra` showed the returning N2 as Alive while its peers refused it.
- run: check alive-but-refused.tar.gz
  exit: [1]
  json:
    'captures.0.plan.#(verification%"A new capture shows that all peers accept N2*")#.action':
      [start-removed-node, start-stand-in]
  never: [list --extra]

# N2 and N4 were removed by force, and started again from their disks. The network was intact.
- run: check two-returned-ids.tar.gz
  exit: [1]
  says: ['generation']
  never: ['(?i)network\s+partition', 'Restore\s+network\s+connectivity']
