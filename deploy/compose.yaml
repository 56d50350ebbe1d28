# The service with three ZooKeepers, each with a volume of its own: docker compose -f deploy/compose.yaml up
# The API is at http://127.0.0.1:8080, Swagger UI at http://127.0.0.1:8080/swagger. Any one ZooKeeper may fail.
name: lockservice

x-zookeeper: &zookeeper
  # Older ones than 3.9.4 can lose what they acknowledged: docs/guarantees.md.
  image: zookeeper:3.9.4
  restart: unless-stopped
  # SIGTERM ends it cleanly; what was acknowledged is on its disk in any case.
  stop_grace_period: 20s
  # Nobody knows the name of a server that is stopped. Where no answer comes at all, the others would ask for 10 s before they elect a leader.
  dns_opt: ["timeout:1", "attempts:1"]
  healthcheck:
    # A server without a quorum answers too, but has no mode.
    test: ["CMD-SHELL", "bash -c 'exec 3<> /dev/tcp/127.0.0.1/2181 && printf srvr >&3 && grep -q ^Mode: <&3'"]
    interval: 5s
    timeout: 3s
    retries: 3
    start_period: 30s

x-zookeeper-environment: &zookeeper-environment
  ZOO_SERVERS: server.1=zookeeper1:2888:3888;2181 server.2=zookeeper2:2888:3888;2181 server.3=zookeeper3:2888:3888;2181
  # One server of three, alone, must not serve.
  ZOO_STANDALONE_ENABLED: "false"
  ZOO_TICK_TIME: 2000
  ZOO_INIT_LIMIT: 10
  ZOO_SYNC_LIMIT: 5
  ZOO_MAX_CLIENT_CNXNS: 0
  ZOO_AUTOPURGE_SNAPRETAINCOUNT: 3
  ZOO_AUTOPURGE_PURGEINTERVAL: 1
  ZOO_ADMINSERVER_ENABLED: "false"
  ZOO_4LW_COMMANDS_WHITELIST: srvr,ruok,conf,envi
  # Sessions may be as short and as long as the service can ask for.
  ZOO_CFG_EXTRA: minSessionTimeout=1000 maxSessionTimeout=60000
  # The service must know if this is changed: LockService:ZooKeeperMegabytes.
  JVMFLAGS: -Xmx512m -Dzookeeper.extendedTypesEnabled=true

services:
  lockservice:
    build:
      context: ..
    image: lockservice
    restart: unless-stopped
    depends_on:
      zookeeper1: { condition: service_healthy }
      zookeeper2: { condition: service_healthy }
      zookeeper3: { condition: service_healthy }
    environment:
      LockService__Store: zookeeper
      LockService__ZooKeeper: zookeeper1:2181,zookeeper2:2181,zookeeper3:2181
      # Only this machine and these containers reach the service, and may do everything. For others set LockService__KeyFile instead: docs/security.md.
      LockService__Anonymous: "true"
      # By which name containers call it. Another one could be that of a web page: docs/security.md.
      LockService__AllowedHosts: lockservice
    ports:
      # This machine only.
      - "127.0.0.1:8080:8080"
    # After SIGTERM it needs up to 10 s to answer those who wait and to close its sessions.
    stop_grace_period: 15s
    read_only: true
    tmpfs: [/tmp]
    cap_drop: [ALL]
    security_opt: ["no-new-privileges:true"]

  zookeeper1:
    <<: *zookeeper
    environment: { <<: *zookeeper-environment, ZOO_MY_ID: 1 }
    volumes: ["zookeeper1-data:/data", "zookeeper1-log:/datalog"]

  zookeeper2:
    <<: *zookeeper
    environment: { <<: *zookeeper-environment, ZOO_MY_ID: 2 }
    volumes: ["zookeeper2-data:/data", "zookeeper2-log:/datalog"]

  zookeeper3:
    <<: *zookeeper
    environment: { <<: *zookeeper-environment, ZOO_MY_ID: 3 }
    volumes: ["zookeeper3-data:/data", "zookeeper3-log:/datalog"]

volumes:
  zookeeper1-data:
  zookeeper1-log:
  zookeeper2-data:
  zookeeper2-log:
  zookeeper3-data:
  zookeeper3-log:
