#!/bin/sh
# Simulates three machines on Linux, at NETWORK.1 to NETWORK.3, each with a ZooKeeper server and an instance that use TLS and API keys.
# Usage, in an empty directory: three-instances.sh [NETWORK]. It needs lockservice on the PATH, and Debian's package zookeeper.
# Try it: curl --cacert tls.crt -H "Authorization: Bearer $(cat admin.key)" https://127.0.1.1:8443/v1/status
# Stop it: kill $(cat *.pid)
set -e; umask 077; net=${1:-127.0.1}
openssl req -x509 -newkey ec -pkeyopt ec_paramgen_curve:P-256 -nodes -days 365 -subj /CN=lockservice \
  -keyout tls.key -out tls.crt -addext "subjectAltName=IP:127.0.0.1,IP:$net.1,IP:$net.2,IP:$net.3"
cat tls.key tls.crt > both.pem
lockservice new-key admin | { read -r key; read -r admin; echo "$key" > admin.key
  echo "{\"principals\":[${admin%'[]}'}[\"admin *\"]}]}" > principals.json; }
jars=$(printf '/usr/share/java/%s.jar:' zookeeper slf4j-simple netty-codec netty-resolver)
export LockService__ZooKeeper=$net.1:2281,$net.2:2281,$net.3:2281 LockService__ZooKeeperTls=true
export LockService__ZooKeeperAuthorityFile="$PWD/tls.crt" LockService__ZooKeeperCertificateFile="$PWD/tls.crt"
export LockService__ZooKeeperKeyFile="$PWD/tls.key" LockService__KeyFile="$PWD/principals.json"
export LockService__ZooKeeperMegabytes=1024
export Kestrel__Certificates__Default__Path="$PWD/tls.crt" Kestrel__Certificates__Default__KeyPath="$PWD/tls.key"
for i in 1 2 3; do
  mkdir -p zk$i; echo $i > zk$i/myid
  printf '%s\n' dataDir=./zk$i secureClientPortAddress="$net.$i" secureClientPort=2281 \
    tickTime=250 initLimit=80 syncLimit=4 minSessionTimeout=1000 maxSessionTimeout=60000 \
    leader.maxTimeToWaitForEpoch=1000 connectToLearnerMasterLimit=8 \
    serverCnxnFactory=org.apache.zookeeper.server.NettyServerCnxnFactory sslQuorum=true \
    autopurge.purgeInterval=1 admin.enableServer=false > zk$i/zoo.cfg
  printf 'server.%s:2888:3888\n' "1=$net.1" "2=$net.2" "3=$net.3" >> zk$i/zoo.cfg
  printf 'ssl.%sStore.location=both.pem\n' key trust quorum.key quorum.trust >> zk$i/zoo.cfg
  java -Xmx1024m -cp "$jars" \
    org.apache.zookeeper.server.quorum.QuorumPeerMain zk$i/zoo.cfg > zk$i.log 2>&1 &
  echo $! > zk$i.pid
  lockservice --urls "https://$net.$i:8443" > service$i.log 2>&1 &
  echo $! > service$i.pid
done
for i in 1 2 3; do
  curl -fs --retry 300 --retry-delay 1 --retry-all-errors --cacert tls.crt "https://$net.$i:8443/readyz"
done
