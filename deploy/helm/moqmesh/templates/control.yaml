{{- if .Values.fleet.enabled }}
{{- $v := .Values.control }}
{{- $config := include "moqmesh.controlToml" . -}}
apiVersion: v1
kind: ConfigMap
metadata:
  {{- include "moqmesh.metadata" (list . "control" "control") | nindent 2 }}
data:
  control.toml: |
    {{- $config | nindent 4 }}
  {{- /* The API reloads the fleet file, so that is not in the pods' checksum. */}}
  fleet.json: |
    {{- include "moqmesh.fleetFile" . | nindent 4 }}
---
# A StatefulSet, because agents report to each instance by name.
apiVersion: apps/v1
kind: StatefulSet
metadata:
  {{- include "moqmesh.metadata" (list . "control" "control") | nindent 2 }}
spec:
  replicas: {{ int $v.replicas }}
  serviceName: {{ .Release.Name }}-control-pods
  podManagementPolicy: Parallel # for scaling; updates replace one pod at a time
  updateStrategy: { type: RollingUpdate }
  minReadySeconds: 10 # time for the agents' heartbeats to arrive
  selector:
    matchLabels:
      {{- include "moqmesh.selector" (list . "control") | nindent 6 }}
  template:
    {{- include "moqmesh.pod" (dict "root" . "component" "control" "config" $config "stopSeconds" 10) | nindent 4 }}
      containers:
        - {{ include "moqmesh.container" (list . "control") | indent 10 | trim }}
          command: [moqmesh-control, serve, /etc/moqmesh/config/control.toml]
          ports:
            - { name: https, containerPort: {{ int $v.port }}, protocol: TCP }
            - { name: internal, containerPort: 4490, protocol: TCP }
          {{- include "moqmesh.lifecycle" (dict "root" . "ready" "/ready/renewals") | nindent 10 }}
          volumeMounts:
            {{- include "moqmesh.mounts" (list . "control") | nindent 12 }}
            - { name: public, mountPath: /etc/moqmesh/tls/public, readOnly: true }
            - { name: internal, mountPath: /etc/moqmesh/tls/internal, readOnly: true }
            - { name: keys, mountPath: /etc/moqmesh/keys, readOnly: true }
      volumes:
        {{- include "moqmesh.volumes" (list . "control") | nindent 8 }}
        {{- include "moqmesh.secretVolume" (list "public" .Values.tls.publicSecret) | nindent 8 }}
        {{- include "moqmesh.secretVolume" (list "internal" .Values.tls.internalSecret) | nindent 8 }}
        {{- include "moqmesh.secretVolume" (list "keys" .Values.fleet.secret "meter.key" "operator.key" "store.url") | nindent 8 }}
---
{{ include "moqmesh.budget" (list . "control" "maxUnavailable: 1") }}
{{- include "moqmesh.policy" (list . "control" (list (dict "port" (int $v.port) "protocol" "TCP"))) }}
---
apiVersion: v1
kind: Service
metadata:
  {{- include "moqmesh.metadata" (list . "control" "control-pods") | nindent 2 }}
spec:
  clusterIP: None
  publishNotReadyAddresses: true # an instance takes heartbeats without its store, too
  selector:
    {{- include "moqmesh.selector" (list . "control") | nindent 4 }}
  ports:
    - { name: https, port: {{ int $v.port }}, targetPort: https, protocol: TCP }
---
apiVersion: v1
kind: Service
metadata:
  {{- include "moqmesh.metadata" (list . "control" "control") | nindent 2 }}
  annotations: {{ toJson $v.service.annotations }}
spec:
  type: {{ $v.service.type }}
  {{- if ne $v.service.type "ClusterIP" }}
  externalTrafficPolicy: Local # rate limits apply to the addresses of clients
  {{- end }}
  selector:
    {{- include "moqmesh.selector" (list . "control") | nindent 4 }}
  ports:
    - { name: https, port: {{ int $v.port }}, targetPort: https, protocol: TCP }
{{- end }}
