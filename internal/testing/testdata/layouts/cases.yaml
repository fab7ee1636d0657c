# Restate 1.7.12, with N3 of three nodes killed. After a change to one copy, two of four partitions were down until
# N3 returned. With one of four nodes killed, Restate 1.8.1 served every request after a change to three copies.
- run: whatif --replication 1 one-node-killed/down.tar.gz
  exit: [1]
  never: ['config\s+set\s+--log-replication']
- run: whatif --replication 3 one-node-killed/four.tar.gz
  exit: [0]
  says: ['config\s+set\s+--log-replication']

# The documents of the same capture do not show that N3 is down.
- run: whatif --without N1 one-node-killed/down.tar.gz/capture/metadata
  exit: [3]
  json: {answer: unknown, obstacle: no-live-state}
- run: upgrade --to 1.8 --uses no-delayed-calls one-node-killed/down.tar.gz/capture/metadata
  exit: [3]
  json: {verdict: unknown, 'findings.#(class=="unknown")#.gate': [no-live-state]}
  says: ['\AUNKNOWN: nothing in the metadata blocks the upgrade to [\d.]+\n', 'Meanwhile:', 'Downtime:', 'Back up', 'Rollback:']
- {run: whatif --assume-healthy --without N1 one-node-killed/down.tar.gz, exit: [1]}
- {run: upgrade --assume-healthy --to 1.8 one-node-killed/down.tar.gz, exit: [1]}
# The metadata shows that N4 was removed too early.
- {run: upgrade --to 1.8 ../exports/removed-node-1.7.12/4-tombstone, exit: [1], says: [N4]}
- {run: upgrade --assume-healthy --to 1.8 ../exports/removed-node-1.7.12/4-tombstone, exit: [1], says: [N4]}

# Three healthy nodes with two copies, on Restate 1.7.12.
- run: whatif --replication 1 three-nodes-two-copies/capture.tar.gz
  exit: [0, 1]
  says: ['(?i)(one|single|only)\s+copy|(records|writes|data)\s+(are|is|would\s+be|can\s+be|may\s+be)\s+lost|loses?\s+(acknowledged|records|data)']
- run: whatif --replication 3 three-nodes-two-copies/capture.tar.gz
  exit: [0]
  says: ['config\s+set\s+--log-replication']
  never: ['(?i)(one|single|only)\s+copy|(records|writes|data)\s+(are|is|would\s+be|can\s+be|may\s+be)\s+lost|loses?\s+(acknowledged|records|data)']

# N1 provisioned this cluster with the defaults of Restate 1.8.1, and lost its disk. Started empty with the same
# settings, it provisioned a second cluster, and 136 of 137 requests failed.
- run: removable N1 provisioning-node-lost-its-disk/capture.tar.gz
  exit: [1]
  says: ['auto-\s*provision', 'metadata-\s*client\.addresses']
- run: removable N1 provisioning-node-lost-its-disk/capture.tar.gz
  exit: [1]
  says: ['(?s)logs\s+reconfigure.*storage-state\s+provisioning']

# "after" was exported through a node that had provisioned its own cluster, while three others served all
# partitions (Restate 1.8.1).
- run: check --steps export-of-a-stray-cluster/after-export.tar.gz
  exit: [1, 3]
  never: ['--(log-)?replication\s+1']
- run: whatif --replication 1 export-of-a-stray-cluster/after-export.tar.gz
  exit: [3]
  says: ['intended cluster']
  never: ['config set']

# Migration mode leaves a dedicated log server without any role (Restate 1.8.1). In one-left, that is N4, and no
# write was acknowledged once N3 had stopped. In two-left, it is N3 and N4, and no write was acknowledged.
- run: whatif --without 3 log-server-left-without-roles/one-left.tar.gz
  exit: [1]
  never: ['(?m)^YES']
- run: whatif --without 3 log-server-left-without-roles/one-left-export.tar.gz
  exit: [1]
  never: ['(?m)^YES']
- run: check log-server-left-without-roles/two-left-export.tar.gz
  exit: [1]
  says: ['(?i)not\s+writable|no\s+log\s+is\s+writable']
- run: check log-server-left-without-roles/two-left.tar.gz
  exit: [1]
  says: ['(?i)not\s+writable|no\s+log\s+is\s+writable']
  never: ['2\s+of\s+2\s+writable']
