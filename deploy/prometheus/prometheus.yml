# Scrapes the nodes and gateways of a cluster of `kamaitachi cluster up`. With users, add a token of the role monitor.
global: {scrape_interval: 10s}
rule_files: [alerts.yml]
scrape_configs:
  - job_name: kamaitachi
    static_configs:
      # One entry for each cluster. The label names it in alerts and in the dashboard, which otherwise show its ID.
      - targets: ["127.0.0.1:8080", "127.0.0.1:8081", "127.0.0.1:8082", "127.0.0.1:9000"]
        labels: {cluster: local}
    # authorization: {credentials_file: /etc/prometheus/kamaitachi.token}
  # Feeders that run with -metrics. Without this job a stopped feed still has its alert, but a dead standby has none.
  # - job_name: kamaitachi-feeder
  #   static_configs:
  #     - targets: ["127.0.0.1:9180"]
  #       labels: {cluster: local}
