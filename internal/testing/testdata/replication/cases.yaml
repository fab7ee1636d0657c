# {zone: 2} on 2 + 2 log servers, and in one-server on 2 + 1. `logs reconfigure` chose the same three members
# each time. With a nodeset size of 4, two crashes in turn stopped no partition.
- run: check --all lone-member-of-a-zone/export.tar.gz
  exit: [0]
  says: ['(?i)nodeset[\s-]+size']
  never: ['logs\s+reconfigure']
- run: check --all lone-member-of-a-zone/one-server.tar.gz
  exit: [0]
  says: ['(?i)add[^.]{0,60}(zone|region)']
  never: ['logs\s+reconfigure']
- run: check --all lone-member-of-a-zone/size-4.tar.gz
  exit: [0]
  says: ['NO PROBLEMS']
  never: ['logs\s+reconfigure', '(?i)nodeset[\s-]+size']
- run: whatif --without N3 lone-member-of-a-zone/one-server.tar.gz
  exit: [1]
- run: whatif --assume-healthy --without N4 lone-member-of-a-zone/size-4.tar.gz
  exit: [0]

# A sealed nodeset was stored as ["N1","N3","N4"]. Restate 1.8.1 kept the older document, and a partition was
# unavailable once N2 had stopped. unknown and default-as-object were edited by hand.
- run: check members-as-strings/export.tar.gz
  exit: [1, 3]
  says: ['nodeset']
  never: ['NO PROBLEMS']
- run: check members-as-strings/capture.tar.gz
  exit: [1, 3]
  says: ['nodeset']
- run: whatif --without N2 members-as-strings/capture.tar.gz
  exit: [1, 3]
  never: ['(?m)^YES']
- run: check members-as-strings/default-as-object.tar.gz
  exit: [1, 3]
  says: ['replication']
  never: ['NO PROBLEMS']
- run: check members-as-strings/before.tar.gz
  exit: [0]
  says: ['NO PROBLEMS']
- run: check members-as-strings/unknown.tar.gz
  exit: [1, 3]
  says: ['N9', 'nodeset-unknown-node']

# On Restate 1.8.1, setting both values to 3 dropped the zones of {zone: 2}, and setting both to 2 took the
# third replica from each partition.
- run: check --steps log-and-partition-values-differ/zones.tar.gz
  exit: [0]
  says: ['replication-drift']
  never: ['--(log|partition)-replication\s+3']
- run: check --steps log-and-partition-values-differ/partitions.tar.gz
  exit: [1]
  says: ['--log-replication\s+2']
  never: ['--partition-replication\s+2']
- run: check --steps log-and-partition-values-differ/one-copy.tar.gz
  exit: [1]
  says: ['--log-replication\s+2']

# `logs reconfigure` failed on local segments, which moved by themselves after the switch. In drift, automatic
# reconfiguration is off, and the command kept the old replication unless it had --replication.
- run: check --steps local-or-outdated-segments/export.tar.gz
  exit: [1]
  says: ['--log-provider\s+replicated']
  never: ['(?m)logs reconfigure --log-id [-0-9]+$']
- run: check --steps local-or-outdated-segments/drift.tar.gz
  exit: [0]
  says: ['reconfigure.*--replication\s+3']

# N4 was removed on 1.3.2. Four sealed segments named it through all upgrades, until the trim on 1.8.1.
# No real release writes a form that counts as a mistake.
- run: check removed-on-1.3-then-upgraded/1.3.2.tar.gz
  exit: [1]
  says: ['N4', 'nodeset-removed-node', '0_3', '0_4', '1_0', '1_1']
  never: ['metadata-corrupt', 'node-id-reused']
- run: check removed-on-1.3-then-upgraded/1.5.3.tar.gz
  exit: [1]
  says: ['N4', 'nodeset-removed-node', '0_3', '0_4', '1_0', '1_1']
  never: ['metadata-corrupt', 'node-id-reused']
- run: check removed-on-1.3-then-upgraded/1.6.2.tar.gz
  exit: [1]
  says: ['N4', 'nodeset-removed-node', '0_3', '0_4', '1_0', '1_1']
  never: ['metadata-corrupt', 'node-id-reused']
- run: check removed-on-1.3-then-upgraded/1.7.12.tar.gz
  exit: [1]
  says: ['N4', 'nodeset-removed-node', '0_3', '0_4', '1_0', '1_1']
  never: ['metadata-corrupt', 'node-id-reused']
