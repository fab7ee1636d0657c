{{- $name := .Release.Name }}
{{- $domain := printf "cluster.%s.svc.cluster.local" .Release.Namespace }}
{{- $labels := printf "{app: %s}" $name }}
{{- if .Values.likeOperator }}
{{- $labels = printf "{app.kubernetes.io/name: restate, app.kubernetes.io/instance: %s}" .Release.Namespace }}
{{- end }}
apiVersion: v1
kind: ConfigMap
metadata: {name: {{ $name }} }
data:
  restate.toml: |
    auto-provision = false
    disable-telemetry = true
    log-format = "json"
    rocksdb-total-memory-size = "256MiB"
    shutdown-timeout = "5s"
    metadata-client.addresses = ["http://{{ .Values.joins | default $name }}-{{ $domain }}:5122"]
    {{- .Values.settings | nindent 4 }}
---
apiVersion: v1
kind: Service
metadata: {name: {{ $name }}-cluster}
spec: {clusterIP: None, publishNotReadyAddresses: true, selector: {{ $labels }}, ports: [{port: 5122}]}
---
apiVersion: apps/v1
kind: StatefulSet
metadata: {name: {{ $name }} }
spec:
  replicas: {{ .Values.replicaCount }}
  serviceName: {{ $name }}-cluster
  podManagementPolicy: Parallel
  updateStrategy: {type: RollingUpdate} # no value changes it
  selector: {matchLabels: {{ $labels }} }
  volumeClaimTemplates:
    - metadata: {name: storage}
      spec:
        storageClassName: {{ .Release.Namespace }}
        accessModes: [ReadWriteOnce]
        resources: {requests: {storage: 1Gi}}
  template:
    metadata: {labels: {{ $labels }} }
    spec:
      securityContext: {runAsUser: 1000, fsGroup: 1000}
      volumes: [{name: tmp, emptyDir: {}}, {name: config, configMap: {name: {{ $name }} }}]
      containers:
        - name: restate
          image: restate:{{ .Values.image.tag }}
          securityContext: {readOnlyRootFilesystem: true}
          {{- if .Values.likeOperator }}
          readinessProbe: {httpGet: {port: 9070, path: /health}, initialDelaySeconds: 30, periodSeconds: 1, timeoutSeconds: 5}
          {{- else }}
          readinessProbe: {httpGet: {port: 8080, path: /restate/health}, periodSeconds: 1, timeoutSeconds: 5}
          {{- end }}
          volumeMounts:
            - {name: storage, mountPath: /restate-data}
            - {name: tmp, mountPath: /tmp}
            - {name: config, mountPath: /config}
          env:
            - {name: RESTATE_CONFIG, value: /config/restate.toml}
            - {name: RESTATE_NODE_NAME, valueFrom: {fieldRef: {fieldPath: metadata.name}}}
            - {name: RESTATE_ADVERTISED_ADDRESS, value: "http://$(RESTATE_NODE_NAME).{{ $name }}-{{ $domain }}:5122"}
            {{- range $name, $value := .Values.env }}
            - {name: {{ $name }}, value: {{ quote $value }} }
            {{- end }}
