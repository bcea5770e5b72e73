# docs/tasks/kubernetes.md explains these values. Secrets are only named here: create them first.

image:
  repository: "" # required: where you have pushed the image
  tag: "" # required
  pullPolicy: IfNotPresent
  pullSecrets: []

clusterDomain: cluster.local

tls:
  # Required. tls.crt and tls.key that viewers, publishers and encoders see.
  publicSecret: ""
  # Required. tls.crt, tls.key and ca.crt with which pods prove themselves to each other.
  internalSecret: ""

# Time between the start of a pod's termination and its SIGTERM, in which load balancers and DNS can drop it.
preStopSeconds: 5

# The ports for probes and metrics also show viewers' addresses and the names of streams, and ask for no credential.
networkPolicy:
  enabled: true # other pods reach only the ports that the chart opens for clients
  scrapers: [] # who reaches the others too, as in a NetworkPolicy's "from": [{namespaceSelector: {…}, podSelector: {…}}]
  openPorts: [] # further ports for everybody, if a config opens some: [{port: 8889, protocol: UDP}]

relay:
  # DaemonSet: one relay on each selected node, in the node's network.
  # StatefulSet: relay.replicas pods, each behind a load balancer of its own.
  kind: DaemonSet
  replicas: 2
  port: 4443 # UDP and TCP
  internalPort: 4480 # probes and /metrics
  adminPort: 4481 # for the agent, on loopback
  # A DaemonSet serves internalPort on the node's loopback. With true it does so on all addresses of the node,
  # without asking for a credential.
  exposeInternal: false
  drainSeconds: 20 # drain_timeout
  minReadySeconds: 15 # time for a new relay to link up before the next one stops
  minAvailable: 1 # disruption budget of a DaemonSet; that of a StatefulSet is one pod at a time
  config: {} # further settings, as in relay.toml: {auth: {public_subscribe: ["live/**"]}}
  secrets: [] # Secrets to mount at /etc/moqmesh/secrets/NAME
  envFromSecrets: [] # Secrets whose keys become environment variables
  resources: { requests: { cpu: 1, memory: 1Gi }, limits: { memory: 1Gi } }
  nodeSelector: {} # default for a DaemonSet: moqmesh/relay: "true"
  tolerations: []
  podAnnotations: {}
  service: # StatefulSet only
    annotations: {} # $(POD_NAME) in a value is replaced

fleet:
  enabled: false
  domain: "" # the relay with the id ID is https://ID.DOMAIN:PORT/
  secret: "" # with the keys admin.key, meter.key, operator.key and store.url
  members: false # ingests, archive and HLS servers report to the control API; they are then StatefulSets
  usageWaitSeconds: 3600 # how long a pod that is deleted stays while the control API does not take its last usage
  file: {} # the fleet file; the relays' URLs are filled in

agent:
  config: {}
  resources: { requests: { cpu: 10m, memory: 64Mi }, limits: { memory: 256Mi } }

control:
  replicas: 2
  port: 443
  config: {}
  secrets: []
  envFromSecrets: []
  resources: { requests: { cpu: 250m, memory: 512Mi }, limits: { memory: 512Mi } }
  nodeSelector: {}
  tolerations: []
  podAnnotations: {}
  service: { type: LoadBalancer, annotations: {} }

ingest:
  enabled: false
  replicas: 2
  rtmpPort: 1935 # 0 = off, as for the next two
  rtmpsPort: 1936
  srtPort: 8890
  cameraSecret: "" # with MOQMESH_INGEST_PULL or MOQMESH_INGEST_PULL_ON_DEMAND; one extra pod pulls all cameras
  config: {}
  secrets: []
  envFromSecrets: []
  resources: { requests: { cpu: 500m, memory: 512Mi }, limits: { memory: 512Mi } }
  nodeSelector: {}
  tolerations: []
  podAnnotations: {}
  service: { type: LoadBalancer, annotations: {} }

archive:
  enabled: false
  port: 8891 # lists and clips, in plain HTTP; 0 = off
  storage: { size: 100Gi, className: "" }
  serviceAccountName: "" # an existing ServiceAccount, for s3.role
  config: {} # without a fleet: {record: {broadcasts: ["**"]}, auth: {key: …}}
  secrets: []
  envFromSecrets: []
  resources: { requests: { cpu: 500m, memory: 1Gi }, limits: { memory: 1Gi } }
  nodeSelector: {}
  tolerations: []
  podAnnotations: {}
  service: { type: ClusterIP, annotations: {} }

hls:
  enabled: false
  replicas: 2 # with more than one, index.own is off by default
  port: 8888 # plain HTTP, for an ingress controller or a CDN in front
  archiveSecret: "" # with archive.jwt, and in a fleet archive.jwk: opens older recordings for a CDN that verifies tokens itself
  config: {} # without a fleet: {auth: {key: …}}
  secrets: []
  envFromSecrets: []
  resources: { requests: { cpu: 500m, memory: 3Gi }, limits: { memory: 3Gi } }
  nodeSelector: {}
  tolerations: []
  podAnnotations: {}
  service: { type: ClusterIP, annotations: {} }

transcode:
  enabled: false
  image: "" # required: repository and tag of an image with ffmpeg, as deploy/Dockerfile.transcode builds it
  replicas: 2 # in a fleet they are always members
  config: {} # without a fleet: {broadcasts: ["**"]}
  secrets: []
  envFromSecrets: []
  resources: { requests: { cpu: "2", memory: 2Gi }, limits: { cpu: "2", memory: 2Gi } } # a broadcast for each CPU of the limit
  nodeSelector: {}
  tolerations: []
  podAnnotations: {}
