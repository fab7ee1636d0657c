# An empty node of 1.6.2 joined a cluster of 1.8.1. After a restart, repeated requests ran twice.
- run: diff captures.tar.zst/cluster-features-erased/before captures.tar.zst/cluster-features-erased/after
  exit: [1]
  says: ['error The cluster lost controlled-idempotent-sharding']
- run: diff captures.tar.zst/cluster-features-erased/after captures.tar.zst/cluster-features-erased/after
  exit: [0]
  never: ['The cluster lost']
- run: check captures.tar.zst/cluster-features-erased/joined
  exit: [1]
  says: ['idempotency key can run twice']

# 1.8.1 started on the data of 1.7.2. Only the release notes ask for 1.7.3.
- run: upgrade --to 1.8.1 captures.tar.zst/from-1.7.2/before
  exit: [1]
  says: ['release notes require 1\.7\.3', 'not measured']
  never: ['cannot start on data']

# 1.8.1 refused the data directory of 1.6.2.
- run: upgrade --to 1.8 captures.tar.zst/data-directory-of-1.6.2/cluster-marker.json
  exit: [1]
  says: ['^NO-GO', 'cannot start on data', '1\.7\.3 or newer']

# restate.toml sets the old default, which then applied to the node instead of each partition.
- run: upgrade --to 1.8.1 --uses no-delayed-calls captures.tar.zst/limit-set-to-old-default/before
  exit: [0]
  says: ['concurrent-invocations-limit applies']

# 1.6.2 could not decode retained invocations of protocol 7, although all had completed.
- run: upgrade --rollback-to 1.6.2 captures.tar.zst/rollback-after-protocol-7/option-on
  exit: [1]
  says: ['even if they have completed', 'Stay on 1\.7 or newer']
  never: ['status != ''completed''']
- run: upgrade --rollback-to 1.6.2 captures.tar.zst/rollback-after-protocol-7/option-off
  exit: [0]
  says: ['(?s)Not checked.*experimental-enable-protocol-v7']
- run: upgrade --rollback-to 1.6.2 --uses protocol-7 captures.tar.zst/rollback-after-protocol-7/option-off
  exit: [1]

# No partition started in the first three cases. The fourth worked, with the same features.
- run: upgrade --rollback-to 1.6.2 captures.tar.zst/rollback-after-scoped-tables/both-to-1.6
  exit: [1]
  says: ['blocker .* scoped']
- run: upgrade --rollback-to 1.7.6 captures.tar.zst/rollback-after-scoped-tables/state-only
  exit: [1]
  says: ['scoped-state-table']
- run: upgrade --rollback-to 1.7.6 captures.tar.zst/rollback-after-scoped-tables/one-then-both
  exit: [3]
  says: ['^UNKNOWN', 'scoped']
- run: upgrade --rollback-to 1.7.6 captures.tar.zst/rollback-after-scoped-tables/both-at-once
  exit: [3]
  says: ['order of the migrations']
  never: ['Restart N1']
- run: upgrade --rollback-to 1.7.9 captures.tar.zst/rollback-after-scoped-tables/one-then-both
  exit: [0]
  says: ['^GO', 'Restart N1']

# 1.6.2 erased the Kafka cluster. In the last capture it was removed from restate.toml instead.
- run: upgrade --rollback-to 1.6.2 captures.tar.zst/rollback-with-kafka-cluster/before
  exit: [0]
  says: ['(?s)Copy each Kafka cluster.*Restart N1', 'warning Restate 1\.6\.2 cannot replay']
- run: check captures.tar.zst/rollback-with-kafka-cluster/before
  exit: [0]
  never: ['subscription-dangling']
- run: check captures.tar.zst/rollback-with-kafka-cluster/after
  exit: [0]
  says: ['subscription-dangling']
- run: check captures.tar.zst/rollback-with-kafka-cluster/taken-out-of-toml
  exit: [0]
  says: ['subscription-dangling']

# Nodes of 1.6.2 and 1.8.1 were in one cluster. 1.8.1 exited on the data of the old node.
- run: check captures.tar.zst/two-releases-apart/new-node
  exit: [1]
  says: ['Upgrade N1 to 1\.7\.14']
  never: ['N1 to 1\.8']
- run: upgrade --to 1.7.12 captures.tar.zst/two-releases-apart/new-node
  exit: [0]
  says: ['Restart N1 with Restate 1\.7\.12']
- run: upgrade --to 1.8.1 captures.tar.zst/two-releases-apart/old-node
  exit: [1]
  says: ['(?s)blocker.*Remediation.*Restate 1\.7\.14 first']

# The migration dropped a state change that waited for a locked object.
- run: upgrade --to 1.8.1 --uses no-delayed-calls captures.tar.zst/upgrade-drops-state-change/before
  exit: [0]
  says: ['drops pending state changes', '(?s)Restart N1.*until the answer is DONE']
  never: ['concurrent-invocations-limit applies', 'judged as']
- run: upgrade --to 1.8.1 --uses no-delayed-calls --all captures.tar.zst/upgrade-drops-state-change/before
  exit: [0]
  says: [backing-off, Ignoring inboxed state mutation, delayed calls that fall due within one second]
- run: upgrade --to 1.8.9 --uses no-delayed-calls captures.tar.zst/upgrade-drops-state-change/before
  exit: [3]
  says: ['^UNKNOWN', 'Judged as 1\.8\.2, the newest known patch, it would get a GO']
