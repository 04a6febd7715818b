# Scrapes the three nodes of ../compose.yaml.
global:
  scrape_interval: 15s
  evaluation_interval: 15s
rule_files:
  - alerts.yml
scrape_configs:
  - job_name: sinkron
    # For servers with --token-file. The file holds only a token, whose role at the servers is monitor:
    # authorization: {credentials_file: /etc/prometheus/sinkron-token}
    # For servers with TLS:
    # scheme: https
    # tls_config: {ca_file: /etc/prometheus/sinkron-ca.crt}
    static_configs:
      - targets: ["n1:8081", "n2:8081", "n3:8081"]