- run: check removed-on-1.3-then-upgraded/1.8.1.tar.gz
  exit: [1]
  says: ['N4', 'nodeset-removed-node', '0_3', '0_4', '1_0', '1_1']
  never: ['metadata-corrupt', 'node-id-reused']
- run: check removed-on-1.3-then-upgraded/trimmed.tar.gz
  exit: [0]
  says: ['NO PROBLEMS']
- run: diff removed-on-1.3-then-upgraded/1.3.2.tar.gz removed-on-1.3-then-upgraded/1.8.1.tar.gz
  exit: [1]
  never: ['node-id-reused']

# With etcd, N3 was made read-only just before the capture. The store has v11, and the nodes have v10.
# After their next poll, N2 was stopped, and reads of partition 3 timed out.
- run: whatif --without N2 nodes-behind-the-store/capture.tar.gz
  exit: [1, 3]
  never: ['(?m)^YES']
- run: whatif --without N2 --require-complete nodes-behind-the-store/capture.tar.gz
  exit: [1, 3]
  never: ['(?m)^YES']
- run: whatif --without N2 nodes-behind-the-store/before.tar.gz
  exit: [0]
  says: ['(?m)^YES']
- run: whatif --without N2 nodes-behind-the-store/settled.tar.gz
  exit: [1]
  never: ['(?m)^YES']
- run: check nodes-behind-the-store/capture.tar.gz
  exit: [0]
  says: ['drain-incomplete']
  never: ['OUTAGE']

# One of three nodes is down, and 16 of 16 requests were answered. Within 12 s of a change to three copies,
# none was (Restate 1.7.12 and 1.8.1).
- run: whatif --replication 3 one-of-three-down/down.tar.gz
  exit: [1]
  never: ['config set --log-replication']
- run: whatif --replication 3 one-of-three-down/healthy.tar.gz
  exit: [0]
  says: ['config set --log-replication']
# Edited by hand: the documents seem to be of two clusters, so the capture does not show which nodes are up.
- run: whatif --replication 3 one-of-three-down/down.tar.gz
  edit:
    - {files: nodes_config.json, replace: '127\.0\.0\.12', with: '127.0.0.99'}
    - {files: nodes_config.json, replace: '"version": \d+', with: '"version": 99'}
  exit: [3]
  says: ['two clusters']
  never: ['config set']
- run: whatif --replication 2 one-of-three-down/down.tar.gz
  exit: [0]
- run: whatif --replication 3 --without N3 one-of-three-down/healthy.tar.gz
  exit: [1]
  never: ['config set --log-replication']

# Edited by hand: the store would allow each change, but the nodes still use an older version that does not.
- run: whatif --without N2 nodes-behind-the-store/before.tar.gz
  edit:
    - {files: sql-nodes.json, replace: 'version":10', with: 'version":9'}
    - {files: sql-nodes.json, replace: 'read-write', with: 'read-only'}
  exit: [3]
  says: ['not adopted']
- run: whatif --without N2 nodes-behind-the-store/before.tar.gz
  edit:
    - {files: sql-nodes.json, replace: 'version":10', with: 'version":9'}
    - {files: sql-nodes.json, replace: '"active"', with: '"draining"'}
  exit: [3]
  says: ['not adopted']
- run: whatif --without N2 nodes-behind-the-store/before.tar.gz
  edit:
    - {files: sql-nodes.json, replace: 'version":10', with: 'version":9'}
    - {files: sql-nodes.json, replace: 'has_ingress_role":true', with: 'has_ingress_role":false'}
  exit: [3]
  says: ['not adopted']
- run: whatif --replication 3 nodes-behind-the-store/before.tar.gz
  edit:
    - {files: sql-nodes.json, replace: 'version":10', with: 'version":9'}
    - {files: sql-nodes.json, replace: 'read-write', with: 'read-only'}
  exit: [3]
  says: ['not adopted']
  never: ['config set']
- run: whatif --survey nodes-behind-the-store/before.tar.gz
  edit:
    - {files: sql-nodes.json, replace: 'version":10', with: 'version":9'}
    - {files: sql-nodes.json, replace: 'read-write', with: 'read-only'}
  exit: [3]
- run: upgrade --rollback-to 1.8.0 --uses none nodes-behind-the-store/before.tar.gz
  edit:
    - {files: sql-nodes.json, replace: 'version":10', with: 'version":9'}
    - {files: sql-nodes.json, replace: 'read-write', with: 'read-only'}
  exit: [3]
  says: ['not adopted']
- run: removable N3 nodes-behind-the-store/before.tar.gz
  edit:
    - {files: sql-nodes.json, replace: 'version":10', with: 'version":9'}
    - {files: sql-nodes.json, replace: 'read-write', with: 'read-only'}
  exit: [1]
  says: ['not adopted the stored nodes configuration']

# Edited by hand: the two versions agree on all nodes.
- run: whatif --without N2 nodes-behind-the-store/before.tar.gz
  edit:
    - {files: sql-nodes.json, replace: 'version":10', with: 'version":9'}
  exit: [0]

# Edited by hand: other spellings of a replication that Restate 1.8.1 rejects in a segment.
- run: check --all members-as-strings/before.tar.gz
  edit: [{files: bifrost_config.json, replace: '\\"node\\"', with: '\"Node\"'}]
  exit: [1, 3]
  says: [metadata-corrupt, '\{"node":2\}']
- run: check --all members-as-strings/before.tar.gz
  edit: [{files: bifrost_config.json, replace: '\\"node\\"', with: '\"replication_factor\"'}]
  exit: [1, 3]
  says: [metadata-corrupt, '\{"node":2\}']

# The trim must wait until the logs have left their local segments.
- run: removable N1 local-or-outdated-segments/export.tar.gz
  exit: [1]
  says: ['(?s)each log has moved.*--trim-log']
  never: ['logs reconfigure']

# Edited by hand: just after a switch to three copies, a second switch would lower the replication.
- run: check local-or-outdated-segments/export.tar.gz
  edit:
    - files: bifrost_config.json
      replace: '"default_provider": "local"'
      with: '"default_provider": {"replicated": {"replication_property": "{node: 3}", "target_nodeset_size": 0}}'
  exit: [1]
  never: ['config set', 'logs reconfigure']

# The export has no partition table, so the partition replication may be "everywhere", which the
# command for the logs would replace.
- run: whatif --assume-healthy --replication 2 log-and-partition-values-differ/one-copy.tar.gz
  exit: [0]
  says: ['`everywhere` \(\*\) into the current number of workers']

# Restate 1.7.12, {zone: 2}. N2 had missed records during a clean restart, and N3 then restarted with
# the zone of N1. No disk was touched. A lost disk in a zone of one node can look the same.
- run: check new-zone-after.tar.gz
  exit: [1]
  json: {captures.0.health.data: at-risk}
  says: ['location changed, or copies were lost', 'Keep any old disk of N2']

- run: check new-zone-before.tar.gz
  exit: [0]
  says: ['AVAILABLE']
  never: ['AT RISK']

# A single node changed from local to replicated logs. The cluster served every write.
- run: check --fail-on warning single-node-left-local-logs/documents.tar.gz
  exit: [0]
- run: check --fail-on warning single-node-left-local-logs/capture.tar.gz
  exit: [0]

# With bifrost.disable-auto-improvement, plain `logs reconfigure` opened another segment with one copy.
- run: check one-copy-without-auto-improvement.tar.gz
  exit: [1]
  json:
    captures.0.plan.0.command: restatectl logs reconfigure --log-id 0 --replication 2
# The same before the default is raised.
- run: check one-copy-without-auto-improvement.tar.gz
  edit: [{files: bifrost_config.json, replace: '\{node: 2\}', with: '{node: 1}'}]
  exit: [1]
  json:
    'captures.0.plan.#(action=="move-log-writes").command': restatectl logs reconfigure --log-id 0 --replication 2

# The only node has local logs. When a node was added before the trim, its replicas never caught up.
- run: removable N1 local-logs.tar.gz
  exit: [1]
  json:
    nodes.0.steps.0.action: replicate-logs
    'nodes.0.steps.#(action%"*trim*")#.id': [2]
    nodes.0.steps.2.action: add-node
  says: ['(?s)each log has moved.*--trim-log']

# Three nodes were reduced to one. The lower replication ended the outage within 5 s, but it
# seals log 2 without two of its members, whose disks may exist.
- run: check three-nodes-reduced-to-one.tar.gz
  exit: [1]
  json:
    'captures.0.plan.#(stage=="repair")#.action|@reverse|0': read-guide
  never: [NO FULL REPAIR]
