# The export in shop was written by hand, with "replication": 2 in place of {"node": 2}. A nodeset also references the
# unknown node N7. TestText_ReportOnMistakeFitsTerminal measures such reports on a terminal.
- run: check shop
  exit: [3]
  says: ['shop/bifrost_config\.json:5:118', '\{"node":\s?2\}', 'N7', '(?i)do not start', 'metadata get -k bifrost_config']
  never: ['--trim-log', '(?s)5:118.*5:118']
- run: check --steps shop
  exit: [3]
  says: ['metadata get -k bifrost_config', 'SELECT \* FROM logs']

# One run reports three mistakes in one string of parameters.
- run: check ../../../../snapshots/examples/minimal
  edit:
    - {files: bifrost_config.json, replace: 'N1:1(.*)\{\\"node\\":2\}(.*)\[1,2,3\]', with: 'N1${1}2${2}[\"N1\",\"N3\"]'}
  exit: [3]
  says: ['json:3:37: in a segment of log 0, "sequencer"', 'json:3:60: in a segment of log 0, "replication"',
    'json:3:74: in a segment of log 0, "nodeset"', 'N3 was removed']

# A misspelled state is stated once, with the known states. It may also come from a newer release.
- run: check ../../../../snapshots/examples/minimal
  edit: [{files: nodes_config.json, replace: '(?s)read-write(.*read-write)', with: 'readwrite$1'}]
  exit: [1]
  says: ['nodes_config\.json:5:44: the storage state of N1 is "readwrite", expected one of provisioning, read-write',
    'newer Restate release', 'newer restate-lint', 'metadata get -k nodes_config', 'do not start, stop or restart any node']
  never: ['(?s)is "readwrite".*is "readwrite"', 'is damaged']
  json:
    'captures.0.findings.#(rule=="metadata-corrupt").severity': warning

# The position does not depend on the rule that reports unknown values.
- run: check --rule nodeset-* ../../../../snapshots/examples/minimal
  edit: [{files: nodes_config.json, replace: '"http-ingress", "log-server"', with: '"http-ingress", "logserver"'}]
  exit: [1]
  says: ['nodes_config\.json:7:61: the role of N2 is "logserver"']

# A missing quote is no truncation, although the rest of the file then reads like strings.
- run: check ../../../../snapshots/examples/minimal
  edit: [{files: nodes_config.json, replace: '"name": "n1"', with: '"name": "n1'}]
  exit: [3]
  says: ['nodes_config\.json:3:31: not valid JSON', 'Correct the file']
  never: ['truncated']

# An additional role changes nothing that the check depends on, but this release cannot decode it.
- run: check ../../../../snapshots/examples/removed-node/before
  edit:
    - files: nodes_config.json
      replace: '(?s)"roles": \[.*?\]'
      with: '"roles": ["admin", "worker", "log-server", "metadata-server", "http-ingress", "archiver"]'
  exit: [3]
  says: ['role of N\d is "archiver"', 'Correct the file']

# The verdict names a file once, even if it has both kinds of mistake.
- run: check ../../../../snapshots/examples/minimal
  edit:
    - {files: nodes_config.json, replace: '"name": "n1"', with: '"name": "n1", "name": "n1"'}
    - {files: nodes_config.json, replace: '"http-ingress", "log-server"', with: '"http-ingress", "logserver"'}
  exit: [3]
  says: ['nodes_config\.json is damaged, and has an unknown value']

# Restate 1.8.1 ignored a document with any of these values, although no rule needs them.
- run: check ../../../../snapshots/examples/healthy.tar.gz
  exit: [0]
- run: check ../../../../snapshots/examples/healthy.tar.gz
  edit: [{files: nodes_config.json, replace: '("cluster_fingerprint":\s*)\d+', with: '${1}0'}]
  exit: [1, 3]
  says: ['cluster fingerprint is 0']
- run: check ../../../../snapshots/examples/healthy.tar.gz
  edit: [{files: nodes_config.json, replace: '("modified_at":\s*)\d+', with: '${1}0'}]
  exit: [1, 3]
  says: ['modification time is 0']
- run: check ../../../../snapshots/examples/healthy.tar.gz
  edit: [{files: nodes_config.json, replace: 'http://', with: 'http:// '}]
  exit: [1, 3]
  says: ['address of N\d is']
- run: check ../../../../snapshots/examples/healthy.tar.gz
  edit: [{files: nodes_config.json, replace: 'controlled-idempotent-sharding', with: 'sharding'}]
  exit: [1, 3]
  says: ['feature is "sharding"']
- run: check ../../../../snapshots/examples/healthy.tar.gz
  edit: [{files: nodes_config.json, replace: '"admin",', with: '"admin","operator",'}]
  exit: [1, 3]
  says: ['"operator"']
- run: check ../../../../snapshots/examples/healthy.tar.gz
  edit: [{files: bifrost_config.json, replace: '("modified_at":\s*)null', with: '${1}"today"'}]
  exit: [1, 3]
  says: ['modification time is "today"']
- run: check ../../../../snapshots/examples/healthy.tar.gz
  edit: [{files: bifrost_config.json, replace: '("created_at":\s*)null', with: '${1}-1'}]
  exit: [1, 3]
  says: ['creation time of a segment']
- run: check ../../../../snapshots/examples/healthy.tar.gz
  edit: [{files: partition_table.json, replace: '("cf_name":\s*)null', with: '${1}7'}]
  exit: [1, 3]
  says: ['column family of partition']
- run: check ../../../../snapshots/examples/healthy.tar.gz
  edit: [{files: partition_table.json, replace: '"partitions":', with: '"partitions": 4, "old":'}]
  exit: [1, 3]
  says: ['list of partitions is 4']

# Restate creates nodesets of at most 128 members. The absent ones beyond that are reported too.
- run: check ../../../../snapshots/examples/minimal
  edit:
    - files: bifrost_config.json
      replace: '\[1,2,3\]'
      with: '[1,2,4,5,6,7,8,9,10,11,12,13,14,15,16,17,18,19,20,21,22,23,24,25,26,27,28,29,30,31,32,33,34,35,36,37,38,39,40,41,42,43,44,45,46,47,48,49,50,51,52,53,54,55,56,57,58,59,60,61,62,63,64,65,66,67,68,69,70,71,72,73,74,75,76,77,78,79,80,81,82,83,84,85,86,87,88,89,90,91,92,93,94,95,96,97,98,99,100,101,102,103,104,105,106,107,108,109,110,111,112,113,114,115,116,117,118,119,120,121,122,123,124,125,126,127,128,129,130,3]'
  exit: [1]
  json:
    'captures.0.findings.#(fingerprint=="nodeset-removed-node@node/N3").severity': error
    'captures.0.findings.#(fingerprint=="nodeset-unknown-node@node/N130").severity': error
