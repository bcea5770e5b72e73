# A relay's host, or with "up -d control" that of the control API, or of the "ingest", "archive", "hls" or "transcode",
# with the files of configs/fleet in /etc/moqmesh. See docs/tasks/fleet.md, which also says what the host has to allow.
#
#   docker build -f deploy/Dockerfile -t moqmesh .
#   docker compose -f deploy/compose.yaml up -d

# All are in the host's network: metrics and the relay's admin port stay on its loopback, clients
# keep their addresses, by which they are limited, and a service that restarts takes no other's
# network with it.
x-service: &service
  image: moqmesh
  network_mode: host
  restart: always
  read_only: true
  cap_drop: [ALL]
  security_opt: ["no-new-privileges:true"]
  logging: { driver: json-file, options: { max-size: 50m, max-file: "3" } }

services:
  # The agent starts first and fetches the accounts; until then the relay is started again and again.
  agent:
    <<: *service
    command: [moqmesh-meter, /etc/moqmesh/meter.toml, "--relay-pid-file="]
    volumes: &files
      - /etc/moqmesh:/etc/moqmesh:ro
      - state:/var/lib/moqmesh
      - logs:/var/log/moqmesh
    secrets:
      - { source: meter.key, target: /run/credentials/moqmesh-meter.service/meter.key }
      - { source: admin.key, target: /run/credentials/moqmesh-meter.service/admin.key }

  relay:
    <<: *service
    command: [moqmesh-relay, /etc/moqmesh/relay.toml]
    depends_on: [agent]
    volumes: *files
    secrets:
      - { source: admin.key, target: /run/credentials/moqmesh-relay.service/admin.key }
    ulimits: { nofile: 1048576 }
    stop_grace_period: 30s # longer than drain_timeout

  control:
    <<: *service
    profiles: [control]
    command: [moqmesh-control, serve, /etc/moqmesh/control.toml]
    volumes:
      - /etc/moqmesh:/etc/moqmesh:ro
      - control:/var/lib/moqmesh
    secrets:
      - { source: meter.key, target: /run/credentials/moqmesh-control.service/meter.key }
      - { source: operator.key, target: /run/credentials/moqmesh-control.service/operator.key }
      - { source: alert-webhook.url, target: /run/credentials/moqmesh-control.service/alert-webhook.url }

  ingest:
    <<: *service
    profiles: [ingest]
    command: [moqmesh-ingest, /etc/moqmesh/ingest.toml]
    secrets:
      - { source: ingest-meter.key, target: /run/credentials/moqmesh-ingest.service/meter.key }
    volumes:
      - /etc/moqmesh:/etc/moqmesh:ro
      - state:/var/lib/moqmesh # certificates from an ACME authority, shared with a relay on this host

  archive:
    <<: *service
    profiles: [archive]
    command: [moqmesh-archive, /etc/moqmesh/archive.toml]
    depends_on: [archive-agent]
    volumes: *files
    secrets:
      - { source: meter.key, target: /run/credentials/moqmesh-archive.service/meter.key }
    ulimits: { nofile: 65536 }
    stop_grace_period: 30s # for the last uploads

  archive-agent:
    <<: *service
    profiles: [archive]
    command: [moqmesh-meter, /etc/moqmesh/usage.toml, "--relay-id=${HOSTNAME:-compose}-archive", --api-key-file=/run/secrets/meter.key,
      --session-log-file=/var/log/moqmesh/archive.jsonl, --auth-scope-file=/var/lib/moqmesh/archive-scope.json]
    volumes: *files
    secrets: [meter.key]

  hls:
    <<: *service
    profiles: [hls]
    command: [moqmesh-hls, /etc/moqmesh/hls.toml]
    depends_on: [hls-agent]
    volumes: *files
    secrets:
      - { source: meter.key, target: /run/credentials/moqmesh-hls.service/meter.key }
    ulimits: { nofile: 65536 }

  hls-agent:
    <<: *service
    profiles: [hls]
    command: [moqmesh-meter, /etc/moqmesh/usage.toml, "--relay-id=${HOSTNAME:-compose}-hls", --api-key-file=/run/secrets/meter.key,
      --session-log-file=/var/log/moqmesh/hls.jsonl, --auth-scope-file=/var/lib/moqmesh/hls-scope.json]
    volumes: *files
    secrets: [meter.key]

  transcode:
    <<: *service
    profiles: [transcode]
    image: moqmesh-transcode # see Dockerfile.transcode
    command: [moqmesh-transcode, /etc/moqmesh/transcode.toml]
    volumes: *files
    secrets:
      - { source: meter.key, target: /run/credentials/moqmesh-transcode.service/meter.key }

volumes: # named, whatever the project is called
  state: { name: moqmesh-state }
  logs: { name: moqmesh-logs }
  control: { name: moqmesh-control }

secrets:
  admin.key: { file: /etc/moqmesh/secrets/admin.key }
  meter.key: { file: /etc/moqmesh/secrets/meter.key }
  ingest-meter.key: { file: "${INGEST_METER_KEY:-/dev/null}" } # only an ingest with member.id needs the key
  operator.key: { file: /etc/moqmesh/secrets/operator.key }
  alert-webhook.url: { file: /etc/moqmesh/secrets/alert-webhook.url }
