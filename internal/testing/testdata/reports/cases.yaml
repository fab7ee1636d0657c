# The stored metadata is defective, so a restart does harm. Text and HTML both put the plan first.
- run: check defective-store.tar.gz
  exit: [1]
  says: ['(?s)Do not restart.*\nRemediation.*\nFindings']
- run: check --format html defective-store.tar.gz
  exit: [1]
  says: ['(?s)<h2>Remediation.*<h2>Findings']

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
  never: ['nothing found', 'trim-log']
- run: check --config suppress-n4.yaml --format prometheus ../exports/removed-node-1.7.12/4-tombstone/metadata
  exit: [0]
  says: ['_data.*"at-risk"} 0', '_data.*"safe"} 0', '_data.*"suppressed"} 1']
  never: ['level="error"} [1-9]']
# A rule that did not run suppresses nothing.
- run: check --config suppress-n4.yaml --rule version-skew --format prometheus ../exports/removed-node-1.7.12/4-tombstone/metadata
  exit: [0, 1]
  says: ['_data.*"at-risk"} 1']

# diff points to the plan, and its positions lead to the files.
- run: diff ../exports/healthy-3node-1.7.12 ../exports/removed-node-1.7.12/4-tombstone
  exit: [1]
  says: ['run restate-lint check', '4-tombstone/metadata/bifrost_config.json:\d+']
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
  says: ['\nNOT CHECKED']
