replicaCount: 3
image:
  repository: docker.restate.dev/restatedev/restate
  tag: 1.8.1
env:
  - name: RESTATE_CLUSTER_NAME
    value: orders
resources:
  limits:
    memory: 1Gi
