version: 1
suppressions:
  - rule: nodeset-removed-node
    entity: N3
    reason: We keep the old disk of N3 until the logs are trimmed
    owner: storage team
    expires: 2099-01-31
