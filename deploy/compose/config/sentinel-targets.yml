# Prometheus scrapes these balancers when compose.redis-sentinel.yaml is in use.
- targets: ["b1:8080", "b2:8080", "b3:8080"]
