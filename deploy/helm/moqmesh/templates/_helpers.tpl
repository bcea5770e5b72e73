{{/* Templates that take a list expect the root context first. */}}

{{- define "moqmesh.selector" -}}
app.kubernetes.io/name: moqmesh
app.kubernetes.io/instance: {{ (first .).Release.Name | quote }}
app.kubernetes.io/component: {{ last . }}
{{- end }}

{{/* moqmesh.metadata takes the component, and the object's name without that of the release. */}}
{{- define "moqmesh.metadata" -}}
{{- $root := first . -}}
name: {{ $root.Release.Name }}-{{ last . }}
namespace: {{ $root.Release.Namespace | quote }}
labels:
  {{- include "moqmesh.selector" (initial .) | nindent 2 }}
  app.kubernetes.io/managed-by: {{ $root.Release.Service }}
{{- end }}

{{/* moqmesh.host is the DNS name of one of the release's Services. */}}
{{- define "moqmesh.host" -}}
{{- $root := first . -}}
{{ $root.Release.Name }}-{{ last . }}.{{ $root.Release.Namespace }}.svc.{{ $root.Values.clusterDomain }}
{{- end }}

{{- define "moqmesh.controlURL" -}}
https://{{ include "moqmesh.host" (list . "control") }}:{{ int .Values.control.port }}/
{{- end }}

{{/* moqmesh.relayURL is the public URL of the fleet's relay with an id. */}}
{{- define "moqmesh.relayURL" -}}
{{- $values := (first .).Values -}}
https://{{ last . }}.{{ $values.fleet.domain }}{{ if ne (int $values.relay.port) 443 }}:{{ int $values.relay.port }}{{ end }}/
{{- end }}

{{/* moqmesh.probeHost is the address of a relay's internal listener; empty = the pod's. The kubelet probes from the
node's network, so it reaches the loopback of a pod with hostNetwork. */}}
{{- define "moqmesh.probeHost" -}}
{{ if and (eq .Values.relay.kind "DaemonSet") (not .Values.relay.exposeInternal) }}127.0.0.1{{ end }}
{{- end }}

{{/* moqmesh.usageWait is how many seconds a pod of a component waits at its end for the control API to take the session
log, which goes with its emptyDir. The archive's is on its volume. The values of an earlier release lack the key. */}}
{{- define "moqmesh.usageWait" -}}
{{- $fleet := (first .).Values.fleet -}}
{{ if and $fleet.enabled (has (last .) (list "relay" "hls" "transcode")) }}{{ dig "usageWaitSeconds" 3600 $fleet | int }}{{ else }}0{{ end }}
{{- end }}

{{/* moqmesh.pod is the start of a pod template, up to the common fields of its spec. .stopSeconds is how long the
program may take after SIGTERM. A change of .config replaces the pods. */}}
{{- define "moqmesh.pod" -}}
{{- $v := get .root.Values .component -}}
metadata:
  labels:
    {{- include "moqmesh.selector" (list .root .component) | nindent 4 }}
  annotations:
    {{- merge (dict "checksum/config" (sha256sum .config)) $v.podAnnotations | toYaml | nindent 4 }}
spec:
  terminationGracePeriodSeconds: {{ add .root.Values.preStopSeconds .stopSeconds (include "moqmesh.usageWait" (list .root .component)) 10 }}
  {{- with $v.serviceAccountName }}
  serviceAccountName: {{ quote . }}
  {{- end }}
  automountServiceAccountToken: false
  {{- /* Links to a Service named moq-relay would be variables such as MOQ_RELAY_PORT, which look like settings. */}}
  enableServiceLinks: false
  securityContext:
    runAsNonRoot: true
    runAsUser: 65532
    runAsGroup: 65532
    fsGroup: 65532
    {{- if .largeVolume }}
    fsGroupChangePolicy: OnRootMismatch # else the kubelet visits every file at each start
    {{- end }}
    seccompProfile: { type: RuntimeDefault }
    {{- if not .hostNetwork }}
    sysctls: [{ name: net.ipv4.ip_unprivileged_port_start, value: "0" }]
    {{- end }}
  {{- if .hostNetwork }}
  hostNetwork: true
  dnsPolicy: ClusterFirstWithHostNet
  nodeSelector: {{ $v.nodeSelector | default (dict "moqmesh/relay" "true") | toJson }}
  {{- else }}
  nodeSelector: {{ toJson $v.nodeSelector }}
  topologySpreadConstraints:
    - maxSkew: 1
      topologyKey: kubernetes.io/hostname
      whenUnsatisfiable: ScheduleAnyway
      labelSelector:
        matchLabels:
          {{- include "moqmesh.selector" (list .root .component) | nindent 10 }}
  {{- end }}
  tolerations: {{ toJson $v.tolerations }}
  {{- with .root.Values.image.pullSecrets }}
  imagePullSecrets:
    {{- range . }}
    - name: {{ quote . }}
    {{- end }}
  {{- end }}
{{- end }}

{{/* moqmesh.container has the fields that all containers share. It takes the component. */}}
{{- define "moqmesh.container" -}}
{{- $values := (first .).Values }}
{{- $v := get $values (last .) -}}
name: {{ last . }}
image: {{ $v.image | default (printf "%s:%s" $values.image.repository $values.image.tag) | quote }}
imagePullPolicy: {{ $values.image.pullPolicy }}
resources: {{ toJson $v.resources }}
securityContext:
  allowPrivilegeEscalation: false
  readOnlyRootFilesystem: true
  capabilities: { drop: [ALL] }
{{- with $v.envFromSecrets }}
envFrom:
  {{- range . }}
  - secretRef: { name: {{ quote . }} }
  {{- end }}
{{- end }}
{{- end }}

{{/* moqmesh.lifecycle has the probes at the port named internal, and the preStop hook, which needs no shell. Optional are
the .host to probe, the .ready path, and the .startSeconds that the program may take to open the port.
The kernel completes a TCP handshake however busy the program is, so load never fails liveness. */}}
{{- define "moqmesh.lifecycle" -}}
{{- $at := dict "port" "internal" }}
{{- with .host }}{{ $_ := set $at "host" . }}{{ end -}}
startupProbe: { tcpSocket: {{ toJson $at }}, periodSeconds: 2, failureThreshold: {{ div (.startSeconds | default 300) 2 }} }
livenessProbe: { tcpSocket: {{ toJson $at }}, periodSeconds: 10, timeoutSeconds: 5, failureThreshold: 6 }
readinessProbe: { httpGet: {{ merge (dict "path" (.ready | default "/ready")) $at | toJson }}, periodSeconds: 5, timeoutSeconds: 5, failureThreshold: 3 }
lifecycle:
  preStop: { sleep: { seconds: {{ int .root.Values.preStopSeconds }} } }
{{- end }}

{{/* moqmesh.secretVolume takes the volume's name, the Secret, and the keys to show; none = all. Volumes are mounted
whole, because the kubelet never updates a subPath. */}}
{{- define "moqmesh.secretVolume" -}}
- name: {{ first . }}
  secret:
    secretName: {{ index . 1 | quote }}
    defaultMode: 288 # 0440
    {{- with slice . 2 }}
    items:
      {{- range . }}
      - { key: {{ . }}, path: {{ . }} }
      {{- end }}
    {{- end }}
{{- end }}

{{/* moqmesh.volumes and moqmesh.mounts provide a component's ConfigMap and the Secrets of its values. */}}
{{- define "moqmesh.volumes" -}}
- name: config
  configMap: { name: {{ (first .).Release.Name }}-{{ last . }} }
{{- range $i, $name := (get (first .).Values (last .)).secrets }}
{{ include "moqmesh.secretVolume" (list (print "secret-" $i) $name) }}
{{- end }}
{{- end }}

