apiVersion: restate.dev/v1
kind: RestateCluster
metadata:
  name: orders
spec:
  cluster:
    autoProvision: true
  compute:
    replicas: 3
    image: restatedev/restate:1.7.12
    command: [sh, -c]
    args: ["export RESTATE_FORCE_NODE_ID=1"]
    env:
      - name: RESTATE_AWS_REGION
        valueFrom:
          secretKeyRef: {name: aws, key: region}
  config: |
    auto-provision = true
