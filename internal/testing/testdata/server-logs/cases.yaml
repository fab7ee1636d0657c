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
