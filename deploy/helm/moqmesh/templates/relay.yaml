{{- $v := .Values.relay }}
{{- $daemon := eq $v.kind "DaemonSet" }}
{{- $fleet := .Values.fleet.enabled }}
{{- $files := include "moqmesh.relayFiles" . }}
{{- if ne (list (int $v.port) (int $v.internalPort) (int $v.adminPort) | uniq | len) 3 }}
  {{- fail "relay.port, relay.internalPort and relay.adminPort must differ" }}
{{- end }}
{{- /* A StatefulSet's name must leave 11 of a label's 63 characters for its revision; ours add 8 to the release's. */}}
{{- if not (regexMatch "^[a-z][-a-z0-9]{0,43}$" .Release.Name) }}
  {{- fail "the release's name must start with a letter, and have at most 44 of a-z, 0-9 and -" }}
{{- end -}}
apiVersion: v1
kind: ConfigMap
metadata:
  {{- include "moqmesh.metadata" (list . "relay" "relay") | nindent 2 }}
data:
  {{- $files | nindent 2 }}
---
apiVersion: apps/v1
kind: {{ $v.kind }}
metadata:
  {{- include "moqmesh.metadata" (list . "relay" "relay") | nindent 2 }}
spec:
  minReadySeconds: {{ int $v.minReadySeconds }}
  {{- if $daemon }}
  updateStrategy: { type: RollingUpdate, rollingUpdate: { maxUnavailable: 1, maxSurge: 0 } }
  {{- else }}
  replicas: {{ int $v.replicas }}
  serviceName: {{ .Release.Name }}-relay
  podManagementPolicy: Parallel # for scaling; updates replace one pod at a time
  updateStrategy: { type: RollingUpdate }
  {{- end }}
  selector:
    matchLabels:
      {{- include "moqmesh.selector" (list . "relay") | nindent 6 }}
  template:
    {{- include "moqmesh.pod" (dict "root" . "component" "relay" "config" $files "stopSeconds" $v.drainSeconds "hostNetwork" $daemon) | nindent 4 }}
      {{- $id := ternary "spec.nodeName" "metadata.name" $daemon }}
      {{- if $fleet }}
      {{- include "moqmesh.agent" (list . "MOQMESH_METER_NODE" $id) | nindent 6 }}
      {{- end }}
      containers:
        - {{ include "moqmesh.container" (list . "relay") | indent 10 | trim }}
          command: [moqmesh-relay, /etc/moqmesh/config/relay.toml]
          {{- if $fleet }}
          env:
            - { name: RELAY_ID, valueFrom: { fieldRef: { fieldPath: {{ $id }} } } }
            - { name: MOQ_CLUSTER_NODE, value: {{ include "moqmesh.relayURL" (list . "$(RELAY_ID)") | quote }} }
          {{- end }}
          ports:
            - { name: quic, containerPort: {{ int $v.port }}, protocol: UDP }
            - { name: https, containerPort: {{ int $v.port }}, protocol: TCP }
            - { name: internal, containerPort: {{ int $v.internalPort }}, protocol: TCP }
          {{- include "moqmesh.lifecycle" (dict "root" . "host" (include "moqmesh.probeHost" .)) | nindent 10 }}
          volumeMounts:
            {{- include "moqmesh.mounts" (list . "relay") | nindent 12 }}
            - { name: public, mountPath: /etc/moqmesh/tls/public, readOnly: true }
            - { name: internal, mountPath: /etc/moqmesh/tls/internal, readOnly: true }
            - { name: state, mountPath: /var/lib/moqmesh }
            {{- if $fleet }}
            - { name: relay-keys, mountPath: /etc/moqmesh/keys, readOnly: true }
            {{- end }}
      volumes:
        {{- include "moqmesh.volumes" (list . "relay") | nindent 8 }}
        {{- include "moqmesh.secretVolume" (list "public" .Values.tls.publicSecret) | nindent 8 }}
        {{- include "moqmesh.secretVolume" (list "internal" .Values.tls.internalSecret) | nindent 8 }}
        - { name: state, emptyDir: {} }
        {{- if $fleet }}
        {{- include "moqmesh.secretVolume" (list "ca" .Values.tls.internalSecret "ca.crt") | nindent 8 }}
        {{- include "moqmesh.secretVolume" (list "relay-keys" .Values.fleet.secret "admin.key") | nindent 8 }}
        {{- include "moqmesh.secretVolume" (list "agent-keys" .Values.fleet.secret "admin.key" "meter.key") | nindent 8 }}
        {{- end }}
---
{{- /* A DaemonSet has no scale subresource, so its budget can only be a number of pods that must stay. */}}
{{ include "moqmesh.budget" (list . "relay" (ternary (printf "minAvailable: %d" (int $v.minAvailable)) "maxUnavailable: 1" $daemon)) }}
---
apiVersion: v1
kind: Service
metadata:
  {{- include "moqmesh.metadata" (list . "relay" "relay") | nindent 2 }}
spec:
  clusterIP: None
  publishNotReadyAddresses: true # a relay links up while it starts, and keeps its links while it drains
  selector:
    {{- include "moqmesh.selector" (list . "relay") | nindent 4 }}
  ports:
    - { name: quic, port: {{ int $v.port }}, targetPort: quic, protocol: UDP }
    - { name: https, port: {{ int $v.port }}, targetPort: https, protocol: TCP }
{{- if not $daemon }}
{{- /* No policy applies to a pod in the node's network; see moqmesh.probeHost. */}}
{{- include "moqmesh.policy" (list . "relay" (list (dict "port" (int $v.port) "protocol" "UDP") (dict "port" (int $v.port) "protocol" "TCP"))) }}
{{- range until (int $v.replicas) }}
{{- $pod := printf "%s-relay-%d" $.Release.Name . }}
---
apiVersion: v1
kind: Service
metadata:
  {{- include "moqmesh.metadata" (list $ "relay" (print "relay-" .)) | nindent 2 }}
  annotations: {{ toJson $v.service.annotations | replace "$(POD_NAME)" $pod }}
spec:
  type: LoadBalancer
  externalTrafficPolicy: Local # limits apply to the addresses of clients
  publishNotReadyAddresses: true # a draining relay is not ready, but still serves
  selector:
    {{- include "moqmesh.selector" (list $ "relay") | nindent 4 }}
    statefulset.kubernetes.io/pod-name: {{ $pod }}
  ports:
    - { name: quic, port: {{ int $v.port }}, targetPort: quic, protocol: UDP }
    - { name: https, port: {{ int $v.port }}, targetPort: https, protocol: TCP }
{{- end }}
{{- end }}
