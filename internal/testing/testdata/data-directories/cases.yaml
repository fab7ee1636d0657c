# Restate 1.8.1: the intact data directory of a node with
# `log-server.rocksdb-enable-blob-separation`.
- run: check blob-files.tar.gz
  exit: [0]
  never: ['(?i)capture-damaged|whole store again|with an empty one', '(?i)could not be read']

# Restate 1.8.1: a stopped node with that option, without the directory `/data/wal`.
- run: check wal-dir-not-copied.tar.gz
  exit: [3]
  json:
    '@dig:gaps|0|#(source=="n1/log-store").cause': not-copied
    '@dig:gaps|0|#(damaged==true)#|#': 0
  says: ['"/data/wal"', 'rocksdb-wal-dir', '"n1/wal"']
  never: ['(?i)capture-damaged|whole store again|with an empty one']

# Restate 1.8.1: a killed node with `log-server.rocksdb-wal-dir`. Its last three requests are only
# in `wal`.
- run: check wal-dir-copied.tar.gz
  exit: [0]
  never: ['(?i)capture-damaged|whole store again|with an empty one', 'separate capture']
- run: check wal-dir-copied.tar.gz/...
  exit: [0]
  never: ['(?i)capture-damaged|whole store again|with an empty one', '2 captures']

# After `ldb repair`, a table refers to a blob file that is gone. `ldb scan` reported corruption.
- run: check blob-file-missing/n1.tar.gz
  exit: [3]
  says: ['\d+\.blob']

# After `ldb repair`, the old manifest lies in the folder lost. The node had all writes.
- run: check repaired-store-lost-folder/n1.tar.gz
  exit: [0]

# A record was appended to the Raft log of a killed node. Its second half is zeros, and Restate 1.8.1
# exited with "Corruption: checksum mismatch".
- run: check --all wal-tails/half-written.tar.gz
  exit: [1, 3]
  says: ['checksum of a record is wrong']
  never: ['(?i)normal after']

# The second half of that record is missing. Restate 1.8.1 started.
- run: check --all wal-tails/cut-off.tar.gz
  exit: [0, 3]
  says: ['ends with an incomplete record']
  never: ['(?i)checksum']

# Zeros follow the last record. Restate 1.8.1 started.
- run: check --all wal-tails/zeros.tar.gz
  exit: [0, 3]
  says: [orders, 'ends with an incomplete record']
  never: ['(?i)checksum']
