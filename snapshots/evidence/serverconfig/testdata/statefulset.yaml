apiVersion: v1
kind: ConfigMap
metadata:
  name: restate-config
data:
  restate.toml: |

    cluster-name = "orders"
    
    [metadata-client]
    addresses = ["http://restate:5122/"]
---
apiVersion: apps/v1
kind: StatefulSet
metadata:
  name: restate
spec:
  replicas: 3
  template:
    spec:
      containers:
        - name: sidecar
          image: example/proxy
        - name: restate
          image: restatedev/restate:1.7.12
          env:
            - name: RESTATE_NODE_NAME
              value: $(POD_NAME)
            - name: RESTATE_ADVERTISED_ADDRESS
              value: http://$(POD_IP):5122
          resources:
            limits: {memory: 2Gi}
      volumes:
        - name: config
          configMap: {name: restate-config}
