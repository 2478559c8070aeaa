apiVersion: v2
name: zookeeper
description: Apache ZooKeeper with the names, selectors and volumes of Bitnami's chart, for the test of an upgrade
version: 1.0.0
