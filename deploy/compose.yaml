# Three servers with certificates, Prometheus and Grafana on one machine, to try them out.
# docs/deploy.md has the commands.
name: commitlog

x-image: &image
  image: commitlog
  build:
    context: ..
    dockerfile: deploy/Dockerfile
  read_only: true

x-node: &node
  <<: *image
  command: [agent]
  depends_on:
    certificates:
      condition: service_completed_successfully
  restart: unless-stopped
  # A leader first transfers its leadership.
  stop_grace_period: 60s

x-settings: &settings
  COMMITLOG_LISTEN: 0.0.0.0:7654
  COMMITLOG_ADMIN_ADDR: 0.0.0.0:7655
  COMMITLOG_BOOTSTRAP: "true"
  COMMITLOG_JOIN: n1:7654,n2:7654,n3:7654
  COMMITLOG_TLS_CA: /certificates/ca/ca.crt
  COMMITLOG_TLS_CRL: /certificates/ca/ca.crl
  COMMITLOG_ACL_POLICY: /certificates/policy.csv
  COMMITLOG_GOSSIP_KEYRING: /certificates/gossip.keyring

services:
  # Creates the certificates, and renews them at each later start.
  certificates:
    <<: *image
    entrypoint: [sh, -euc]
    command:
      - |
        if [ -e policy.csv ]; then
          commitlog cert renew n1.crt n2.crt n3.crt root.crt
          exec commitlog cert revoke
        fi
        rm -rf ./*
        commitlog cert ca
        for node in n1 n2 n3; do
          commitlog cert node $$node --host $$node,localhost,127.0.0.1
        done
        commitlog cert client root
        commitlog keyring generate gossip.keyring
        commitlog acl init policy.csv
    volumes: ["certificates:/var/lib/commitlog"]

  n1:
    <<: *node
    environment:
      <<: *settings
      COMMITLOG_ADVERTISE: n1:7654
      COMMITLOG_TLS_CERT: /certificates/n1.crt
      COMMITLOG_TLS_KEY: /certificates/n1.key
    volumes: ["certificates:/certificates:ro", "n1:/var/lib/commitlog"]

  n2:
    <<: *node
    environment:
      <<: *settings
      COMMITLOG_ADVERTISE: n2:7654
      COMMITLOG_TLS_CERT: /certificates/n2.crt
      COMMITLOG_TLS_KEY: /certificates/n2.key
    volumes: ["certificates:/certificates:ro", "n2:/var/lib/commitlog"]

  n3:
    <<: *node
    environment:
      <<: *settings
      COMMITLOG_ADVERTISE: n3:7654
      COMMITLOG_TLS_CERT: /certificates/n3.crt
      COMMITLOG_TLS_KEY: /certificates/n3.key
    volumes: ["certificates:/certificates:ro", "n3:/var/lib/commitlog"]

  # Runs commands: docker compose run --rm client cluster status
  client:
    <<: *image
    profiles: [client]
    environment:
      COMMITLOG_SERVERS: n1:7654,n2:7654,n3:7654
      COMMITLOG_TLS_CA: /certificates/ca/ca.crt
      COMMITLOG_TLS_CERT: /certificates/root.crt
      COMMITLOG_TLS_KEY: /certificates/root.key
    volumes: ["certificates:/certificates:ro"]

  prometheus:
    image: prom/prometheus:v3.5.0
    ports: ["127.0.0.1:9090:9090"]
    configs:
      - source: prometheus
        target: /etc/prometheus/prometheus.yml
    volumes:
      - ./helm/commitlog/files/alerts.yaml:/etc/prometheus/alerts.yaml:ro
      - prometheus:/prometheus

  grafana:
    image: grafana/grafana:12.1.0
    ports: ["127.0.0.1:3000:3000"]
    environment:
      GF_AUTH_ANONYMOUS_ENABLED: "true"
      GF_DASHBOARDS_DEFAULT_HOME_DASHBOARD_PATH: /etc/dashboards/commitlog.json
    configs:
      - source: grafana-datasource
        target: /etc/grafana/provisioning/datasources/prometheus.yaml
      - source: grafana-dashboards
        target: /etc/grafana/provisioning/dashboards/commitlog.yaml
    volumes:
      - ./helm/commitlog/files/dashboard.json:/etc/dashboards/commitlog.json:ro

configs:
  prometheus:
    content: |
      global:
        scrape_interval: 5s
        evaluation_interval: 5s
      rule_files: [alerts.yaml]
      scrape_configs:
        - job_name: commitlog
          static_configs:
            - targets: [n1:7655, n2:7655, n3:7655]
  grafana-datasource:
    content: |
      apiVersion: 1
      datasources:
        - { name: Prometheus, type: prometheus, url: "http://prometheus:9090", isDefault: true }
  grafana-dashboards:
    content: |
      apiVersion: 1
      providers:
        - { name: Commitlog, type: file, options: { path: /etc/dashboards } }

volumes:
  certificates:
  n1:
  n2:
  n3:
  prometheus:
