# Runs three servers with the manual's zoo.cfg, checks them, and follows the manual's backup schedule while the leader moves.
source "$SCRIPTS/ensemble.sh"
jars=$(printf '%s:' "$REPOSITORY"/artifacts/zookeeper/zookeeper-{jute-,[0-9]}*.jar /usr/share/java/{zookeeper,slf4j-simple}.jar)
start_server() {
  run_as "$1" java -cp "$jars" -Xmx1024m -XX:TieredStopAtLevel=1 -Djdk.net.hosts.file=/etc/hosts \
    org.apache.zookeeper.server.quorum.QuorumPeerMain "$1/zoo.cfg"
}

for id in 1 2 3; do
  mkdir -p $id/data
  example operations/zookeeper.md 'Configure the servers' properties | sed "s|/var/lib/zookeeper|$PWD/$id/data|; s/=zk/=$net./" > $id/zoo.cfg
  echo "clientPortAddress=$net.$id" >> $id/zoo.cfg
  echo $id > $id/data/myid
  touch $id/data/initialize
  start_server $id
done
eventually are_serving 1 2 3

echo secret > password
export LockService__ZooKeeper=$net.1:2181,$net.2:2181,$net.3:2181 LockService__ZooKeeperMegabytes=1024 LockService__StoreDeadlineMs=20000 \
  LockService__ZooKeeperDigestUser=lockservice LockService__ZooKeeperDigestPasswordFile=$PWD/password LockService__ZooKeeperPasswordsInClear=true
$AS_USER "$SERVICE" check | tee check.txt
[[ $(grep -c '^ok .* has a \(tick time\|heap\)' check.txt) == 6 ]]
# The time of a write depends on this machine.
[[ $(grep -vcE '^(ok|warning +A write to)' check.txt) == 0 ]]

$AS_USER "$SERVICE" --urls "http://127.0.0.1:$PORT" &> service.log &
increments_to 1 "http://127.0.0.1:$PORT"

# back_up ID: runs the commands of the manual's unit on that server.
back_up() {
  local data=$PWD/$1/data
  {
    example operations/backup-and-restore.md 'Schedule backups of an ensemble'
    example operations/backup-and-restore.md 'Schedule backups'
  } | sed -n "s|127.0.0.1|$net.$1|; s|/var/backups/lockservice|$1/backups|; s/%%/%/g; s/\\\\[$]/$/; s/^ExecStart\(Pre\)\?=//p" > unit.sh
  data=$data PATH=$PWD/bin:$PATH sh -e unit.sh
}
mkdir bin
ln -s "$SERVICE" bin/lockservice

for leader in 1 2 3; do [[ $(srvr $leader) != *'Mode: leader'* ]] || break; done
stop "$leader"
increments_to 2 "http://127.0.0.1:$PORT"
for id in 1 2 3; do
  if [[ $id == "$leader" ]]; then
    fails_with refused back_up $id
  else
    eventually prints 'Wrote' back_up $id
    backups=("$id"/backups/*.backup)
    "$SERVICE" restore "${backups[-1]}" --to $id/restored
    env -u LockService__ZooKeeper LockService__Store=embedded LockService__DataDirectory="$PWD/$id/restored" \
      "$SERVICE" --urls "http://127.0.0.1:$OTHER_PORT" &> restored.log &
    eventually prints '"value":2' curl -sS "http://127.0.0.1:$OTHER_PORT/v1/counters/visits"
    kill $! && wait $!
  fi
done

# A server that has lost its disk does not vote, because db.autocreate also takes effect in this file.
rm -r "$leader/data/version-2"
start_server "$leader"
eventually grep 'setting zxid to -1' "$leader.log"
