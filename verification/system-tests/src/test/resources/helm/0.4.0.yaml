nameOverride: ""
fullnameOverride: ""
image:
  repository: flotilla
  tag: ""
  digest: ""
  pullPolicy: IfNotPresent
  pullSecrets: []
clusterId: ""
groups:
  - {name: g1, id: 1, founders: 3}
  - {name: g2, id: 2, founders: 3}
  - {name: g3, id: 3, founders: 3}
pools: []
retiredGroups: []
timings: {}
limits: {}
reads: {}
tls:
  certManager: false
  secret: ""
  insecure: false
clusterDomain: cluster.local
listen: 0.0.0.0
node:
  logLevel: INFO
  javaOptions: ""
  resources:
    requests: {cpu: 250m, memory: 1Gi}
    limits: {memory: 1Gi}
  terminationGracePeriodSeconds: 60
  startupSeconds: 600
  updateStrategy: OnDelete
  antiAffinity: required
  topologyKey: topology.kubernetes.io/zone
  nodeSelector: {}
  tolerations: []
  priorityClassName: ""
  podAnnotations: {}
persistence:
  storageClass: ""
  size: 20Gi
  accessMode: ReadWriteOnce
  annotations: {}
balancer:
  replicas: 2
  logLevel: INFO
  javaOptions: ""
  resources:
    requests: {cpu: 250m, memory: 1Gi}
    limits: {memory: 1Gi}
  drainSeconds: 5
  hostNames: []
  proxies: []
  jwt: {}
  audit: ""
  auditRequired: false
  service:
    type: ClusterIP
    port: 8080
    annotations: {}
  redis:
    enabled: false
    service:
      type: ClusterIP
      port: 6379
      annotations: {}
  nodeSelector: {}
  tolerations: []
  priorityClassName: ""
  podAnnotations: {}
backup:
  enabled: false
  target: ""
  targetClaim: ""
  every: 24h
  keep: 14d
  keySecret: ""
  noEncryption: false
  s3:
    region: ""
    endpoint: ""
    secret: ""
    credentials: environment
    roleArn: ""
    caConfigMap: ""
  serviceAccount: {name: "", annotations: {}}
  env: []
  spool: {limit: 1GiB, size: 2Gi}
  resources:
    requests: {cpu: 100m, memory: 512Mi}
    limits: {memory: 512Mi}
  nodeSelector: {}
  tolerations: []
restore:
  enabled: false
  to: ""
  options: []
  timeout: 10m
  size: 40Gi
  resources:
    requests: {cpu: 500m, memory: 1Gi}
    limits: {memory: 1Gi}
security:
  uid: 10001
  gid: 10001
serviceAccount:
  create: true
  name: ""
  annotations: {}
networkPolicy:
  enabled: true
  clients: []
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
