# a: at a backup. b: after one restart. c: after a restore of all disks, and one more restart. 211 of
# 520 acknowledged writes were lost. Both versions are higher in c than in b.
- run: diff restore.tar.zst/b restore.tar.zst/c
  exit: [1]
  json:
    'events.#(fact=="history").entities.#': 3
  says: ['as after a restore', 'writes may be lost']
  never: ['routine']

# The restore is one incident and one event.
- run: timeline restore.tar.zst/a restore.tar.zst/b restore.tar.zst/c
  exit: [0]
  json:
    'incidents.#.impact': [older-metadata]
  says: ['OLDER METADATA: the cluster went back', 'logs 1-3 were rewound', 'writes may be lost']
  never: ['rewound: segments']

# A restart alone rewinds nothing.
- run: diff restore.tar.zst/a restore.tar.zst/b
  exit: [0]

# The newest segment of one log was deleted by hand, and the version was raised.
- run: diff deleted-segment.tar.zst/a/prod deleted-segment.tar.zst/b/prod
  exit: [1]
  json:
    'events.#(fact=="history").entities.#': 1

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
