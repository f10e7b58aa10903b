# Three servers on one machine:
#
#   docker compose --file deploy/container/compose.yaml up
#
# Clients connect to localhost:2181,localhost:2182,localhost:2183. Only data of ZooKeeper, or of zabd up to
# 0.6.0, use the volumes on /datalog.

x-zabd: &zabd
  image: zabd:0.7.0
  restart: unless-stopped
  read_only: true
  stop_grace_period: 30s
  healthcheck:
    test: [CMD, zkServer.sh, status]
    interval: 10s

x-ensemble: &ensemble
  ZOO_SERVERS: server.1=zoo1:2888:3888;2181 server.2=zoo2:2888:3888;2181 server.3=zoo3:2888:3888;2181
  ZOO_4LW_COMMANDS_WHITELIST: srvr, ruok, mntr

services:
  zoo1:
    <<: *zabd
    ports: ["2181:2181"]
    environment: {<<: *ensemble, ZOO_MY_ID: 1}
    volumes: ["data1:/data", "log1:/datalog"]
  zoo2:
    <<: *zabd
    ports: ["2182:2181"]
    environment: {<<: *ensemble, ZOO_MY_ID: 2}
    volumes: ["data2:/data", "log2:/datalog"]
  zoo3:
    <<: *zabd
    ports: ["2183:2181"]
    environment: {<<: *ensemble, ZOO_MY_ID: 3}
    volumes: ["data3:/data", "log3:/datalog"]

volumes: {data1: , log1: , data2: , log2: , data3: , log3: }
