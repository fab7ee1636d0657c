x-environment: &common
  RESTATE_CLUSTER_NAME: orders
  RESTATE_DEFAULT_REPLICATION: 2
x-server: &server
  image: docker.restate.dev/restatedev/restate:1.8.1

services:
  a:
    <<: *server
    mem_limit: 512m
    environment:
      <<: *common
      RESTATE_NODE_NAME: a
    command:
      - "--auto-provision=true"
  b:
    <<: *server
    deploy:
      replicas: 2
    environment:
      - RESTATE_CLUSTER_NAME=orders
      - RESTATE_ADVERTISED_ADDRESS=http://${HOST}:5122
      - RESTATE_LOCATION
    configs: [server, elsewhere]
  app:
    image: example/greeter
configs:
  server:
    content: |
      auto-provision = false
