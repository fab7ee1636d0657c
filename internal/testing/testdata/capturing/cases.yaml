# The given address of a healthy cluster accepted connections a moment late. In two-down.tar.gz, two of
# three metadata servers were killed.
- run: check server-accepts-late/late-forward.tar.gz
  exit: [0]
  json:
    captures.0.health.service: available
    'captures.0.findings.#(severity=="error")#.rule': []

- run: check server-accepts-late/lost-packets.tar.gz
  exit: [0]
  json:
    captures.0.health.service: available
    'captures.0.findings.#(severity=="error")#.rule': []

- run: check server-accepts-late/two-down.tar.gz
  exit: [1]
  json:
    captures.0.health.service: outage
    'captures.0.findings.#(severity=="error")#.rule': [log-not-writable, metadata-quorum, node-dead, node-dead, partition-not-working]

# The link between n2 and n3 is cut, and the stop of n1 ended all writes. Except in asked.tar.gz, the
# script rejected the addresses or ids of the nodes, and probed none.
- run: whatif --without n1 nodes-not-asked/no-scheme.tar.gz
  exit: [3]
  json:
    answer: unknown
    obstacle: lost-evidence

- run: whatif --without n1 nodes-not-asked/long-ids.tar.gz
  exit: [3]
  json:
    answer: unknown
    obstacle: lost-evidence

- run: check --require-fault-tolerance nodes-not-asked/no-scheme.tar.gz
  exit: [3]

- run: whatif --without n1 nodes-not-asked/asked.tar.gz
  exit: [1]
  json:
    answer: 'no'
    obstacle: predicted-outage

- run: whatif --assume-healthy --without n1 nodes-not-asked/exports.tar.gz
  exit: [0]
  json:
    answer: 'yes'

- run: check nodes-not-asked/exports.tar.gz
  exit: [0]

# The repository is complete, but --snapshots named an empty prefix.
- run: check empty-prefix-listed/capture.tar.gz
  exit: [1]
  says: ['trim-gap', 'listed another location', 'still writes to its old destination']

# Segments were dropped from their chains. The listing of the bucket then failed, because aws is not
# installed.
- run: check listing-failed/capture.tar.gz
  exit: [3]
  says: ['aws']
  never: ['trim-gap']

# The given address accepted connections late. The capture asked no node, so it does not show that
# the members could seal the logs.
- run: whatif --replication 1 server-accepts-late/late-forward.tar.gz
  exit: [3]
  never: ['config set']

# The link between n2 and n3 is cut. Edited: only n1 was asked, so the capture does not show that.
- run: check nodes-not-asked/asked.tar.gz
  edit: [{files: capture.json, replace: '.*"through": "N[23]".*\n', with: ''}]
  exit: [0, 1, 3]
  json:
    'captures.0.health.conditions.#(kind=="requests-failed").kind': requests-failed
- run: check nodes-not-asked/asked.tar.gz
  exit: [0, 1, 3]
  json:
    'captures.0.health.conditions.#(kind=="requests-failed")#': []

# The exports of one healthy cluster, with the pp_epoch documents in epochs/0.json to 3.json.
- run: check epochs-in-a-subfolder.tar.gz/run/...
  exit: [0]
  json: {'captures.#': 1}
- run: describe --documents epochs-in-a-subfolder.tar.gz
  exit: [0]
  says: [pp_epoch]

# N3 stopped and started again while the capture ran. All nodes were on loopback.
- run: check restart-during-capture.tar.gz
  exit: [3]
  json:
    'captures.0.health.conditions.#(kind=="nodes-restarted").nodes': [N3]
    'captures.0.health.conditions.#(kind=="unreachable")': null
  never: ['(?i)network link', 'connectivity']
- run: whatif --without N2 restart-during-capture.tar.gz
  exit: [1, 3]

# The address was a name for three nodes, of which the first was paused. The others served.
- run: check paused-pod.tar.gz
  exit: [3]
  json: {captures.0.health.service: unknown}
  says: ['restate-cluster']
- run: check --format prometheus paused-pod.tar.gz
  exit: [3]
  says: ['(?m)^restate_lint_service\{[^}]*"outage"\} 0']
- run: check paused-pod.tar.gz
  edit: [{files: capture.json, replace: '"error": ".*"', with: '"error": "no answer within 10 seconds"'}]
  exit: [3]
  json: {captures.0.health.service: unknown}

# A node that is being restarted refuses connections. A server that reports the loss of its leader shows an outage.
- run: check paused-pod.tar.gz
  edit: [{files: capture.json, replace: 'Timeout expired', with: 'Connection refused'}]
  exit: [3]
  json: {captures.0.health.service: unknown}
- run: check paused-pod.tar.gz
  edit: [{files: capture.json, replace: '(metadata get.*)Timeout expired', with: '${1}not leader'}]
  exit: [1]
  json: {captures.0.health.service: outage}

# A healthy cluster. Its log metadata changed between the export and the query.
- run: check --require-complete --rule nodeset-*,log-not-writable ../whole-captures.txtar/healthy
  exit: [0]

# N2 was killed between two captures, which were extracted into one directory. Its response to the first one remained.
- run: check extracted-over-another.tar.gz
  exit: [0]
  says: ['N2 is down', 'seen-by-N2\.json']
  never: [node-unreachable]

# The output of `restatectl status` before and after N3 was stopped. The network had no fault.
- run: check two-status-files.tar.gz
  exit: [3]
  says: [node-dead, capture-damaged, 'status-now\.txt']
  never: [node-flaky]
- run: whatif --without N3 two-status-files.tar.gz
  exit: [3]
- run: check two-status-files.tar.gz/status-before.txt two-status-files.tar.gz/status-now.txt
  exit: [2]

# The same without a partition table, and edited so that N3 is the only worker.
- run: check two-status-files.tar.gz
  edit:
    - {files: partitions.json, replace: '(?s).+', with: '{}'}
    - {files: nodes.json, replace: '("name": "restate-[01]",\s*"roles": \[[^\]]*)"worker",', with: '$1'}
  exit: [3]
  says: [OUTAGE, no node with the worker role]

# The capture of an outage was appended to that of a working cluster.
- run: check appended.tar.gz
  exit: [3]
  says: [data follows the end of the archive]

# A drained node was stopped while the capture queried it, so that nodes_config is missing. Three nodes kept running.
- run: check --format prometheus queried-node-stops.tar.gz
  exit: [3]
  says: ['restate_lint_service\{cluster_name="prod",state="unknown"\} 1']

# Log 0 moved off the removed N3 during the capture, so the nodes' cached copy shows an older open segment.
- run: check log-moved-during-capture.tar.gz
  exit: [1]
  json:
    'captures.0.plan.#(action=="start-stand-in").args.nodes': [N3]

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

# The node stopped while the script asked for sealed segments, so an empty disk would not show.
- run: check stopping-during-capture.tar.gz
  exit: [1]
  json:
    captures.0.health.data: unknown
- run: whatif --replication 2 stopping-during-capture.tar.gz
  exit: [1, 3]
  says: [copies of a sealed segment]
