{{- if .Values.ingest.enabled }}
{{- $v := .Values.ingest }}
{{- $config := include "moqmesh.ingestToml" . }}
{{- $ports := list }}
{{- range list (list "rtmp" $v.rtmpPort "TCP") (list "rtmps" $v.rtmpsPort "TCP") (list "srt" $v.srtPort "UDP") }}
  {{- if index . 1 }}{{ $ports = append $ports (dict "name" (first .) "port" (int (index . 1)) "protocol" (last .)) }}{{ end }}
{{- end }}
{{- if not $ports }}
  {{- fail "ingest: set at least one of rtmpPort, rtmpsPort and srtPort" }}
{{- end -}}
apiVersion: v1
kind: ConfigMap
metadata:
  {{- include "moqmesh.metadata" (list . "ingest" "ingest") | nindent 2 }}
data:
  ingest.toml: |
    {{- $config | nindent 4 }}
---
apiVersion: apps/v1
kind: Deployment
metadata:
  {{- include "moqmesh.metadata" (list . "ingest" "ingest") | nindent 2 }}
spec:
  replicas: {{ int $v.replicas }}
  strategy: { type: RollingUpdate, rollingUpdate: { maxUnavailable: 0, maxSurge: 1 } }
  selector:
    matchLabels:
      {{- include "moqmesh.selector" (list . "ingest") | nindent 6 }}
  template:
    {{- include "moqmesh.pod" (dict "root" . "component" "ingest" "config" $config "stopSeconds" 10) | nindent 4 }}
      containers:
        - {{ include "moqmesh.container" (list . "ingest") | indent 10 | trim }}
          command: [moqmesh-ingest, /etc/moqmesh/config/ingest.toml]
          env:
            # Go trusts this file, and the public CAs in the image's /etc/ssl/certs.
            - { name: SSL_CERT_FILE, value: /etc/moqmesh/tls/ca/ca.crt }
          ports:
            {{- range $ports }}
            - { name: {{ .name }}, containerPort: {{ .port }}, protocol: {{ .protocol }} }
            {{- end }}
            - { name: internal, containerPort: 4491, protocol: TCP }
          {{- include "moqmesh.lifecycle" (list . "") | nindent 10 }}
          volumeMounts:
            {{- include "moqmesh.mounts" (list . "ingest") | nindent 12 }}
            - { name: ca, mountPath: /etc/moqmesh/tls/ca, readOnly: true }
            {{- if $v.rtmpsPort }}
            - { name: public, mountPath: /etc/moqmesh/tls/public, readOnly: true }
            {{- end }}
      volumes:
        {{- include "moqmesh.volumes" (list . "ingest") | nindent 8 }}
        {{- include "moqmesh.secretVolume" (list "ca" .Values.tls.internalSecret "ca.crt") | nindent 8 }}
        {{- if $v.rtmpsPort }}
        {{- include "moqmesh.secretVolume" (list "public" .Values.tls.publicSecret) | nindent 8 }}
        {{- end }}
---
{{ include "moqmesh.budget" (list . "ingest" "maxUnavailable: 1") }}
---
apiVersion: v1
kind: Service
metadata:
  {{- include "moqmesh.metadata" (list . "ingest" "ingest") | nindent 2 }}
  annotations: {{ toJson $v.service.annotations }}
spec:
  type: {{ $v.service.type }}
  {{- if ne $v.service.type "ClusterIP" }}
  externalTrafficPolicy: Local
  {{- end }}
  selector:
    {{- include "moqmesh.selector" (list . "ingest") | nindent 4 }}
  ports:
    {{- range $ports }}
    - { name: {{ .name }}, port: {{ .port }}, targetPort: {{ .name }}, protocol: {{ .protocol }} }
    {{- end }}
{{- end }}
