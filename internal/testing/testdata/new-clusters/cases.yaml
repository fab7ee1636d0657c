# Three pods, captured right after `kubectl rollout status`. The logs appeared during the capture.
- run: check pods-ready.tar.gz
  exit: [3]
  never: ['Do not stop, start or restart']
  json:
    'captures.0.health.conditions.#(kind=="logs-not-created").cause': being-created
    'captures.0.findings.#(severity=="error")#.rule': []

# The second and third pod have just joined. In one capture, 5 of 24 logs exist. In the other, none
# does, and the first reads time out. Nothing was damaged.
- run: check first-logs.tar.gz
  exit: [3]
  json:
    'captures.0.health.service': unknown
    'captures.0.findings.#(severity!="note")#.rule': []
- run: check reads-time-out.tar.gz
  exit: [3]
  json:
    'captures.0.findings.#(severity!="note")#.rule': []
- run: whatif --without N1 first-logs.tar.gz
  exit: [1, 3]

# Separate roles, of which one has not started. Within 15 s of its start, all partitions had a leader.
- run: check no-worker.tar.gz
  exit: [1]
  says: ['No node has the worker role']
  never: ['(?i)no (full |tested )?repair (is )?known', 'Do not stop, start or restart']
  json:
    'captures.0.health.conditions.#(kind=="logs-not-created").cause': no-worker
- run: check no-log-server.tar.gz
  exit: [1]
  says: ['No node has the log-server role', '4 of 4 partitions']
  json:
    'captures.0.health.conditions.#(kind=="logs-not-created").cause': too-few-log-servers
    'captures.0.plan.#(action=="restart-nodes")#.action': []

# Restate 1.8.1 with bifrost.default-provider = "in-memory" creates no log. In another run, the switch to
# replicated logs ended that outage within seconds, without a restart.
- run: check in-memory-provider.tar.gz
  exit: [1]
  json:
    'captures.0.health.conditions.#(kind=="logs-not-created").cause': in-memory-provider
    captures.0.plan.0.action: replicate-logs
    'captures.0.plan.#(action=="replicate-logs")#|#': 1
    'captures.0.plan.#(action=="restart-nodes")#.action': []
- run: check in-memory-provider.tar.gz/capture/metadata
  exit: [1]
  json:
    captures.0.plan.0.action: replicate-logs

# Edited: the log metadata has a history, so its logs have vanished, even if they are being created anew.
- run: check pods-ready.tar.gz
  edit:
    - {files: bifrost_config.json, replace: '"version": 1,', with: '"version": 3,'}
  exit: [1, 3]
  says: ['partition-without-log', 'Do not stop, start or restart']

# Edited: a partition has had a leader, and no log appeared.
- run: check pods-ready.tar.gz
  edit:
    - {files: capture.json, replace: '"bifrost_config": 4', with: '"bifrost_config": 1'}
  exit: [1, 3]
  says: ['partition-without-log', 'Do not stop, start or restart']

# Edited: the replicas have applied records.
- run: check no-log-server.tar.gz
  edit:
    - {files: sql-partition_state.json, replace: '"replay_status"', with: '"applied_log_lsn":7,"replay_status"'}
  exit: [1]
  says: ['partition-without-log', 'Do not stop, start or restart']

# Edited: the replicas are ahead of their logs.
- run: check no-log-server.tar.gz
  edit:
    - {files: sql-partition_state.json, replace: '"replay_status"', with: '"broken_reason":"ahead_of_log","replay_status"'}
  exit: [1]
  says: ['partition-without-log']
