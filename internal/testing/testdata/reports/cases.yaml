# The stored metadata is defective, so a restart does harm. Text and HTML both put the plan first.
- run: check defective-store.tar.gz
  exit: [1]
  says: ['(?s)Do not restart.*\nFindings.*\nRemediation']
- run: check --format html defective-store.tar.gz
  exit: [1]
  says: ['(?s)Do not restart.*<h2>Findings.*<h2>Remediation']

# N4 was removed too early. The cluster is available, which is no bad news, and the map shows N4.
- run: check --format html ../exports/removed-node-1.7.12/4-tombstone
  exit: [1]
  says: ['(?s)<h2>Findings.*<h2>Remediation', '<h1>Available, <span', '<tr data-node="N4".*mark nodeset needed']

# The operator suppressed the findings about N4: no steps, no alert, and no all-clear.
- run: check --config suppress-n4.yaml ../exports/removed-node-1.7.12/4-tombstone/metadata
  exit: [0]
  json:
    'captures.0.plan.#(stage=="repair")#': []
  says: ['DATA AT RISK \(SUPPRESSED\)', '1 suppressed finding']
  never: ['no findings', 'trim-log']
- run: check --config suppress-n4.yaml --format prometheus ../exports/removed-node-1.7.12/4-tombstone/metadata
  exit: [0]
  says: ['_data.*"at-risk"} 0', '_data.*"safe"} 0', '_data.*"suppressed"} 1']
  never: ['level="error"} [1-9]']
# A rule that did not run suppresses nothing.
- run: check --config suppress-n4.yaml --rule version-skew --format prometheus ../exports/removed-node-1.7.12/4-tombstone/metadata
  exit: [0, 1]
  says: ['_data.*"at-risk"} 1']

# diff points to the plan.
- run: diff ../exports/healthy-3node-1.7.12 ../exports/removed-node-1.7.12/4-tombstone
  exit: [1]
  says: ['run restate-lint check']
  never: ['restatectl snapshots']

# Bookkeeping is behind --all. An all-clear still states its scope.
- run: check ../exports/healthy-3node-1.7.12/metadata/nodes_config.json ../exports/healthy-3node-1.7.12/metadata/bifrost_config.json
  exit: [0]
  json:
    'captures.0.documents.#': 2
  says: ['Checked the metadata only']
  never: ['Read:', 'Not checked']
- run: check --all ../exports/healthy-3node-1.7.12/metadata/nodes_config.json ../exports/healthy-3node-1.7.12/metadata/bifrost_config.json
  exit: [0]
  says: ['Read: bifrost_config from', 'Not checked']

# Segments of an unknown kind were not checked, and that comes before any warning.
- run: check ../exports/healthy-3node-1.7.12/metadata
  edit: [{files: bifrost_config.json, replace: '"kind": "replicated"', with: '"kind": "future"'}]
  exit: [3]
  says: ['\nCHECK INCOMPLETE: bifrost_config.json has unknown values', 'and in \d+ more places\)']

# N3 was started two seconds ago, and no disk is damaged.
- run: whatif --without N1 node-starting.tar.gz
  exit: [1]
  says: ['\A(WAIT|NO): ', 'N3']
  never: ['OUTAGE', 'are unavailable', 'restatectl provision', '(?i)if the failure occurs', 'permanently lost']
- run: whatif --all --without N1 node-starting.tar.gz
  exit: [1]
  json: {after.service: outage}
  says: ['would report without N1 OUTAGE', 'if the failure occurs']
# The table config has no rows of N3 yet, which is no damage of the capture.
- run: upgrade --to 1.8.1 node-starting.tar.gz
  exit: [1]
  says: ['\AWAIT: N3 is still starting']
  never: ['missing or unreadable', 'has no rows']

# A gate begins with its answer, and a yes states its scope.
- run: whatif --without N1 ../restarts/all-nodes-ready/capture.tar.gz
  exit: [0]
  says: ['\AYES: ', 'keep N2 and N3 running']
  never: ['DEGRADED']
- run: whatif --assume-healthy --without N1 ../exports/healthy-3node-1.7.12/metadata
  exit: [0]
  says: ['\AYES: .* if all other nodes are up']
- run: removable N3 ../exports/healthy-3node-1.7.12
  exit: [1]
  says: ['\ANO: ', 'After the removal, losing N1 or N2 would prevent']
# N3 is read-only, so new segments already depend on the other two.
- run: removable N3 ../maintenance/captures.tar.zst/read-only/1-one-of-three
  exit: [1]
  says: ['With or without the removal, losing N1 or N2 would prevent', 'After the removal, losing N1 or N2 would break']

# A go keeps the known faults and the downtime, and says whether the running release can come back.
- run: upgrade --assume-healthy --to 1.8.1 --uses no-delayed-calls ../exports/healthy-3node-1.7.12
  exit: [0]
  json:
    'findings.#(gate=="vqueues-migration").rule': upgrade-caveat
    restart_loop.0: set -e
  says: ['\AGO', 'Possible to 1\.7\.12', 'can undo acknowledged writes', 'can fire a timer', 'unavailable once', 'Run this on a node']
  never: ['upgrade-blocked', 'gate whatif', 'migrates to vqueues once', 'snapshot-unusable']
- run: upgrade --assume-healthy --all --to 1.8.1 --uses no-delayed-calls ../exports/healthy-3node-1.7.12
  exit: [0]
  says: ['gate whatif', 'migrates to vqueues once', '#5416', 'over later writes', 'snapshot-unusable']

# Partitions 1 and 3 have no usable replica, and no drained worker can be recalled.
- run: check ../maintenance/captures.tar.zst/hand-trim/4-n2-crashed
  edit: [{files: '*.json', replace: '"draining"', with: '"active"'}]
  exit: [1]
  says: ['\nOUTAGE, DATA AT RISK, NO FULL REPAIR KNOWN: ', 'partitions 1 and 3\. No tested repair']
  json:
    'captures.0.plan.#(action=="restart-nodes")#.action': []
- run: check ../../../../snapshots/examples/outage.tar.gz
  exit: [1]
  never: ['REPAIR KNOWN']

# An undecided finding is one of the earlier capture, so its file is not in the later one.
- run: diff ../exports/removed-node-1.7.12/4-tombstone ../exports/removed-node-1.7.12/4-tombstone/metadata/nodes_config.json
  exit: [1, 3]
  says: ['Undecided', "No longer captured: the cluster's "]
  never: ['metadata/metadata']

# Settings that differ are shown with their values, but without secrets.
- run: check --all --rule settings-differ differing-settings.txtar
  exit: [0]
  says: ['http://a:9000 on ', 'http://b:9000 on ', 'a hidden value on ']
  never: [hunter2]

# Each worker has a snapshot destination of its own. The file that shows this has no lines to point to.
- run: check ../repositories/destination-per-worker.tar.gz
  exit: [1]
  says: ['s3://\S+ on N1; s3://\S+ on N2; s3://\S+ on N3']
  never: ['at restatectl/sql-config']

# A healthy StatefulSet, in which the number of each pod is one less than that of its node id.
- run: whatif --without restate-1 ../../../../snapshots/examples/healthy.tar.gz
  exit: [0]
  says: ['\AYES: you may stop restate-1 \(N2\)', 'keep restate-0 \(N1\) and restate-2 \(N3\) running']
  never: [rebuilt]
- run: removable N2 ../../../../snapshots/examples/healthy.tar.gz
  exit: [1]
  says: ['\A[^\n]*restate-1 \(N2\)']

# N2 was killed and started on an empty volume. Then N3, whose name is n2, was killed.
- run: check lost-disk-and-outage.tar.gz
  exit: [1]
  says: ['N3 is down\. N2 has lost its log data\.', 'at risk the copies on N2 are missing', 'Start n2 \(N3\)']
  never: ['(?s)--nodes N3 --storage-state provisioning.*--nodes N2 --storage-state read-write', inferred, no-snapshot-interval]
- run: check --all lost-disk-and-outage.tar.gz
  exit: [1]
  says: [inferred, no-snapshot-interval]

# The only fault is an unknown member. It may have records, so skipping its rule gives no all-clear.
- run: check --skip nodeset-unknown-node ../../../../snapshots/examples/removed-node/before
  edit: [{files: bifrost_config.json, replace: '(nodeset\\":\[)', with: '${1}9,'}]
  exit: [0]
  json:
    captures.0.health.data: at-risk

# N3 runs on an older copy of its disk, and N1 is down. The plan ends early, but a trim would hide the loss.
- run: check ../maintenance/captures.tar.zst/rolled-back/1-one-dead
  exit: [1]
  says: ['Do not trim or reconfigure logs']

