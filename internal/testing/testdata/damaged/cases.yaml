# bad-index and replication-unsatisfiable were captured after a patch of the metadata store, and
# edited-nodes.tar.zst was edited by hand. The cases damage the other exports in this folder, or
# those of other folders. TestDamagedExport_KeepsTheMemberAndGetsNoStep tries each kind of damage on
# two more.

# A mistyped name takes nothing from the verdict or the prohibitions, and is no conflict of names.
- run: check outage
  edit: [{files: nodes_config.json, replace: '"name":"n1"', with: '"name":7'}]
  exit: [3]
  says: ['\nOUTAGE, DATA AT RISK', 'any old disk of N2']
  json:
    captures.0.health.service: outage
    'captures.0.findings.#(rule=="node-name-conflict")#|#': 0
    'captures.0.plan.#.action': [capture-nodesets, recapture, no-known-repair]
- run: check unsafe-start
  edit: [{files: nodes_config.json, replace: '"name":"n1"', with: '"name":7'}]
  exit: [3]
  says: ['\nDATA AT RISK', 'Do not start or restart any node', 'not even automatically']
- run: check lost-log-store
  edit: [{files: nodes_config.json, replace: '"name":"restate-2"', with: '"name":7'}]
  exit: [3]
  says: ['N3 lost its log data', 'keep it stopped']
  json:
    'captures.0.plan.#(stage=="repair")#.action': [capture-nodesets]

# A mistyped value in the log metadata withholds the repair. The prohibitions stay.
- run: check lost-log-store
  edit: [{files: bifrost_config.json, replace: '"version":\d+', with: '"version":"x"'}]
  exit: [3]
  says: ['keep it stopped', 'any old disk of N3', 'Do not remove any log server']
  json:
    'captures.0.plan.#(stage=="repair")#.action': [capture-nodesets]
- run: check ../../../../snapshots/examples/removed-node/after
  edit: [{files: bifrost_config.json, replace: '"version": \d+', with: '"version": "x"'}]
  exit: [3]
  says: ['do not start(, stop or restart| or stop) any node', 'any old disk of N4', 'do not start N4 with an empty disk']

# The verdict outlasts a missing state, which was not what stopped the cluster.
- run: check outage
  edit: [{files: nodes_config.json, replace: '"worker_state":"active"', with: ''}]
  exit: [3]
  json:
    captures.0.health.service: outage
    'captures.0.findings.#.rule': [log-server-data-loss, partition-not-working]

# Two mistakes: the member is still found, and the report names the file and the expected form.
- run: check ../../../../snapshots/examples/removed-node/after
  edit:
    - {files: nodes_config.json, replace: '"name": "n3",', with: ''}
    - {files: bifrost_config.json, replace: '"version": \d+,', with: ''}
  exit: [3]
  says: ['nodes_config.json:\d+:\d+: "name" is missing: the name of N3 must be a string',
    '(?s)bifrost_config.json:1:1: "version" is missing.*\nFindings']
  never: ['shows no outage']
  json:
    'captures.0.findings.#.fingerprint': [nodeset-removed-node@node/N4]
    'captures.0.plan.#.action': [capture-nodesets]
- run: describe --loglet 0_0 ../../../../snapshots/examples/removed-node/after
  edit: [{files: nodes_config.json, replace: '"name": "n3",', with: ''}]
  exit: [3]
  says: ['N4 \(removed\)', 'N3 unreadable read-write', 'Warning: \S*nodes_config.json:\d+:\d+: "name" is missing']

# The log metadata is cut off, so any segment may need the node that lost its data.
- run: check ../seals/data-loss-log-metadata-cut-off.tar.gz
  exit: [3]
  says: ['any old disk of N3', 'Do not remove any log server', 'N3 to provisioning, or start it with an empty disk']

