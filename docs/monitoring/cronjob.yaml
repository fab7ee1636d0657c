# Apply this in the namespace of the Restate cluster. See docs/monitoring.md for network policies.
apiVersion: batch/v1
kind: CronJob
metadata:
  name: restate-lint
spec:
  schedule: "*/5 * * * *"
  concurrencyPolicy: Forbid
  jobTemplate:
    spec:
      backoffLimit: 0
      activeDeadlineSeconds: 240
      template:
        metadata:
          labels:
            app.kubernetes.io/name: restate-lint # not the labels of the servers
        spec:
          restartPolicy: Never
          automountServiceAccountToken: false
          enableServiceLinks: false # or the service "restate" defines RESTATE_ variables
          securityContext:
            runAsNonRoot: true
            runAsUser: 1000
            seccompProfile: {type: RuntimeDefault}
          containers:
            - name: check
              image: restate-lint-job # built from the Dockerfile, and pushed to your registry
              env:
                - name: NODE_ADDRESS
                  value: http://restate-cluster:5122/
                - name: PUSH_URL
                  value: http://pushgateway.monitoring:9091/metrics/job/restate-lint/cluster/restate
              command:
                - sh
                - -c
                - |
                  cd "${TMPDIR:-/tmp}" || exit
                  restate-lint capture --address "$NODE_ADDRESS" | sh |
                    restate-lint check --format text --format prometheus=restate.prom -
                  status=$?
                  curl --fail --silent --show-error --max-time 30 -X PUT --data-binary @restate.prom "$PUSH_URL" || exit
                  exit $status
              resources:
                requests: {cpu: 100m, memory: 128Mi}
                limits: {memory: 1Gi}
              securityContext:
                allowPrivilegeEscalation: false
                readOnlyRootFilesystem: true
                capabilities: {drop: [ALL]}
              volumeMounts:
                - {name: tmp, mountPath: /tmp}
          volumes:
            - name: tmp
              emptyDir: {}
