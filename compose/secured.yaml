# Three servers that only clients with a certificate reach: TLS at localhost:2281, 2282 and 2283, and among the servers
# as well. The plain port is open within each container alone, where the health check asks.
# To try it with new certificates, type in the folder above this one:
#   compose/certificates.sh compose/tls
#   docker compose -f compose/secured.yaml up -d
# For other certificates, set TLS_DIRECTORY to their absolute path.
x-server: &server
  image: ${AVIARY_IMAGE:-aviary}
  build: {context: .., dockerfile: docker/Dockerfile}
  restart: unless-stopped
  read_only: true
  cap_drop: [ALL]
  # The label lets containers read the certificates where SELinux is on.
  security_opt: ["no-new-privileges", "label=disable"]
  environment:
    ZOO_SERVERS: >-
      server.1=zoo1:2888:3888;127.0.0.1:2181
      server.2=zoo2:2888:3888;127.0.0.1:2181
      server.3=zoo3:2888:3888;127.0.0.1:2181
    # The passwords of sessions come from this secret. The first server that starts makes it.
    ZOO_CFG_aviary_secretFile: /shared/secret
    ZOO_CFG_secureClientPort: "2281"
    ZOO_CFG_ssl_keyStore_location: /tls/server.pem
    ZOO_CFG_ssl_trustStore_location: /tls/ca.pem
    ZOO_CFG_sslQuorum: "true"
    ZOO_CFG_ssl_quorum_keyStore_location: /tls/server.pem
    ZOO_CFG_ssl_quorum_trustStore_location: /tls/ca.pem
    ZOO_ADMINSERVER_ENABLED: "no"
  healthcheck: {test: ["CMD", "aviary", "health", "--ready"], interval: 5s, timeout: 3s, retries: 3}
x-key: &key {type: bind, source: "${TLS_DIRECTORY:-./tls}/server.pem", target: /tls/server.pem, read_only: true}
x-ca: &ca {type: bind, source: "${TLS_DIRECTORY:-./tls}/ca.pem", target: /tls/ca.pem, read_only: true}

services:
  zoo1:
    <<: *server
    hostname: zoo1
    ports: ["2281:2281"]
    volumes: ["data1:/data", "datalog1:/datalog", "shared:/shared", *key, *ca]
  zoo2:
    <<: *server
    hostname: zoo2
    ports: ["2282:2281"]
    volumes: ["data2:/data", "datalog2:/datalog", "shared:/shared", *key, *ca]
  zoo3:
    <<: *server
    hostname: zoo3
    ports: ["2283:2281"]
    volumes: ["data3:/data", "datalog3:/datalog", "shared:/shared", *key, *ca]

volumes:
  shared:
  data1:
  data2:
  data3:
  datalog1:
  datalog2:
  datalog3:
