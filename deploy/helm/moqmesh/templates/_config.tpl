{{/* moqmesh.toml writes a program's file: the chart's settings (.own) and those of .Values.PROGRAM.config, which
override .defaults. */}}
{{- define "moqmesh.toml" -}}
{{- $where := printf "%s.config" .program }}
{{- $known := dict }}
{{- range .root.Files.Get (printf "settings/%s.txt" .program) | trim | splitList "\n" }}
  {{- $names := splitList " " . }}
  {{- range $names }}{{ $_ := set $known . (first $names) }}{{ end }}
{{- end }}
{{- $given := dict }}
{{- $_ := include "moqmesh.flatten" (dict "into" $given "prefix" "" "table" (get .root.Values .program).config "known" $known "where" $where) }}
{{- range $key, $value := $given }}
  {{- if hasKey $.own $key }}
    {{- fail (printf "%s: %s is set by the chart; see values.yaml for the value that controls it" $where $key) }}
  {{- end }}
  {{- if or (has $key (list "srt_passphrase" "store" "push.to" "s3.secret_key")) (regexMatch `(jwt|token|passphrase)=|"token":|://[^/"]*:[^/"]*@|\bsk_` (toJson $value)) }}
    {{- fail (printf "%s: %s holds a credential, which must not be in a ConfigMap; use a Secret, with secrets or envFromSecrets" $where $key) }}
  {{- end }}
{{- end }}
{{- range $key, $value := .defaults }}
  {{- if not (hasKey $given $key) }}{{ $_ := set $given $key $value }}{{ end }}
{{- end }}
{{- range $key, $value := merge $given .own }}
{{ $key }} = {{ include "moqmesh.tomlValue" $value }}
{{- end }}
{{- end }}

{{/* moqmesh.flatten copies a nested table into .into, under dotted keys, and refuses keys that are not .known.
That maps each name of a setting to its present one. An earlier name, such as "log", can be that of a table now. */}}
{{- define "moqmesh.flatten" -}}
{{- range $name, $value := .table }}
  {{- $key := print $.prefix $name }}
  {{- if kindIs "invalid" $value }}
  {{- else if and (hasKey $.known $key) (or (eq (get $.known $key) $key) (not (kindIs "map" $value))) }}
    {{- $_ := set $.into (get $.known $key) $value }}
  {{- else if kindIs "map" $value }}
    {{- include "moqmesh.flatten" (dict "into" $.into "prefix" (print $key ".") "table" $value "known" $.known "where" $.where) }}
  {{- else }}
    {{- fail (printf "%s: unknown setting %s; see settings/*.txt in the chart" $.where $key) }}
  {{- end }}
{{- end }}
{{- end }}

{{/* moqmesh.tomlValue writes one value. Helm reads all numbers as floats, and toToml would write 100 as 100.0. */}}
{{- define "moqmesh.tomlValue" -}}
{{- $parts := list }}
{{- if kindIs "map" . }}
  {{- range $key, $value := . }}
    {{- $parts = append $parts (printf "%s = %s" (toJson $key) (include "moqmesh.tomlValue" $value)) }}
  {{- end }}
  {{- printf "{%s}" (join ", " $parts) }}
{{- else if kindIs "slice" . }}
  {{- range . }}
    {{- $parts = append $parts (include "moqmesh.tomlValue" .) }}
  {{- end }}
  {{- printf "[%s]" (join ", " $parts) }}
{{- else }}
  {{- toJson . }}
{{- end }}
{{- end }}

