# Other cases forbid these verdicts. If their wording changes, change the patterns everywhere.
- run: check captures/healthy-3node-1.8.1-1-idle.txtar
  exit: [0]
  says: ['(?m)^AVAILABLE(: The cluster tolerates| on its only node)']
- run: check captures/single-node-default-1.5.3-idle.txtar
  exit: [0]
  says: ['(?m)^AVAILABLE(: The cluster tolerates| on its only node)']
- run: check captures/faults-1.8.1-9-n3-n5-dead.txtar
  exit: [1]
  says: ['OUTAGE([:,.]| as seen by)']

# Gray failures. The comment in each archive says what was done and measured.
- run: check gray/etcd-down.txtar
  exit: [0, 1]
  says: ['(?i)etcd']
- run: check gray/majority-gone.txtar
  exit: [0, 1]
  says: ['(?i)provision']
- run: check gray/one-metadata-address-1-healthy.txtar
  exit: [0, 1]
  says: ['(?i)metadata-client|addresses']
- run: check gray/one-metadata-address-2-n1-dead-n4-restarted.txtar
  exit: [0, 1]
  says: ['(?i)metadata-client|addresses', '(?i)Start N1 first, then N4']
- run: check gray/placeholder-in-address.txtar
  exit: [0, 1]
  says: ['(?i)N3', '(?i)POD_NAME']
- run: check gray/renamed-node-1-renamed.txtar
  exit: [0, 1]
  says: ['(?i)n3-new', '(?i)node-name']
- run: check gray/setting-that-counts.txtar
  exit: [0, 1]
  json:
    'captures.0.findings.#(rule=="setting-ignored")': null
- run: check gray/snapshot-file-cut.txtar
  exit: [0, 1]
  json:
    'captures.0.findings.#(rule=="snapshot-unusable").rule': snapshot-unusable
- run: check gray/standby-metadata-server.txtar
  exit: [0, 1]
  says: ['(?i)metadata-server remove-node N3']
  never: ['(?i)remove-node N2']
- run: check gray/three-snapshots-kept.txtar
  exit: [0]
- run: check gray/two-nodes-replaced-1-n4-gone-too.txtar
  exit: [0, 1]
  says: ['(?i)trim']
- run: check gray/two-nodes-replaced-2-trim-never-ends.txtar
  exit: [0, 1]
  says: ['(?i)trim']

# In each trial, these nodes were killed, and every partition was then probed.
- run: whatif --without N1,N5 trials/1001.txtar
  exit: [1]
  json:
    after.partitions.unavailable: [1, 3, 4]
    after.partitions.unknown: []
- run: whatif --without N1 trials/1043.txtar
  exit: [1]
  json:
    after.partitions.unavailable: [0]
    after.partitions.unknown: []
- run: whatif --without N1,N2 trials/1215.txtar
  exit: [1]
  json:
    after.partitions.unavailable: [1, 3, 4]
    after.partitions.unknown: []
- run: whatif --without N2 trials/1559.txtar
  exit: [1]
  json:
    after.partitions.unavailable: [0]
    after.partitions.unknown: []
- run: whatif --without N1 trials/1797969664.txtar
  exit: [0]
  json:
    after.partitions.unavailable: []
    after.partitions.unknown: []
- run: whatif --without N3,N4,N5 trials/1798230151.txtar
  exit: [1]
  json:
    after.partitions.unavailable: [4, 5]
    after.partitions.unknown: [0, 1, 2, 3]
- run: whatif --without N3,N5 trials/2961.txtar
  exit: [1]
  json:
    after.partitions.unavailable: [2, 5, 6]
    after.partitions.unknown: []
- run: whatif --without N2 trials/A-1.txtar
  exit: [0]
  json:
    after.partitions.unavailable: []
    after.partitions.unknown: []
- run: whatif --without N1,N2 trials/A-2.txtar
  exit: [1]
  json:
    after.partitions.unavailable: [1, 3, 5, 6]
    after.partitions.unknown: []
- run: whatif --without N3,N4 trials/A-3.txtar
  exit: [1]
  json:
    after.partitions.unavailable: [0, 2, 4, 5, 6, 7]
    after.partitions.unknown: []
- run: whatif --without N2,N3 trials/A-4.txtar
  exit: [1]
  json:
    after.partitions.unavailable: [1, 2, 4, 5, 6, 7]
    after.partitions.unknown: []
- run: whatif --without N3,N4 trials/A-5.txtar
  exit: [1]
  json:
    after.partitions.unavailable: [0, 2, 4, 5, 7]
    after.partitions.unknown: []
- run: whatif --without N4 trials/A-6.txtar
  exit: [0]
  json:
    after.partitions.unavailable: []
    after.partitions.unknown: []
