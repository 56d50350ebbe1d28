# An ensemble with the chart's password admits the service, but no client or server that lacks the password.
source "$SCRIPTS/ensemble.sh"
use_password=(sh "$REPOSITORY/deploy/helm/zookeeper/use-password.sh")

# shellcheck disable=SC2016 # The password is literal.
for password in '' 'a"b' 'a\\b' '${user.name}' 'a b' 'a\nb' '\xef\xbb\xbfa'; do
  printf %b "$password" > password
  fails_with 'The password in password' "${use_password[@]}" password true
done
fails_with "needs the key 'password'" "${use_password[@]}" missing true

# Server 3 is listed, but never starts. Two servers are a quorum.
printf '%s\r\n' "$(openssl rand -base64 24)\$;'#" > password
servers 3
configure secrets.zookeeper=zookeeper
for id in 1 2; do start $id "${use_password[@]}" password; done
eventually are_serving 1 2

mapfile -t settings < <(sed -n 's/.*name: LockService__\(ZooKeeper\(Sasl\|Pass\|Open\)\w*\), value: "\(.*\)".*/--LockService:\1=\3/p' rendered.yaml)
$AS_USER "$SERVICE" --urls "http://127.0.0.1:$PORT" --LockService:Store=zookeeper "--LockService:ZooKeeper=$net.1:2181,$net.2:2181" \
  "${settings[@]/\/secrets\/zookeeper/$PWD}" &> service.log &
increments_to 1 "http://127.0.0.1:$PORT"

eventually fails_with 'failed to authenticate' \
  java -XX:TieredStopAtLevel=1 -cp /usr/share/java/zookeeper.jar org.apache.zookeeper.ZooKeeperMain -server "$net.1:2181" ls /

# The runbook's zkCli.sh, started by "kubectl exec", has only the container's variables. Its image has ZOO_CONF_DIR=/conf.
read -ra flags <<< "$(sed -n '/name: CLIENT_JVMFLAGS/{n;s/.*value: //;s|/conf/|1/conf/|;p}' rendered.yaml)"
jars=$(printf '%s:' "$REPOSITORY"/artifacts/zookeeper/zookeeper-{jute-,[0-9]}*.jar /usr/share/java/zookeeper.jar)
prints /lockservice/counters/ \
  java -XX:TieredStopAtLevel=1 -cp "$jars" "${flags[@]}" org.apache.zookeeper.ZooKeeperMain -server "$net.1:2181" ls -R /lockservice

# Observers need not be listed at the other servers. One has no password, and the other a wrong one.
echo wrong > wrong
listed=$ZOO_SERVERS
ZOO_SERVERS="$listed server.4=$net.4:2888:3888:observer;$net.4:2181" start 4 "${use_password[@]}" wrong
eventually grep -l 'Failed to authenticate using SASL' 1.log 2.log
stop 4
configure secrets.zookeeper=
ZOO_SERVERS="$listed server.5=$net.5:2888:3888:observer;$net.5:2181" start 5
eventually grep -l 'not trying to authenticate' 1.log 2.log
eventually prints 'not currently serving' srvr 5
[[ -z $(find 4 5 -type f -path '*/version-2/*' -exec grep -l lockservice {} +) ]]
increments_to 2 "http://127.0.0.1:$PORT"