{{/* moqmesh.relayFiles is the data of the relays' ConfigMap. */}}
{{- define "moqmesh.relayFiles" -}}
{{- $v := .Values.relay }}
{{- $public := "/etc/moqmesh/tls/public/" }}
{{- $internal := "/etc/moqmesh/tls/internal/" }}
{{- $bind := printf "[::]:%d" (int $v.port) }}
{{- /* A relay picks its certificate by server name, and shows the first to all others. The key of stateless resets is
derived from the first, the host name and listen.bind, which a restarted pod keeps in both kinds of workload. */}}
{{- $certs := list (print $public "tls.crt") (print $internal "tls.crt") }}
{{- $keys := list (print $public "tls.key") (print $internal "tls.key") }}
{{- $roots := list (print $internal "ca.crt") }}
{{- $own := dict
  "listen.bind" $bind "listen.tls.cert" $certs "listen.tls.key" $keys "listen.tls.root" $roots
  "web.https.listen" $bind "web.https.cert" $certs "web.https.key" $keys
  "connect.tls.cert" (print $internal "tls.crt") "connect.tls.key" (print $internal "tls.key")
  "connect.tls.root" $roots "connect.tls.system_roots" true
  "internal.listen" (printf "%s:%d" (include "moqmesh.probeHost" . | default "[::]") (int $v.internalPort))
  "drain_timeout" (printf "%ds" (int $v.drainSeconds)) }}
{{- /* Peers that fall back to a WebSocket show their certificate there. */}}
{{- $_ := set $own "web.https.root" $roots }}
{{- $scope := "/var/lib/moqmesh/scope.json" }}
{{- $coordinator := "/var/lib/moqmesh/coordinator.json" }}
{{- $log := "/var/lib/moqmesh/sessions.jsonl" }}
{{- $admin := printf "127.0.0.1:%d" (int $v.adminPort) }}
{{- if .Values.fleet.enabled }}
  {{- $own = merge $own (dict
    "cluster.connect_api" (print (include "moqmesh.controlURL" .) "v1/cluster/connect")
    "cluster.connect_api_cache" "/var/lib/moqmesh/peers.json" "cluster.coordinator_file" $coordinator
    "auth.scope_file" $scope "session_log.file" $log
    "admin.listen" $admin "admin.key_file" "/etc/moqmesh/keys/admin.key") }}
{{- else }}
  {{- /* The final dot keeps the resolver from trying the pod's search domains first. */}}
  {{- $_ := set $own "cluster.dns.url" (printf "https://%s.:%d/" (include "moqmesh.host" (list . "relay")) (int $v.port)) }}
  {{- /* A link to a relay that is just starting could fall back to a WebSocket, and would stay there. */}}
  {{- $_ := set $own "connect.websocket.enabled" false }}
{{- end -}}
relay.toml: |
  {{- include "moqmesh.toml" (dict "root" . "program" "relay" "own" $own) | trim | nindent 2 }}
{{- if .Values.fleet.enabled }}
meter.toml: |
  {{- include "moqmesh.toml" (dict "root" . "program" "agent" "own" (dict
    "api.url" (include "moqmesh.controlPods" . | fromJsonArray) "api.key_file" "/etc/moqmesh/keys/meter.key"
    "api.usage_timeout" (print (include "moqmesh.usageWait" (list . "relay")) "s")
    "admin.url" (print "http://" $admin) "admin.key_file" "/etc/moqmesh/keys/admin.key"
    "auth.scope_file" $scope "cluster.coordinator_file" $coordinator "session_log.file" $log)) | trim | nindent 2 }}
{{ include "moqmesh.scopeCheck" . }}
{{- end }}
{{- end }}

{{- define "moqmesh.controlToml" -}}
{{- include "moqmesh.toml" (dict "root" . "program" "control" "own" (dict
  "listen" (printf "[::]:%d" (int .Values.control.port)) "internal.listen" "[::]:4490"
  "tls.cert" (list "/etc/moqmesh/tls/public/tls.crt" "/etc/moqmesh/tls/internal/tls.crt")
  "tls.key" (list "/etc/moqmesh/tls/public/tls.key" "/etc/moqmesh/tls/internal/tls.key")
  "tls.root" (list "/etc/moqmesh/tls/internal/ca.crt")
  "fleet_file" "/etc/moqmesh/config/fleet.json" "store_file" "/etc/moqmesh/keys/store.url"
  "meter_key_file" "/etc/moqmesh/keys/meter.key" "operator_key_file" "/etc/moqmesh/keys/operator.key"
  "drain_timeout" "10s")) | trim }}
{{- end }}

{{/* moqmesh.fleetFile is fleet.file with the URL of each relay. */}}
{{- define "moqmesh.fleetFile" -}}
{{- $file := deepCopy .Values.fleet.file }}
{{- $ids := list }}
{{- range $file.regions }}
  {{- range prepend (.edges | default list) .origin }}
    {{- $url := include "moqmesh.relayURL" (list $ .id) }}
    {{- if ne (.url | default $url) $url }}
      {{- fail (printf "fleet.file: the url of %s must be %s; leave it out" .id $url) }}
    {{- end }}
    {{- $_ := set . "url" $url }}
    {{- $ids = append $ids .id }}
  {{- end }}
{{- end }}
{{- if eq .Values.relay.kind "StatefulSet" }}
  {{- range until (int .Values.relay.replicas) }}
    {{- $pod := printf "%s-relay-%d" $.Release.Name . }}
    {{- if not (has $pod $ids) }}
      {{- fail (printf "fleet.file: no relay has the id %s; list every pod, or lower relay.replicas" $pod) }}
    {{- end }}
  {{- end }}
{{- end }}
{{- toPrettyJson $file }}
{{- end }}

{{- define "moqmesh.ingestToml" -}}
{{- $v := .Values.ingest }}
{{- $own := dict "internal.listen" "[::]:4491" }}
{{- range $key, $port := dict "rtmp" $v.rtmpPort "rtmps" $v.rtmpsPort "srt" $v.srtPort }}
  {{- if $port }}{{ $_ := set $own $key (printf "[::]:%d" (int $port)) }}{{ end }}
{{- end }}
{{- if $v.rtmpsPort }}
  {{- $own = merge $own (dict "tls.cert" (list "/etc/moqmesh/tls/public/tls.crt") "tls.key" (list "/etc/moqmesh/tls/public/tls.key")) }}
{{- end }}
{{- if .Values.fleet.enabled }}
  {{- $_ := set $own "api.url" (include "moqmesh.controlURL" .) }}
  {{- if .Values.fleet.members }}
    {{- /* The pod's name replaces the id. */}}
    {{- $own = merge $own (dict "member.id" "ingest" "api.key_file" "/etc/moqmesh/keys/meter.key") }}
  {{- end }}
{{- else }}
  {{- $_ := set $own "connect.urls" (printf "https://%s:%d/" (include "moqmesh.host" (list . "relay")) (int .Values.relay.port)) }}
{{- end }}
{{- include "moqmesh.toml" (dict "root" . "program" "ingest" "own" $own) | trim }}
{{- end }}

{{/* moqmesh.controlPods lists the URL of each control API, in JSON. */}}
{{- define "moqmesh.controlPods" -}}
{{- $apis := list }}
{{- range until (int .Values.control.replicas) }}
  {{- $apis = append $apis (printf "https://%s-control-%d.%s:%d/" $.Release.Name . (include "moqmesh.host" (list $ "control-pods")) (int $.Values.control.port)) }}
{{- end }}
{{- toJson $apis }}
{{- end }}

{{- define "moqmesh.scopeCheck" -}}
scope-check.toml: |
  # For the agent's startup probe: "moqmesh check" passes once the scope file exists.
  listen.tls.generate = ["localhost"]
  auth.scope_file = "/var/lib/moqmesh/scope.json"
{{- end }}

