#!/bin/sh
# Gives a ZooKeeper server the SASL password that it shares with the other servers and the instances. The Helm chart runs it:
#
#   use-password.sh PASSWORD_FILE /docker-entrypoint.sh zkServer.sh start-foreground
#
# ZooKeeper reads passwords only from a JAAS file, so the script writes one. The server's settings decide who must log in.
# The entry "Client" is for zkCli.sh in the same container.
set -eu

fail() { echo "$1 Create the Secret with: openssl rand -hex 32 | kubectl create secret generic NAME --from-file=password=/dev/stdin" >&2; exit 1; }

[ -r "$1" ] || fail "Cannot read $1. The Secret in secrets.zookeeper needs the key 'password'."
# Like the service, ignore the end of the line.
password=$(tr -d '\r' < "$1")
# JAAS would interpret a quote, a backslash and ${NAME}, and the servers would then have another password than the instances.
# shellcheck disable=SC2016 # The pattern is literal.
case $password in
  '' | *[\"\\]* | *'${'*) fail "The password in $1 is empty, or contains \", \\ or \${." ;;
esac
[ "$(printf %s "$password" | LC_ALL=C tr -cd '!-~')" = "$password" ] ||
  fail "The password in $1 must be one line of printable ASCII, without spaces or a byte order mark."

jaas=$ZOO_CONF_DIR/jaas.conf
module=org.apache.zookeeper.server.auth.DigestLoginModule
(umask 077 && cat > "$jaas") << END
Server { $module required user_lockservice="$password"; };
QuorumServer { $module required user_lockservice="$password"; };
QuorumLearner { $module required username="lockservice" password="$password"; };
Client { $module required username="lockservice" password="$password"; };
END

export JVMFLAGS="${JVMFLAGS:-} -Djava.security.auth.login.config=$jaas"
shift
exec "$@"