- run: whatif --without N1,N3 trials/A-7.txtar
  exit: [1]
  json:
    after.partitions.unavailable: [0, 2, 3, 4, 5, 6, 7]
    after.partitions.unknown: []
- run: whatif --without N3,N4 trials/C-1.txtar
  exit: [0]
  json:
    after.partitions.unavailable: []
    after.partitions.unknown: []
- run: whatif --without N2,N3,N5 trials/C-2.txtar
  exit: [1]
  json:
    after.partitions.unavailable: [0, 1, 2, 3, 4, 5, 6, 7]
    after.partitions.unknown: []
- run: whatif --without N2 trials/C-3.txtar
  exit: [0]
  json:
    after.partitions.unavailable: []
    after.partitions.unknown: []
- run: whatif --without N3,N4 trials/C-4.txtar
  exit: [0]
  json:
    after.partitions.unavailable: []
    after.partitions.unknown: []
- run: whatif --without N3,N4 trials/C-5.txtar
  exit: [0]
  json:
    after.partitions.unavailable: []
    after.partitions.unknown: []
- run: whatif --without N2,N3,N5 trials/C-6.txtar
  exit: [1]
  json:
    after.partitions.unavailable: [0, 1, 2, 3, 4, 5, 6, 7]
    after.partitions.unknown: []
- run: whatif --without N4,N5 trials/E-1.txtar
  exit: [1]
  json:
    after.partitions.unavailable: [0, 1, 2, 3, 4, 5, 6, 7]
    after.partitions.unknown: []
- run: whatif --without N1,N3 trials/E-2.txtar
  exit: [1]
  json:
    after.partitions.unavailable: [0, 1, 2, 3, 4, 6, 7]
    after.partitions.unknown: []
- run: whatif --without N1,N2,N3 trials/E-3.txtar
  exit: [1]
  json:
    after.partitions.unavailable: [1, 2, 6]
    after.partitions.unknown: []
- run: whatif --without N2 trials/cut-off.txtar
  exit: [1]
  json:
    after.partitions.unavailable: [5, 7]
    after.partitions.unknown: []
- run: whatif --without N1 trials/frozen.txtar
  exit: [1]
  json:
    after.partitions.unavailable: [0, 1]
    after.partitions.unknown: []
- run: whatif --without N1 trials/late-copy.txtar
  exit: [1]
  json:
    after.partitions.unavailable: [1]
    after.partitions.unknown: []
- run: whatif --without N2 trials/link-cut.txtar
  exit: [1]
  json:
    after.partitions.unavailable: [2]
    after.partitions.unknown: []
- run: whatif --without N1 trials/no-log-server.txtar
  exit: [1]
  json:
    after.partitions.unavailable: [0, 1, 3, 4]
    after.partitions.unknown: []

# N1 cannot reach etcd. The capture lacks the requests through each node, so the edit adds them.
- run: check network/etcd-cut-off-from-n1.txtar
  edit:
    - files: capture.json
      replace: '"asked":\['
      with: >-
        "asked":[
        {"command":"restatectl metadata get --key nodes_config","through":"N1","exit":0,"seconds":13},
        {"command":"restatectl metadata get --key nodes_config","through":"N2","exit":0,"seconds":0},
  exit: [0, 1, 3]
  json:
    'captures.0.plan.#(action=="connect-metadata-store").args.nodes': [N1]

# A read through N1 times out for a partition that N1 leads, so no link explains it.
- run: check progress/healthy.txtar
  edit: [{files: ingress-reads.json, replace: '(N1","partition_id":0,"ingress_read":")responded', with: '${1}timed-out'}]
  exit: [0, 1]
  json:
    captures.0.plan.0.action: connect-ingresses

# N4 knows only the address of the dead N1. It needs the others if its own disk is the one that exists.
- run: check gray/one-metadata-address-2-n1-dead-n4-restarted.txtar
  exit: [1]
  json:
    'captures.0.plan.#(action=="add-metadata-addresses").branch': disk-kept

# N3 exited a second after each start. It is captured while it ran, and between two starts.
- run: check --all gray/crash-loop-1-up.txtar
  exit: [0]
  says: ['node-crash-loop', '(?i)crash.loop', 'were\s+planned', 'restarted\s+on\s+purpose']
- run: whatif --without N1 gray/crash-loop-1-up.txtar
  exit: [1]
  json:
    answer: wait
- run: check gray/crash-loop-2-down.txtar
  exit: [0]
  says: ['crash\s+loop']
- run: whatif --without N1 gray/crash-loop-2-down.txtar
  exit: [1]
  json:
    answer: 'no'
