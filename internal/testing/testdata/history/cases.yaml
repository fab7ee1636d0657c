# Restate 1.7.12: N4 (restate-3) was removed at 03:04:16, and N5 joined under its name at 03:06:26.
- run: timeline later-change.tar.gz
  exit: [0]
  says: ['03:02:04 to 03:07:03 restate-3 \(N4\) removed']
  json:
    'metadata_changes.#(kind=="removed").window.earliest': '2026-12-30T03:02:04.000Z'
    'metadata_changes.#(kind=="removed").window.latest': '2026-12-30T03:07:03.000Z'

# Restate 1.7.12: N4 (restate-3) was disabled with --force at 03:03:46, while untrimmed segments
# named it, and removed at 03:04:16.
- run: timeline dangling-reference.tar.gz
  exit: [0]
  says: ['DATA AT RISK since 03:03:46', '03:04:16 restate-3 \(N4\) removed']
  never: ['new segment']
  json:
    'errors.#.fingerprint': [nodeset-removed-node@node/N4]
    'errors.0.ending': ongoing
    'errors.0.changes': ['restate-3 (N4) log server: read-only → disabled']

# The same, with the routine changes.
- run: timeline --all dangling-reference.tar.gz
  exit: [0]
  says: ['new segment']

# An unrelated service was away for seconds at 03:01:29. The logs end before N4 was disabled.
- run: timeline dangling-reference.tar.gz logs/dangling-reference.tar.gz
  exit: [0]
  says: ['UTC DATA AT RISK since 03:03:46', 'Server logs, 02:57:59 to 03:03:29', '03:01:29 service']
  never: ['outside the cluster']

# N4 is known only from the exports.
- run: timeline --node N4 dangling-reference.tar.gz
  exit: [0]
  says: ['removed from the cluster']

# See early-removal.tsv. The newest exports have no error.
- run: timeline --node restate-4 early-removal.tar.gz
  exit: [0]
  json:
    'metadata_changes.#.kind': [joined]
    'errors.#.ending': [trimmed]

# The error ended before the selected time.
- run: timeline --since 10s early-removal.tar.gz
  exit: [0]
  says: ['show no error at that time']

# No export is that old.
- run: timeline --until 2026-12-01 early-removal.tar.gz
  exit: [0]
  says: ['Unknown: the checked captures do not cover']

# Restate 1.7.12: N3 and N4 were removed. N2 alone then sealed 1_2, 2_1 and 3_2 as empty, which lost
# 31 acknowledged writes.
- run: timeline sealed-empty
  exit: [0]
  says: ['Records may be lost: 3 segments were sealed as empty']
  json:
    'errors.#(rule=="nodeset-removed-node")#.sealed_empty': [3, 3]
