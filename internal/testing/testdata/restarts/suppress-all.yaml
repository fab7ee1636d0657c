version: 1
suppressions:
  - rule: "*"
    reason: accepted
