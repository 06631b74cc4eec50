# The values that the first chart did not have, with their defaults from values.yaml. The templates take them from here
# when `helm upgrade --reuse-values` leaves them out, because Helm does not let them read values.yaml.
pools: []
retiredGroups: []
tls: {certManager: false, secret: "", insecure: false, minVersion: "1.3"}
node:
  zoneFromLabel: false
  zoneSpread: auto
balancer:
  zoneRouting: auto
  env: []
  hostNames: []
  proxies: []
  jwt: {}
  audit: ""
  auditRequired: false
  eventLoops: 0
  redis:
    enabled: false
    service: {type: ClusterIP, port: 6379, annotations: {}}
    stale: {enabled: false, port: 6380}
    sentinel: {enabled: false, port: 26379, masters: [mymaster], anonymous: false, host: ""}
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
