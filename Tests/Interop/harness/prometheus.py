"""The settings of the Prometheus endpoint."""
PROVIDER = "org.apache.zookeeper.metrics.prometheus.PrometheusMetricsProvider"