# The replication itself caused this outage, and more nodes would not make it safe.
- run: check ../nodesets/zones-below-one-region/after.tar.gz
  exit: [1]
  says: ['Change the log replication']
  never: ['--log-replication ''\{zone: 2, region: 1']

# N1 hangs and N4 is down. The verdict has both, because the plan begins with N1.
- run: check ../health/gray/one-metadata-address-2-n1-dead-n4-restarted.txtar
  exit: [1]
  says: ['N4 is down\. N1 is unresponsive']

# The critical nodes come with their reason.
- run: check ../health/network/two-nodes-one-copy.txtar
  exit: [1]
  says: ['would cause an outage\. The metadata store has only two members']

# N4 is disabled and stopped, so a check that all nodes are up could never pass.
- run: check --steps ../exports/removed-node-1.7.12/3-disabled/metadata
  exit: [1]
  says: ['N1, N2, N3 and N5 are up']

# N4 was removed long ago, and its segments are trimmed. A yes must not read as leave to stop a server.
- run: removable N4 ../../../../snapshots/examples/healthy.tar.gz
  exit: [0]
  says: ['N4 has already left the cluster']

# N1 is dead. Without its disk, it cannot get healthy before N3 has its role back.
- run: check ../health/gray/no-log-server-role-2-n1-dead.txtar
  exit: [1]
  says: ['(?s)disk of N1 is gone.*Add log-server']
  never: ['(?s)disk of N1 is gone.*get N1 healthy']

# The output in Restate issue #3081. The error is the absent member, and not the missing document.
- run: check ../../../../snapshots/evidence/pasted/testdata/issue-3081.txt
  exit: [1]
  says: ['1 ERROR: nodesets reference N3']

# The capture was taken through port 22000. Without that address, the recheck gave an all-clear for a development server.
- run: check captured-through-another-port.tar.gz
  exit: [1]
  says: ['same way as before', 'as before \(through \S+:22000']

# The same with the default address, as in a pod. No pipeline for that is right on the operator's machine.
- run: check captured-through-another-port.tar.gz
  edit: [{files: capture.json, replace: '"address": *"[^"]*"', with: '"address": "http://localhost:5122/"'}]
  exit: [1]
  says: ['same way as before \(through http://localhost:5122/']
  json:
    'captures.0.plan.#(action=="check-again").command': restate-lint check NEW-CAPTURE

# Partition 0 is frozen on N1, which does not run.
- run: check frozen-on-a-stopped-node.tar.gz
  exit: [1]
  json:
    'captures.0.plan.1.action': unfreeze-placement
    'captures.0.plan.1.problems': [node-dead@node/N1]
    'captures.0.findings.#(rule=="policy-frozen").steps.#(==2)': 2

# The node is called restate-2, and a step begins with its name.
- run: check named-node-is-down.tar.gz
  exit: [1]
  says: ['\d\. restate-2']
  never: [Restate-2]

# N1 hung, and N3 had lost its role. N3 must work before N1 may start with an empty disk.
- run: check ../health/gray/no-log-server-role-2-n1-dead.txtar
  exit: [1]
  says: ['(?s)EITHER.*\(A\).*B is left for the next report.*OR,.*\(B\).*In either case']
  json:
    'captures.0.plan.#.action': [kill-hung-process, start-nodes, add-log-server-role, capture-again, check-again]
    'captures.0.plan.1.problems': [node-dead@node/N1]
    'captures.0.plan.4.branch': null
    'captures.0.problems.0.remains': [{branch: disk-lost, reason: next-report}]
    'captures.0.problems.1.remains': [{branch: disk-kept, reason: next-report}]

# The trim fails only because N3 was removed.
- run: check ../capturing/log-moved-during-capture.tar.gz
  exit: [1]
  json:
    'captures.0.findings.#(rule=="log-trim-blocked").caused_by': [nodeset-removed-node@node/N3]
    'captures.0.problems.0.letter': null

# A go lifts each restriction that it imposes.
- run: upgrade --to 1.8.1 --uses no-delayed-calls ../upgrades/healthy-1.7.12/capture.tar.gz
  exit: [0]
  says: ['(?s)Until all nodes run 1\.8\.1 and the migration .*Do not edit state.*using scopes.*\nSteps\n.*Restart N.*until the answer is DONE']