# A value of a later release is not understood. It is not corrupt, and gets no step either.
- run: check ../../../../snapshots/examples/removed-node/after
  edit:
    - {files: nodes_config.json, replace: '"1\.7\.12"', with: '"99.0.0"'}
    - {files: nodes_config.json, replace: '"name": "n3"', with: '"name": {"short": "n3"}'}
  exit: [1]
  says: ['not understood']
  json:
    'captures.0.findings.#.rule': [nodeset-removed-node]
    'captures.0.plan.#.action': [capture-nodesets]

# A null is no default. As the default, it would let a disabled member pass.
- run: check ../../../../snapshots/examples/removed-node/before
  edit: [{files: nodes_config.json, replace: '"storage_state": "read-write"', with: '"storage_state": null'}]
  exit: [3]
  says: ['the storage state of N\d is null, expected a string']
  json:
    'captures.0.findings.#(rule!="metadata-corrupt")#|#': 0

# The log metadata ends before its first absent member, so nothing seems to be wrong with the cluster.
- run: removable N1 ../../../../snapshots/examples/removed-node/after
  edit: [{files: bifrost_config.json, replace: '(?s)"params".*', with: ''}]
  exit: [3]
  says: ['The steps that change the cluster are left out']
  never: ['restatectl (nodes|metadata-server|snapshots|logs) ']

# The file ends before it shows what it is.
- run: check lost-log-store
  edit: [{files: nodes_config.json, replace: '(?s).+', with: '{"nodes": ['}]
  exit: [3]
  says: ['nodes_config.json:1:11: truncated']
  never: ['(?i)restart', 'metadata-corrupt', 'is nothing']

# N3 and N5 were killed. The loglet view must not count on them.
- run: describe --loglet 0_5 ../exports/faults-1.8.1/9-n3-n5-dead
  exit: [0]
  says: ['n3 read-write dead', 'While N3 and N5 are down', 'a trim can fail']
  never: ['they are enough', 'Each record can be read']
  json:
    'loglet.nodeset.#(liveness=="dead")#.node': [N3, N5]

# The segment lies below the trim point, so nobody needs the copies of its removed member.
- run: describe --loglet 0_12 ../gates/trimmed-once.tar.gz
  exit: [0]
  says: ['segment 12, trimmed', 'still lists N4 \(removed\), but the segment is trimmed']
  never: ['cannot read the copies']
  json:
    loglet.uses.0.trimmed: true

# The snapshots are newer than the logs. Their repair is withheld, but what it forbids is not. An interval would
# start the trims that no step may make.
- run: check ../repositories/snapshots-newer-than-logs.tar.gz
  edit: [{files: nodes_config.json, replace: '"name": ?"', with: '"nom": "'}]
  exit: [3]
  says: ['Do not restart single workers, and do not add one', 'Do not delete a partition store',
    'Keep all disks and snapshots', 'Do not set an interval']
  never: ['Set worker\.snapshots\.snapshot-interval', 'restatectl snapshots create']

# The first two segments of each log have changed places, as after a bad merge. No selection of rules passes that.
- run: check --rule nodeset-* ../../../../snapshots/examples/removed-node/before
  edit: &swap [{files: bifrost_config.json, replace: '(?s)("chain": \[)(.*?\}\s*\]),(.*?\}\s*\])', with: '$1$3,$2'}]
  exit: [3]
  says: ['its index \d+ is below the previous index']
- run: check --rule nodeset-* ../../../../snapshots/examples/removed-node/after
  edit: *swap
  exit: [3]
  json:
    'captures.0.findings.#.rule': [nodeset-removed-node]
    'captures.0.plan.#.action': [capture-nodesets]

# A later release may have renamed the state. It may mean that the members have no copies.
- run: describe --loglet 2_0 ../../../../snapshots/examples/removed-node/before
  edit: &renamed [{files: nodes_config.json, replace: '"(read-write|disabled)"', with: '"retired"'}]
  exit: [3]
  says: ['The quorums are unknown', '"retired", expected one of']
  json:
    loglet.quorums: null
- run: check ../../../../snapshots/examples/removed-node/before
  edit: *renamed
  exit: [3]
  never: ['is corrupt', 'is damaged', 'Do not restart']

