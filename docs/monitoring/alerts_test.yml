rule_files: [alerts.yml]
tests:
  - name: the captures stop after ten minutes
    interval: 1m
    input_series:
      - {series: 'restate_lint_capture_timestamp_seconds', values: '0+60x10 600x30'}
    alert_rule_test:
      - eval_time: 25m
        alertname: RestateCheckDidNotRun
        exp_alerts: []
      - eval_time: 32m
        alertname: RestateCheckDidNotRun
        exp_alerts:
          - exp_labels: {severity: warning}
            exp_annotations: {summary: "restate-lint has no recent, readable capture."}
  - name: the captures are recent, but damaged
    interval: 1m
    input_series:
      - {series: 'restate_lint_capture_timestamp_seconds', values: '0+60x10'}
      - {series: 'restate_lint_complete', values: '0x10'}
    alert_rule_test:
      - eval_time: 6m
        alertname: RestateCheckDidNotRun
        exp_alerts:
          - exp_labels: {severity: warning}
            exp_annotations: {summary: "restate-lint has no recent, readable capture."}
  - name: the report is empty
    interval: 1m
    input_series:
      - {series: 'up', values: '1x10'}
    alert_rule_test:
      - eval_time: 6m
        alertname: RestateCheckDidNotRun
        exp_alerts:
          - exp_labels: {severity: warning}
            exp_annotations: {summary: "restate-lint has no recent, readable capture."}
  - name: an outage pages with its second capture
    interval: 1m
    input_series:
      - {series: 'restate_lint_service{state="outage"}', values: '0x4 1x9'}
      - {series: 'restate_lint_capture_timestamp_seconds', values: '0x4 300x4 600x4'}
    alert_rule_test:
      - eval_time: 9m
        alertname: RestateOutage
        exp_alerts: []
      - eval_time: 10m
        alertname: RestateOutage
        exp_alerts:
          - exp_labels: {state: outage, severity: critical}
            exp_annotations: {summary: "The Restate cluster has an outage.", nodes: ""}
  - name: a rolling restart ends in time
    interval: 1m
    input_series:
      - {series: 'restate_lint_fault_tolerance{state="pending"}', values: '1x10 0x10'}
    alert_rule_test:
      - eval_time: 10m
        alertname: RestateDegraded
        exp_alerts: []
      - eval_time: 16m
        alertname: RestateDegraded
        exp_alerts: []
  - name: a node is down, and then does not catch up
    interval: 1m
    input_series:
      - {series: 'restate_lint_service{state="degraded"}', values: '1x9 0x10'}
      - {series: 'restate_lint_fault_tolerance{state="pending"}', values: '0x9 1x10'}
    alert_rule_test:
      - eval_time: 16m
        alertname: RestateDegraded
        exp_alerts:
          - exp_labels: {severity: warning}
            exp_annotations: {summary: "The Restate cluster has a fault, or cannot lose a node.", nodes: ""}
  - name: the only reason for the lack of fault tolerance is suppressed
    interval: 1m
    input_series:
      - {series: 'restate_lint_fault_tolerance{state="none"}', values: '1x19'}
      - {series: 'restate_lint_data{state="suppressed"}', values: '1x19'}
    alert_rule_test:
      - eval_time: 16m
        alertname: RestateDegraded
        exp_alerts: []
  - name: the fault tolerance stays unknown
    interval: 1m
    input_series:
      - {series: 'restate_lint_fault_tolerance{state="unknown"}', values: '1x19'}
    alert_rule_test:
      - eval_time: 16m
        alertname: RestateDegraded
        exp_alerts:
          - exp_labels: {severity: warning}
            exp_annotations: {summary: "The Restate cluster has a fault, or cannot lose a node.", nodes: ""}
  - name: data is at risk, and then a rule finds an error
    interval: 1m
    input_series:
      - {series: 'restate_lint_data{state="at-risk"}', values: '1 1 0'}
      - {series: 'restate_lint_findings{rule="nodeset-unknown-node", level="error"}', values: '0 0 1'}
      - {series: 'restate_lint_findings{rule="version-skew", level="warning"}', values: '1 1 1'}
      - {series: 'restate_lint_capture_timestamp_seconds', values: '0 60 120'}
    alert_rule_test:
      - eval_time: 0m
        alertname: RestateNeedsRepair
        exp_alerts: []
      - eval_time: 1m
        alertname: RestateNeedsRepair
        exp_alerts:
          - exp_labels: {severity: critical}
            exp_annotations: {summary: "Data is at risk or lost, or restate-lint found an error.", nodes: ""}
      - eval_time: 2m
        alertname: RestateNeedsRepair
        exp_alerts:
          - exp_labels: {severity: critical}
            exp_annotations: {summary: "Data is at risk or lost, or restate-lint found an error.", nodes: ""}
  - name: one outage fires one alert, which names the nodes
    interval: 1m
    input_series:
      - {series: 'restate_lint_service{cluster_name="a", state="outage"}', values: '1x19'}
      - {series: 'restate_lint_fault_tolerance{cluster_name="a", state="none"}', values: '1x19'}
      - {series: 'restate_lint_findings{cluster_name="a", rule="node-dead", level="error"}', values: '2x19'}
      - {series: 'restate_lint_node_findings{cluster_name="a", node="N2", node_name="restate-1"}', values: '1x19'}
      - {series: 'restate_lint_node_findings{cluster_name="a", node="N3"}', values: '1x19'}
      - {series: 'restate_lint_node_findings{cluster_name="b", node="N7"}', values: '1x19'}
    promql_expr_test:
      - expr: count(ALERTS{cluster_name="a"})
        eval_time: 16m
        exp_samples: [{labels: '{}', value: 1}]
    alert_rule_test:
      - eval_time: 16m
        alertname: RestateOutage
        exp_alerts:
          - exp_labels: {cluster_name: a, state: outage, severity: critical}
            exp_annotations: {summary: "The Restate cluster has an outage.", nodes: "N2 (restate-1), N3"}
  - name: all pods are gone, so that their names do not resolve
    interval: 1m
    input_series:
      - {series: 'restate_lint_service{cluster="a", cluster_name="a", state="available"}', values: '1x4 stale'}
      - {series: 'restate_lint_complete{cluster="a", cluster_name="a"}', values: '1x4 stale'}
      - {series: 'restate_lint_service{cluster="a", state="unknown"}', values: '_x5 1x20'}
      - {series: 'restate_lint_service{cluster="a", state="outage"}', values: '_x5 0x20'}
      - {series: 'restate_lint_complete{cluster="a"}', values: '_x5 0x20'}
      - {series: 'restate_lint_capture_timestamp_seconds{cluster="a"}', values: '_x5 300x4 600x4'}
    alert_rule_test:
      - eval_time: 9m
        alertname: RestateOutage
        exp_alerts: []
      - eval_time: 10m
        alertname: RestateOutage
        exp_alerts:
          - exp_labels: {cluster: a, state: unknown, severity: critical}
            exp_annotations: {summary: "The Restate cluster has an outage.", nodes: ""}
  - name: a cluster responds, but a failed request leaves its state unknown
    interval: 1m
    input_series:
      - {series: 'restate_lint_service{cluster_name="a", state="unknown"}', values: '1x10'}
      - {series: 'restate_lint_complete{cluster_name="a"}', values: '0x10'}
    alert_rule_test:
      - eval_time: 10m
        alertname: RestateOutage
        exp_alerts: []
  - name: single captures meet the failovers of planned restarts, and one stays the latest for long
    interval: 1m
    input_series:
      - {series: 'restate_lint_service{state="outage"}', values: '1x4 0x4 0x4 0x4 1x14'}
      - {series: 'restate_lint_findings{rule="node-dead", level="error"}', values: '1x4 0x4 1x4 0x4 1x14'}
      - {series: 'restate_lint_capture_timestamp_seconds', values: '0x4 300x4 600x4 900x4 1200x14'}
    promql_expr_test:
      - expr: count_over_time(ALERTS{severity="critical"}[1h])
        eval_time: 34m
        exp_samples: []
  - name: an outage alternates with another error, and then no node responds
    interval: 1m
    input_series:
      - {series: 'restate_lint_service{cluster_name="a", state="outage"}', values: '1x4 0x4 1x4 stale'}
      - {series: 'restate_lint_findings{cluster_name="a", rule="node-dead", level="error"}', values: '0x4 1x4 0x4 stale'}
      - {series: 'restate_lint_capture_timestamp_seconds{cluster_name="a"}', values: '0x4 300x4 600x4 stale'}
      - {series: 'restate_lint_service{state="unknown"}', values: '_x15 1'}
      - {series: 'restate_lint_complete', values: '_x15 0'}
      - {series: 'restate_lint_capture_timestamp_seconds', values: '_x15 900'}
    promql_expr_test:
      - expr: sum by (alertname) (count_over_time(ALERTS{severity="critical", alertstate="firing"}[1h]))
        eval_time: 15m
        exp_samples: # minutes, without a break from the second capture on
          - {labels: '{alertname="RestateNeedsRepair"}', value: 5}
          - {labels: '{alertname="RestateOutage"}', value: 6}
  - name: exports have no timestamp, and only the error in two of them pages
    interval: 1m
    input_series:
      - {series: 'restate_lint_data{cluster="once", state="at-risk"}', values: '1x4 0x4'}
      - {series: 'restate_lint_data{cluster="twice", state="at-risk"}', values: '1x9'}
    promql_expr_test:
      - expr: group by (cluster) (count_over_time(ALERTS{severity="critical"}[1h]))
        eval_time: 9m
        exp_samples: [{labels: '{cluster="twice"}', value: 1}]