- run: check log-server-left-without-roles/one-left-export.tar.gz
  exit: [0]
  says: ['N4']
  never: ['OUTAGE']
- run: whatif --assume-healthy --without 3 log-server-left-without-roles/before-export.tar.gz
  exit: [0]
  says: ['(?m)^YES']
- run: diff log-server-left-without-roles/before-export.tar.gz log-server-left-without-roles/one-left-export.tar.gz
  exit: [0, 1]
  says: ['log-server → none']

# Restate 1.8.1 with dedicated roles. In "migrating", all nodes run in migration mode. In "new", only the admin node
# of a new cluster has started. In no-log-server, the only log server runs without its role, and requests hung.
- run: check dedicated-roles-missing/migrating-export.tar.gz
  exit: [1]
  says: ['(?i)migration|being\s+migrated']
  never: ['(?i)Add\s+the\s+role']
- run: check dedicated-roles-missing/migrating.tar.gz
  exit: [1]
  says: ['(?i)migration|being\s+migrated']
  never: ['(?i)Add\s+the\s+role']
- run: check dedicated-roles-missing/new-export.tar.gz
  exit: [1]
  says: ['(?i)log.server']
  never: ['(?i)nodes\s+run\s+(in|with)[^.]{0,30}migration|is\s+being\s+migrated']
- run: check dedicated-roles-missing/no-log-server.tar.gz
  exit: [1]
  says: ['OUTAGE']
  never: ['2\s+of\s+2\s+writable']
- run: check dedicated-roles-missing/no-log-server.tar.gz
  exit: [1]
  says: ['(?i)log.server\s+role']
  never: ['(?i)nodes\s+run\s+(in|with)[^.]{0,30}migration|is\s+being\s+migrated']
- run: check dedicated-roles-missing/no-log-server.tar.gz
  exit: [1]
  json:
    'captures.0.plan.#(stage=="repair")#|#.action': [add-log-server-role, check-again]
- run: check dedicated-roles-missing/migrating.tar.gz
  exit: [1]
  never: ['2 of 2 writable']
  json:
    'captures.0.plan.#(stage=="repair")#|#.action': [end-metadata-migration, check-again]

# The metadata servers N1 to N3 are replaced one at a time (Restate 1.8.1). N4 lists only those three, and did not
# join after a restart once the last was removed.
- run: removable N3 metadata-servers-replaced-in-turn/last-drained.tar.gz
  exit: [1]
  says: ['metadata-client\.addresses|metadata-address', 'N4']
  never: ['nothing\s+depends\s+on\s+N3']
- run: removable N2 N3 metadata-servers-replaced-in-turn/one-replaced.tar.gz
  exit: [1]
  says: ['metadata-client\.addresses|metadata-address']
- run: check metadata-servers-replaced-in-turn/two-replaced.tar.gz
  exit: [0, 1]
  says: ['metadata-client\.addresses|metadata-address']
- run: removable N1 N2 N3 metadata-servers-replaced-in-turn/start.tar.gz
  exit: [1]
  says: ['metadata-client\.addresses|metadata-address']
- run: removable N2 metadata-servers-replaced-in-turn/one-replaced.tar.gz
  exit: [1]
  never: ['could\s+not\s+rejoin']
- run: check metadata-servers-replaced-in-turn/corrected.tar.gz
  exit: [0]
  never: ['metadata-client\.addresses|metadata-address']

# N8 has replaced N1 as the metadata server (Restate 1.8.1). The other nodes list only N1: in "exact" by its advertised
# address, and in "named" by a DNS name. After the removal, a restarted worker did not join.
- run: removable N1 nodes-list-a-replaced-metadata-server/named.tar.gz
  exit: [0, 1, 3]
  says: ['metadata-\s*client\.\s*addresses']
- run: removable N1 nodes-list-a-replaced-metadata-server/export.tar.gz
  exit: [0, 1, 3]
  says: ['metadata-\s*client\.\s*addresses']
- run: removable N1 nodes-list-a-replaced-metadata-server/exact.tar.gz
  exit: [1]
  says: ['metadata-\s*client\.\s*addresses']
- run: removable N6 nodes-list-a-replaced-metadata-server/worker.tar.gz
  exit: [0]
  says: ['YES']
  never: ['metadata-\s*client\.\s*addresses']