# All nodes run 1.8.1. The capture does not show whether the step after the restarts was taken.
- run: upgrade --to 1.8.1 ../health/captures/faults-1.8.1-0-healthy.txtar
  exit: [0]
  says: ['(?s)\ADONE.*Afterwards.*Search the server logs']

# One full capture answers all that two documents leave open.
- run: upgrade --assume-healthy --to 1.8.1 --uses no-delayed-calls ../upgrades/healthy-1.7.12/documents
  exit: [0]
  says: ['(?s)whether all nodes are up.*Run this on a node']
  never: ['missing: sql']

# Written by hand: the open segment has one of its three members left. What is known comes first.
- run: check open-segment-with-one-of-three-members
  exit: [1]
  says: ['(?s)1 ERROR: nodesets reference N2.*The capture does not show.*Do not start']

# On an export, a summary stands for the repair of an absent member. Other formats keep the steps.
- run: check ../exports/removed-node-1.7.12/4-tombstone/metadata
  exit: [1]
  says:
    - 'Repair: Create snapshots and trim the logs'
    - 'any old disk of N4'
    - 'Do not remove any log server'
    - 'explain nodeset-removed-node'
  omits: ['snapshots create', 'restatectl status']
  never: ['explain RULE', '= evidence', 'do not start a node that is down'] # only sealed segments name N4
- run: check --steps ../exports/removed-node-1.7.12/4-tombstone/metadata
  exit: [1]
  says: ['(?s)restatectl status.*destination.*--trim-log']
  never: ['Steps:']
- run: check --format markdown ../exports/removed-node-1.7.12/4-tombstone/metadata
  exit: [1]
  says: ['(?s)restatectl status.*--trim-log']
- run: check --format html ../exports/removed-node-1.7.12/4-tombstone/metadata
  exit: [1]
  says: ['(?s)restatectl status.*--trim-log', 'Loglet 0_8']
- run: check --format json ../exports/removed-node-1.7.12/4-tombstone/metadata
  exit: [1]
  says: ['restatectl status', '--trim-log']
- run: check --format sarif ../exports/removed-node-1.7.12/4-tombstone/metadata
  exit: [1]
  says: ['restatectl status', '--trim-log']
# The full capture of the same cluster keeps its steps.
- run: check ../exports/removed-node-1.7.12/4-tombstone
  exit: [1]
  says: ['--trim-log']
# --all has the plan once, and the finding refers to it.
- run: check --all ../exports/removed-node-1.7.12/4-tombstone/metadata
  exit: [1]
  says: ['= fix step 1 of the remediation', '--trim-log']
  never: ['(?s)--trim-log.*--trim-log']

# Some records have no copy without the removed nodes. No step says to keep their disks: the steps only
# use them. A start without its checks would be harmful, so the summary does not ask for one.
- run: check export-needs-old-disk.tar.gz
  exit: [1]
  says:
    - 'Repair: Depends on whether the old disk of N6 or N7 still exists'
    - 'any old disk of N6 and N7'
    - 'do not start N6 or N7 with an empty disk or from a backup'
    - 'Do not remove any log server'
  omits: ['force-node-id', 'Bring N6 and N7 back']
  never: ['do not start a node that is down'] # only sealed segments name N6 and N7

# An open segment names a removed node, so no node may stop.
- run: check export-open-segment.tar.gz
  exit: [1]
  says: ['Do not stop or restart any node before', 'do not start a node that is down']
  omits: ['logs reconfigure']
  never: ['(?s)Do not stop or restart.*Do not stop or restart']
- run: check --steps export-open-segment.tar.gz
  exit: [1]
  says: ['(?s)Do not stop or restart any node before.*logs reconfigure']

# These exports have steps that cannot wait, or that are prohibitions themselves.
- run: check export-in-outage.tar.gz
  exit: [1]
  says: ['(?m)^\s+1\. ', 'original data directory']
- run: check export-unsafe-start.tar.gz
  exit: [1]
  says: ['not even automatically', 'do not reconfigure, seal or trim', 'Keep all disks']
- run: check export-lost-log-store.tar.gz
  exit: [1]
  says: ['keep it stopped']

# A line that counts one more nodeset would take the room of its row.
- run: check five-nodesets.tar.gz
  exit: [1]
  says: ['loglet 0_0', 'loglet 4_0']
  never: ['more nodeset']
- run: check --format html five-nodesets.tar.gz
  exit: [1]
  says: ['Loglet 4_0']
  never: ['more nodeset']
