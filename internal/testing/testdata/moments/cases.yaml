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

# Two documents of a healthy cluster whose only workers are N5 and N6. On the full capture, the answers are no and yes.
- run: whatif --all --without N5,N6 two-workers.tar.gz
  exit: [1]
  json: {answer: 'no', loss.partitions: [0, 1, 2, 3]}
  says: [no node with the worker role]
- run: whatif --without N5 two-workers.tar.gz
  exit: [0]
  says: ['Not checked: whether other nodes can take over the partitions']

# The same, edited so that N1 is the only ingress.
- run: whatif --without N1 two-workers.tar.gz
  edit: &one-ingress
    - {files: nodes_config.json, replace: '("name": "n[56]",\s*"roles": )\[[^\]]*\]', with: '$1["worker"]'}
  exit: [1]
  json: {answer: 'no', loss.partitions: [0, 1, 2, 3]}
- run: upgrade --to 1.8.2 two-workers.tar.gz
  edit: *one-ingress
  exit: [0, 1]
  says: ['Restarting N1 stops all partitions|While N1 restarts, partitions 0-3 are unavailable']

# Elections were frozen, and then a worker joined. Partitions 0 and 2 moved to it, and were unavailable until the unfreeze.
- run: check frozen-leader-without-replica.tar.gz
  exit: [1]
  says: [policy-frozen, leadership unfreeze 0 2]

# A full capture of the same moment. The unfreeze alone ended the outage.
- run: check frozen-leader-in-outage.tar.gz
  exit: [1]
  json:
    'captures.0.problems.0.id': policy-frozen@part/leadership-freeze
    'captures.0.plan.#(stage=="repair")#.action': [unfreeze-leadership, check-again]
