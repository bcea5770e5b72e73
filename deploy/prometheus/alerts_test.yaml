# What the rules of alerts.yaml say to made-up series, half a minute apart:
#
#   promtool test rules deploy/prometheus/alerts_test.yaml
rule_files: [alerts.yaml]
evaluation_interval: 30s

tests:
  - name: all is well
    interval: 30s
    input_series:
      - { series: 'up{job="moqmesh-relay", instance="r"}', values: "1x40" }
      - { series: 'up{job="moqmesh-control", instance="c"}', values: "1x40" }
      - { series: 'moqmesh_relay_cluster_alone_seconds{instance="r"}', values: "0x40" }
      - { series: 'moqmesh_relay_cluster_rejections_total{instance="r"}', values: "3x40" }
      - { series: 'moqmesh_relay_groups_total{instance="r", role="publisher"}', values: "0+300x40" }
      - { series: 'moqmesh_relay_stale_groups_total{instance="r"}', values: "0+3x40" }
      - { series: 'moqmesh_relay_certificate_start_timestamp_seconds{instance="r", listener="quic"}', values: "-7000000x40" }
      - { series: 'moqmesh_relay_certificate_end_timestamp_seconds{instance="r", listener="quic"}', values: "600000x40" }
      # One for six days, shortly before it is renewed with a third of them left.
      - { series: 'moqmesh_relay_certificate_start_timestamp_seconds{instance="r", listener="https"}', values: "-340000x40" }
      - { series: 'moqmesh_relay_certificate_end_timestamp_seconds{instance="r", listener="https"}', values: "178000x40" }
      - { series: 'moqmesh_relay_peer_certificate_start_timestamp_seconds{instance="r"}', values: "0x40" }
      - { series: 'moqmesh_relay_peer_certificate_end_timestamp_seconds{instance="r"}', values: "0x40" }
      - { series: 'moqmesh_control_store_up{instance="c"}', values: "1x40" }
      - { series: 'moqmesh_control_relays{instance="c", status="down"}', values: "0x40" }
      - { series: 'moqmesh_control_calls_total{instance="c", call="admit", status="5xx"}', values: "1x40" }
    alert_rule_test:
      - { eval_time: 20m, alertname: RelayDown }
      - { eval_time: 20m, alertname: ControlDown }
      - { eval_time: 20m, alertname: RelayAlone }
      - { eval_time: 20m, alertname: RelayCertificateEnds }
      - { eval_time: 20m, alertname: RelayPeerCertificateEnds }
      - { eval_time: 20m, alertname: RelayTurnedAway }
      - { eval_time: 20m, alertname: ViewersLoseGroups }
      - { eval_time: 20m, alertname: RelayWithoutUDP }
      - { eval_time: 20m, alertname: ControlStoreDown }
      - { eval_time: 20m, alertname: ControlFails }
      - { eval_time: 20m, alertname: FleetRelaysDown }

  - name: a relay in trouble
    interval: 30s
    input_series:
      - { series: 'up{job="moqmesh-relay", instance="r"}', values: "1x20 0x20" }
      - { series: 'moqmesh_relay_cluster_alone_seconds{instance="r"}', values: "0+30x40" }
      - { series: 'moqmesh_relay_cluster_rejections_total{instance="r"}', values: "0x20 1x20" }
      - { series: 'moqmesh_relay_cluster_list_failing_seconds{instance="r"}', values: "0+30x40" }
      - { series: 'moqmesh_relay_saturated{instance="r"}', values: "0x10 1x30" }
      - { series: 'moqmesh_relay_groups_total{instance="r", role="publisher"}', values: "0+200x40" }
      - { series: 'moqmesh_relay_stale_groups_total{instance="r"}', values: "0+10x40" }
      - { series: 'moqmesh_relay_accept_stalled_seconds{instance="r", listener="web"}', values: "0x20 9x20" }
      - { series: 'moqmesh_relay_session_records_dropped_total{instance="r"}', values: "0x20 7x20" }
      - { series: 'moqmesh_relay_certificate_start_timestamp_seconds{instance="r", listener="quic"}', values: "-7000000x40" }
      - { series: 'moqmesh_relay_certificate_end_timestamp_seconds{instance="r", listener="quic"}', values: "900000x40" }
      - { series: 'moqmesh_relay_certificate_start_timestamp_seconds{instance="r", listener="https"}', values: "-430000x40" }
      - { series: 'moqmesh_relay_certificate_end_timestamp_seconds{instance="r", listener="https"}', values: "87300x40" }
      - { series: 'moqmesh_relay_peer_certificate_start_timestamp_seconds{instance="r"}', values: "-7000000x40" }
      - { series: 'moqmesh_relay_peer_certificate_end_timestamp_seconds{instance="r"}', values: "87300x40" }
    alert_rule_test:
      - { eval_time: 10m, alertname: RelayDown }
      - eval_time: 15m
        alertname: RelayDown
        exp_alerts: [{ exp_labels: { job: moqmesh-relay, instance: r }, exp_annotations: { summary: "r does not answer" } }]
      - eval_time: 5m
        alertname: RelayAlone
        exp_alerts: [{ exp_labels: { instance: r }, exp_annotations: { summary: "r has no link to any relay" } }]
      - eval_time: 15m
        alertname: RelayTurnedAway
        exp_alerts: [{ exp_labels: { instance: r }, exp_annotations: { summary: "a peer refuses r: look at its certificate or token" } }]
      - eval_time: 15m
        alertname: RelayPeerListStale
        exp_alerts: [{ exp_labels: { instance: r }, exp_annotations: { summary: "r cannot read its peers and keeps the last ones" } }]
      - eval_time: 15m
        alertname: RelayFull
        exp_alerts: [{ exp_labels: { instance: r }, exp_annotations: { summary: "r refuses new viewers: the region needs another edge" } }]
      - eval_time: 15m
        alertname: ViewersLoseGroups
        exp_alerts: [{ exp_labels: { instance: r }, exp_annotations: { summary: "viewers of r miss 5% of all groups" } }]
      - eval_time: 15m
        alertname: RelayCannotAccept
        exp_alerts: [{ exp_labels: { instance: r, listener: web }, exp_annotations: { summary: "r accepts no connections on web: out of descriptors?" } }]
      - eval_time: 15m
        alertname: RelayCertificateEnds
        exp_alerts: [{ exp_labels: { instance: r }, exp_annotations: { summary: "a certificate of r ends in 1d 0h 0m 0s: is it renewed?" } }]
      - eval_time: 15m
        alertname: RelayPeerCertificateEnds
        exp_alerts: [{ exp_labels: { instance: r }, exp_annotations: { summary: "a relay that is linked with r shows a certificate that ends in 1d 0h 0m 0s: its log names it" } }]
      - eval_time: 15m
        alertname: UsageLost
        exp_alerts: [{ exp_labels: { instance: r }, exp_annotations: { summary: "r cannot write its session log" } }]

  - name: UDP that does not arrive, and an origin whose links over QUIC are old
    interval: 30s
    input_series:
      - { series: 'moqmesh_relay_last_session_timestamp_seconds{instance="r", transport="websocket"}', values: "100000x40" }
      - { series: 'moqmesh_relay_last_session_timestamp_seconds{instance="r", transport="quic"}', values: "0x40" }
      - { series: 'moqmesh_relay_sessions{instance="r", transport="quic"}', values: "0x40" }
      - { series: 'moqmesh_relay_last_session_timestamp_seconds{instance="origin", transport="websocket"}', values: "100000x40" }
      - { series: 'moqmesh_relay_last_session_timestamp_seconds{instance="origin", transport="webtransport"}', values: "5000x40" }
      - { series: 'moqmesh_relay_sessions{instance="origin", transport="webtransport"}', values: "2x40" }
    alert_rule_test:
      - eval_time: 15m
        alertname: RelayWithoutUDP
        exp_alerts:
          - exp_labels: { instance: r }
            exp_annotations: { summary: "only WebSockets reach r: is its UDP port open, and mapped as /udp?" }

  - name: a control API in trouble
    interval: 30s
    input_series:
      - { series: 'up{job="moqmesh-control", instance="c"}', values: "0x40" }
      - { series: 'moqmesh_control_store_up{instance="c"}', values: "0x40" }
      - { series: 'moqmesh_control_calls_total{instance="c", call="admit", status="5xx"}', values: "0+30x40" }
      - { series: 'moqmesh_control_relays{instance="c", status="down"}', values: "2x40" }
      - { series: 'moqmesh_control_alert_deliveries_total{instance="c", outcome="dropped"}', values: "0x20 1x20" }
    alert_rule_test:
      - eval_time: 15m
        alertname: ControlDown
        exp_alerts:
          - exp_labels: { job: moqmesh-control, instance: c }
            exp_annotations: { summary: "the control API on c does not answer: no new viewers, and no alerts from it" }
      - eval_time: 15m
        alertname: ControlStoreDown
        exp_alerts: [{ exp_labels: { instance: c }, exp_annotations: { summary: "c cannot reach its store" } }]
      - eval_time: 15m
        alertname: ControlFails
        exp_alerts: [{ exp_labels: { instance: c, call: admit }, exp_annotations: { summary: "c answers admit with errors" } }]
      - eval_time: 15m
        alertname: FleetRelaysDown
        exp_alerts: [{ exp_labels: { status: down }, exp_annotations: { summary: "2 relays of the fleet are down, see /status" } }]
      - eval_time: 15m
        alertname: FleetAlertsLost
        exp_alerts:
          - exp_labels: { instance: c, outcome: dropped }
            exp_annotations: { summary: "c cannot deliver alerts to the operator's webhook" }

  - name: archives and HLS servers
    interval: 30s
    input_series:
      - { series: 'moqmesh_hls_ready{instance="h"}', values: "0x40" }
      - { series: 'moqmesh_archive_relays{instance="a"}', values: "2x40" }
      - { series: 'moqmesh_archive_lost_groups_total{instance="a"}', values: "0x20 3x20" }
      - { series: 'moqmesh_archive_storage_errors_total{instance="a", operation="upload"}', values: "0+1x40" }
      - { series: 'moqmesh_archive_push_failures_total{broadcast="cam", host="dead"}', values: "0+2x40" }
      - { series: 'moqmesh_archive_push_sending{broadcast="cam", host="dead"}', values: "0x40" }
      - { series: 'moqmesh_archive_push_failures_total{broadcast="off", host="idle"}', values: "0x40" }
      - { series: 'moqmesh_archive_push_sending{broadcast="off", host="idle"}', values: "0x40" }
    alert_rule_test:
      - eval_time: 15m
        alertname: ServiceDown
        exp_alerts: [{ exp_labels: { instance: h }, exp_annotations: { summary: "h does not answer, or reaches no relay" } }]
      - eval_time: 15m
        alertname: ArchiveLosesGroups
        exp_alerts: [{ exp_labels: { instance: a }, exp_annotations: { summary: "recordings of a are incomplete: see its log" } }]
      - eval_time: 15m
        alertname: ArchiveStorageFails
        exp_alerts: [{ exp_labels: { instance: a, operation: upload }, exp_annotations: { summary: "a cannot upload: look at its disk and bucket" } }]
      - eval_time: 15m
        alertname: RestreamFails
        exp_alerts: [{ exp_labels: { broadcast: cam, host: dead }, exp_annotations: { summary: "dead does not get cam" } }]

  - name: transcoders
    interval: 30s
    input_series:
      - { series: 'moqmesh_transcode_broadcasts{instance="a"}', values: "2x40" }
      - { series: 'moqmesh_transcode_broadcasts{instance="b"}', values: "1x20 2x20" }
      - { series: 'moqmesh_transcode_broadcasts_limit{instance="a"}', values: "2x40" }
      - { series: 'moqmesh_transcode_broadcasts_limit{instance="b"}', values: "2x40" }
      - { series: 'moqmesh_transcode_skipped_groups_total{instance="a"}', values: "0+1x40" }
      - { series: 'moqmesh_transcode_skipped_groups_total{instance="b"}', values: "0x30 5x10" }
    alert_rule_test:
      - { eval_time: 9m, alertname: TranscodersFull, exp_alerts: [] }
      - eval_time: 16m
        alertname: TranscodersFull
        exp_alerts: [{ exp_annotations: { summary: "all transcoders are full: further broadcasts get no renditions" } }]
      - eval_time: 16m
        alertname: TranscoderSkips
        exp_alerts: [{ exp_labels: { instance: a }, exp_annotations: { summary: "renditions of a have gaps: see its log and its CPU" } }]

  - name: retention
    interval: 30s
    input_series:
      - { series: 'moqmesh_archive_unreadable_groups{instance="a"}', values: "0x20 15x20" }
      - { series: 'moqmesh_archive_hidden_bytes{instance="full"}', values: "0x20 9x20" }
      - { series: 'moqmesh_archive_hidden_bytes{instance="fine"}', values: "0x40" }
      - { series: 'moqmesh_archive_evicted_bytes_total{instance="full"}', values: "0+5x40" }
      - { series: 'moqmesh_archive_evicted_bytes_total{instance="fine"}', values: "7x40" }
      - { series: 'moqmesh_archive_stopped{instance="full"}', values: "0x20 1x20" }
      - { series: 'moqmesh_archive_stopped{instance="fine"}', values: "0x40" }
      - { series: 'moqmesh_archive_disk_free_bytes{instance="full"}', values: "90x40" }
      - { series: 'moqmesh_archive_disk_reserve_bytes{instance="full"}', values: "50x40" }
      - { series: 'moqmesh_archive_disk_size_bytes{instance="full"}', values: "1000x40" }
      - { series: 'moqmesh_archive_disk_free_bytes{instance="filling"}', values: "900-1x40" }
      - { series: 'moqmesh_archive_disk_reserve_bytes{instance="filling"}', values: "50x40" }
      - { series: 'moqmesh_archive_disk_size_bytes{instance="filling"}', values: "1000x40" }
      - { series: 'moqmesh_archive_disk_free_bytes{instance="fine"}', values: "200x40" }
      - { series: 'moqmesh_archive_disk_reserve_bytes{instance="fine"}', values: "50x40" }
      - { series: 'moqmesh_archive_disk_size_bytes{instance="fine"}', values: "1000x40" }
    alert_rule_test:
      - eval_time: 15m
        alertname: ArchiveLacksChunks
        exp_alerts:
          - { exp_labels: { instance: a }, exp_annotations: { summary: "files of a are missing or damaged: run moqmesh-archive verify" } }
      - eval_time: 15m
        alertname: ArchiveHidesRecordings
        exp_alerts:
          - { exp_labels: { instance: full }, exp_annotations: { summary: "full will delete hidden recordings: check its limits and clock" } }
      - eval_time: 15m
        alertname: ArchiveDiskFills
        exp_alerts:
          - { exp_labels: { instance: full }, exp_annotations: { summary: "the disk of full is nearly full, or will be within a day" } }
          - { exp_labels: { instance: filling }, exp_annotations: { summary: "the disk of filling is nearly full, or will be within a day" } }
      - eval_time: 15m
        alertname: ArchiveStopped
        exp_alerts:
          - { exp_labels: { instance: full }, exp_annotations: { summary: "full records nothing, because its disk is full" } }
      - eval_time: 15m
        alertname: ArchiveDeletesEarly
        exp_alerts:
          - { exp_labels: { instance: full }, exp_annotations: { summary: "full deletes recordings early, because its disk is full" } }

  - name: one relay stays on an expensive route, and another returns from it
    interval: 30s
    input_series:
      - { series: 'moqmesh_relay_route_cost_paid{instance="stays"}', values: "101x40" }
      - { series: 'moqmesh_relay_route_cost_cheapest{instance="stays"}', values: "2x40" }
      - { series: 'moqmesh_relay_route_cost_paid{instance="returns"}', values: "2x20 101x6 2x12" }
      - { series: 'moqmesh_relay_route_cost_cheapest{instance="returns"}', values: "2x40" }
    alert_rule_test:
      - eval_time: 12m
        alertname: RelayOverpays
        exp_alerts:
          - exp_labels: { instance: stays }
            exp_annotations: { summary: "stays pays more than its cheapest routes cost: /routes says for what, and why" }

  - name: a relay's token and an archive's certificate expire soon; the relay's certificate has another alert
    interval: 1m
    input_series:
      - { series: 'moqmesh_relay_build_info{instance="r"}', values: "1x70" }
      - { series: 'moqmesh_credential_expiring{instance="r",key="cluster.token",kind="token"}', values: "1x70" }
      - { series: 'moqmesh_credential_expiring{instance="r",key="admin.cert",kind="certificate"}', values: "1x70" }
      - { series: 'moqmesh_credential_expiring{instance="a",key="tls.cert",kind="certificate"}', values: "1x70" }
      - { series: 'moqmesh_credential_expiring{instance="a",key="connect.urls",kind="token"}', values: "0x70" }
    alert_rule_test:
      - eval_time: 65m
        alertname: CredentialExpires
        exp_alerts:
          - exp_labels: { instance: r, key: cluster.token, kind: token }
            exp_annotations: { summary: "the token in cluster.token of r expires soon: replace it" }
          - exp_labels: { instance: a, key: tls.cert, kind: certificate }
            exp_annotations: { summary: "the certificate in tls.cert of a expires soon: replace it" }

  - name: two instances of the API know one condition
    interval: 30s
    input_series:
      - { series: 'moqmesh_control_conditions{instance="c", code="disk.full", severity="critical"}', values: "0x40" }
      - { series: 'moqmesh_control_conditions{instance="c", code="disk.full", severity="critical", node="a", key="recordings"}', values: "1x10 stale" }
      - { series: 'moqmesh_control_conditions{instance="d", code="disk.full", severity="critical", node="a", key="recordings"}', values: "1x10 stale" }
    alert_rule_test:
      - eval_time: 2m
        alertname: ConditionDiskFull
        exp_alerts:
          - exp_labels: { code: disk.full, severity: critical, node: a, key: recordings }
            exp_annotations:
              summary: "a: a disk is full"
              description: Delete files or enlarge the disk. Until then recordings, usage and changes to the store can be lost.
      - { eval_time: 7m, alertname: ConditionDiskFull }
