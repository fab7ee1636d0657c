version: 1
rules:
  node-flaky: off
  log-not-trimmed:
    severity: error
    options: {max-segments: 100}
suppressions:
  - rule: "*"
    entity: N4
    capture: after
    reason: N4 was removed too early, and we keep its disk until the logs are trimmed
    owner: storage team
    expires: 2099-01-31
