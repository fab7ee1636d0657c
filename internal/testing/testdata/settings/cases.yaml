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
