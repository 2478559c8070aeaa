# Three servers, of which one may fail. Clients connect to localhost:2181,localhost:2182,localhost:2183.
# A container finds out from its host name which server it is.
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

volumes:
  shared:
  data1:
  data2:
  data3:
  datalog1:
  datalog2:
  datalog3:
