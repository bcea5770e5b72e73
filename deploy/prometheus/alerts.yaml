# Alerts for Prometheus. Scrape the relays' internal listeners as job moqmesh-relay, the
# others' as jobs moqmesh-control, moqmesh-archive, moqmesh-hls and moqmesh-transcode. The control API alerts by
# itself, too, as far as agents can tell; these rules see what goes on inside, and whether the API
# is there at all.
groups:
  - name: moqmesh-relay
    rules:
      - alert: RelayDown
        expr: up{job="moqmesh-relay"} == 0
        for: 1m
        annotations: { summary: "{{ $labels.instance }} does not answer" }
      - alert: RelayAlone
        expr: moqmesh_relay_cluster_alone_seconds > 60
        annotations: { summary: "{{ $labels.instance }} has no link to any relay" }
      - alert: RelayTurnedAway
        expr: increase(moqmesh_relay_cluster_rejections_total[10m]) > 0
        annotations: { summary: "a peer refuses {{ $labels.instance }}: look at its certificate or token" }
      - alert: RelayPeerListStale
        expr: moqmesh_relay_cluster_list_failing_seconds > 300 or moqmesh_relay_cluster_dns_failing_seconds > 300
        annotations: { summary: "{{ $labels.instance }} cannot read its peers and keeps the last ones" }
      - alert: RelayFull
        expr: moqmesh_relay_saturated == 1
        for: 5m
        annotations: { summary: "{{ $labels.instance }} refuses new viewers: the region needs another edge" }
      - alert: RelayOverpays
        expr: moqmesh_relay_route_cost_paid > moqmesh_relay_route_cost_cheapest
        for: 10m
        annotations: { summary: "{{ $labels.instance }} pays more than its cheapest routes cost: /routes says for what, and why" }
      - alert: ViewersLoseGroups
        expr: >
          sum by (instance) (rate(moqmesh_relay_stale_groups_total[5m]))
          / sum by (instance) (rate(moqmesh_relay_groups_total{role="publisher"}[5m])) > 0.02
        for: 5m
        annotations: { summary: "viewers of {{ $labels.instance }} miss {{ $value | humanizePercentage }} of all groups" }
      - alert: RelayWithoutUDP
        expr: >
          max by (instance) (moqmesh_relay_last_session_timestamp_seconds{transport="websocket"})
          - max by (instance) (moqmesh_relay_last_session_timestamp_seconds{transport=~"quic|webtransport"}) > 600
          unless sum by (instance) (moqmesh_relay_sessions{transport=~"quic|webtransport"}) > 0
        annotations: { summary: "only WebSockets reach {{ $labels.instance }}: is its UDP port open, and mapped as /udp?" }
      - alert: RelayCannotAccept
        expr: moqmesh_relay_accept_stalled_seconds > 5
        annotations: { summary: "{{ $labels.instance }} accepts no connections on {{ $labels.listener }}: out of descriptors?" }
      - alert: RelayCertificateEnds
        # Renewal begins with a third of the life left, and authorities issue certificates for 90 days as for 6.
        expr: >
          min by (instance) (moqmesh_relay_certificate_end_timestamp_seconds - time()
          < clamp_max((moqmesh_relay_certificate_end_timestamp_seconds - moqmesh_relay_certificate_start_timestamp_seconds) / 4, 3 * 86400))
        annotations: { summary: "a certificate of {{ $labels.instance }} ends in {{ $value | humanizeDuration }}: is it renewed?" }
      - alert: RelayPeerCertificateEnds
        expr: >
          (moqmesh_relay_peer_certificate_end_timestamp_seconds > 0) - time()
          < clamp_max((moqmesh_relay_peer_certificate_end_timestamp_seconds - moqmesh_relay_peer_certificate_start_timestamp_seconds) / 4, 3 * 86400)
        annotations: { summary: "a relay that is linked with {{ $labels.instance }} shows a certificate that ends in {{ $value | humanizeDuration }}: its log names it" }
      - alert: UsageLost
        expr: increase(moqmesh_relay_session_records_dropped_total[10m]) > 0
        annotations: { summary: "{{ $labels.instance }} cannot write its session log" }

  - name: moqmesh-control
    rules:
      - alert: ControlDown
        expr: up{job="moqmesh-control"} == 0
        for: 1m
        annotations: { summary: "the control API on {{ $labels.instance }} does not answer: no new viewers, and no alerts from it" }
      - alert: ControlStoreDown
        expr: moqmesh_control_store_up == 0
        for: 1m
        annotations: { summary: "{{ $labels.instance }} cannot reach its store" }
      - alert: StreamsExposed
        expr: moqmesh_control_exposed_streams > 0
        for: 1m
        annotations: { summary: "An outdated relay or archive opens nested streams to the tokens of others; moqmesh stream list marks them" }
      - alert: ControlFails
        expr: sum by (instance, call) (rate(moqmesh_control_calls_total{status="5xx"}[5m])) > 0.1
        for: 5m
        annotations: { summary: "{{ $labels.instance }} answers {{ $labels.call }} with errors" }
      - alert: FleetRelaysDown
        expr: max by (status) (moqmesh_control_relays{status="down"}) > 0
        for: 1m
        annotations: { summary: "{{ $value }} relays of the fleet are down, see /status" }
      - alert: FleetAlertsLost
        expr: increase(moqmesh_control_alert_deliveries_total{outcome="dropped"}[15m]) > 0
        annotations: { summary: "{{ $labels.instance }} cannot deliver alerts to the operator's webhook" }

  - name: moqmesh-transcode
    rules:
      - alert: TranscodersFull
        expr: sum(moqmesh_transcode_broadcasts) >= sum(moqmesh_transcode_broadcasts_limit)
        for: 5m
        annotations: { summary: "all transcoders are full: further broadcasts get no renditions" }
      - alert: TranscoderSkips
        expr: increase(moqmesh_transcode_skipped_groups_total[2m]) > 0 or increase(moqmesh_transcode_failures_total[2m]) > 0
        for: 10m
        annotations: { summary: "renditions of {{ $labels.instance }} have gaps: see its log and its CPU" }

  - name: moqmesh-archive-and-hls
    rules:
      - alert: ServiceDown
        expr: >-
          up{job=~"moqmesh-archive|moqmesh-hls|moqmesh-transcode"} == 0
          or moqmesh_archive_relays == 0 or moqmesh_hls_ready == 0 or moqmesh_transcode_relays == 0
        for: 1m
        annotations: { summary: "{{ $labels.instance }} does not answer, or reaches no relay" }
      - alert: ArchiveLosesGroups
        expr: increase(moqmesh_archive_lost_groups_total[10m]) > 0 or moqmesh_archive_not_recording > 0
        annotations: { summary: "recordings of {{ $labels.instance }} are incomplete: see its log" }
      - alert: ArchiveStorageFails
        expr: increase(moqmesh_archive_storage_errors_total[5m]) > 0
        for: 5m
        annotations: { summary: "{{ $labels.instance }} cannot {{ $labels.operation }}: look at its disk and bucket" }
      - alert: ArchiveHidesRecordings
        expr: moqmesh_archive_hidden_bytes > 0
        annotations: { summary: "{{ $labels.instance }} will delete hidden recordings: check its limits and clock" }
      - alert: ArchiveDiskFills
        expr: >-
          moqmesh_archive_disk_free_bytes < moqmesh_archive_disk_reserve_bytes + 0.05 * moqmesh_archive_disk_size_bytes
          or predict_linear(moqmesh_archive_disk_free_bytes[6h], 86400) < moqmesh_archive_disk_reserve_bytes
        for: 10m
        annotations: { summary: "the disk of {{ $labels.instance }} is nearly full, or will be within a day" }
      - alert: ArchiveDeletesEarly
        expr: increase(moqmesh_archive_evicted_bytes_total[10m]) > 0
        annotations: { summary: "{{ $labels.instance }} deletes recordings early, because its disk is full" }
      - alert: ArchiveLacksChunks
        expr: moqmesh_archive_unreadable_groups > 0
        annotations: { summary: "files of {{ $labels.instance }} are missing or damaged: run moqmesh-archive verify" }
      - alert: RestreamFails
        expr: increase(moqmesh_archive_push_failures_total[2m]) > 0 and moqmesh_archive_push_sending == 0
        for: 1m
        annotations: { summary: "{{ $labels.host }} does not get {{ $labels.broadcast }}" }

  - name: moqmesh-credentials
    rules:
      - alert: CredentialExpires
        # RelayCertificateEnds covers the certificates of relays. The wait gives ACME time to renew.
        expr: >
          moqmesh_credential_expiring{kind="token"} == 1
          or (moqmesh_credential_expiring == 1 unless on (instance) moqmesh_relay_build_info)
        for: 1h
        annotations: { summary: "the {{ $labels.kind }} in {{ $labels.key }} of {{ $labels.instance }} expires soon: replace it" }
