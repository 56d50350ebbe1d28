trap 'tail -n 15 ./*.log' EXIT
# A machine's HTTP proxy is usually bypassed only for 127.0.0.1. This affects only curl.
export no_proxy='*'
net=127.$((RANDOM % 250 + 1)).$((RANDOM % 250))
cp "$SCRIPTS/three-instances.sh" .
ln -s "$SERVICE" lockservice

# These options make the JVMs start faster and keep them from looking the addresses up in DNS. The service does not read them.
PATH=$PWD:$PATH JAVA_TOOL_OPTIONS='-XX:TieredStopAtLevel=1 -XX:+UseSerialGC -Djdk.net.hosts.file=/etc/hosts' $AS_USER dash three-instances.sh "$net"

for i in 1 2 3; do
  increments_to $i "https://$net.$i:8443" --cacert tls.crt -H "Authorization: Bearer $(< admin.key)"
  eventually prints unauthenticated curl -sS --cacert tls.crt "https://$net.$i:8443/v1/status"
  eventually grep -E 'Peer state changed: (leading|following) - broadcast' zk$i.log
  grep 'Creating TLS-only quorum server socket' zk$i.log
done
