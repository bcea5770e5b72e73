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
        expr: sum by (instance, call) (rate(moqmesh_control_calls_total{status="5xx", call!="serving"}[5m])) > 0.1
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
      - alert: ArchiveStopped
        expr: moqmesh_archive_stopped > 0
        annotations: { summary: "{{ $labels.instance }} records nothing, because its disk is full" }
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

  # Generated from internal/condition by: go test ./test/docs -rewrite
  - name: moqmesh-conditions
    rules:
      - alert: ConditionFleetDown
        expr: max without (instance) (moqmesh_control_conditions{code="fleet.down"}) > 0
        annotations:
          summary: "{{ or $labels.node $labels.region \"fleet\" }}: no region takes viewers"
          description: "Repair the origin of the home region first, since the other relays pull from it."
      - alert: ConditionRegionDown
        expr: max without (instance) (moqmesh_control_conditions{code="region.down"}) > 0
        annotations:
          summary: "{{ or $labels.node $labels.region \"fleet\" }}: a region takes no viewers"
          description: "Repair its relays, the origin first, or add an edge if they are full."
      - alert: ConditionCertificateExpired
        expr: max without (instance) (moqmesh_control_conditions{code="certificate.expired"}) > 0
        annotations:
          summary: "{{ or $labels.node $labels.region \"fleet\" }}: a certificate has expired, so clients refuse to connect"
          description: "Replace the certificate's files, or remove what keeps the ACME authority from renewing it. No restart is needed."
      - alert: ConditionServerSilent
        expr: max without (instance) (moqmesh_control_conditions{code="server.silent"}) > 0
        annotations:
          summary: "{{ or $labels.node $labels.region \"fleet\" }}: moqmesh up itself has stopped answering, and with it the server's web port"
          description: "Restart it, unless systemd's watchdog does so within a minute. Check whether the machine is short of memory."
      - alert: ConditionDiskFull
        expr: max without (instance) (moqmesh_control_conditions{code="disk.full"}) > 0
        annotations:
          summary: "{{ or $labels.node $labels.region \"fleet\" }}: a disk is full"
          description: "Delete files or enlarge the disk. Until then recordings, usage and changes to the store can be lost."
      - alert: ConditionPartExiting
        expr: max without (instance) (moqmesh_control_conditions{code="part.exiting"}) > 0
        annotations:
          summary: "{{ or $labels.node $labels.region \"fleet\" }}: a program keeps exiting"
          description: "Remove the cause that its log names. moqmesh up keeps starting it."
      - alert: ConditionStorageUnreachable
        expr: max without (instance) (moqmesh_control_conditions{code="storage.unreachable"}) > 0
        annotations:
          summary: "{{ or $labels.node $labels.region \"fleet\" }}: shared storage cannot be reached"
          description: "Check that the bucket or PostgreSQL is running, that this machine reaches it, and that the credentials are still valid."
      - alert: ConditionRecordingMissing
        expr: max without (instance) (moqmesh_control_conditions{code="recording.missing"}) > 0
        annotations:
          summary: "{{ or $labels.node $labels.region \"fleet\" }}: live streams should be recorded and are not"
          description: "Start an archive, or read the log of the one that runs."
      - alert: ConditionRecordingStopped
        expr: max without (instance) (moqmesh_control_conditions{code="recording.stopped"}) > 0
        annotations:
          summary: "{{ or $labels.node $labels.region \"fleet\" }}: recording has stopped because the disk is nearly full"
          description: "Delete files or recordings, enlarge the disk, or lower retention.min_free. Recording resumes by itself."
      - alert: ConditionRelayUnreachable
        expr: max without (instance) (moqmesh_control_conditions{code="relay.unreachable"}) > 0
        annotations:
          summary: "{{ or $labels.node $labels.region \"fleet\" }}: other relays cannot reach a relay that has joined"
          description: "Open its port for UDP and TCP in every firewall, and check that its name leads to its machine."
      - alert: ConditionServiceDown
        expr: max without (instance) (moqmesh_control_conditions{code="service.down"}) > 0
        annotations:
          summary: "{{ or $labels.node $labels.region \"fleet\" }}: an ingest, an archive, an HLS server or a transcoder is down"
          description: "Start it, or read its log. If it is gone for good, run moqmesh fleet forget with its id."
      - alert: ConditionRelaySaturated
        expr: max without (instance) (moqmesh_control_conditions{code="relay.saturated"}) > 0
        annotations:
          summary: "{{ or $labels.node $labels.region \"fleet\" }}: a relay takes no new viewers"
          description: "Add an edge to its region, or give it more CPU or memory."
      - alert: ConditionCertificateNotRenewed
        expr: max without (instance) (moqmesh_control_conditions{code="certificate.not_renewed"}) > 0
        annotations:
          summary: "{{ or $labels.node $labels.region \"fleet\" }}: a certificate could not be obtained or renewed"
          description: "Check that the name leads to this machine, that port 443 or 80 is open, and that the ACME authority can be reached. The order is repeated by itself."
      - alert: ConditionCertificateExpiring
        expr: max without (instance) (moqmesh_control_conditions{code="certificate.expiring"}) > 0
        annotations:
          summary: "{{ or $labels.node $labels.region \"fleet\" }}: a certificate expires soon"
          description: "Replace the certificate's files. No restart is needed."
      - alert: ConditionCertificateUnusable
        expr: max without (instance) (moqmesh_control_conditions{code="certificate.unusable"}) > 0
        annotations:
          summary: "{{ or $labels.node $labels.region \"fleet\" }}: a certificate's files have changed and cannot be used"
          description: "Put a certificate for the same names and its key into the files, and let the program read them. No restart is needed, and until then one would fail."
      - alert: ConditionNameLapsing
        expr: max without (instance) (moqmesh_control_conditions{code="name.lapsing"}) > 0
        annotations:
          summary: "{{ or $labels.node $labels.region \"fleet\" }}: the certificate of an earlier name has not been renewed, so links with that name will break"
          description: "Point the name at this machine again. Or drop it: set earlier_names in up.toml to the names that you keep, or to [], and reload."
      - alert: ConditionCredentialExpiring
        expr: max without (instance) (moqmesh_control_conditions{code="credential.expiring"}) > 0
        annotations:
          summary: "{{ or $labels.node $labels.region \"fleet\" }}: a token or client certificate expires soon, or has expired"
          description: "Issue a new one, and put it where the setting says."
      - alert: ConditionDiskFilling
        expr: max without (instance) (moqmesh_control_conditions{code="disk.filling"}) > 0
        annotations:
          summary: "{{ or $labels.node $labels.region \"fleet\" }}: a disk will be full soon"
          description: "Delete files, keep recordings for a shorter time, or enlarge the disk."
      - alert: ConditionRecordingDeletedEarly
        expr: max without (instance) (moqmesh_control_conditions{code="recording.deleted_early"}) > 0
        annotations:
          summary: "{{ or $labels.node $labels.region \"fleet\" }}: recordings are being deleted early to keep space free"
          description: "Enlarge the disk, move recordings to a bucket, or keep them for a shorter time."
      - alert: ConditionUsageLost
        expr: max without (instance) (moqmesh_control_conditions{code="usage.lost"}) > 0
        annotations:
          summary: "{{ or $labels.node $labels.region \"fleet\" }}: usage that was metered is missing from the bills"
          description: "Allow for it in the invoices of this period. If a session log was deleted, raise session_log.keep, so that it outlasts an outage of the API."
      - alert: ConditionTranscodeMissing
        expr: max without (instance) (moqmesh_control_conditions{code="transcode.missing"}) > 0
        annotations:
          summary: "{{ or $labels.node $labels.region \"fleet\" }}: live streams should be transcoded, and no transcoder can take them"
          description: "Start a transcoder, or add one if all are full. moqmesh up runs one if ffmpeg is installed. Until then viewers get only what encoders send."
      - alert: ConditionRestoreUnconfirmed
        expr: max without (instance) (moqmesh_control_conditions{code="restore.unconfirmed"}) > 0
        annotations:
          summary: "{{ or $labels.node $labels.region \"fleet\" }}: keys, tokens or public streams do not work since a restore, because nothing says which were closed after the backup"
          description: "Start the archive with the folder or bucket that it had. If that does not help, repeat the withdrawals that were made after the backup, and run moqmesh fleet confirm."
      - alert: ConditionShortageBegan
        expr: max without (instance) (moqmesh_control_conditions{code="shortage.began"}) > 0
        annotations:
          summary: "{{ or $labels.node $labels.region \"fleet\" }}: a limit that accounts share has run out"
          description: "Lower the limits of the account that had to give way, or give the part more memory."
      - alert: ConditionPartHung
        expr: max without (instance) (moqmesh_control_conditions{code="part.hung"}) > 0
        annotations:
          summary: "{{ or $labels.node $labels.region \"fleet\" }}: a program stopped answering and was replaced"
          description: "Read its log, and check whether the machine is short of memory or its disk is stalling."
      - alert: ConditionChannelUnusable
        expr: max without (instance) (moqmesh_control_conditions{code="channel.unusable"}) > 0
        annotations:
          summary: "{{ or $labels.node $labels.region \"fleet\" }}: a channel for alerts cannot be used"
          description: "Correct its file or that file's permissions, reload, and run moqmesh fleet alert test."
      - alert: ConditionServersOutOfStep
        expr: max without (instance) (moqmesh_control_conditions{code="servers.out_of_step"}) > 0
        annotations:
          summary: "{{ or $labels.node $labels.region \"fleet\" }}: the servers do not agree on their settings or keys"
          description: "Give all servers the same up.toml, and reload each. If the detail names another cause, remove that."
      - alert: ConditionSettingsRefused
        expr: max without (instance) (moqmesh_control_conditions{code="settings.refused"}) > 0
        annotations:
          summary: "{{ or $labels.node $labels.region \"fleet\" }}: changed settings were refused, so the previous ones still apply"
          description: "Correct the file and reload. The next start would fail with it."