# A value was replaced before the export was shared. The store has it only if a new export does.
- run: check ../../../../snapshots/examples/removed-node/before
  edit: [{files: nodes_config.json, replace: 'fingerprint": \d+', with: 'fingerprint": "REDACTED"'}]
  exit: [3]
  says: ['(?s)is damaged\.\s+\S*nodes_config.json:3:26: .*get -k nodes_config.*If the new export.*Do not restart any node']
  never: ['(?s)REDACTED.*REDACTED', 'The metadata is corrupt', 'No repair is known', 'at least \d', '(?i)could not be read']
  json:
    'captures.0.findings.#(severity=="error")#.rule': [metadata-corrupt]
    'captures.0.gaps.#(damaged==true)#.kind': [nodes_config]

# The parameters were decoded to read them.
- run: check ../../../../snapshots/examples/removed-node/before
  edit:
    - {files: bifrost_config.json, replace: '"params": "(.*)"', with: '"params": $1'}
    - {files: bifrost_config.json, replace: '\\"', with: '"'}
  exit: [3]
  says: ['bifrost_config.json:\d+:\d+: ', '"params" is an object', 'help check', 'get -k bifrost_config', 'FROM logs',
    'Do not restart any node']
  never: ['(?s)must be a string.*must be a string', 'repair the metadata store']

# Parameters that are not JSON may have the format of a later release.
- run: check ../../../../snapshots/examples/removed-node/before
  edit: [{files: bifrost_config.json, replace: '"params": "', with: '"params": "v2:'}]
  exit: [3]
  says: ['bifrost_config.json:\d+:\d+: in a segment of log \d, "params" is', 'get -k bifrost_config',
    'Do not restart any node']
  never: ['corrupt', '(is|are) damaged']

# A missing key says nothing about the store.
- run: check ../../../../snapshots/examples/removed-node/before
  edit: [{files: bifrost_config.json, replace: '"version": \d+,', with: ''}]
  exit: [3]
  says: ['(?s)is damaged\.\s+\S*bifrost_config.json:1:1: .*help check.*get -k bifrost_config']
  never: ['corrupt', 'restart', '(?i)could not be read']

# Each row has its nodeset, in a chain that is out of order or cut off. An unread open segment may name N4.
- run: check ../../../../snapshots/examples/removed-node/after
  edit: *swap
  exit: [3]
  says: ['loglet 0_0', 'do not start, stop or restart any node']
  never: ['(?m)log \d+, segment \d+\s*$']
  json:
    'captures.0.findings.#.rule': [metadata-corrupt, nodeset-removed-node]
    'captures.0.plan.#(stage=="repair")#.action': [capture-nodesets]
- run: check ../../../../snapshots/examples/removed-node/after
  edit: [{files: bifrost_config.json, replace: '(?s)("index": 9).*', with: '$1'}]
  exit: [3]
  says: ['bifrost_config.json:\d+:\d+: truncated', 'at least \d logs', 'loglet 0_8', 'get -k bifrost_config', '(?i)do not [^.]{0,30}stop']
  never: ['(?m)log \d+, segment \d+\s*$', 'corrupt']
  json:
    'captures.0.plan.#.action': [capture-nodesets]
- run: check ../../../../snapshots/examples/removed-node/after
  edit: [{files: nodes_config.json, replace: '(?s)("Tombstone"\s*\]).*', with: '$1'}]
  exit: [3]
  says: ['nodeset-removed-node', 'get -k nodes_config', '(?i)do not [^.]{0,30}stop']

# The steps that prevent further damage stay, whichever document is damaged.
- run: check unsafe-start
  edit: [{files: bifrost_config.json, replace: '"version": ?\d+', with: '"version": "x"'}]
  exit: [3]
  says: ['(?s)Do not start or restart any node.*\nFindings', 'not even automatically']

