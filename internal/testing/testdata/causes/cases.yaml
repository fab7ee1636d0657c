# Restate 1.7.12. N4 restarted while log 3 was idle, so 3_2 replaced 3_1. N4 was removed a minute
# later. 3_2 names N4, and all 96 acknowledged writes were read back.
- run: diff idle-restart-before.tar.gz idle-restart-after.tar.gz
  exit: [1]
  says: ['N4 was removed']
  never: ['(?i)records may be lost']

- run: timeline idle-restart-before.tar.gz idle-restart-after.tar.gz
  exit: [0]
  says: ['N4 was removed']
  never: ['(?i)records may be lost']

# Written by hand: the segment that replaced the empty one does not name the member.
- run: diff no-successor-before.tar.gz no-successor-after.tar.gz
  exit: [1]
  says: ['records may be lost']

# Restate 1.8.1. N3 and N5 were removed, came back from their disks, and restarted once. N1 and N2
# refused N3 as shut down or removed, and N5 accepted it. One more restart of N3 ended the fault.
- run: check returned-and-refused.tar.gz
  exit: [0]
  says: ['network link of N3', 'restart N3']

# The same cluster before the restarts.
- run: check two-returned.tar.gz
  exit: [3]
  says: ['Restart N3 and N5']

# Restate 1.8.1. N5 and N3 were removed in a row, and the open segments of logs 1 and 3 name N3. The
# restarts of the returning nodes lost no write.
- run: check --steps two-removed.tar.gz
  exit: [1]
  json: {captures.0.plan.0.action: start-removed-node}
  says: ['without the sequencer on N2', 'The only exception is a step that stops or restarts N3 or N5\.']

# Restate 1.8.1, with an empty bucket. The cluster was rebuilt, and n3 kept its old disk.
- run: timeline old-disk.log
  exit: [0]
  says: ['another cluster']
  never: ['snapshots belong']

# N1 provisioned its own cluster, and was restarted. The bucket was empty.
- run: check --all own-cluster-disk.tar.gz
  exit: [0]
  says: ['N1', 'another cluster than a peer or the metadata store']
  never: ['snapshots belong', 'Do not delete any snapshot']

# Two clusters shared a snapshot destination.
- run: timeline --all shared-bucket.log
  exit: [0]
  says: ['snapshots belong to another cluster']

# Written by hand. The advertised address uses POD_NAME and POD_NAMESPACE, which is declared after it.
- run: check wrong-order.yaml
  exit: [1]
  says: ['declare POD_NAMESPACE before']

- run: check --fail-on warning right-order.yaml
  exit: [0]
  never: ['POD_NAMESPACE']

# Restate 1.7.12, {zone: 2}. N2 had missed records during a clean restart, and N3 then restarted with
# the zone of N1. No disk was touched. A lost disk in a zone of one node can look the same.
- run: check new-zone-after.tar.gz
  exit: [1]
  json: {captures.0.health.data: at-risk}
  says: ['location changed, or copies were lost', 'Keep any old disk of N2']

- run: check new-zone-before.tar.gz
  exit: [0]
  says: ['AVAILABLE']
  never: ['AT RISK']
