# For a check that runs every five minutes.
groups:
  - name: restate-lint
    rules:
      - alert: RestateCheckDidNotRun
        # Collectors keep serving old values, and accept an empty report.
        expr: >-
          time() - restate_lint_capture_timestamp_seconds > 900 or restate_lint_complete == 0
          or absent(restate_lint_capture_timestamp_seconds)
        for: 5m
        labels: {severity: warning}
        annotations: {summary: "restate-lint has no recent, readable capture."}
      - alert: RestateOutage
        expr: restate_lint_service{state="outage"} == 1
        labels: {severity: critical}
        annotations:
          summary: "The Restate cluster has an outage."
          nodes: &nodes >-
            {{ range $i, $n := printf "restate_lint_node_findings{cluster_name=%q}" $labels.cluster_name | query | sortByLabel "node" -}}
            {{ if $i }}, {{ end }}{{ $n.Labels.node }}{{ with $n.Labels.node_name }} ({{ . }}){{ end }}{{ end }}
      - alert: RestateDegraded
        # One alert for all states, so that a change between them does not restart the clock.
        expr: >-
          max without (state) (restate_lint_service{state=~"degraded|unknown"} == 1
          or (restate_lint_fault_tolerance{state=~"none|pending|unknown"} == 1
          unless ignoring (state) restate_lint_data{state="suppressed"} == 1))
          unless ignoring (state) restate_lint_service{state="outage"} == 1
        for: 15m # longer than a rolling restart takes
        labels: {severity: warning}
        annotations: {summary: "The Restate cluster has a fault, or cannot lose a node.", nodes: *nodes}
      - alert: RestateNeedsRepair
        # One alert for all errors. During an outage, only RestateOutage fires.
        expr: >-
          max without (state, rule, level) (restate_lint_data{state=~"at-risk|lost"} == 1
          or restate_lint_findings{level="error"} > 0)
          unless ignoring (state) restate_lint_service{state="outage"} == 1
        labels: {severity: critical}
        annotations: {summary: "Data is at risk or lost, or restate-lint found an error.", nodes: *nodes}
