# The cluster of compose.yaml; all containers read this file. docs/reference/configuration.md describes every key.
#
# It founds the cluster. Afterwards change groups and nodes with flotilla groups and flotilla nodes, not here.

cluster: compose
data-dir: /var/lib/flotilla

# certificates.sh copies the certificates here.
tls: /etc/flotilla-tls

groups:
  - {name: g1, nodes: [n1, n2, n3]}
  - {name: g2, nodes: [n4, n5, n6]}
  - {name: g3, nodes: [n7, n8, n9]}
  - {name: etcd, id: 1001, kind: mvcc, nodes: [n1, n4, n7]}
  - {name: meta, id: 1002, kind: mvcc, nodes: [n2, n5, n8]}

# Each container has its own address, so all of them listen on the same ports.
nodes:
  - name: n1
    grpc: {listen: "0.0.0.0:7001", advertise: "n1:7001"}
    http: {listen: "0.0.0.0:8081", advertise: "n1:8081"}
  - name: n2
    grpc: {listen: "0.0.0.0:7001", advertise: "n2:7001"}
    http: {listen: "0.0.0.0:8081", advertise: "n2:8081"}
  - name: n3
    grpc: {listen: "0.0.0.0:7001", advertise: "n3:7001"}
    http: {listen: "0.0.0.0:8081", advertise: "n3:8081"}
  - name: n4
    grpc: {listen: "0.0.0.0:7001", advertise: "n4:7001"}
    http: {listen: "0.0.0.0:8081", advertise: "n4:8081"}
  - name: n5
    grpc: {listen: "0.0.0.0:7001", advertise: "n5:7001"}
    http: {listen: "0.0.0.0:8081", advertise: "n5:8081"}
  - name: n6
    grpc: {listen: "0.0.0.0:7001", advertise: "n6:7001"}
    http: {listen: "0.0.0.0:8081", advertise: "n6:8081"}
  - name: n7
    grpc: {listen: "0.0.0.0:7001", advertise: "n7:7001"}
    http: {listen: "0.0.0.0:8081", advertise: "n7:8081"}
  - name: n8
    grpc: {listen: "0.0.0.0:7001", advertise: "n8:7001"}
    http: {listen: "0.0.0.0:8081", advertise: "n8:8081"}
  - name: n9
    grpc: {listen: "0.0.0.0:7001", advertise: "n9:7001"}
    http: {listen: "0.0.0.0:8081", advertise: "n9:8081"}

balancer:
  http: {listen: "0.0.0.0:8080", advertise: "balancer:8080"}
  etcd: {listen: "0.0.0.0:2379", advertise: "balancer:2379"}
