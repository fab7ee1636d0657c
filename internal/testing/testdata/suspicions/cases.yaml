# A node was replaced. In a rolling restart, N3 restarted once, and N2 was stopped. All writes succeeded.
- run: check restart-after-replacement.tar.gz
  exit: [0]
  never: ['node-crash-loop', '(?i)crash.loop']

# Two of three nodes were replaced. The old one, N3, restarted once, 25 s before. All requests succeeded.
- run: check --fail-on warning old-node-beside-new-ones.tar.gz
  exit: [0]
  never: ['node-crash-loop', '(?i)crash.loop']

# N3 exited a second after each start. It is captured while it ran, and between two starts.
- run: check --all ../health/gray/crash-loop-1-up.txtar
  exit: [0]
  says: ['node-crash-loop', '(?i)crash.loop', 'were\s+planned', 'restarted\s+on\s+purpose']
- run: whatif --without N1 ../health/gray/crash-loop-1-up.txtar
  exit: [1]
  json:
    answer: wait
- run: check ../health/gray/crash-loop-2-down.txtar
  exit: [0]
  says: ['crash\s+loop']
- run: whatif --without N1 ../health/gray/crash-loop-2-down.txtar
  exit: [1]
  json:
    answer: 'no'

# N2 came back at the former address of N3. No server was renamed, and starting N3 repaired the cluster.
- run: check taken-address.tar.gz
  exit: [1]
  says: ['(?s)Find\s+out\s+whether\s+N3.*start\s+N3.*Only\s+if\s+N3']

# N2 and N4 were removed by force, and started again from their disks. The network was intact.
- run: check two-returned-ids.tar.gz
  exit: [1]
  says: ['generation']
  never: ['(?i)network\s+partition', 'Restore\s+network\s+connectivity']

# N5 was stopped just before the capture. `restatectl status` still has its uptime.
- run: check just-stopped.tar.gz
  exit: [0]
  says: ['N5\s+is\s+down']
  never: ['node-unreachable', 'network\s+link']

# Each of these nodes responded to the first requests of the capture. The network and the clocks were intact.
- run: check stopped-during-capture.tar.gz
  exit: [0, 3]
  says: ['N3\s+is\s+down']
  never: ['node-unreachable']
- run: check stopping-during-capture.tar.gz
  exit: [0, 1, 3]
  says: ['N3\s+is\s+down']
  never: ['clock\s+skew']
- run: check killed-during-capture.tar.gz
  exit: [0, 1, 3]
  says: ['N2\s+is\s+down']
  never: ['node-unreachable']

# A healthy cluster, exported with `-k node_config`, for which restatectl prints null.
- run: check mistyped-key/nodes_config.json mistyped-key/bifrost_config.json
  exit: [3]
  never: ['Do\s+not\s+restart']

# A healthy Restate 1.7.12, captured at the port of its ingress.
- run: check ingress-port.tar.gz
  exit: [3]
  never: ['OUTAGE']

# N1 provisioned its own cluster. A lower replication brought it to life beside that of the other servers.
- run: check self-provisioned.tar.gz
  exit: [1]
  says: ['auto-provision', 'move their data directories aside', 'Do not delete or empty those directories']
  never: ['--log-replication']

# The capture began within a second of the start of N1, with Restate 1.8.1. N2 still knew only the
# shutdown of the previous process. The network was intact.
- run: check start-during-capture.tar.gz
  exit: [1]
  says: ['N1 is still starting']
  json:
    'captures.0.findings.#(rule=="node-unreachable")': null
    'captures.0.plan.0.goal': Wait for N1

# The same, if N2 was refused because the port was not open yet.
- run: check start-during-capture.tar.gz
  edit:
    - {files: capture.json, replace: 'node N1:2 was shut down or removed', with: 'connection refused'}
  exit: [1]
  says: ['N1 is still starting']
  json:
    'captures.0.findings.#(rule=="node-unreachable")': null

# A start does not explain that N2 has no route to N1.
- run: check start-during-capture.tar.gz
  edit:
    - {files: capture.json, replace: 'node N1:2 was shut down or removed', with: 'host unreachable'}
  exit: [1]
  json:
    'captures.0.findings.#(rule=="node-unreachable")#.subject.node': [N1, N2]