- run: upgrade --to 1.9 captures.tar.zst/upgrade-drops-state-change/before
  exit: [3]
  says: ['^UNKNOWN']
  never: ['Restart N1']
- run: check --target-version 1.8.1 captures.tar.zst/upgrade-drops-state-change/before
  exit: [2]
  says: ['restate-lint upgrade --to 1\.8\.1']

# All nodes were healthy halfway from 1.7.12 to 1.6.2, and the change lost no write.
- run: upgrade --rollback-to 1.6.2 --uses none captures.tar.zst/halfway-to-1.6/capture
  exit: [0]
  says: ['1 of 3 nodes needs no restart', 'N1 is next']
  never: ['node-query-failed', 'failed to respond']

# The node on 1.6 that was queried does not show whether concurrency rules were set.
- run: upgrade --rollback-to 1.6.2 captures.tar.zst/halfway-to-1.6/capture
  exit: [3]
  says: ['whether rules were set']
- run: upgrade --rollback-to 1.7.12 captures.tar.zst/halfway-to-1.6/capture
  exit: [0]
  says: ['already run 1\.7\.12 or older']
- run: upgrade --to 1.7.12 captures.tar.zst/halfway-to-1.6/capture
  exit: [0]
  says: ['\AGO: continue with N3', '2 of 3 nodes run 1\.7\.12', 'A rollback to \S+ is not known to be safe', 'Do not set a concurrency rule']
  never: ['failed to respond']
- run: check captures.tar.zst/halfway-to-1.6/capture
  exit: [0]
  says: ['version-skew']
  never: ['node-query-failed', 'DEGRADED']

# A new replica on 1.6.2 did not start until the log was trimmed past the rule.
- run: upgrade --rollback-to 1.6.2 --uses none captures.tar.zst/rule-book/capture
  exit: [3]
  says: ['concurrency rules', '--trim-log']
- run: upgrade --rollback-to 1.6.2 --uses rules-trimmed captures.tar.zst/rule-book/capture
  exit: [0]
  never: ['cannot replay']
- run: upgrade --rollback-to 1.7.4 captures.tar.zst/rule-book/capture
  exit: [0]
  never: ['concurrency rules']

# 1.6.2 ignored these three settings, and a service that needs the headers rejected all calls.
- run: upgrade --rollback-to 1.6.2 captures.tar.zst/moved-settings/capture
  exit: [0]
  says:
    - 'sets additional-request-headers, which'
    - 'ignores the setting worker.invoker.connect-timeout'
    - 'ignores the setting default-idempotency-retention'
  never: ['(?s)(setting-ignored.*){4}', 'cannot replay']
- run: upgrade --to 1.8.1 --uses no-delayed-calls captures.tar.zst/moved-settings/capture
  exit: [0]
  never: ['setting-ignored']

# The canary had led no partition, and went back without the option for vqueues.
- run: upgrade --rollback-to 1.7.12 captures.tar.zst/canary/capture
  exit: [0]
  says: ['N3 is next', 'Only if one has']
  never: ['has migrated partitions', 'Do not start Restate 1\.7 without']

# A follower on 1.7.12 applied a state change again when it became the leader.
- run: upgrade --rollback-to 1.7.12 captures.tar.zst/migrated/capture
  exit: [0]
  says: ['has migrated partitions', 'do not edit state', 'Choose 1\.7\.13', '#5416']
  never: ['start using scopes']
- run: upgrade --rollback-to 1.7.13 captures.tar.zst/migrated/capture
  exit: [0]
  never: ['#5416']

# With log replication 1, partitions paused during the restarts, and no write was lost.
- run: upgrade --to 1.7.12 captures.tar.zst/single-copy/before
  exit: [0]
  says: ['warning Each record has only one copy', 'causes downtime']
- run: upgrade --to 1.8.1 --uses no-delayed-calls captures.tar.zst/single-copy/halfway
  exit: [0]
  says: ['Restart N2, N3 and N4', '#5416', 'start using scopes']
  never: ['\d\. Start a third node']

# 1.7.4 ran on partition stores that 1.8.1 had created.
- run: upgrade --rollback-to 1.7.4 captures.tar.zst/new-stores/all
  exit: [3]
  says: ['rerun with --uses none']
- run: upgrade --rollback-to 1.7.4 --uses none captures.tar.zst/new-stores/all
  exit: [0]
  says: ['Restart N1']
- run: upgrade --rollback-to 1.7.4 --uses none captures.tar.zst/new-stores/one-replica
  exit: [0]
  never: ['(?m)^UNKNOWN']
- run: upgrade --rollback-to 1.7.4 --uses scoped-state-table-migration,none captures.tar.zst/new-stores/all
  exit: [3]
- run: upgrade --rollback-to 1.7.6 --uses none captures.tar.zst/rollback-after-scoped-tables/one-then-both
  exit: [3]

# A healthy cluster on 1.7.12. 1.7.13 fixes a loss of writes in mixed clusters, and each partition is
# unavailable while it migrates.
- run: upgrade --to 1.8.1 --uses no-delayed-calls healthy-1.7.12/capture.tar.gz
  exit: [0]
  says: &decision
    - '(?s)^GO: .*\nMeanwhile: .*1\.7\.14 first.*\nDowntime: [^\n]*migrates.*\nRollback: '
    - '(?s)Do not edit state.*pending state changes.*#5416.*Back up .*one node from a backup can lose'
