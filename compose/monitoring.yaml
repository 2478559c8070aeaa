# Three servers and Prometheus, which reads their metrics: http://localhost:9090 shows them. Clients connect to
# localhost:2181, 2182 and 2183. Dashboards and alerts work if they use Apache ZooKeeper's own metric names.
# Only this machine can connect. To serve others, remove 127.0.0.1 from the ports.
x-server: &server
  image: ${AVIARY_IMAGE:-aviary}
  build: {context: .., dockerfile: docker/Dockerfile}
  restart: unless-stopped
  read_only: true
  environment:
    # Clients on the host do not know these names, so Curator must keep its connect string.
    ZOO_CFG_aviary_advertiseAddresses: never
    # The servers know each other by this secret. The first one that starts makes it.
    ZOO_CFG_aviary_secretFile: /shared/secret
    ZOO_SERVERS: >-
      server.1=zoo1:2888:3888;2181
      server.2=zoo2:2888:3888;2181
      server.3=zoo3:2888:3888;2181
    ZOO_CFG_metricsProvider_className: org.apache.zookeeper.metrics.prometheus.PrometheusMetricsProvider
    ZOO_CFG_metricsProvider_httpPort: "7000"
    AVIARY_LOG_FORMAT: json
  healthcheck: {test: ["CMD", "aviary", "health", "--ready"], interval: 5s, timeout: 3s, retries: 3}

services:
  zoo1:
    <<: *server
    hostname: zoo1
    ports: ["127.0.0.1:2181:2181"]
    volumes: ["data1:/data", "datalog1:/datalog", "shared:/shared"]
  zoo2:
    <<: *server
    hostname: zoo2
    ports: ["127.0.0.1:2182:2181"]
    volumes: ["data2:/data", "datalog2:/datalog", "shared:/shared"]
  zoo3:
    <<: *server
    hostname: zoo3
    ports: ["127.0.0.1:2183:2181"]
    volumes: ["data3:/data", "datalog3:/datalog", "shared:/shared"]
  prometheus:
    image: ${PROMETHEUS_IMAGE:-prom/prometheus}
    restart: unless-stopped
    ports: ["127.0.0.1:9090:9090"]
    security_opt: ["label=disable"]  # lets it read its configuration where SELinux is on
    volumes: ["./monitoring:/etc/prometheus:ro", "metrics:/prometheus"]

volumes:
  shared:
  data1:
  data2:
  data3:
  datalog1:
  datalog2:
  datalog3:
  metrics:
