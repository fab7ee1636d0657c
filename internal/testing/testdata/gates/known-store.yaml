version: 1
suppressions:
  - {rule: metadata-store-unusable, reason: known}
