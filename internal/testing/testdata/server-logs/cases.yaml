# Restate 1.8.1: a journal mismatch was logged with its value, in a line of 23 MB. The value's bytes
# are replaced by zeros.
- run: timeline --all long-line.log.gz
  exit: [0]
  says: ['09:31:29 n3 shut down', '09:35:32']

# Restate 1.8.1: n1 was killed, and started at 09:41:26. It logged nothing for 17 s while it opened
# its stores.
- run: timeline --all slow-start
  exit: [0]
  says: ['09:41:25 n1 crashed']
  never: ['exited|09:41:46']

# Restate 1.8.1, with three nodes, 24 partitions and two replicas: the logs were trimmed, and all nodes
# were killed at 13:14:00. They were started again without their partition stores and snapshots. Each
# replica then started and failed every 2 to 2.7 s, which exceeds the limit on messages. From 13:15 on,
# the fractions of the timestamps are replaced by a constant, so that the files are small.
- run: timeline retries/crash.tar.zst
  exit: [0]
  says: ['13:1(3:5\d|4:0\d)', '(?i)crash', 'trimmed', 'partitions 0-23', '13:23:4\d']
  never:
    - '(?i)(began|since|starting)[^\n]{0,12}13:(1[5-9]|2\d)'
    - '(?i)have been available|available again'
- run: timeline --format json --until 13:15 retries/crash.tar.zst
  exit: [0]
  says: ['"headline":\s*"[^"]*(?i:unavailable|outage)']
  never: ['(?i)logs do not cover']

# A capture of the same outage, with the last 60 kB of each server log. None contains a node name, and
# only together do they show the error of all partitions.
- run: check --steps retries/log-ends.tar.gz
  exit: [1]
  says: ['trim gap', 'Back up', 'keeps a replica of partitions 0-23 from starting']
  never: ['(?i)search the server logs for an error that keeps partition']
- run: check --all retries/log-ends.tar.gz
  exit: [1]
  says: ['A server log shows the cause']
  never: ['log of N0']

# Restate 1.8.1, with invented credentials that contain the word SEKRET. A GCS key in base64 was put
# where its path belongs, and the server logged it and exited.
- run: check --steps secrets/encoded.tar.gz
  exit: [1, 3]
  says: ['service account']
  never: ['[A-Za-z0-9+/]{40}']
- run: timeline secrets/encoded.tar.gz
  exit: [0]
  says: ['service account']
  never: ['[A-Za-z0-9+/]{40}']

# The same with a short key that was quoted twice.
- run: timeline secrets/quoted.log
  exit: [0]
  says: ['service account']
  never: ['SEKRET']

# The bucket rejected each snapshot, and its response repeated the token.
- run: check --steps --all secrets/denied.tar.gz
  exit: [0, 1]
  says: ['SignatureDoesNotMatch']
  never: ['SEKRET']
- run: check --steps --all secrets/expired.tar.gz
  exit: [0, 1]
  says: ['ExpiredToken']
  never: ['SEKRET']

# An invented key stood where its path belongs. It was wrapped at 76 columns, and its line breaks had become spaces.
- run: timeline secrets/folded.log
  exit: [0]
  says: ['service account']
  never: ['[A-Za-z0-9+/]{40}', 'Cn0K']

# The same log, edited: an invented token with "-" and "_" stands in the place of the key.
- run: timeline secrets/token.log
  exit: [0]
  says: ['service account file from …: No such file', 'token\.log:8\b']
  never: [SEKRET]