- run: upgrade --assume-healthy --to 1.8.1 --uses no-delayed-calls healthy-1.7.12/documents
  exit: [0]
  says: *decision
  json: {'findings.#(gate=="known-faults").class': undecided}
  never: [AVAILABLE, tolerates]

# The rollback plan is written before the upgrade, so its setting must be known by then.
- run: upgrade --to 1.8.1 --uses no-delayed-calls --rollback-to 1.7.12 healthy-1.7.12/capture.tar.gz
  exit: [0]
  says:
    - 'Rollback: Possible to 1\.7\.12[^:]*experimental-enable-vqueues = true'
  never: ['(?s)Stop editing.*Stop editing']
- run: upgrade --to 1.8.1 --uses no-delayed-calls --rollback-to 1.7.14 healthy-1.7.12/capture.tar.gz
  exit: [0]
  says: ['Rollback: Possible to 1\.7\.14']

# One fault is one blocker.
- run: upgrade --to 1.8.1 ../exports/removed-node-1.7.12/4-tombstone
  exit: [1]
  json: {'findings.#(class=="blocker")#.rule': [nodeset-removed-node]}
  says: [Data is at risk, No record is known to be lost]

# An upgrade is not done while a node is down.
- run: upgrade --to 1.8.1 ../restarts/node-down/capture.tar.gz
  exit: [1]
  says: ['^NO-GO: all nodes .* run 1\.8\.1, but']

# A no-go ends after its blockers and their repair.
- run: upgrade --to 1.8.1 healthy-1.7.12/documents
  edit: [{files: nodes_config.json, replace: '1\.7\.12', with: 1.6.2}]
  exit: [1]
  json: {'plan.#(stage!="separate")#|#(action=="restart-with-change")': null}
  says: [Upgrade to Restate 1.7.14 first]
  never: [warning, Stop editing, Rollback, Not checked]

# The cause of a downtime is named, also if it is a node that could take more work.
- run: upgrade --assume-healthy --to 1.8.1 --uses no-delayed-calls healthy-1.7.12/documents
  edit: [{files: nodes_config.json, replace: '(?s)^(.*?)"member"', with: '${1}"standby"'}]
  exit: [0]
  says: ['Downtime: Restarting .*', 'only 2 voters \(N\d is no voter\)']
- run: upgrade --assume-healthy --to 1.8.1 --uses no-delayed-calls healthy-1.7.12/documents
  edit: [{files: bifrost_config.json, replace: '(node\\":|node: )2', with: '${1}3'}]
  exit: [0]
  says: ['Downtime: Restarting [^.]*\. The cluster lacks redundancy: logs 0-3 cannot spare a log server']

# 1.7.12 could not read the schema registry, and only 1.8.1 ended the outage.
- run: upgrade --to 1.8 ../health/captures/faults-1.8.1-20-rollback-outage.txtar
  exit: [0]
  json: {safer_release: null}
  says: [has an outage now]

# Halfway, two exported documents do not show that the restarted node is up.
- run: upgrade --assume-healthy --to 1.8.1 --uses no-delayed-calls captures.tar.zst/canary/capture/metadata
  exit: [0]
  says: ['\AGO: continue with N\d, by the metadata alone\. 1 of', '(?i)all nodes are up']

# N4 is an active worker whose drained log server was set to disabled. It exited at its next start, on
# 1.8.1 and on 1.7.12, until log-server was taken out of its roles.
- run: upgrade --to 1.8.1 --uses no-delayed-calls disabled-log-server/capture.tar.gz
  exit: [0]
  says: &fix-first
    - '(?s)N4 cannot restart.*\d\. Remove log-server from the roles of N4.*\d\. Restart '
- run: upgrade --assume-healthy --to 1.8.1 --uses no-delayed-calls disabled-log-server/exports
  exit: [0]
  says: [N4 cannot restart, '(?s)\nBefore: .*Remove log-server from the roles of N4']
- run: upgrade --rollback-to 1.7.10 disabled-log-server/capture.tar.gz
  exit: [0]
  says: *fix-first
- run: removable N4 disabled-log-server/capture.tar.gz
  exit: [1]
  says: [replica-set]
  never: [restart-forbidden]
# While that log server was only read-only, nothing was wrong.
- run: upgrade --to 1.8.1 --uses no-delayed-calls disabled-log-server/read-only.tar.gz
  exit: [0]
  json: {'findings.#(rule=="role-state-mismatch")': null}

# N1 runs 1.8.1, and partition 0 is in the migration that upgrade had announced.
- run: upgrade --to 1.8 migrating.tar.gz
  exit: [1]
  json:
    verdict: no-go
    'findings.#(class=="blocker")#.gate': [wait]
  says: ['\AWAIT', 'Partition 0 appears to be migrating']
  never: [NO-GO]
# The same status without a pending migration is a stall.
- run: upgrade --to 1.8 migrating.tar.gz
  edit: [{files: sql-partition_state.json, replace: journal_v2, with: vqueues}]
  exit: [1]
  says: ['\ANO-GO']