{{/* moqmesh.serviceFiles is the data of the ConfigMap of the archive, HLS servers or transcoders. It takes the component. */}}
{{- define "moqmesh.serviceFiles" -}}
{{- $root := first . }}
{{- $name := last . }}
{{- $values := $root.Values }}
{{- $v := get $values $name }}
{{- $member := or $values.fleet.members (eq $name "transcode") }}
{{- $log := "/var/lib/moqmesh/sessions.jsonl" }}
{{- $usageTimeout := print (include "moqmesh.usageWait" .) "s" }}
{{- $relays := list (printf "https://%s:%d/" (include "moqmesh.host" (list $root "relay")) (int $values.relay.port)) }}
{{- $own := dict "internal.listen" "[::]:4492"
  "connect.tls.cert" "/etc/moqmesh/tls/internal/tls.crt" "connect.tls.key" "/etc/moqmesh/tls/internal/tls.key" }}
{{- if $v.port }}
  {{- $_ := set $own "listen" (printf "[::]:%d" (int $v.port)) }}
{{- end }}
{{- if $values.fleet.enabled }}
  {{- /* Edges pass nothing on to their origins, so replays have to begin at those. */}}
  {{- $relays = list }}
  {{- range $values.fleet.file.regions }}
    {{- $url := include "moqmesh.relayURL" (list $root .origin.id) }}
    {{- $relays = ternary (prepend $relays $url) (append $relays $url) (eq .id $values.fleet.file.home) }}
  {{- end }}
  {{- $_ := set $own "session_log.file" $log }}
  {{- if ne $name "transcode" }}
    {{- $_ := set $own "auth.scope_file" "/var/lib/moqmesh/scope.json" }}
  {{- end }}
  {{- if $member }}
    {{- /* The pod's name replaces the id. */}}
    {{- $own = merge $own (dict "member.id" $name "api.url" (include "moqmesh.controlURL" $root) "api.key_file" "/etc/moqmesh/keys/meter.key") }}
    {{- $_ := set $own "api.usage_timeout" $usageTimeout }}
  {{- end }}
{{- end }}
{{- $_ := set $own "connect.urls" (slice $relays 0 (min 16 (len $relays))) }}
{{- if eq $name "archive" }}
  {{- $_ := set $own "folder" "/var/lib/moqmesh/archive" }}
  {{- if $values.fleet.enabled }}
    {{- $own = merge $own (dict "api.url" (include "moqmesh.controlURL" $root) "api.key_file" "/etc/moqmesh/keys/meter.key") }}
    {{- if $values.hls.archiveSecret }}
      {{- $_ := set $own "auth.key" "/etc/moqmesh/archive/archive.jwk" }}
    {{- end }}
  {{- end }}
{{- else if and (eq $name "hls") $values.archive.enabled $values.archive.port }}
  {{- $_ := set $own "archive.url" (printf "http://%s:%d/" (include "moqmesh.host" (list $root "archive")) (int $values.archive.port)) }}
{{- end }}
{{- $defaults := dict }}
{{- if and (eq $name "hls") (gt (int $v.replicas) 1) }}
  {{- /* The segments of a server's own index exist at that server only, and the Service picks any. */}}
  {{- $_ := set $defaults "index.own" false }}
{{- end }}
{{- if and (eq $name "hls") $v.archiveSecret }}
  {{- $_ := set $own "archive.token_file" "/etc/moqmesh/archive/archive.jwt" }}
{{- end -}}
{{ $name }}.toml: |
  {{- include "moqmesh.toml" (dict "root" $root "program" $name "own" $own "defaults" $defaults) | trim | nindent 2 }}
{{- if and $values.fleet.enabled (not $member) }}
meter.toml: |
  api.url = {{ include "moqmesh.controlPods" $root }}
  api.key_file = "/etc/moqmesh/keys/meter.key"
  api.usage_timeout = {{ quote $usageTimeout }}
  auth.scope_file = "/var/lib/moqmesh/scope.json"
  session_log.file = {{ quote $log }}
{{ include "moqmesh.scopeCheck" $root }}
{{- end }}
{{- end }}
