# Configuration of restate-lint. A capture uses the nearest .restate-lint.yaml in or above its own directory, or else
# in or above the working directory. "restate-lint config show" prints which file applies and what it overrides.

version: 1

# The captures whose cluster is built anew in each run, as names or patterns. Their golden files omit the cluster's
# history. Do not list a cluster that should keep its data: the check would pass after it has lost its volumes.
# rebuilt: [ci, "preview-*"]

# Severities (error, warning, note, off) and options of rules. "restate-lint explain RULE" lists the options.
rules:
  # node-flaky: off
  # deployment-address-local: note
  # log-not-trimmed:
  #   severity: error
  #   options:
  #     max-segments: 100

# Findings to exclude from the exit code. They remain in the report, marked. Quote a pattern that starts with *.
suppressions:
  # - rule: "*"                         # a rule id or a pattern; "*" covers every rule that reports the entity
  #   entity: N4                        # a node, the fingerprint after the @, or affected elements: log/3/**
  #   capture: production-*             # the name of the capture, or "**" for all: every cluster has an N4
  #   reason: N4 was removed too early, and we keep its disk until the logs are trimmed
  #   owner: storage team               # optional
  #   expires: 2030-01-31               # optional: the last day on which the suppression applies
