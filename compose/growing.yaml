# An ensemble that begins with one server, and can grow to five. Documentation/Guides/CONTAINER.md has the recipes.
# Clients connect to localhost:2181,localhost:2182,localhost:2183.
# Only this machine can connect. To serve others, remove 127.0.0.1 from the ports.
x-server: &server
  image: ${AVIARY_IMAGE:-aviary}
  restart: unless-stopped
  read_only: true
  healthcheck: {test: ["CMD", "aviary", "health", "--ready"], interval: 2s, timeout: 3s, retries: 5, start_period: 30m}
# No variable depends on the number of servers, so growing restarts none.
x-environment: &environment
  ZOO_SERVERS: server.1=zoo1:2888:3888;2181
  ZOO_STANDALONE_ENABLED: "false"
  ZOO_DATA_LOG_DIR: /data
  ZOO_CFG_reconfigEnabled: "true"
  # Clients on the host do not know these names, so Curator must keep its connect string.
  ZOO_CFG_aviary_advertiseAddresses: never
  AVIARY_SHARED_DIR: /shared
  # The servers know each other by this secret. The first one that starts makes it.
  ZOO_CFG_aviary_secretFile: /shared/secret

services:
  zoo1:
    <<: *server
    hostname: zoo1
    environment: {<<: *environment, ZOO_MY_ID: "1", AVIARY_JOIN: "zoo1:2888:3888;2181"}
    ports: ["127.0.0.1:2181:2181"]
    volumes: ["data1:/data", "shared:/shared"]
  zoo2:
    <<: *server
    hostname: zoo2
    profiles: [more, three]
    environment: {<<: *environment, ZOO_MY_ID: "2", AVIARY_JOIN: "zoo2:2888:3888;2181"}
    ports: ["127.0.0.1:2182:2181"]
    volumes: ["data2:/data", "shared:/shared"]
  zoo3:
    <<: *server
    hostname: zoo3
    profiles: [more, three]
    environment: {<<: *environment, ZOO_MY_ID: "3", AVIARY_JOIN: "zoo3:2888:3888;2181"}
    ports: ["127.0.0.1:2183:2181"]
    volumes: ["data3:/data", "shared:/shared"]
  zoo4:
    <<: *server
    hostname: zoo4
    profiles: [more, five]
    environment: {<<: *environment, ZOO_MY_ID: "4", AVIARY_JOIN: "zoo4:2888:3888;2181"}
    ports: ["127.0.0.1:2184:2181"]
    volumes: ["data4:/data", "shared:/shared"]
  zoo5:
    <<: *server
    hostname: zoo5
    profiles: [more, five]
    environment: {<<: *environment, ZOO_MY_ID: "5", AVIARY_JOIN: "zoo5:2888:3888;2181"}
    ports: ["127.0.0.1:2185:2181"]
    volumes: ["data5:/data", "shared:/shared"]
  backup:
    <<: *server
    profiles: [backup]
    # The engine creates the folder for root.
    user: root
    entrypoint: [sh, -c, 'chown 1000 /backup && exec gosu 1000 aviary backup /backup "$$@"', sh]
    command: ["--server=zoo1,zoo2,zoo3", --credential=/shared/credential, --secret=/shared/secret, --keep=7d, --trial=1h]
    volumes: ["${BACKUP_DIRECTORY:-./backup}:/backup:z", "shared:/shared:ro"]
    healthcheck: {test: ["CMD", "aviary", "backup", "--status", "/backup"], interval: 5s, timeout: 15s, start_period: 30m}
  restore:
    image: ${AVIARY_IMAGE:-aviary}
    profiles: [restore]
    entrypoint: [aviary, restore, /backup, --into, /data]
    volumes: ["${BACKUP_DIRECTORY:-./backup}:/backup:ro,z", "data1:/data"]

volumes:
  shared:
  data1:
  data2:
  data3:
  data4:
  data5:
