# Flotilla on Kubernetes. docs/deploy.md describes installation and upgrades. values.schema.json refuses unknown keys.

nameOverride: ""
# Names of pods and volumes start with its first 30 characters. Never change it once the cluster has data.
fullnameOverride: ""

image:
  repository: flotilla
  # Default: the chart's appVersion.
  tag: ""
  # sha256:…; overrides the tag.
  digest: ""
  pullPolicy: IfNotPresent
  pullSecrets: []

# Nodes, balancers and disks with different ids refuse each other. Default: release and namespace. Never change it.
clusterId: ""

# The Raft groups. Once the cluster has data, never change names, ids, kinds, weights or founders, and do not add or
# remove groups. For more members raise joiners, then run `flotilla members add`.
groups:
  - {name: g1, id: 1, founders: 3}
  - {name: g2, id: 2, founders: 3}
  - {name: g3, id: 3, founders: 3}
# id        1 to 654. Nodes are numbered id * 100 + 1 + the pod's ordinal: n101, n102, n103 of group 1
# founders  number of nodes that start the group: 3 or 5
# joiners   number of additional pods, which wait for `flotilla members add`. Default: 0
# weight    share of the keys relative to other groups. Default: 1
# kind      mvcc: one ordered keyspace for etcd's clients, without a weight. The balancers serve the first such group at
#           port 2379. Default: kv

# Sections of the cluster file, see docs/configuration.md. Write sizes and durations as text: "16MiB", "50ms".
timings: {}
limits: {}
reads: {}

# Certificates come from cert-manager if it is installed, otherwise from a Secret that you make once: docs/security.md.
# Choose before the first installation; a running cluster needs a restart of all pods at once.
tls:
  # Assume that cert-manager is installed; helm template cannot detect it.
  certManager: false
  # Use this Secret: ca.crt, ca.crl and the files of every node, balancer and monitor-prometheus, from flotilla cert create.
  secret: ""
  # No encryption and no authentication. Only the network policy protects the cluster.
  insecure: false

clusterDomain: cluster.local

# Address to listen on: 0.0.0.0, or :: if pods have IPv6 addresses only.
listen: 0.0.0.0

node:
  logLevel: INFO
  # More JVM options. The heap is 256 MiB; if you set -Xmx, change resources too.
  javaOptions: ""
  resources:
    requests: {cpu: 250m, memory: 1Gi}
    # No CPU limit: a throttled node misses heartbeats.
    limits: {memory: 1Gi}
  # Leadership transfer and flush take some seconds, longer on a slow disk.
  terminationGracePeriodSeconds: 60
  # Time limit for log recovery before the pod is restarted.
  startupSeconds: 600
  # RollingUpdate: one pod of each group at a time, when the previous one is ready. OnDelete: when you delete pods.
  updateStrategy: RollingUpdate
  # Members of a group on one machine: required = never, preferred = avoid.
  antiAffinity: required
  # Spreads the members of a group over these topology keys. Empty: no spreading.
  topologyKey: topology.kubernetes.io/zone
  nodeSelector: {}
  tolerations: []
  priorityClassName: ""
  podAnnotations: {}

# Nodes always need volumes: a pod that restarts with an empty disk has lost its data.
persistence:
  # Default: the default StorageClass. Every write waits for an fsync on it.
  storageClass: ""
  size: 20Gi
  # ReadWriteOncePod guarantees that no two pods write to one volume, if the driver supports it.
  accessMode: ReadWriteOnce
  annotations: {}

balancer:
  replicas: 2
  logLevel: INFO
  javaOptions: ""
  resources:
    requests: {cpu: 250m, memory: 1Gi}
    limits: {memory: 1Gi}
  # How long a terminating pod keeps serving, until Kubernetes stops routing to it.
  drainSeconds: 5
  service:
    type: ClusterIP
    port: 8080
    annotations: {}
  nodeSelector: {}
  tolerations: []
  priorityClassName: ""
  podAnnotations: {}

security:
  # The image's user. Volumes belong to it.
  uid: 10001
  gid: 10001

serviceAccount:
  # No token is mounted, because no pod uses the Kubernetes API.
  create: true
  name: ""
  annotations: {}

networkPolicy:
  # Nodes accept nodes and balancers, balancers accept clients, both accept Prometheus. Without it every pod can change
  # the groups' members.
  enabled: true
  # NetworkPolicyPeers that may reach the balancers. Empty: all pods of the namespace.
  clients: []
  # NetworkPolicyPeers that may read metrics. Empty: all pods of the namespace.
  monitoring: []

metrics:
  serviceMonitor:
    enabled: false
    interval: 5s
    scrapeTimeout: 4s
    labels: {}
  prometheusRule:
    enabled: false
    labels: {}
