# Three servers in a Docker Swarm, each on the node that has its label, as its data are there:
#   docker node update --label-add zoo1=yes NODE      # the same for zoo2 and zoo3
#   openssl rand -hex 32 | docker secret create zookeeper -     # the servers know each other by this secret
#   AVIARY_IMAGE=registry/aviary docker stack deploy -c compose/swarm.yaml zookeeper
# Clients connect to the nodes at 2181, 2182 and 2183, and within the network to zoo1:2181,zoo2:2181,zoo3:2181.
#
# The health check stays the image's own, whether the server lives: Swarm connects no container before it is healthy,
# and servers that cannot reach each other are never ready.
version: "3.8"  # older clients want to know
x-server: &server
  image: ${AVIARY_IMAGE:-aviary}
  read_only: true
  secrets: [zookeeper]
  environment:
    # Clients on the host do not know these names, so Curator must keep its connect string.
    ZOO_CFG_aviary_advertiseAddresses: never
    ZOO_CFG_aviary_secretFile: /run/secrets/zookeeper
    ZOO_SERVERS: >-
      server.1=zoo1:2888:3888;2181
      server.2=zoo2:2888:3888;2181
      server.3=zoo3:2888:3888;2181
x-deploy: &deploy
  endpoint_mode: dnsrr
  # The old container has ended before the new one starts: both have the same data.
  update_config: {order: stop-first}
  rollback_config: {order: stop-first}

services:
  zoo1:
    <<: *server
    hostname: zoo1
    deploy: {<<: *deploy, placement: {constraints: [node.labels.zoo1 == yes]}}
    ports: [{target: 2181, published: 2181, mode: host}]
    volumes: ["data1:/data", "datalog1:/datalog"]
  zoo2:
    <<: *server
    hostname: zoo2
    deploy: {<<: *deploy, placement: {constraints: [node.labels.zoo2 == yes]}}
    ports: [{target: 2181, published: 2182, mode: host}]
    volumes: ["data2:/data", "datalog2:/datalog"]
  zoo3:
    <<: *server
    hostname: zoo3
    deploy: {<<: *deploy, placement: {constraints: [node.labels.zoo3 == yes]}}
    ports: [{target: 2181, published: 2183, mode: host}]
    volumes: ["data3:/data", "datalog3:/datalog"]

secrets:
  zookeeper: {external: true}

volumes:
  data1:
  data2:
  data3:
  datalog1:
  datalog2:
  datalog3:
