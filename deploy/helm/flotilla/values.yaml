# Flotilla on Kubernetes. docs/operate/helm.md describes installation and upgrades. values.schema.json refuses unknown keys.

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

# The Raft groups that found the cluster, each with a StatefulSet of its own. Afterwards add nodes under pools, and change
# groups with `flotilla groups`. For more members of one of these groups raise joiners, then run `flotilla members add`.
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

# More nodes, in one StatefulSet for each zone. They register themselves, and take part in groups that are added later.
# Before you lower nodes, run `flotilla nodes remove` for the pods with the highest ordinals.
pools: []
#  - {name: a, id: 11, zone: eu-west-1a, nodes: 2}
# id        1 to 654, and not that of a group. Nodes are numbered as in a group: n1101, n1102
# zone      the value of node.topologyKey on the machines of this pool

# Names that were taken out of groups, after `flotilla nodes remove` for each of their pods.
retiredGroups: []

# Sections of the cluster file, see docs/reference/configuration.md. Write sizes and durations as text: "16MiB", "50ms".
timings: {}
limits: {}
reads: {}

# Certificates come from cert-manager if it is installed, otherwise from a Secret that you make once: docs/operate/security.md.
# Choose before the first installation; a running cluster needs a restart of all pods at once.
tls:
  # Assume that cert-manager is installed; helm template cannot detect it.
  certManager: false
  # Use this Secret: ca.crt, ca.crl and the files of every node, balancer and monitor-prometheus, from flotilla cert create.
  secret: ""
  # No encryption. Access control then needs a Secret that you make once: docs/operate/security.md#without-tls.
  insecure: false
  # 1.2 lets clients without TLS 1.3 connect. After a change, restart the balancers.
  minVersion: "1.3"

clusterDomain: cluster.local

# Address to listen on: 0.0.0.0, or :: if pods have IPv6 addresses only.
listen: 0.0.0.0

node:
  logLevel: INFO
  # More JVM options. The heap and the caches follow from the memory limit below.
  javaOptions: ""
  resources:
    requests: {cpu: 250m, memory: 1Gi}
    # No CPU limit: a throttled node misses heartbeats.
    limits: {memory: 1Gi}
  # Leadership transfer and flush take some seconds, longer on a slow disk.
  terminationGracePeriodSeconds: 60
  # Time limit for log recovery before the pod is restarted.
  startupSeconds: 600
  # OnDelete: deploy/helm/rollout.sh replaces the pods, one at a time and only while all others are ready. RollingUpdate:
  # Kubernetes replaces a pod of every StatefulSet at once, even while another is down, which can cost a quorum.
  updateStrategy: OnDelete
  # Members of a group on one machine: required = never, preferred = avoid.
  antiAffinity: required
  # Spreads the members of a group, and the balancers, over the values of this label. Empty: no spreading.
  topologyKey: topology.kubernetes.io/zone
  # The nodes of the founding groups take their zone from their pod's label of that key.
  # Kubernetes copies topology.kubernetes.io/zone and …/region from the machine to the pod, from 1.35 on.
  zoneFromLabel: false
  # Whether the pods of a founding group must spread evenly over the zones: required, preferred or auto. With required, a pod
  # stays Pending if its volume is in the wrong zone. So auto requires it only in a cluster that was installed with zoneFromLabel.
  zoneSpread: auto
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
  # With several sites, run at least one for each.
  replicas: 2
  # Whether the Services prefer the balancers of the client's zone: true, false, or auto, which follows node.zoneFromLabel.
  # It needs Kubernetes 1.31.
  zoneRouting: auto
  logLevel: INFO
  javaOptions: ""
  # More variables, such as OTEL_EXPORTER_OTLP_ENDPOINT, as in a container's `env`.
  env: []
  resources:
    requests: {cpu: 250m, memory: 1Gi}
    limits: {memory: 1Gi}
  # The threads that serve connections. With 0 they follow from the machine's cores, or from a CPU limit.
  eventLoops: 0
  # How long a terminating pod keeps serving, until Kubernetes stops routing to it.
  drainSeconds: 5
  # Public names under which callers reach the balancers, such as that of an Ingress. The service's own names always work.
  hostNames: []
  # IP addresses of reverse proxies that are trusted to report the client's address.
  proxies: []
  # The trusted issuer of JSON Web Tokens, as balancer.jwt in docs/reference/configuration.md: issuer, audience, keys and others.
  jwt: {}
  # What the audit log records besides denials and administration, as balancer.audit and balancer.audit-required.
  audit: ""
  auditRequired: false
  service:
    type: ClusterIP
    port: 8080
    annotations: {}
  # The port for Redis's clients, with the Service RELEASE-redis. The balancers' certificate must have that name: with a
  # Secret of your own, enable this before you make the certificates, or make that one again.
  redis:
    enabled: false
    service:
      type: ClusterIP
      port: 6379
      annotations: {}
    # A second port of that Service, whose reads may be 100 ms old: docs/concepts/guarantees.md.
    stale:
      enabled: false
      port: 6380
    # A port of that Service for applications that are set up for Sentinel. It names the Service as the master.
    sentinel:
      enabled: false
      port: 26379
      masters: [mymaster]
      # Allows discovery without a token, which reveals only addresses.
      anonymous: false
      # The DNS name under which clients outside Kubernetes reach the Service. It goes into the balancers' certificate.
      host: ""
  nodeSelector: {}
  tolerations: []
  priorityClassName: ""
  podAnnotations: {}

