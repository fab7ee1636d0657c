apiVersion: v1
kind: Service
metadata: {name: restate-cluster}
spec: {clusterIP: None, publishNotReadyAddresses: true, selector: {app: restate}, ports: [{port: 5122}]}
---
apiVersion: apps/v1
kind: StatefulSet
metadata: {name: restate}
spec:
  serviceName: restate-cluster
  replicas: 3
  podManagementPolicy: Parallel
  selector: {matchLabels: {app: restate}}
  template:
    metadata: {labels: {app: restate}}
    spec:
      containers:
        - name: server
          image: restatedev/restate:1.8.1
          resources: {limits: {memory: 8Gi}}
          envFrom: [{secretRef: {name: settings}}]
          env:
            - {name: POD_NAME, valueFrom: {fieldRef: {fieldPath: metadata.name}}}
            - {name: SERVICE_NAME, value: 'restate-cluster'}
            - {name: RESTATE_NODE_NAME, value: '$(POD_NAME)'}
            - {name: RESTATE_ADVERTISED_ADDRESS, value: 'http://$(POD_NAME).$(SERVICE_NAME):5122'}
            - {name: RESTATE_CLUSTER_NAME, value: 'prod'}
            - {name: RESTATE_REQUEST_IDENTITY_PRIVATE_KEY_PEM_FILE, value: '/keys/private.pem'}
          volumeMounts:
            - {name: storage, mountPath: /restate-data}
            - {name: key, mountPath: /keys}
      volumes:
        - {name: key, secret: {secretName: signing-key}}
  volumeClaimTemplates:
    - metadata: {name: storage}
      spec: {accessModes: [ReadWriteOnce], resources: {requests: {storage: 64Gi}}}
