# An Alertmanager configuration that sends alerts and a heartbeat to Synod. docs/how-to/alerts.md explains it step by step.
# Replace the three hosts, and replace ALERTS_SECRET and WATCHDOG_SECRET with the last parts of your two webhooks' URLs.
# Give the receiver outside-synod a way to wake you that does not need Synod.
route:
  receiver: synod
  # Alerts that Alertmanager groups together are shown on one card in Synod.
  group_by: [alertname]
  group_wait: 30s
  group_interval: 1m
  # A repetition pages nobody, unless the alert's acknowledgement has expired. Repeating it soon reopens an alert that
  # Alertmanager has resolved only because it had lost its connection to Prometheus.
  repeat_interval: 5m
  routes:
    # These alerts of ops/prometheus/alerts.yml say that Synod is down or cannot page, so they must not go to Synod.
    - matchers: [deliver = outside-synod]
      receiver: outside-synod
      repeat_interval: 1h

    # The Watchdog alert of watchdog.rules.yml is the heartbeat. Alertmanager sends only at multiples of group_interval,
    # so repeat_interval must be shorter than that to get a request every minute. Alertmanager warns of that at its start.
    - matchers: [alertname = Watchdog]
      receiver: synod-watchdog
      group_wait: 0s
      group_interval: 1m
      repeat_interval: 50s

# List every host, because Alertmanager takes minutes to fail over between the addresses of one DNS name.
# Synod shows an alert only once, although it arrives at each host.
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

  # Any receiver of Alertmanager will do, such as email_configs or telegram_configs.
  - name: outside-synod
    pushover_configs:
      - user_key: PUSHOVER_USER_KEY
        token: PUSHOVER_TOKEN
