{{- /* The archive, HLS servers and transcoders: members of the cluster by the internal certificate, with an agent in a fleet. */}}
{{- range $name := list "archive" "hls" "transcode" }}
{{- $v := get $.Values $name | default dict }}
{{- if $v.enabled }}
{{- $archive := eq $name "archive" }}
{{- $fleet := $.Values.fleet.enabled }}
{{- $transcode := eq $name "transcode" }}
{{- $member := and $fleet (or $transcode $.Values.fleet.members) }}
{{- $archiveSecret := and (not $transcode) (or $fleet (not $archive)) $.Values.hls.archiveSecret }}
{{- $files := include "moqmesh.serviceFiles" (list $ $name) }}
{{- if and $v.port (not $fleet) (not $v.envFromSecrets) (not (regexMatch `(?m)^ *(auth|cdn)\.` $files)) }}
  {{- fail (printf "%s.config.auth is missing: it says who may read from %s.port" $name $name) }}
{{- end }}
{{- if and $transcode (not $v.image) }}
  {{- fail "transcode.image is missing: it needs ffmpeg, which the other image lacks" }}
{{- end }}
{{- if and $transcode (not $fleet) (not $v.config.broadcasts) }}
  {{- fail "transcode.config.broadcasts is missing: it says what is transcoded" }}
{{- end }}
---
apiVersion: v1
kind: ConfigMap
metadata:
  {{- include "moqmesh.metadata" (list $ $name $name) | nindent 2 }}
data:
  {{- $files | nindent 2 }}
---
apiVersion: apps/v1
kind: {{ ternary "Deployment" "StatefulSet" (not (or $archive $member)) }}
metadata:
  {{- include "moqmesh.metadata" (list $ $name $name) | nindent 2 }}
spec:
  {{- if $archive }}
  replicas: 1 # the old pod is gone before the new one opens the folder
  serviceName: {{ $.Release.Name }}-archive
  updateStrategy: { type: RollingUpdate }
  {{- else if $member }}
  replicas: {{ int $v.replicas }}
  {{- include "moqmesh.memberSet" (list $ $name) | nindent 2 }}
  {{- else }}
  replicas: {{ int $v.replicas }}
  strategy: { type: RollingUpdate, rollingUpdate: { maxUnavailable: 0, maxSurge: 1 } }
  {{- end }}
  selector:
    matchLabels:
      {{- include "moqmesh.selector" (list $ $name) | nindent 6 }}
  template:
    {{- include "moqmesh.pod" (dict "root" $ "component" $name "config" $files "stopSeconds" 15 "largeVolume" $archive) | nindent 4 }}
      {{- if and $fleet (not $member) }}
      {{- include "moqmesh.agent" (list $ "MOQMESH_METER_RELAY_ID" "metadata.name") | nindent 6 }}
      {{- end }}
      containers:
        - {{ include "moqmesh.container" (list $ $name) | indent 10 | trim }}
          command: [moqmesh-{{ $name }}, /etc/moqmesh/config/{{ $name }}.toml]
          env:
            # Go trusts this file, and the public CAs in the image's /etc/ssl/certs.
            - { name: SSL_CERT_FILE, value: /etc/moqmesh/tls/internal/ca.crt }
            {{- if $member }}
            - { name: MOQMESH_{{ upper $name }}_MEMBER_ID, valueFrom: { fieldRef: { fieldPath: metadata.name } } }
            {{- end }}
          ports:
            {{- if $v.port }}
            - { name: http, containerPort: {{ int $v.port }}, protocol: TCP }
            {{- end }}
            - { name: internal, containerPort: 4492, protocol: TCP }
          {{- /* An archive may first have to restore its index from the bucket. */}}
          {{- include "moqmesh.lifecycle" (dict "root" $ "startSeconds" (ternary 3600 300 $archive)) | nindent 10 }}
          volumeMounts:
            {{- include "moqmesh.mounts" (list $ $name) | nindent 12 }}
            - { name: internal, mountPath: /etc/moqmesh/tls/internal, readOnly: true }
            - { name: state, mountPath: /var/lib/moqmesh }
            {{- if and $fleet (or $archive $member) }}
            - { name: agent-keys, mountPath: /etc/moqmesh/keys, readOnly: true }
            {{- end }}
            {{- if $archiveSecret }}
            - { name: archive-auth, mountPath: /etc/moqmesh/archive, readOnly: true }
            {{- end }}
      volumes:
        {{- include "moqmesh.volumes" (list $ $name) | nindent 8 }}
        {{- include "moqmesh.secretVolume" (list "internal" $.Values.tls.internalSecret) | nindent 8 }}
        {{- if $archiveSecret }}
        {{- include "moqmesh.secretVolume" (list "archive-auth" $archiveSecret (ternary "archive.jwk" "archive.jwt" $archive)) | nindent 8 }}
        {{- end }}
        {{- if $archive }}
        - { name: state, persistentVolumeClaim: { claimName: {{ $.Release.Name }}-archive } }
        {{- else }}
        - { name: state, emptyDir: {} }
        {{- end }}
        {{- if $fleet }}
        {{- include "moqmesh.secretVolume" (list "ca" $.Values.tls.internalSecret "ca.crt") | nindent 8 }}
        {{- include "moqmesh.secretVolume" (list "agent-keys" $.Values.fleet.secret "meter.key") | nindent 8 }}
        {{- end }}
---
{{ include "moqmesh.budget" (list $ $name "maxUnavailable: 1") }}
{{- $open := list }}
{{- with $v.port }}{{ $open = list (dict "port" (int .) "protocol" "TCP") }}{{ end }}
{{- include "moqmesh.policy" (list $ $name $open) }}
{{- if $archive }}
---
apiVersion: v1
kind: PersistentVolumeClaim
metadata:
  {{- include "moqmesh.metadata" (list $ $name $name) | nindent 2 }}
  annotations: { helm.sh/resource-policy: keep } # the recordings outlive the release
spec:
  accessModes: [ReadWriteOnce]
  resources: { requests: { storage: {{ quote $v.storage.size }} } }
  {{- with $v.storage.className }}
  storageClassName: {{ quote . }}
  {{- end }}
{{- end }}
{{- if $v.port }}
---
apiVersion: v1
kind: Service
metadata:
  {{- include "moqmesh.metadata" (list $ $name $name) | nindent 2 }}
  annotations: {{ toJson $v.service.annotations }}
spec:
  type: {{ $v.service.type }}
  selector:
    {{- include "moqmesh.selector" (list $ $name) | nindent 4 }}
  ports:
    - { name: http, port: {{ int $v.port }}, targetPort: http, protocol: TCP }
{{- end }}
{{- end }}
{{- end }}
