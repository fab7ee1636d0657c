# The configuration of restate-lint. The first .restate-lint.yaml applies that is found from the capture upwards, or else
# from the working directory upwards. "restate-lint config show" says what applies and why.

version: 1

# The profile that applies where --profile names none: post-mortem, pre-upgrade, ci, or one from below.
# profile: ci

# Severities (error, warning, note, off) and options of rules; "restate-lint explain RULE" shows what there is.
rules:
  # ghost-node: off
  # deployment-address-local: note
  # log-not-trimmed:
  #   severity: error
  #   options:
  #     max-segments: 100

# Profiles of your own. "restate-lint rules --profile nightly" shows what one chooses.
profiles:
  # - name: nightly
  #   summary: what the job looks at that runs every night
  #   skip: [node-keeps-restarting, "snapshot-*"]
  #   documents: [nodes_config, bifrost_config, partition_table]
  #   fail_on: warning         # error, warning, note or never
  #   show: warning            # note, warning or error
  #   require_complete: true   # exit with 3 when a rule is undecided

# Findings that do not count. They stay in the report, marked. A pattern that starts with * needs quotes.
suppressions:
  # - rule: nodeset-removed-node
  #   entity: log/*/segment/*/node/N4   # as in the fingerprint, behind the @; ** is any number of steps
  #   capture: production-*            # optional: the name of the capture
  #   reason: N4 was drained before it was removed, and its segments are being trimmed
  #   owner: storage team               # optional
  #   expires: 2030-01-31               # optional: the last day on which it holds