# The head says which release the steps install, and how to get the steps of the safer route.
- run: upgrade --assume-healthy --to 1.8.1 --uses no-delayed-calls --all --from 1.7.12 --uses none healthy-1.7.12/documents
  exit: [0]
  says:
    - '(?s)Go through 1\.7\.14.*steps below go directly to 1\.8\.1.*upgrade --to 1\.7\.14 --from 1\.7\.12 --uses no-delayed-calls,none --assume-healthy \S.*documents'
    - 'Rollback: Possible to 1\.7\.12, or better to 1\.7\.14'
    - '\nChanges in behavior\n'

# Before and during a rolling upgrade from 1.7.12 that lost no write. Nothing on which safety depends
# needs --all, and a new capture is taken like this one.
- run: upgrade --to 1.8.1 --uses no-delayed-calls rolling-from-1.7.12/full.tar.gz
  exit: [0]
  says:
    - '(?s)Do not edit state.*mixed releases short.*scopes.*million.*experimental-enable-vqueues.*#6061.*#5587.*Back up.*/cluster-health'
    - '(?s)taken the same way.*restate-lint whatif --without NODE NEW-CAPTURE\n'
    - 'restate-lint upgrade --to 1\.8\.1 --uses no-delayed-calls NEW-CAPTURE\n'
    - '--all adds .*2 changes in behavior'
  never: [' CAPTURE', 'full\.tar', preflight-signal-recording, sys_vqueues]
- run: upgrade --to 1.8.1 --uses no-delayed-calls --all rolling-from-1.7.12/full.tar.gz
  exit: [0]
  says:
    - '(?s)preflight-signal-recording.*Warning: This setting makes a rollback'
    - sys_vqueues
    - '#5425'
    - 'https://github\.com/restatedev/restate/issues/6061'
- run: upgrade --assume-healthy --to 1.8.1 --uses no-delayed-calls rolling-from-1.7.12/exports
  exit: [0]
  says:
    - 'on a node before any restart: restate-lint capture \| sh \| restate-lint upgrade --to 1\.8\.1 --uses no-delayed-calls -\n'
    - '(?s)Do not edit state.*1\.7\.14.*scopes.*million.*Back up.*/cluster-health.*Rollback'
  never: [CAPTURE, Restart N1, that the capture lacks]
- run: upgrade --to 1.8.1 --uses no-delayed-calls rolling-from-1.7.12/halfway.tar.gz
  exit: [0]
  says: [continue with N2, Do not edit state, '#6061', back up, 'running 1\.7\.12 on N2 and N3']
  never: [Going through]
- run: upgrade --to 1.8.1 rolling-from-1.7.12/wait.tar.gz
  exit: [1]
  says: ['\AWAIT: N1 is still starting', server log]
  never: [blocker]

# The logs have many segments, and some trimmed ones list a removed node. The trim is a step, and the
# workaround for #5377 is no second one.
- run: upgrade --to 1.8.1 --uses no-delayed-calls --all rolling-from-1.7.12/unfinished-trim.tar.gz
  exit: [0]
  says: [N4, --trim-log, 'workaround from `restate-lint check']
  never: ['(?s)--trim-log.*--trim-log']
- run: upgrade --to 1.8.1 --uses no-delayed-calls rolling-from-1.7.12/unfinished-trim.tar.gz
  exit: [0]
  says: [N4, --trim-log, '#5377']
  never: [Workaround]

# The setting of a rollback is printed without --all, also for an export.
- run: upgrade --assume-healthy --rollback-to 1.7.12 --uses none captures.tar.zst/migrated/capture/metadata
  exit: [0]
  says: [only with the setting below, experimental-enable-vqueues = true, Do not start Restate 1.7 without]

# DONE ends the prohibitions only if the capture shows that every replica has migrated.
- run: upgrade --to 1.8.1 captures.tar.zst/migrated/capture
  exit: [0]
  json: {precautions: null}
  says: [all partitions have migrated, you may edit state, Ignoring inboxed state mutation]
- run: upgrade --to 1.8.1 captures.tar.zst/migrated/capture
  edit: [{files: sql-partition_state.json, replace: '(?s)^(.*?)"vqueues"', with: '${1}"journal_v2"'}]
  exit: [0]
  says: &still-forbidden ['\ADONE', Do not edit state]
  never: &ended [all partitions have migrated, you may edit state]
- run: upgrade --to 1.8.1 captures.tar.zst/migrated/capture/metadata
  exit: [0]
  says: *still-forbidden
  never: *ended
# 1.7.12 can lose writes after an edit, although its partitions have migrated.
- run: upgrade --to 1.7.12 rolling-from-1.7.12/full.tar.gz
  edit: [{files: sql-partition_state.json, replace: journal_v2, with: vqueues}]
  exit: [0]
  says: *still-forbidden
  never: *ended

# A no-go leaves the repair to check, but keeps its prohibitions and its own fixes.
- run: upgrade --to 1.8.1 ../exports/removed-node-1.7.12/4-tombstone
  exit: [1]
  says: [any old disk of N4, 'check --steps .*4-tombstone']
  never: [restatectl, '(?s)any old disk.*any old disk']
- run: upgrade --to 1.8.1 --all ../exports/removed-node-1.7.12/4-tombstone
  exit: [1]
  says: [--trim-log]
- run: upgrade --rollback-to 1.6.2 ../exports/removed-node-1.7.12/4-tombstone
  exit: [1]
  says: [Stay on 1.7 or newer, check --steps]
