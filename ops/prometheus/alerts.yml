# One job is one cluster. critical: people cannot chat, or messages are in danger. warning: it can wait for the morning.
groups:
  - name: synod
    rules:
      - alert: SynodNoServerServes
        expr: count by (job) (up{job=~"synod.*"}) unless on (job) synod_ready{part="server"} == 1
        for: 1m
        labels: { severity: critical }
        annotations:
          summary: "No server of {{ $labels.job }} serves, so nobody can post. Bring a majority back; synod doctor says what is missing."

      - alert: SynodNoBalancerServes
        expr: count by (job) (synod_ready{part="server"} == 1) unless on (job) synod_ready{part="balancer"} == 1
        for: 1m
        labels: { severity: critical }
        annotations:
          summary: "No balancer of {{ $labels.job }} serves, so nobody can connect. Start one."

      - alert: SynodHistoriesDiffer
        expr: synod_server_differing_peers > 0
        for: 2m
        labels: { severity: critical }
        annotations:
          summary: "{{ $labels.instance }} and another server have different histories, and did not repair that. Run synod status."

      # Every check of synod status. The lowest level counts, because a server that is cut off sees all others as missing.
      - alert: SynodCheckFails
        expr: min by (job, subject, name) (synod_check) > 0
        for: 5m
        labels: { severity: warning }
        annotations:
          summary: "{{ $labels.job }}: the check of {{ $labels.name }} fails. synod status says why, and what to do."

      - alert: SynodProcessDown
        expr: up{job=~"synod.*"} == 0
        for: 2m
        labels: { severity: warning }
        annotations:
          summary: "{{ $labels.instance }} does not answer Prometheus. Check the process, its host and the token."

      - alert: SynodNotReady
        expr: max by (job, instance) (synod_ready) == 0
        for: 10m
        labels: { severity: warning }
        annotations:
          summary: "{{ $labels.instance }} runs but cannot serve. Run synod doctor."

      - alert: SynodRestarting
        expr: changes(process_start_time_seconds{job=~"synod.*"}[15m]) > 3
        labels: { severity: warning }
        annotations:
          summary: "{{ $labels.instance }} starts again and again. Its log says why."

      - alert: SynodLeaderChangesOften
        expr: max by (job) (increase(synod_server_leader_changes_total[15m])) > 8
        labels: { severity: warning }
        annotations:
          summary: "The leader of {{ $labels.job }} changes often. The logs have the reasons; look for lost packets and busy hosts."

      - alert: SynodSlowAgreement
        expr: rate(synod_server_agreement_seconds_bucket{le="0.25"}[5m]) / ignoring (le) rate(synod_server_agreement_seconds_count[5m]) < 0.9
        for: 10m
        labels: { severity: warning }
        annotations:
          summary: "On {{ $labels.instance }} a tenth of the rounds take over 250 ms. Check the disks and the network."

      - alert: SynodSlowDisk
        expr: rate(synod_server_sync_seconds_bucket{le="0.05"}[5m]) / ignoring (le) rate(synod_server_sync_seconds_count[5m]) < 0.9
        for: 10m
        labels: { severity: warning }
        annotations:
          summary: "On {{ $labels.instance }} a tenth of the syncs take over 50 ms. Give it a faster disk, or one of its own."

      - alert: SynodVersionsDiffer
        expr: count by (job) (count by (job, version, protocol) (synod_build_info{part!="gateway"})) > 1
        for: 6h
        labels: { severity: warning }
        annotations:
          summary: "{{ $labels.job }} runs several versions. Finish the update."
