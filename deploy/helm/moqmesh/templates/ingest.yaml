{{- if .Values.ingest.enabled }}
{{- $v := .Values.ingest }}
{{- $member := and $.Values.fleet.enabled $.Values.fleet.members }}
{{- $ports := list }}
{{- range list (list "rtmp" $v.rtmpPort "TCP") (list "rtmps" $v.rtmpsPort "TCP") (list "srt" $v.srtPort "UDP") }}
  {{- if index . 1 }}{{ $ports = append $ports (dict "name" (first .) "port" (int (index . 1)) "protocol" (last .)) }}{{ end }}
{{- end }}
{{- if not $ports }}
  {{- fail "ingest: set at least one of rtmpPort, rtmpsPort and srtPort" }}
{{- end }}
{{- /* Cameras go to the puller, a single ingest outside the Service, because each replica would pull all of them. */}}
{{- $components := dict "ingest" (set (deepCopy $v) "config" (omit $v.config "pull" "pull_on_demand")) }}
{{- if or $v.config.pull $v.config.pull_on_demand $v.cameraSecret }}
  {{- $secrets := append $v.envFromSecrets $v.cameraSecret | compact }}
  {{- $_ := set $components "puller" (set (deepCopy $v) "envFromSecrets" $secrets) }}
{{- end }}
{{- range $name, $v := $components }}
{{- /* A root context with this component's values, under its own name and under that of its program. */}}
{{- with dict "Release" $.Release "Files" $.Files "Values" (merge (dict $name $v "ingest" $v) (omit $.Values "ingest")) }}
{{- $config := include "moqmesh.ingestToml" . }}
---
apiVersion: v1
kind: ConfigMap
metadata:
  {{- include "moqmesh.metadata" (list . $name $name) | nindent 2 }}
data:
  ingest.toml: |
    {{- $config | nindent 4 }}
---
apiVersion: apps/v1
kind: {{ ternary "Deployment" "StatefulSet" (not $member) }}
metadata:
  {{- include "moqmesh.metadata" (list . $name $name) | nindent 2 }}
spec:
  {{- if $member }}
  replicas: {{ ternary 1 (int $v.replicas) (eq $name "puller") }}
  {{- include "moqmesh.memberSet" (list $ "ingest") | nindent 2 }}
  {{- else if eq $name "puller" }}
  replicas: 1
  strategy: { type: Recreate }
  {{- else }}
  replicas: {{ int $v.replicas }}
  strategy: { type: RollingUpdate, rollingUpdate: { maxUnavailable: 0, maxSurge: 1 } }
  {{- end }}
  selector:
    matchLabels:
      {{- include "moqmesh.selector" (list . $name) | nindent 6 }}
  template:
    {{- include "moqmesh.pod" (dict "root" . "component" $name "config" $config "stopSeconds" 10) | nindent 4 }}
      containers:
        - {{ include "moqmesh.container" (list . $name) | indent 10 | trim }}
          command: [moqmesh-ingest, /etc/moqmesh/config/ingest.toml]
          env:
            # Go trusts this file, and the public CAs in the image's /etc/ssl/certs.
            - { name: SSL_CERT_FILE, value: /etc/moqmesh/tls/ca/ca.crt }
            {{- if $member }}
            - { name: MOQMESH_INGEST_MEMBER_ID, valueFrom: { fieldRef: { fieldPath: metadata.name } } }
            {{- end }}
          ports:
            {{- range $ports }}
            - { name: {{ .name }}, containerPort: {{ .port }}, protocol: {{ .protocol }} }
            {{- end }}
            - { name: internal, containerPort: 4491, protocol: TCP }
          {{- include "moqmesh.lifecycle" (dict "root" .) | nindent 10 }}
          volumeMounts:
            {{- include "moqmesh.mounts" (list . $name) | nindent 12 }}
            - { name: ca, mountPath: /etc/moqmesh/tls/ca, readOnly: true }
            {{- if $v.rtmpsPort }}
            - { name: public, mountPath: /etc/moqmesh/tls/public, readOnly: true }
            {{- end }}
            {{- if $member }}
            - { name: agent-keys, mountPath: /etc/moqmesh/keys, readOnly: true }
            {{- end }}
      volumes:
        {{- if $member }}
        {{- include "moqmesh.secretVolume" (list "agent-keys" .Values.fleet.secret "meter.key") | nindent 8 }}
        {{- end }}
        {{- include "moqmesh.volumes" (list . $name) | nindent 8 }}
        {{- include "moqmesh.secretVolume" (list "ca" .Values.tls.internalSecret "ca.crt") | nindent 8 }}
        {{- if $v.rtmpsPort }}
        {{- include "moqmesh.secretVolume" (list "public" .Values.tls.publicSecret) | nindent 8 }}
        {{- end }}
---
{{ include "moqmesh.budget" (list . $name "maxUnavailable: 1") }}
{{- $open := list }}
{{- range $ports }}{{ $open = append $open (omit . "name") }}{{ end }}
{{- include "moqmesh.policy" (list . $name $open) }}
{{- end }}
{{- end }}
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
