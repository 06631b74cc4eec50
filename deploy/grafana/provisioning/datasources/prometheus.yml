# The Prometheus of the Compose file. Mount deploy/grafana/provisioning at /etc/grafana/provisioning.
# For another server, edit the url. Grafana expands $NAME from its environment.
apiVersion: 1

datasources:
  - name: Prometheus
    uid: flotilla-prometheus
    type: prometheus
    access: proxy
    url: http://prometheus:9090
    isDefault: true
    editable: false
    jsonData:
      # The scrape interval. Grafana's minimum rate window is four intervals.
      timeInterval: 5s
      httpMethod: POST
