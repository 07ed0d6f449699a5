# Alertmanager posts into a room, as it would into Slack. `synod webhook add ops --name alerts` prints the address.
route:
  receiver: synod
  group_by: [alertname]

receivers:
  - name: synod
    slack_configs:
      - api_url: https://chat.example.org/hooks/SECRET
        send_resolved: true
        # Without this it sends only the title, which has the labels and nothing of what an alert says.
        text: |-
          {{ range .Alerts }}{{ .Status }}: {{ .Annotations.summary }}
          {{ end }}