# jq 1.6 rounded a number. A new export does not depend on the plan, so the report stays short.
- run: check ../../../../snapshots/examples/removed-node/after
  edit: [{files: nodes_config.json, replace: '2736039932472987820', with: '2736039932472987600'},
    {files: nodes_config.json, replace: '647613930453073921', with: '647613930453073900'}]
  exit: [1]
  says: ['capture-damaged', 'nodeset-removed-node']
  omits: ['--trim-log']

# The capture script wrote these files, so the stored metadata is corrupt.
- run: check bad-index
  exit: [3]
  says: ['segment 0 is corrupt', 'repair the metadata store']
  never: ['Could not be read', 'new export']

# Without the roles, the export does not show where the metadata is stored.
- run: check ../../../../snapshots/examples/minimal
  edit: [{files: nodes_config.json, replace: '"roles"', with: '"role"'}]
  exit: [3]
  json: {captures.0.health.metadata.state: unknown}
  says: ['"roles" is missing', 'N3 \(removed\)', 'do not start, stop or restart any node', 'Do not run `restatectl provision`']
  never: ['no quorum', 'unresponsive']

# An omitted state means member, as up to Restate 1.4. That does not depend on the location.
- run: check ../../../../snapshots/examples/minimal
  edit: [{files: nodes_config.json, replace: '"roles": \["admin"', with: '"location": 7, "roles": ["metadata-server", "admin"'}]
  exit: [3]
  json: {captures.0.health.metadata.state: unknown}
  never: ['OUTAGE']

# Without the roles, an omitted storage state does not mean provisioning.
- run: check ../../../../snapshots/examples/minimal
  edit: [{files: nodes_config.json, replace: '"(roles|log_server_config)"', with: '"x-$1"'}]
  exit: [3]
  says: ['nodeset-removed-node']
  never: ['provisioning', 'log-server-data-loss']

# The metadata servers list their members, so the quorum does not depend on the states.
- run: check ../restarts/node-down/capture.tar.gz
  edit: [{files: nodes_config.json, replace: '"member"', with: '7'}]
  exit: [3]
  json: {captures.0.health.metadata.state: no-redundancy}

# No log server is left for the open segment, whatever the roles are.
- run: check ../../../../snapshots/examples/minimal
  edit: [{files: nodes_config.json, replace: '"roles"', with: '"role"'},
    {files: bifrost_config.json, replace: '\[1,2\]', with: '[3,9]'}]
  exit: [3]
  says: ['OUTAGE']
  never: ['metadata-quorum']

# The mistake precedes the numbers that the same edit rounded.
- run: check ../../../../snapshots/examples/removed-node/before
  edit: [{files: nodes_config.json, replace: '\d{18,}', with: '647613930453073900'},
    {files: nodes_config.json, replace: '"roles"', with: '"role"'}]
  exit: [3]
  says: ['WARNING: nodes_config.json is damaged', 'rounded by a tool']

# The conflict opens a bracket twice, so the syntax error is at the end of the file.
- run: check ../../../../snapshots/examples/minimal
  edit: [{files: nodes_config.json, replace: '(.*"name": "n2".*\n)', with: "<<<<<<< HEAD\n${1}=======\n${1}>>>>>>> theirs\n"}]
  exit: [3]
  says: ['nodes_config.json:6:1: contains merge conflict markers']

# A node was renamed by hand, but not in name_lookup.
- run: check ../../../../snapshots/examples/removed-node/before
  edit: [{files: nodes_config.json, replace: '"name": "n5"', with: '"name": "n6"'}]
  exit: [1]
  says: ['maps to N5 in name_lookup', '(?s)same change in name_lookup.*developers']

# Written by hand. The last segment of log 1 is invalid JSON. Loglet 1_1 before it has the removed N4, and
# is sealed.
- run: check invalid-last-segment
  exit: [3]
  says: [N4, loglet 1_1]
  never: [open loglet 1_1]