{{- define "moqmesh.mounts" -}}
- { name: config, mountPath: /etc/moqmesh/config, readOnly: true }
{{- range $i, $name := (get (first .).Values (last .)).secrets }}
- { name: secret-{{ $i }}, mountPath: /etc/moqmesh/secrets/{{ $name }}, readOnly: true }
{{- end }}
{{- end }}

{{/* moqmesh.budget is a PodDisruptionBudget. It takes the component and the rule. */}}
{{- define "moqmesh.budget" -}}
apiVersion: policy/v1
kind: PodDisruptionBudget
metadata:
  {{- include "moqmesh.metadata" (append (initial .) (index . 1)) | nindent 2 }}
spec:
  {{ last . }}
  unhealthyPodEvictionPolicy: AlwaysAllow
  selector:
    matchLabels:
      {{- include "moqmesh.selector" (initial .) | nindent 6 }}
{{- end }}

{{/* moqmesh.policy is the NetworkPolicy of a component, as a document of its own. It takes the component, and the ports that
everybody may reach. Probes need no rule, since a node always reaches its pods. The values of an earlier release lack the table. */}}
{{- define "moqmesh.policy" -}}
{{- $v := (first .).Values.networkPolicy | default dict }}
{{- if dig "enabled" true $v }}
{{- /* A rule without ports, or without peers, would allow all of them. */}}
{{- $rules := list }}
{{- with concat (last .) ($v.openPorts | default list) }}{{ $rules = append $rules (dict "ports" .) }}{{ end }}
{{- with $v.scrapers }}{{ $rules = append $rules (dict "from" . "ports" (list (dict "port" "internal" "protocol" "TCP"))) }}{{ end }}
---
apiVersion: networking.k8s.io/v1
kind: NetworkPolicy
metadata:
  {{- include "moqmesh.metadata" (append (initial .) (index . 1)) | nindent 2 }}
spec:
  podSelector:
    matchLabels:
      {{- include "moqmesh.selector" (initial .) | nindent 6 }}
  policyTypes: [Ingress]
  ingress: {{ toJson $rules }}
{{- end }}
{{- end }}

{{/* moqmesh.memberSet has the fields of a StatefulSet of members. It takes the component of their Service. A member
has the name of its pod, so the pods of a Deployment would be reported as down after each update. */}}
{{- define "moqmesh.memberSet" -}}
serviceName: {{ (first .).Release.Name }}-{{ last . }}
podManagementPolicy: Parallel
updateStrategy: { type: RollingUpdate }
{{- end }}

{{/* moqmesh.agent is the agent as a sidecar: the program starts once the startup probe has passed, and stops before the
agent. It takes the variable that names the pod to the control API, and the field of the pod that has the name. */}}
{{- define "moqmesh.agent" -}}
initContainers:
  - {{ include "moqmesh.container" (list (first .) "agent") | indent 4 | trim }}
    restartPolicy: Always
    command: [moqmesh-meter, /etc/moqmesh/config/meter.toml]
    env:
      - { name: {{ index . 1 }}, valueFrom: { fieldRef: { fieldPath: {{ last . }} } } }
      - { name: SSL_CERT_FILE, value: /etc/moqmesh/tls/ca/ca.crt }
    startupProbe:
      exec: { command: [moqmesh, check, /etc/moqmesh/config/scope-check.toml] }
      periodSeconds: 2
      timeoutSeconds: 5
      failureThreshold: 300
    volumeMounts:
      {{- include "moqmesh.mounts" (list (first .) "agent") | nindent 6 }}
      - { name: ca, mountPath: /etc/moqmesh/tls/ca, readOnly: true }
      - { name: agent-keys, mountPath: /etc/moqmesh/keys, readOnly: true }
      - { name: state, mountPath: /var/lib/moqmesh }
{{- end }}
