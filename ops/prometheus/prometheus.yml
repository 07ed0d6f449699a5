# An example. The rules and the dashboard expect one job for each cluster, whose name begins with "synod".
global:
  scrape_interval: 15s
  evaluation_interval: 15s

rule_files: [alerts.yml]

scrape_configs:
  - job_name: synod
    authorization:
      credentials_file: metrics.token
    static_configs:
      - targets: ["node1:9741", "node2:9741", "node3:9741"] # servers
      - targets: ["node1:9742", "node2:9742"] # balancers
      - targets: ["node1:9743"] # gateways