# A node whose storage state cannot be read was not removed.
- run: removable N1 ../../../../snapshots/examples/removed-node/before
  edit: [{files: nodes_config.json, replace: '"read-write"', with: '5'}]
  exit: [3]
  json: {nodes.0.verdict: unknown}

# A role is misspelled. An unknown value may mean anything, so it proves no outage. A missing role does.
- run: check ../../../../snapshots/examples/minimal
  edit:
    - &intact {files: bifrost_config.json, replace: '1,2,3', with: '1,2'}
    - {files: nodes_config.json, replace: '"log-server"', with: '"log_server"'}
  exit: [3]
  says: ['log_server', 'nodes_config.json:4:64: ']
  never: [OUTAGE]
  json:
    'captures.0.findings.#(severity=="error")#|#': 0
- run: check ../../../../snapshots/examples/minimal
  edit: [*intact, {files: nodes_config.json, replace: ', "log-server"', with: ''}]
  exit: [1]
  json:
    captures.0.health.service: outage

# Nor does a copy or a seal rely on the misspelled role.
- run: check ../../../../snapshots/examples/minimal
  edit:
    - {files: bifrost_config.json, replace: '\[1,2\]', with: '[1,2,3]'}
    - &renamed {files: nodes_config.json, replace: '"log-server"', with: '"log_server"'}
  exit: [1]
  says: ['Do not start or restart any node', 'seal or trim a log']
  never: [OUTAGE]
- run: check ../../../../snapshots/examples/minimal
  edit: [*intact, *renamed, {files: nodes_config.json, replace: '"read-write"', with: '"provisioning"'}]
  exit: [1]
  says: ['DATA AT RISK', 'any old disk of N1 and N2', 'Do not remove any log server']

# Nor does it turn a dedicated log server into a worker that lacks the snapshot repository.
- run: check ../stuck-trims/bucket-after-a-drop/capture.tar.gz
  edit: [*renamed]
  exit: [3]
  never: [trim-gap]

# An export shows that the cluster lacks redundancy. Its verdict omits that, so the outcome says it.
- run: check --require-fault-tolerance ../../../../snapshots/examples/minimal
  edit: [*intact]
  exit: [1]
  says: ['FAILED: .* Losing any node would cause an outage']

# Beside a removed member, one sentence forbids restarts until the export is intact, whichever file is damaged.
- run: check ../../../../snapshots/examples/minimal
  edit: [{files: nodes_config.json, replace: '\[1, 1\]', with: '[1, 0]'}]
  exit: [3]
  says: ['do not start, stop or restart any node', 'nodes_config.json:3:53: ']
  never: ['Meanwhile: Do not restart']
- run: check ../../../../snapshots/examples/minimal
  edit: [{files: bifrost_config.json, replace: 'N1:1', with: 'N1'}]
  exit: [3]
  says: ['do not start, stop or restart any node', 'bifrost_config.json:3:37: ']
  never: ['Meanwhile: Do not restart']
# Without an absent member there is no wider ban, so that on restarts stays.
- run: check ../../../../snapshots/examples/minimal
  edit: [{files: nodes_config.json, replace: '"Tombstone"', with: '"tombstone"'}]
  exit: [3]
  says: ['Meanwhile: Do not restart any node']

# A log server was deleted by hand from "nodes", but not from name_lookup. That is one fault.
- run: check edited-nodes.tar.zst/member
  exit: [1]
  says: ['1 ERROR', 'nodeset-unknown-node', 'do not start N2 with an empty disk', 'Likewise, do not start a node']
  never: ['node-name-conflict', '(?i)no repair']
  omits: ['Remediation']

# No nodeset explains the stray name.
- run: check edited-nodes.tar.zst/stray
  exit: [1]
  says: ['node-name-conflict']

# An edit left a comma.
- run: check edited-nodes.tar.zst/syntax
  exit: [3]
  says: ['nodes_config\.json:\d+', 'Correct the file']

# No edit brings back the end of a file.
- run: check edited-nodes.tar.zst/cut
  exit: [3]
  says: ['metadata get']
  never: ['Correct the file']
