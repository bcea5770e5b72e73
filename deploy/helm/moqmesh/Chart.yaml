apiVersion: v2
name: moqmesh
description: Media over QUIC relays, alone or as a fleet with agents, a control API, an ingest, an archive, HLS and transcoders
type: application
version: 0.1.0
# preStop.sleep is on by default from 1.30, sidecar containers from 1.29.
kubeVersion: ">=1.30.0-0"
