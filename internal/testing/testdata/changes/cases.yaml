# Written by hand. Log 0 ends with segment 0, and log 1 begins with segment 1, out of which the removed N4
# was edited. That copies no records, so the error is not resolved.
- run: diff edit-in-the-next-log.txtar/before edit-in-the-next-log.txtar/after
  exit: [0, 1]
  says: [N4, '(?i)edit']
  never: ['(?m)^Resolved']

# The capture a is from the time of a backup, b from after one restart, and c from after a restore
# of all disks and one more restart. 211 of 520 acknowledged writes were lost. Both versions are
# higher in c than in b.
- run: diff restored-from-backup.tar.zst/b restored-from-backup.tar.zst/c
  exit: [1]
  json:
    'events.#(fact=="history").entities.#': 3
  says: ['as after a restore', 'writes may be lost']
  never: ['routine']

# The restore is one incident and one event.
- run: timeline restored-from-backup.tar.zst/a restored-from-backup.tar.zst/b restored-from-backup.tar.zst/c
  exit: [0]
  json:
    'incidents.#.impact': [older-metadata]
  says: ['LOGS REWOUND: the cluster went back', 'logs 1-3 were rewound', 'writes may be lost']
  never: ['rewound: segments']

# A restart alone rewinds nothing.
- run: diff restored-from-backup.tar.zst/a restored-from-backup.tar.zst/b
  exit: [0]

# Edited by hand: log 0 had the segments 0, 8 and 9. It has lost segment 8 in after, and segment 0 in trimmed.
- run: diff deleted-middle-segment.tar.zst/before/prod deleted-middle-segment.tar.zst/after/prod
  exit: [1]
  says: [deleted from the middle of log 0]
  never: [as after a restore]
- run: diff deleted-middle-segment.tar.zst/before/prod deleted-middle-segment.tar.zst/trimmed/prod
  exit: [0]

# The newest segment of one log was deleted by hand, and the version was raised.
- run: diff deleted-segment.tar.zst/a/prod deleted-segment.tar.zst/b/prod
  exit: [1]
  json:
    'events.#(fact=="history").entities.#': 1
