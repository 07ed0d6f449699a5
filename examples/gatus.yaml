# A Gatus configuration that sends outages to Synod. docs/how-to/alerts.md explains it.
# Replace the host, and replace ALERTS_SECRET with the last part of your webhook's URL.
alerting:
  # The provider pagerduty has PagerDuty's address built in, so this one sends the same events to Synod.
  custom:
    url: https://chat.example.org/v2/enqueue
    method: POST
    headers:
      Content-Type: application/json
    # Gatus does not encode what it puts into the body as JSON. So leave out [RESULT_CONDITIONS] and [RESULT_ERRORS], and keep
    # quotes and backslashes out of the names and descriptions.
    body: |
      {
        "routing_key": "ALERTS_SECRET",
        "event_action": "[ALERT_TRIGGERED_OR_RESOLVED]",
        "dedup_key": "gatus/[ENDPOINT_GROUP]/[ENDPOINT_NAME]",
        "payload": {
          "summary": "[ENDPOINT_NAME] fails its check",
          "source": "[ENDPOINT_URL]",
          "severity": "critical",
          "custom_details": "[ALERT_DESCRIPTION]"
        }
      }
    placeholders:
      ALERT_TRIGGERED_OR_RESOLVED:
        TRIGGERED: trigger
        RESOLVED: resolve
    default-alert:
      # Without this, Gatus never reports the end of an outage.
      send-on-resolved: true

endpoints:
  - name: shop
    url: https://shop.example.org/
    conditions:
      - "[STATUS] == 200"
    alerts:
      - type: custom
