# An alert that always fires. alertmanager.yml makes it a heartbeat, so Synod notices when Prometheus or Alertmanager stops.
# List this file under rule_files in prometheus.yml.
groups:
  - name: watchdog
    rules:
      - alert: Watchdog
        expr: vector(1)
