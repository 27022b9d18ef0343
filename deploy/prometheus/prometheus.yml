# A sample configuration for one local cluster whose members were started with -http
# 127.0.0.1:9101, 9102 and 9103.
#
#   prometheus --config.file=deploy/prometheus/prometheus.yml
global:
  scrape_interval: 15s
rule_files: [alerts.yml]
scrape_configs:
  - job_name: workshop # use one job per cluster
    static_configs:
      - targets: ["127.0.0.1:9101", "127.0.0.1:9102", "127.0.0.1:9103"]
