#!/bin/bash
# Starts ZooKeeper by the variables of its official image.
set -eu
printf '%s\n' dataDir=/data dataLogDir=/datalog "tickTime=$ZOO_TICK_TIME" "initLimit=$ZOO_INIT_LIMIT" "syncLimit=$ZOO_SYNC_LIMIT" \
  "autopurge.snapRetainCount=$ZOO_AUTOPURGE_SNAPRETAINCOUNT" "autopurge.purgeInterval=$ZOO_AUTOPURGE_PURGEINTERVAL" \
  "maxClientCnxns=$ZOO_MAX_CLIENT_CNXNS" "standaloneEnabled=$ZOO_STANDALONE_ENABLED" "admin.enableServer=$ZOO_ADMINSERVER_ENABLED" \
  "4lw.commands.whitelist=$ZOO_4LW_COMMANDS_WHITELIST" $ZOO_SERVERS $ZOO_CFG_EXTRA > /conf/zoo.cfg
echo "$ZOO_MY_ID" > /data/myid
# The generated records come first: what Debian's jar names in its manifest comes right after it.
jars=$(printf '%s:' /opt/zookeeper/zookeeper-{jute-,[0-9]}*.jar /usr/share/java/{zookeeper,slf4j-simple,netty-codec,netty-resolver}.jar)
exec java -cp "$jars" -XX:TieredStopAtLevel=1 $JVMFLAGS org.apache.zookeeper.server.quorum.QuorumPeerMain /conf/zoo.cfg
