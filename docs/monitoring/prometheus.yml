# A scrape configuration for zabd: the metrics provider's port, which this line in zoo.cfg opens on all addresses:
#   metricsProvider.className=org.apache.zookeeper.metrics.prometheus.PrometheusMetricsProvider
# For the HTTP endpoint on port 8080 instead, see docs/monitoring.md#scrape-with-a-token.
global:
  scrape_interval: 15s
  evaluation_interval: 15s

rule_files:
  - alerts.yml

scrape_configs:
  - job_name: zabd
    metrics_path: /metrics
    # authorization:
    #   credentials_file: /etc/prometheus/zabd-reader-token
    static_configs:
      - targets: ["zk1.example.org:7000", "zk2.example.org:7000", "zk3.example.org:7000"]
        labels:
          ensemble: main