- run: upgrade --to 1.8.1 ../restarts/node-down/capture.tar.gz
  exit: [1]
  says: [Start N2, Never use an empty data directory, check --steps]
  never: [removable]
- run: upgrade --to 1.8.1 ../health/captures/faults-1.8.1-9-n3-n5-dead.txtar
  exit: [1]
  says: ['Do not run `restatectl provision`', check --steps]
- run: upgrade --to 1.8.1 ../damaged/unsafe-start
  exit: [1]
  says: ['do not reconfigure, seal or trim a log', check --steps]
# A fix that restarts nodes relies on the repair before it, so that repair is printed too.
- run: upgrade --rollback-to 1.7.14 --uses schema-in-bilrost-soon,none ../restarts/node-down/capture.tar.gz
  exit: [1]
  says: ['(?s)Start N2.*Remove experimental-enable-schema-bilrost-encoding']

# The report on the opposite direction does not repeat what check forbids.
- run: upgrade --all --to 1.8.1 ../exports/removed-node-1.7.12/4-tombstone
  edit: [{files: nodes_config.json, replace: '(?s)^(.*?)"1\.7\.12"', with: '${1}"1.8.1"'}]
  exit: [1]
  says: ['(?s)Meanwhile: Keep any old disk.*Alternative:']
  never: ['(?s)Meanwhile:.*Meanwhile:']

# Halfway from 1.7.12 to 1.8.1, an edit of state can undo acknowledged writes, whatever the answer.
- run: upgrade --to 1.8.1 rolling-from-1.7.12/wait.tar.gz
  exit: [1]
  says: ['\AWAIT', 'Do not edit state']
- run: upgrade --to 1.8.1 slow-migration.tar.gz
  exit: [1]
  says: ['\AWAIT', 'Do not edit state']
- run: upgrade --to 1.8.1 rolling-from-1.7.12/down.tar.gz
  exit: [1]
  says: ['\ANO-GO', 'Do not edit state', 'Never use an empty data directory', 'Keep N2, N4 and N5 running']
- run: upgrade --rollback-to 1.7.12 rolling-from-1.7.12/down.tar.gz
  exit: [1]
  says: ['\ANO-GO', 'Do not edit state']
- run: upgrade --to 1.8.1 --uses no-delayed-calls rolling-from-1.7.12/halfway.tar.gz
  exit: [0]
  says: ['\AGO', 'Do not edit state', 'experimental-enable-vqueues = true', 'restate-lint upgrade --rollback-to 1.7.14']
- run: upgrade --to 1.8.1 ../../../../snapshots/examples/removed-node/after
  exit: [1]
  json:
    verdict: no-go
    precautions: null

# Three nodes on 1.3.2. After a start of 1.5.3, 1.3.2 refused the data.
- run: upgrade --to 1.5 three-nodes-on-1.3
  exit: [3]
- run: upgrade --from 1.3.2 --to 1.5 three-nodes-on-1.3
  exit: [1]
  json: {'findings.#(gate=="skips-release").class': blocker}
- run: upgrade --from 1.5.3 --to 1.6 three-nodes-on-1.3
  exit: [1]
  json: {'findings.#(gate=="from-contradicted").class': unknown}

# No node has the role http-ingress. With these roles, 1.3.2 served requests, and 1.5.3 did not.
- run: check no-ingress-role
  exit: [0]
- run: upgrade --from 1.4.4 --to 1.5 no-ingress-role
  exit: [1]
  json:
    'findings.#(rule=="role-missing").class': blocker
    'findings.#(gate=="unknown-release").class': unknown
- run: check no-ingress-on-1.5/capture.tar.gz
  exit: [1]
  json:
    captures.0.health.service: outage
    'captures.0.findings.#(rule=="role-missing").subject.part': http-ingress
- run: upgrade --to 1.6 no-ingress-on-1.5/capture.tar.gz
  exit: [1]
  says: [Add the role http-ingress]
- run: check ../settings/compose-without-ingress/compose.yaml
  exit: [1]
  says: [No node has the http-ingress role]

# The capture shows 1.5, but not its patch. The outage is a blocker on every patch.
- run: upgrade --to 1.5.3 no-ingress-on-1.5/capture.tar.gz
  exit: [1]
  json:
    'findings.#(class=="unknown").gate': unknown-release

# A healthy cluster on 1.8.1 that began on 1.3.2. The workers N4 to N6 have the state member, and never
# voted. With N3 stopped, a metadata write succeeded.
- run: check --fail-on warning workers-from-1.3
  exit: [0]
  json: {captures.0.plan: []}
- run: whatif --survey workers-from-1.3
  exit: [0, 3]
  never: [OUTAGE]
- run: whatif --without N3 workers-from-1.3
  exit: [3]
- run: removable N6 workers-from-1.3
  exit: [1, 3]
  json: {'nodes.0.blockers.#(kind=="metadata-member")': null}
  says: [whether N6 counts toward the metadata quorum]

# Restate 1.3.2 refused `metadata-server remove-node`, and has no tables config and loglet_workers.
- run: removable N5 removal-on-1.3/drained.tar.gz
  exit: [3]
  json: {nodes.0.steps: []}
  says: [only for Restate 1.4 and newer]
- run: removable N3 removal-on-1.3/voter.tar.gz
  exit: [1]
  json: {nodes.0.steps: []}
