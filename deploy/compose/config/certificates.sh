#!/usr/bin/env bash
# Creates missing certificates and gives each kind of process its own. ca.key and admin.key stay here.
set -euo pipefail

flotilla cert create
flotilla cert create n10 --address n10 # the node of the profile grow
flotilla cert create backup
flotilla cert create monitor/prometheus
for name in ${SENTINEL_BALANCERS:-}; do
  flotilla cert create "balancer/$name" --address "$name${SENTINEL_HOST:+,$SENTINEL_HOST}"
done
cd "$FLOTILLA_TLS_DIRECTORY"
cp -p ca.cr? n[0-9]* /etc/flotilla-tls
cp -p ca.cr? balancer* /etc/flotilla-balancer-tls
cp -p ca.cr? backup.* /etc/flotilla-backup-tls
install -m 644 ca.crt monitor-prometheus.* /etc/flotilla-monitor # Prometheus runs as another user