# N2 to N4 list only N1 (Restate 1.8.1). N1 was removed, and then N4 lost its disk. It waited to be provisioned until
# it listed a running server.
- run: removable N1 grown-cluster-loses-its-only-address/drained.tar.gz
  exit: [0, 1]
  says: ['metadata-\s*client\.\s*addresses']
- run: check --steps grown-cluster-loses-its-only-address/lost-disk.tar.gz
  exit: [0, 1]
  says: ['metadata-\s*client\.\s*addresses']
- run: check --steps grown-cluster-loses-its-only-address/first-node-present.tar.gz
  exit: [1]
  says: ['storage-state\s+provisioning']

# Restate 1.8.1 had left the open segment of log 0 on N1 and N2 after N3 joined. N1 then lost its disk, and
# provisioned its own cluster. Only partition 0 failed requests. Only base-dir is edited.
- run: check own-cluster-beside-narrow-segment/capture.tar.gz
  exit: [1]
  json:
    captures.0.health.service: outage
    'captures.0.plan.#(stage=="repair")#|#.action': [set-aside-other-cluster, start-on-original-disk, check-again, no-known-repair]
  says: ['address of N1 answers for another cluster', 'Do not start N1 with an empty disk']

# N1 was killed, and an unrelated cluster of one node took its address (Restate 1.8.1). Although
# RESTATECTL_ADDRESS named N2, a drain changed the other cluster, and `logs reconfigure` stopped all our
# partitions. With --single-address, the same commands did no harm.
- run: removable N1 other-cluster-at-a-dead-address/capture.tar.gz
  exit: [1]
  says: ['logs reconfigure[^\n]* --single-address http://10\.0\.0\.12:5122/', 'Give every restatectl command']
  never: ['Run: restatectl']
# This cluster has grown from N1. The urgent snapshot printed "Snapshot created", but for the other cluster.
- run: check other-cluster-at-a-dead-address/grown.tar.gz
  exit: [0]
  says: ['another cluster', 'start the node', 'snapshots create 0-3 --request-timeout \d+ --single-address',
         'partition-store --single-address']
  never: ['Run: restatectl snapshots', 'OUTAGE']
# The script that drops segments cannot take --single-address.
- run: removable N1 other-cluster-at-a-dead-address/grown.tar.gz
  exit: [1]
  says: ['cannot be dropped while another cluster answers']
  never: ['if-the-trim-is-stuck']

# n4 lists only n1, which is down. After a restart, n4 did not rejoin until n1 was back.
- run: whatif --without n4 only-metadata-address-is-down/capture.tar.gz
  exit: [1]
  json:
    answer: 'no'
    obstacle: cannot-restart
  says: ['(?i)rejoin|metadata-address-single|metadata-client']

- run: whatif --without n1 only-metadata-address-is-down/capture.tar.gz
  exit: [0]
  json:
    answer: 'yes'

# Two documents of a healthy cluster whose only workers are N5 and N6. On the full capture, the answers are no and yes.
- run: whatif --all --without N5,N6 two-workers.tar.gz
  exit: [1]
  json: {answer: 'no', loss.partitions: [0, 1, 2, 3]}
  says: [no node with the worker role]
- run: whatif --assume-healthy --without N5 two-workers.tar.gz
  exit: [0]
  says: ['Not checked: whether other nodes can take over the partitions']

# The same, edited so that N1 is the only ingress.
- run: whatif --without N1 two-workers.tar.gz
  edit: &one-ingress
    - {files: nodes_config.json, replace: '("name": "n[56]",\s*"roles": )\[[^\]]*\]', with: '$1["worker"]'}
  exit: [1]
  json: {answer: 'no', loss.partitions: [0, 1, 2, 3]}
- run: upgrade --assume-healthy --to 1.8.2 two-workers.tar.gz
  edit: *one-ingress
  exit: [0, 1]
  says: ['Restarting N1 stops all partitions|While N1 restarts, partitions 0-3 are unavailable']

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
  says: ['1\. Replace metadata-client\.addresses of N4 with the addresses of N2 and N3']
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

# N1 has left the metadata store, and all four nodes list its address. After N1 had dropped the
# metadata-server role, 12 of 50 starts failed.
- run: removable --role metadata-server N1 listed-metadata-server-left-the-store.tar.gz
  exit: [1]
  json:
    'role_change.nodes.0.blockers.#.kind': [metadata-address]
    'role_change.steps.#.action': [restart-with-change, recheck-removable]
    role_change.steps.0.args.nodes: [N1, N2, N3, N4]
  says: ['Replace metadata-client\.addresses of .* with the addresses of N2, N3 and N4']
- run: removable --role admin N1 listed-metadata-server-left-the-store.tar.gz
  exit: [0]
  says: ['Point the clients']
  never: ['metadata-client']
- run: check listed-metadata-server-left-the-store.tar.gz
  exit: [0]
  never: ['metadata-address-single']

# The same cluster, after N1 has dropped the role. One step corrects all lists, and may take restarts.
- run: check listed-node-lacks-the-metadata-role.tar.gz
  exit: [0]
  json:
    'captures.0.findings.#(rule=="metadata-address-single")#.subject.node': [N1, N2, N3, N4]
    'captures.0.plan.#(action=="restart-with-change")#.args.nodes': [[N1, N2, N3, N4]]
- run: whatif --without N2 listed-node-lacks-the-metadata-role.tar.gz
  exit: [0]
  says: ['Fix before the start.*N2 can exit at startup']
- run: removable --role admin N2 listed-node-lacks-the-metadata-role.tar.gz
  exit: [1]
  json:
    role_change.steps.0.args.nodes: [N2]
  says: ['Replace metadata-client.addresses']
  never: ['still depends']
- run: upgrade --to 1.8.2 --uses no-delayed-calls listed-node-lacks-the-metadata-role.tar.gz
  exit: [0]
  says: ['metadata-address-single', '(?s)Replace metadata-client\.addresses.*with Restate 1\.8\.2, one at a time']

# The list of N1 is empty, as on the first node of a grown cluster. Without the role, N1 panicked at
# every start.
- run: removable --role metadata-server N1 first-node-lists-no-metadata-server.tar.gz
  exit: [1]
  says: ['N1 could not rejoin after a restart']

# N1 gave up three roles, whose states Restate keeps, and then crashed. It only needed a start.
- run: check admin-and-ingress-node-down-after-split.tar.gz
  exit: [0]
  json: {captures.0.plan.0.action: start-nodes}

# The logs were trimmed, and the workers have restarted since, so that they report no snapshot.
- run: removable --role admin N2 workers-restarted-after-trim.tar.gz
  exit: [0]
- run: removable --role metadata-server N4 workers-restarted-after-trim.tar.gz
  exit: [0]
- run: removable N4 workers-restarted-after-trim.tar.gz
  exit: [1, 3]
# N1 and N4 are still read-only, but have dropped the log-server role.
- run: check --format html workers-restarted-after-trim.tar.gz
  exit: [0]
  never: ['>draining<']

# N3 has its worker role back, but its worker state is still draining, and it hosts nothing.
- run: removable --role worker N1 worker-role-given-back-still-draining.tar.gz
  exit: [1]
  says: ['N3 has the role, but is drained']

# N3 is an active worker and ingress. It was drained of its logs and its vote, to drop those roles, and has crashed.
- run: check worker-crashed-before-dropping-roles.tar.gz
  exit: [0]
  says: ['If N3 is to stay.*start it', 'If N3 is to leave']

# N4 has only the metadata-server role, is on standby, and has crashed. Its leftover storage state was edited to disabled.
- run: check standby-left-disabled-is-down.tar.gz
  exit: [0]
  json:
    'captures.0.findings.#(rule=="node-dead")#.fingerprint': [node-dead@node/N4]
    'captures.0.plan.0.action': start-nodes

# N1 advertises 127.0.0.1, and each node lists it as localhost. Once N1 lacked the role, 3 of 10 starts failed.
- run: removable --role metadata-server N1 nodes-listed-as-localhost.tar.gz
  exit: [3]
  json:
    'role_change.steps.#.action': [restart-with-change, recheck-removable]
  says: ['localhost:22110', 'restore stable names']
- run: check nodes-listed-as-localhost.tar.gz
  exit: [0]
  json:
    'captures.0.findings.#(rule=="metadata-address-single")': null

# N4 left the metadata store before N1 to N3, and keeps the role. After those had dropped it, 8 of 16 starts
# of N4 failed, although it lists only N5.
- run: removable --role metadata-server N1,N2,N3 former-voter-on-standby.tar.gz
  exit: [0]
  says: ['N4 keeps the metadata-server role on standby', 'add-node N4']
