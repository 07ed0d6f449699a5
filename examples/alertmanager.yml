# Alertmanager sends its alerts and a heartbeat to Synod. docs/how-to/alerts.md leads through this file.
# Replace the three hosts, and ALERTS_SECRET and WATCHDOG_SECRET with the ends of your two webhooks' URLs.
route:
  receiver: synod
  # The alerts of a group share a card.
  group_by: [alertname]
  group_wait: 30s
  group_interval: 1m
  # A repetition notifies nobody. It reopens an alert that Alertmanager has resolved only because it had lost its Prometheus.
  repeat_interval: 5m
  routes:
    # watchdog.rules.yml has this alert. Requests go out only at multiples of group_interval, so repeat_interval is shorter.
    - matchers: [alertname = Watchdog]
      receiver: synod-watchdog
      group_wait: 0s
      group_interval: 1m
      repeat_interval: 50s

# Each host has an entry, because Alertmanager takes minutes to try another address of one name. Synod shows the copies once.
receivers:
  - name: synod
    webhook_configs:
      - url: https://a.example.org/hooks/ALERTS_SECRET
      - url: https://b.example.org/hooks/ALERTS_SECRET
      - url: https://c.example.org/hooks/ALERTS_SECRET

  - name: synod-watchdog
    webhook_configs:
      - url: https://a.example.org/hooks/WATCHDOG_SECRET
      - url: https://b.example.org/hooks/WATCHDOG_SECRET
      - url: https://c.example.org/hooks/WATCHDOG_SECRET