- run: check removal-on-1.3/voter.tar.gz
  exit: [0, 3]
  says: [only for Restate 1.4 and newer]
  never: [restate-lint capture]
- run: check removal-on-1.3/voter.tar.gz
  edit: [{files: '*.txt', replace: '(?m)^( N3.*)Member ', with: '${1}Standby'}]
  exit: [0, 1, 3]
  says: [commands that work only with Restate 1.4]
  never: [metadata-server remove-node]

# The schema registry is in the compact encoding, and 1.7.12 started no partition.
- run: upgrade --rollback-to 1.7.12 compact-schema-export/store.tar.gz
  exit: [1]
  json: {'findings.#(gate=="schema-in-bilrost").class': blocker}

# By its release notes, restatectl 1.8 prints both encodings of the schema registry as JSON. Restate
# 1.7.12 cannot read the compact one.
- run: upgrade --rollback-to 1.7.12 ../settings/worker-setting-on-a-log-server/capture.tar.gz
  exit: [0, 1]
  json: {'findings.#(gate=="schema-in-bilrost")': null}
- run: upgrade --rollback-to 1.7.12 ../settings/worker-setting-on-a-log-server/capture.tar.gz
  edit: [{files: capture.json, replace: 'restatectl 1\.7\.12', with: restatectl 1.8.1}]
  exit: [1, 3]
  json: {'findings.#(gate=="schema-in-bilrost").class': unknown}

# 1.3.2 provisioned {node: 2} with the older name of the setting.
- run: check --fail-on warning old-replication-setting/compose.yaml
  exit: [0]
  says: [only for Restate 1.5 and newer]

# The releases after 1.8.1 in the following cases were written by hand into healthy captures.
- run: check later-release/1.8.1.tar.gz
  edit:
    - {files: '*.json', replace: '("binary_version": ?")1\.8\.1', with: '${1}2.0.0'}
  exit: [0]
  json:
    captures.0.newer_release: 2.0.0
  says: [Restate 2.0.0 is newer]
- run: check --all later-release/1.8.1.tar.gz
  edit:
    - {files: '*.json', replace: '("binary_version": ?")1\.8\.1', with: '${1}2.0.0'}
  exit: [0]
  says: [Restate 2.0.0 is newer, may apply]
- run: describe later-release/1.8.1.tar.gz
  edit:
    - {files: '*.json', replace: '("binary_version": ?")1\.8\.1', with: '${1}1.9.0'}
  exit: [0]
  says: [Restate 1.9.0 is newer]
- run: whatif --without N1 later-release/1.8.1.tar.gz
  edit:
    - {files: '*.json', replace: '("binary_version": ?")1\.8\.1', with: '${1}1.9.0'}
  exit: [0]
  says: [Restate 1.9.0 is newer]
- run: whatif --survey later-release/1.8.1.tar.gz
  edit:
    - {files: '*.json', replace: '("binary_version": ?")1\.8\.1', with: '${1}1.9.0'}
  exit: [0]
  says: [Restate 1.9.0 is newer]
- run: removable N1 later-release/1.8.1.tar.gz
  edit:
    - {files: '*.json', replace: '("binary_version": ?")1\.8\.1', with: '${1}1.9.0'}
  exit: [1]
  says: [Restate 1.9.0 is newer]
- run: upgrade --to 1.9.1 later-release/1.8.1.tar.gz
  edit:
    - {files: '*.json', replace: '("binary_version": ?")1\.8\.1', with: '${1}1.9.0'}
  exit: [3]
  says: [Restate 1.9.0 is newer]
- run: diff later-release/1.8.1.tar.gz later-release/1.8.1.tar.gz
  edit:
    - {files: '*.json', replace: '("binary_version": ?")1\.8\.1', with: '${1}1.9.0'}
  exit: [0, 1]
  says: [Restate 1.9.0 is newer]
- run: timeline later-release/1.8.1.tar.gz
  edit:
    - {files: '*.json', replace: '("binary_version": ?")1\.8\.1', with: '${1}1.9.0'}
  exit: [0, 3]
  says: [Restate 1.9.0 is newer]
- run: redact later-release/1.8.1.tar.gz
  edit:
    - {files: '*.json', replace: '("binary_version": ?")1\.8\.1', with: '${1}1.9.0'}
  exit: [0]
  says: [Restate 1.9.0 is newer]

# Each location has a third level. That is corrupt in 1.8.1, and proves nothing about 1.9.
- run: check later-release/prod
  exit: [3]
  json:
    captures.0.outcome.cause: not-understood
    captures.0.findings: []
    'captures.0.unchecked.#(rule=="nodeset-removed-node")': null
- run: check later-release/prod
  edit:
    - {files: '*.json', replace: '1\.9\.0', with: 1.8.1}
  exit: [3]
  json:
    captures.0.findings.0.rule: metadata-corrupt

# The nodesets are checked all the same.
- run: check later-release/prod
  edit:
    - {files: 'bifrost*', replace: '(nodeset\\":\[)', with: '${1}9,'}
  exit: [1]
  json:
    captures.0.findings.0.rule: nodeset-unknown-node

# The mistyped setting may be a new one.
- run: check --require-complete --rule setting-ignored later-release/compose.yaml
  exit: [3]
  json:
    captures.0.unchecked.0.rule: setting-ignored