# One pod that takes backups, archives the log and prunes: docs/operate/backup.md. With a Secret of certificates of your own, add
# those of `flotilla cert create backup` first.
backup:
  enabled: false
  # s3://BUCKET/PREFIX, or empty for a folder on targetClaim.
  target: ""
  # An existing PersistentVolumeClaim as the target.
  targetClaim: ""
  every: 24h
  keep: 14d
  # A Secret whose entry `key` is the file of `flotilla backup key create`. S3 needs it, or noEncryption.
  keySecret: ""
  noEncryption: false
  s3:
    region: ""
    # A server other than Amazon's.
    endpoint: ""
    # A Secret with the entries AWS_ACCESS_KEY_ID and AWS_SECRET_ACCESS_KEY.
    secret: ""
    # environment: that Secret. instance, container: the role of the machine or of the pod.
    # web-identity: the role of the pod's service account.
    credentials: environment
    # The role for web-identity. The pod then gets the service account RELEASE-backup, which the role must trust.
    roleArn: ""
    # A ConfigMap whose entry ca.crt has the authorities to trust instead of the public ones.
    caConfigMap: ""
  # An existing service account for this pod alone, or the annotations of one that the chart makes.
  serviceAccount: {name: "", annotations: {}}
  # More variables, such as HTTPS_PROXY, NO_PROXY and AWS_ENDPOINT_URL_STS, as in a container's `env`.
  env: []
  # The log waits here while the target is down. The volume must be a little larger than the limit.
  spool: {limit: 1GiB, size: 2Gi}
  resources:
    requests: {cpu: 100m, memory: 512Mi}
    limits: {memory: 512Mi}
  nodeSelector: {}
  tolerations: []

# A Job that founds the cluster on a backup, in place of `flotilla init`: docs/operate/restore.md. It takes the target, the key and
# all that it needs to reach them from backup, which need not be enabled. Every `helm upgrade` runs it again.
restore:
  enabled: false
  # A time with its zone, a backup's id, or end. Default: the newest cut.
  to: ""
  # More options of `flotilla restore`, such as --open or --dry-run.
  options: []
  # How long it waits for the nodes, and then for leaders.
  timeout: 10m
  # Its volume needs room for twice the data of all groups.
  size: 40Gi
  resources:
    requests: {cpu: 500m, memory: 1Gi}
    limits: {memory: 1Gi}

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
