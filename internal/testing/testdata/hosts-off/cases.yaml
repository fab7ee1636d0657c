# Unless a comment says otherwise, these clusters ran Restate 1.8.1 on addresses that are not loopback.
# In a capture named host-off or hosts-off, nothing answers for the addresses of the lost nodes. In one
# named process-killed or processes-killed, the same addresses refuse connections, about 10 s later.

# The cluster began as N1, which has the only copy of the first segments. The replicas had these records
# only in memory: one kill -9 of N2 stopped 2 of 4 partitions until N1 was back. A snapshot worked while
# the host was off, and a kill of both workers then did no harm.
- run: check --steps first-host-is-off/host-off.tar.gz
  exit: [0]
  json:
    'captures.0.health.conditions.#(kind=="cannot-replay").nodes': [N1]
    'captures.0.plan.#(stage=="repair")#.action': [probe-nodes, start-if-exited, snapshot-replicas, replace-lost-node]
- run: check first-host-is-off/host-off.tar.gz
  exit: [0]
  says: ['After a crash of a worker', 'behind a network partition', 'existing data directory']
  never: ['DATA AT RISK', 'OUTAGE', 'N1 is down', 'without the disk of', 'Run: restatectl nodes remove']
- run: check --steps first-host-is-off/process-killed.tar.gz
  exit: [0]
  json:
    'captures.0.plan.#(stage=="repair")#.action': [start-nodes, snapshot-replicas, replace-lost-node]
- run: removable N1 first-host-is-off/host-off.tar.gz
  exit: [1]
  says: ['snapshots create']
  never: ['(?s)(remove-node|set-storage-state).*Create snapshots of partitions 0-3 now', '(?i)adding a node first']
- run: whatif --without N2 first-host-is-off/host-off.tar.gz
  exit: [1]
  says: ['\ANO']
- run: check first-host-is-off/after-snapshot.tar.gz
  exit: [0]
  json:
    'captures.0.health.conditions.#(kind%"cannot-*")#': []

# Each log has two copies on four log servers, and the hosts of N2 and N3 are off. All partitions served.
# A kill -9 of all workers stopped all four, until one of the two log servers was back.
- run: check --steps log-server-hosts-are-off/hosts-off.tar.gz
  exit: [0]
  json:
    'captures.0.health.conditions.#(kind=="cannot-seal").nodes': [N2, N3]
  says: ['cannot be sealed']
  never: ['OUTAGE', 'Run: restatectl logs reconfigure']

# Restate 1.7.12. N1 is the only metadata server, and the log servers N2 and N3 are lost. A new node does
# not end this outage, and an empty start can lose acknowledged writes.
- run: check two-log-servers-lost/hosts-off.tar.gz
  exit: [1]
  json:
    'captures.0.plan.#.action': [probe-nodes, start-if-exited, check-again, no-known-repair]
  says: ['do not set their storage state to provisioning', 'are unresponsive']
  never: ['N\d (is|are) down', 'OLD DISKS']
- run: removable N2,N3 two-log-servers-lost/hosts-off.tar.gz
  exit: [1]
  says: ['do not set their storage state to provisioning']
  never: ['add a new node, and get the steps']
- run: check two-log-servers-lost/processes-killed.tar.gz
  exit: [1]
  json:
    'captures.0.plan.#.action': [start-any-node, check-again, no-known-repair]
  says: ['do not set their storage state to provisioning', 'NO FULL REPAIR KNOWN WITHOUT OLD DISKS']

# Two of three nodes are lost, so N1 has no metadata quorum, whether they are off or cut off.
- run: check two-of-three-lost/hosts-off.tar.gz
  exit: [1]
  says: ['Do not run `restatectl provision`', 'Keep all disks', 'Query N2 and N3', 'network partition']
  never: ['N\d (is|are) down']
- run: check two-of-three-lost/processes-killed.tar.gz
  exit: [1]
  says: ['Do not run `restatectl provision`']

# N1 is drained, and its removal needs a restart of each worker. N4 restarted without harm, and all 572
# writes remained. N2 has the only active replica of some partitions.
- run: whatif --without N4 drained-node-is-lost/hosts-off.tar.gz
  exit: [0]
  says: ['\AYES']
- run: whatif --without N4 drained-node-is-lost/processes-killed.tar.gz
  exit: [0]
  says: ['\AYES']
- run: whatif --without N2 drained-node-is-lost/hosts-off.tar.gz
  exit: [1]
  says: ['\ANO']
- run: removable N1 drained-node-is-lost/hosts-off.tar.gz
  exit: [1]
  says: ['\ANO']

# These two ran on loopback with one copy of each record, and N2 was stopped. While it stayed down, both
# `config set --log-replication 2` and `logs reconfigure` stopped 3 of 4 partitions until it was back.
- run: check --steps only-copy-stopped/dead.tar.gz
  exit: [1]
  json:
    'captures.0.plan.#(stage=="repair")#.action': [start-nodes, snapshot-replicas, raise-replication, replace-lost-node]
    'captures.0.plan.#(action=="raise-replication").checks': [starts-succeeded]
  says: ['(?s)Check that N2 is up.*config set', 'log-single-copy']
  never: ['OUTAGE']
