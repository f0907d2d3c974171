# For docker-compose.yml.
global: {scrape_interval: 10s}
rule_files: [alerts.yml]
scrape_configs:
  - job_name: kamaitachi
    static_configs:
      - targets: ["node1:8080", "node2:8080", "node3:8080", "gateway:9000"]
        labels: {cluster: compose}