# A hotfix comes after its release, and has its faults.
- run: upgrade --to 1.8.1-hotfix.3 later-release/1.8.1.tar.gz
  exit: [0]
- run: upgrade --rollback-to 1.8.1 later-release/1.8.1.tar.gz
  edit:
    - {files: '*.json', replace: '("binary_version": ?")1\.8\.1', with: '${1}1.8.1-hotfix.3'}
  exit: [0, 3]
- run: check --all later-release/1.8.1.tar.gz
  edit:
    - {files: '*.json', replace: '("binary_version": ?")1\.8\.1', with: '${1}1.8.1-hotfix.3'}
  exit: [0]
  json:
    captures.0.newer_release: null
  says: ['5587']

# N1 is a canary on 1.8.1, and N4 has crashed. When N2 and N3 were upgraded in this state, three
# more partitions migrated irreversibly.
- run: check crash-beside-canary.tar.gz
  exit: [0]
  says: [version-skew, 'upgrade --to 1\.8\.1 NEW-CAPTURE', 'upgrade --rollback-to 1\.7\.12 NEW-CAPTURE']
  never: ['Upgrade N\d']
  json:
    'captures.0.plan.#(stage=="later")': null
- run: upgrade --rollback-to 1.7.12 crash-beside-canary.tar.gz
  exit: [1]
  says: [NO-GO, not edit state]
  never: ['Upgrade N\d']
- run: upgrade --to 1.8 crash-beside-canary.tar.gz
  exit: [1]
  says: [NO-GO, not edit state]
# upgrade cannot judge a release that it does not know, so the step stays.
- run: check --steps crash-beside-canary.tar.gz
  edit:
    - {files: '*.json', replace: '1\.8\.1', with: 1.99.1}
    - {files: '*.json', replace: '1\.7\.12', with: 1.98.1}
  exit: [0, 3]
  says: ['Upgrade N2 and N3 to 1\.99\.1']

# N1, the first of four nodes, has just started with 1.8.1. After the wait, each restart keeps the quorum.
- run: check first-node-just-upgraded.tar.gz
  exit: [0]
  says: [starting]
  never: [causes downtime, has no quorum]
- run: upgrade --to 1.8 first-node-just-upgraded.tar.gz
  exit: [1]
  says: [WAIT, not edit state]

# N3 was removed too early, and the rollout has stopped N4. Starting N4 and two trims repaired the cluster.
- run: check removed-node-during-rollout.tar.gz
  exit: [1]
  says: [Start N4]
  never: [Start N3]
- run: upgrade --to 1.8.1 --config rule-off.yaml removed-node-during-rollout.tar.gz
  exit: [1]
  says: [Start N4, not edit state, 'upgrade --to 1\.8\.1 --config.*rule-off.* NEW-CAPTURE']
  never: [Start N3, check NEW-CAPTURE]
- run: upgrade --to 1.8.1 --all removed-node-during-rollout.tar.gz
  exit: [1]
  says: [Start N4, 'upgrade --to 1\.8\.1 NEW-CAPTURE', 'upgrade --rollback-to 1\.7\.12 NEW-CAPTURE']
  never: [Start N3]
- run: upgrade --to 1.8 removed-node-during-rollout.tar.gz
  exit: [1]
  says: ['1\. Start N4', check --steps]
  never: ['(?m)^\s+3\. ']

# N1 and N2 run 1.8.1, and N3 runs 1.7.12. N2 was killed 3 s after each start, as by a memory limit.
# It then started on 1.7.12, the rollback was completed, and none of 1,127 writes was lost.
- run: upgrade --rollback-to 1.7.12 node-dies-on-the-new-release/capture.tar.gz
  exit: [0, 1]
  says: ['(?i)\bstart\b[^.]{0,80}1\.7\.12', 'experimental-enable-vqueues', '(?i)not\s+edit\s+state', '(?i)empty\s+data']
- run: upgrade --to 1.8.1 node-dies-on-the-new-release/capture.tar.gz
  exit: [1]
  never: ['(?i)\bstart\b[^.]{0,80}1\.7\.12']
- run: upgrade --rollback-to 1.6.2 node-dies-on-the-new-release/capture.tar.gz
  exit: [1]
  never: ['(?i)\bstart\s[^.]{0,40}1\.6\.2']
- run: upgrade --rollback-to 1.7.12 --uses schema-in-bilrost node-dies-on-the-new-release/capture.tar.gz
  exit: [1]
  never: ['(?i)\bstart\s+(Restate|(it|N\d)\s+(with|on)(\s+Restate)?)\s+1\.7\.12']
- run: upgrade --rollback-to 1.7.12 node-dies-on-the-new-release/capture.tar.gz
  exit: [1]
  says: ['start it with Restate 1.7.12', 'cannot show with which options N2 ran']

# The same capture, with an unknown member in each nodeset: more than the stopped node speaks against the rollback.
- run: upgrade --all --rollback-to 1.7.12 node-dies-on-the-new-release/capture.tar.gz
  edit: [{files: bifrost_config.json, replace: '(nodeset\\":\[)', with: '${1}9,'}]
  exit: [1]
  never: ['start it with Restate 1.7.12']

# prod is an export of Restate 1.7.12. candidate is the same export, with the release edited by hand to 1.8.0-rc.1.
- run: upgrade --to 1.8.0-rc.1 release-candidate/prod
  exit: [3]
  never: ['(?m)^GO']