- run: check only-copy-stopped/drained.tar.gz
  exit: [0]
  json:
    'captures.0.plan.#(stage=="repair")#.action': [snapshot-replicas, start-nodes, check-again, no-known-repair]
  says: ['cannot be sealed', 'old disk of N2 is gone']
  never: ['OUTAGE', 'logs reconfigure', 'finish removing']
- run: removable N2 only-copy-stopped/drained.tar.gz
  exit: [1]
  says: ['old disk of N2 is gone']
  never: ['logs reconfigure', 'config set']

# With a log replication of 1, the host of N2 is off and its disk is deleted. N2 led no partition, so all
# four served. Within 20 s of making N2 read-only, three stopped, and making it read-write did not help.
- run: removable N2 only-copy-lost-1.8.1/capture.tar.gz
  exit: [1]
  says: ['No tested repair is known', 'existing data directory']
  never: ['storage-state read-only', 'remove-node']
- run: whatif --replication 2 only-copy-lost-1.8.1/capture.tar.gz
  exit: [1]
  says: ['\ANO']
# Here the logs can be sealed without the lost N1, and its drain did no harm.
- run: removable N1 only-copy-lost-1.8.1/sealable.tar.gz
  exit: [1]
  says: ['set-storage-state --nodes N1 --storage-state read-only']

# With a log replication of 1 on Restate 1.7.12, the host of N2 is off and its disk is deleted. A new node
# with all roles took over partition 2, which then stopped, because its log could not be sealed.
- run: check --steps only-copy-lost-1.7.12/capture.tar.gz
  exit: [1]
  says: ['cannot be sealed', 'follow the steps that this command prints']
  never: ['(?i)add a new node', 'On any new node']
- run: removable N2 only-copy-lost-1.7.12/capture.tar.gz
  exit: [1]
  says: ['cannot be sealed']
  never: ['(?i)consider adding a node']
# With a replication of 2, a new node does no harm.
- run: check --steps only-copy-lost-1.7.12/sealable.tar.gz
  exit: [0]
  says: ['add a new node']

# The host of the drained N1 is off, and no open segment lists N1. Raising the log replication from 1 to 2
# kept all 1,627 acknowledged writes.
- run: whatif --replication 2 replication-lowered-beside-a-drained-host/capture.tar.gz
  exit: [0]
  says: ['config set --log-replication \S+ 2\S+ --address http://10\.0\.0\.12:5122/']

# With a log replication of 1, N2 was drained while its host was off, and three partitions have stopped.
# If its disk is gone, no later report can do more.
- run: check --steps only-copy-drained-and-off/capture.tar.gz
  exit: [1]
  says: ['No tested repair is known', '(?s)EITHER.*Check a new capture.*left for the next report.*OR,']
  never: ['(?s)OR, if the old disk.*left for the next report']
- run: whatif --replication 2 only-copy-drained-and-off/capture.tar.gz
  exit: [1]

# With a log replication of 1, a member of open nodesets is down. In capture.tar.gz, its storage state was
# edited to data-loss. On a running cluster, the logs stopped within half a minute of that change.
- run: check --steps only-copy-marked-as-lost/down.tar.gz
  exit: [1]
  says: ['cannot be sealed']
- run: check --steps only-copy-marked-as-lost/capture.tar.gz
  exit: [1]
  says: ['cannot be sealed']

# Five nodes have a log replication of 1, and the host of N2 is off. While it was, each of these stopped
# partitions: a drain, an unpin, an unfreeze, and the stop of a follower that another worker replaced.
- run: removable N4 only-copy-off-among-five/capture.tar.gz
  exit: [1]
  json:
    'nodes.0.steps.#(action=="drain-log-server").checks': [starts-succeeded]
    'nodes.0.steps.#(action=="drain-worker").checks': [starts-succeeded]
  says: ['existing data directory', 'Check that N2 is up']
- run: removable N3 only-copy-off-among-five/pinned.tar.gz
  exit: [1]
  json:
    'nodes.0.steps.#(action=="add-node").checks': [starts-succeeded]
    'nodes.0.steps.#(action=="unpin-leader").checks': [starts-succeeded]
- run: removable N3 only-copy-off-among-five/frozen.tar.gz
  exit: [1]
  never: ['placement unfreeze', '(?i)add a new node', 'remove-node']
- run: removable N3 only-copy-off-among-five/follower.tar.gz
  exit: [1]
  never: ['(?s)OR, if.*(logs reconfigure|remove-node)']
- run: check --steps only-copy-off-among-five/follower.tar.gz
  exit: [1]
  json:
    'captures.0.plan.#(action=="restart-with-change").checks': [starts-succeeded]
- run: whatif --without N5 only-copy-off-among-five/follower.tar.gz
  exit: [1]
  says: ['\ANO']

# With a log replication of 1, a drained member of open nodesets is down. If its disk is gone, a new worker
# or a drain of the leader N1 stops partitions permanently.
- run: removable N1 only-copy-drained-beside-a-leader/capture.tar.gz
  exit: [1]
  says: ['existing data directory', 'OR, if']
  never: ['(?s)OR, if.*(worker-state draining|storage-state read-only|Add enough replacement nodes|Start another node)']
