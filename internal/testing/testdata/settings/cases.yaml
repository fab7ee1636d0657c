# The cluster was provisioned with 0 partitions, and 0 of 24 requests got a response.
- run: check no-partitions/capture.tar.gz
  exit: [1]
  says: ['OUTAGE([:,.]| as seen by)', '--num-partitions', 'no partitions']

# worker.disable-scheduler was left on, and 0 of 24 requests got a response.
- run: check scheduler-disabled/capture.tar.gz
  exit: [1]
  says: ['OUTAGE([:,.]| as seen by)', '4 of 4 partitions', 'Remove worker.disable-scheduler']
- run: check --all scheduler-disabled/restate.toml
  exit: [0]
  says: ['disable-scheduler is a maintenance option']
- run: describe scheduler-disabled/capture.tar.gz
  exit: [0]
  says: ['worker.disable-scheduler maintenance N\d,N\d,N\d']
  never: ['disable-telemetry']

# The files in fixes are written by hand.
# The volume is mounted beside the data directory, so a running server has its only copy in the container.
- run: check fixes/volume-elsewhere.yml
  exit: [0]
  says: ['(?s)first copy /restate-data.*mount that volume']

# Under a new hostname, Restate 1.6.2, 1.7.12 and 1.8.1 exit with RT0002.
- run: check --all fixes/no-node-name.yml
  exit: [0]
  says: [refuses to start]

# The start command builds the advertised address from RESTATE_GATEWAY_HOST.
- run: check fixes/start-script.yml
  exit: [0, 3]
  says: [Keep it if a script]
  never: ['(?i)(remove|delete) RESTATE_GATEWAY']

# Restate 1.8.1 ignores this table, and applies it as [default-retry-policy].
- run: check fixes/restate.toml
  exit: [0]
  says: ['to \[default-retry-policy\]']
  never: [Remove]

# The file was written by hand. Restate 1.7.12 and 1.8.1 took snapshots with the same destination and variables.
- run: check azure-emulator/compose.yaml
  exit: [0]
  never: ['AZURE_STORAGE_ACCOUNT_NAME']
- run: check azure-emulator/without-emulator.yaml
  exit: [1]
  says: ['AZURE_STORAGE_ACCOUNT_NAME']
