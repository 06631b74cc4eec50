# A cluster of three machines. Put in your addresses, and give every machine the same file as /etc/flotilla/cluster.yaml.
# `flotilla setup create` writes such a file for you. docs/reference/configuration.md describes all keys.
cluster: production
data-dir: /var/lib/flotilla
# The folder of the certificates, beside this file.
tls: tls
groups:
  - {name: g1, nodes: [n1, n2, n3]}
  # For etcd's clients, locks and elections.
  - {name: etcd, id: 100, kind: mvcc, nodes: [n1, n2, n3]}
nodes:
  - {name: n1, grpc: "10.0.0.1:7001", http: "10.0.0.1:8081"}
  - {name: n2, grpc: "10.0.0.2:7001", http: "10.0.0.2:8081"}
  - {name: n3, grpc: "10.0.0.3:7001", http: "10.0.0.3:8081"}
balancer:
  http: "10.0.0.1:8080"
  etcd: "10.0.0.1:2379"
  redis: "10.0.0.1:6379"