- run: upgrade --assume-healthy --to 1.8.0 --uses no-delayed-calls release-candidate/prod
  exit: [0]
  says: ['[Dd]o not edit']
- run: upgrade --to 1.8.0 release-candidate/candidate
  exit: [0, 3]
  never: ['(?m)^DONE']
- run: upgrade --rollback-to 1.7.14 release-candidate/candidate
  exit: [3]
  says: ['Do not edit state']

# The worker N4 was stopped on 1.6.2, and the others were upgraded to 1.8.1. It worked with neither release.
- run: check forgotten-worker.tar.gz
  exit: [0]
  json:
    'captures.0.plan.#(stage=="repair")#|#.action': [remove-outdated-node]
- run: removable N4 forgotten-worker.tar.gz
  exit: [0]
# On the release of the others, it may be started or removed.
- run: check forgotten-worker.tar.gz
  edit: [{files: '*.json', replace: '1\.6\.2', with: '1.8.1'}]
  exit: [0]
  json:
    'captures.0.plan.#(stage=="repair")#|#.action': [start-nodes]
    captures.0.plan.0.warning: null
  says: ['Nothing depends on N4']

# N4 was removed too early. An upgrade may follow only if a new capture shows that the repair has
# worked.
- run: upgrade --to 1.8 absent-member-before-upgrade.tar.gz
  exit: [1]
  json:
    'plan.#(do%"*rerun restate-lint upgrade*").action': capture-again

# N1 had just been upgraded from 1.7.12 to 1.8.1, and partition 0 was migrating 277,000 invocations.
# The outage ended without any intervention after 40 s.
- run: check slow-migration.tar.gz
  exit: [1]
  json:
    captures.0.health.service: outage
    'captures.0.plan.#(stage=="repair")#|#.action': [await-migration, check-again]
  says: [VQueues Migration Progress]
- run: upgrade --to 1.8.1 slow-migration.tar.gz
  exit: [1]
  says: [Wait for the migration]
- run: whatif --without N1 slow-migration.tar.gz
  exit: [1]
- run: redact slow-migration.tar.gz
  exit: [0]

# Without the reads, the outage is not observed, but the step is the same.
- run: check slow-migration.tar.gz
  edit: [{files: ingress-reads.json, replace: timed-out, with: not-connected}]
  exit: [3]
  json: {captures.0.plan.0.action: await-migration}

# The same status without a pending migration is a stall.
- run: check slow-migration.tar.gz
  edit: [{files: sql-partition_state.json, replace: journal_v2, with: vqueues}]
  exit: [1]
  json: {captures.0.plan.0.action: restart-nodes}

# The only node was stopped during the capture. Naming its release could not lead to an answer.
- run: upgrade --to 1.8 only-node-is-stopped.tar.gz
  exit: [3]
  says: [no node sent its metadata, 'Do not run `restatectl provision`']
  never: [--from]

# A service on 1.7.12 sends delayed calls. On an overloaded machine, 5 of 6 such upgrades to 1.8.1 ended
# with replicas that panicked at every start.
- run: upgrade --to 1.8.1 service-sends-delayed-calls.tar.gz
  exit: [3]
  json:
    'findings.#(class=="unknown")#.gate': [delayed-calls-crash]
    'findings.#(class=="unknown")#.rule': [upgrade-blocked]
    restart_loop: null
  says:
    - '\AUNKNOWN: .{0,70}\nA delayed call'
    - 'max\(scheduled_at\)'
    - 'suspend\s+all\s+periodic\s+tasks'
    - 'ask again: restate-lint upgrade --to 1.8.1 --uses no-delayed-calls \S*service-sends'
    - '(?s)\nSteps, for after a GO\n.*Restart N1'
- run: upgrade --to 1.8.1 --uses none service-sends-delayed-calls.tar.gz
  exit: [3]
- run: upgrade --to 1.8.1 --uses no-delayed-calls service-sends-delayed-calls.tar.gz
  exit: [0]
  says: ['migration is complete:\s+Do not send delayed calls', '\nSteps\n']
- run: upgrade --to 1.8.1 --uses no-delayed-calls --all service-sends-delayed-calls.tar.gz
  exit: [0]
  says: ['(?s)in two\s+stages.*Do not send delayed calls\s+during either stage']
- run: upgrade --to 1.7.14 service-sends-delayed-calls.tar.gz
  exit: [0]
  never: [delayed]

# Edited: all logs have passed 2^32 records, so the trim that ends the finding about N4 would panic.
- run: check ../../../../snapshots/examples/removed-node/after
  edit: &longLogs [{files: bifrost_config.json, replace: '(?m)^( {12})(\d+),$', with: '${1}5000000000${2},'}]
  exit: [1]
  says: [nodeset-removed-node, 'cannot be trimmed before all nodes run Restate 1\.8\.1', 'durability-mode = "none"']
  never: [--trim-log]
- run: removable N4 ../../../../snapshots/examples/removed-node/before
  edit: *longLogs
  exit: [1]
  says: [Upgrade first]
  never: [--trim-log]
- run: upgrade --to 1.8.1 --all ../../../../snapshots/examples/removed-node/after
  edit: *longLogs
  exit: [1]
  says: [no safe way to that release is known, old disk, Restate's developers]
  never: [--trim-log]
