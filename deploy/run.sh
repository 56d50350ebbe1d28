#!/usr/bin/env bash
# Runs the service on this machine until Ctrl-C or SIGTERM. It needs nothing but the .NET SDK: the service keeps its state itself.
#
#   deploy/run.sh [--zookeeper]
#
#   --zookeeper  starts Apache ZooKeeper too, and has the service use it; installs Debian's packages if they are missing.
#
# Data is in .data/, where the next start finds it. Settings are in the environment, under the names that the service has for them (docs/configuration.md):
#
#   ASPNETCORE_URLS=http://127.0.0.1:8081 LockService__ZooKeeper=zk1:2181,zk2:2181,zk3:2181 deploy/run.sh
set -euo pipefail

repository=$(cd "$(dirname "${BASH_SOURCE[0]}")/.." && pwd)
source "$repository/deploy/prerequisites.sh"
data=$repository/.data/zookeeper
published=$repository/artifacts/run
ahead=$repository/artifacts/run-ahead
export ASPNETCORE_URLS=${ASPNETCORE_URLS:-http://127.0.0.1:8080}
url=${ASPNETCORE_URLS%%;*}
ensemble=${LockService__ZooKeeper:-}
zookeeper_log=$data/zookeeper.log
zookeeper=
builder=
service=

with_zookeeper=
case "$*" in
  "") ;;
  --zookeeper) with_zookeeper=1 ;;
  *)
    echo "Usage: deploy/run.sh [--zookeeper]" >&2
    exit 2
    ;;
esac

say() { echo "deploy/run.sh: $1" >&2; }

fail() {
  say "$1"
  exit 1
}

is_alive() { kill -0 "$1" 2> /dev/null; }

is_taken() { (exec 3<> "/dev/tcp/$1/$2") 2> /dev/null; }

# ask HOST PORT TEXT: sends the text and prints the first line of the answer, or nothing if there is none within two seconds.
ask() {
  local line=
  { exec 3<> "/dev/tcp/$1/$2"; } 2> /dev/null || return 0
  printf "$3" >&3
  while IFS= read -r -t 2 line <&3; do
    [[ $line == *Mode:* || $line == HTTP/* ]] && break
  done
  exec 3>&-
  echo "$line"
}

# until_true SECONDS PROCESS COMMAND...: succeeds once the command does; fails when the time is up or the process has ended.
until_true() {
  local deadline=$((SECONDS + $1)) process=$2
  shift 2
  until "$@"; do
    is_alive "$process" && ((SECONDS < deadline)) || return 1
    sleep 0.05
  done
}

# Each child gets a process group of its own, so that Ctrl-C reaches only this script and it can stop them in order, and a parent
# death signal, so that none of them outlives this script even if it is killed. Systems other than Linux have neither.
start() {
  if command -v setsid > /dev/null && command -v setpriv > /dev/null; then
    exec setsid setpriv --pdeathsig TERM "$@" < /dev/null
  fi
  exec "$@" < /dev/null
}

stop_process() {
  local process=$1 limit=$2
  [[ -n $process ]] && is_alive "$process" || return 0
  kill -TERM "$process" 2> /dev/null || true
  local deadline=$((SECONDS + limit))
  while is_alive "$process"; do
    if ((SECONDS >= deadline)); then
      say "process $process did not stop within $limit s and is killed."
      kill -KILL "$process" 2> /dev/null || true
      break
    fi
    sleep 0.1
  done
  wait "$process" 2> /dev/null || true
}

# The service first: it answers those who wait and closes its sessions within 10 s, for which it needs ZooKeeper.
stop_all() {
  trap '' INT TERM HUP
  stop_process "$builder" 10
  stop_process "$service" 15
  stop_process "$zookeeper" 10
}

# --- ZooKeeper ---

start_zookeeper() {
  # Whoever can read it knows all leases.
  mkdir -p -m 700 "$data"
  # ZooKeeper does not guard its directory against a second server. The JVM inherits the lock and so holds it as long as it runs.
  exec 9> "$data/lock"
  flock -n 9 || fail "another deploy/run.sh uses $data. Stop it, or use its ZooKeeper: LockService__ZooKeeper=127.0.0.1:2181 deploy/run.sh"

  local port=2181
  while is_taken 127.0.0.1 "$port"; do
    port=$((port + 1))
  done

  ensemble=127.0.0.1:$port
  sed -e "s|@DATA@|$data|" -e "s|@PORT@|$port|" "$repository/deploy/zoo.cfg" > "$data/zoo.cfg"
  if [[ -e $zookeeper_log ]]; then
    mv -f "$zookeeper_log" "$zookeeper_log.previous"
  fi

  # The manifest of Debian's zookeeper.jar names all it needs except a logger and the codec of its TLS port. TTL nodes exist only if
  # extendedTypesEnabled is set as a system property. The memory is what the service believes it to be: LockService:ZooKeeperMegabytes.
  start java -Xmx512m -XX:+ExitOnOutOfMemoryError \
    -cp /usr/share/java/zookeeper.jar:/usr/share/java/slf4j-simple.jar:/usr/share/java/netty-codec.jar:/usr/share/java/netty-resolver.jar \
    -Dorg.slf4j.simpleLogger.showDateTime=true "-Dorg.slf4j.simpleLogger.dateTimeFormat=yyyy-MM-dd'T'HH:mm:ss.SSSXXX" \
    -Dzookeeper.jmx.log4j.disable=true -Dzookeeper.extendedTypesEnabled=true \
    org.apache.zookeeper.server.quorum.QuorumPeerMain "$data/zoo.cfg" > "$zookeeper_log" 2>&1 &
  zookeeper=$!
  exec 9>&-
}

zookeeper_serves() { [[ $(ask 127.0.0.1 "${ensemble##*:}" srvr) == *Mode:* ]]; }

wait_for_zookeeper() {
  until_true 60 "$zookeeper" zookeeper_serves && return
  tail -n 20 "$zookeeper_log" >&2
  fail "ZooKeeper does not serve; the end of $zookeeper_log is above."
}

# --- The service ---

# Addresses that stand for every interface are asked at the loopback.
[[ $url =~ ^http://(\[[0-9a-fA-F:]+\]|[^/:\;,]+):([0-9]+)/?$ ]] || fail "ASPNETCORE_URLS must begin with an address like http://127.0.0.1:8080, but has '$url'."
host=${BASH_REMATCH[1]//[\[\]]/}
port=${BASH_REMATCH[2]}
case $host in
  0.0.0.0 | + | '*' | ::) host=127.0.0.1 ;;
esac

# is_built DIRECTORY: whether the program in it is newer than everything it was made of.
is_built() {
  [[ -e $1/.built ]] && [[ -z $(find "$repository"/src "$repository"/*.props "$repository"/global.json -newer "$1/.built" -print -quit) ]]
}

# build DIRECTORY AHEAD: AHEAD is true for a program that is compiled ahead of time.
build() {
  mkdir -p "$1"
  touch "$1/.begun"
  local status=0
  # The compiler runs once: it ends before it could gain from being optimized or from memory for many threads, and no server of it stays behind.
  # Linux shares the processors out among sessions first, so a low priority counts only if the build's new session has it, too.
  (start sh -c '{ nice > /proc/self/autogroup; } 2> /dev/null; exec env "$@"' build \
    DOTNET_gcServer=0 DOTNET_gcConcurrent=0 DOTNET_TieredPGO=0 DOTNET_TC_CallCountingDelayMs=20000 \
    dotnet publish "$repository/src/LockService.Api/LockService.Api.csproj" --configuration Release --output "$1" \
    --use-current-runtime --no-self-contained "-p:PublishReadyToRun=$2" -p:OneAssembly=true --nologo --verbosity quiet \
    -nodeReuse:false -p:UseSharedCompilation=false) || status=$?
  [[ $status -ne 0 ]] || mv "$1/.begun" "$1/.built"
  return "$status"
}

# In the background, while ZooKeeper is installed and starts.
begin_build() {
  is_built "$program" && return
  say "building the service."
  build "$program" false >&2 &
  builder=$!
}

finish_build() {
  [[ -n $builder ]] || return 0
  wait "$builder" || fail "the build failed; the compiler's messages are above."
  builder=
}

# A program that is compiled ahead of time starts in half the time, but takes longer to build. So it is made while the service runs already, for the next
# start. It needs packages that others do not; without them nothing is lost.
build_for_next_start() {
  [[ $program != "$ahead" ]] || return 0
  renice -n 19 $BASHPID > /dev/null 2>&1 || true
  build "$ahead" true > "$repository/artifacts/run-ahead.log" 2>&1
}

start_service() {
  # The settings file is looked for in the working directory.
  cd "$program"
  [[ -z $zookeeper ]] || export LockService__ZooKeeper=$ensemble
  export LockService__DataDirectory=${LockService__DataDirectory:-$repository/.data/node}
  start dotnet LockService.Api.dll &
  service=$!
  cd "$repository"
}

service_is_ready() {
  [[ $(ask "$host" "$port" "GET /readyz HTTP/1.1\r\nHost: localhost\r\nConnection: close\r\n\r\n") == "HTTP/1.1 200"* ]]
}

wait_for_service() {
  until_true 60 "$service" service_is_ready && return
  is_alive "$service" || fail "the service ended at start; its messages are above."
  fail "the service is not ready after 60 s.${ensemble:+ Does ZooKeeper answer at $ensemble?}"
}

# --- All of it ---

trap stop_all EXIT
trap 'say "stopping."; exit 0' INT TERM HUP

[[ -z $with_zookeeper || -z $ensemble ]] || fail "LockService__ZooKeeper=$ensemble names a ZooKeeper that runs already. Start without --zookeeper, or unset it."

# Somebody else's service there would answer in place of this one.
is_taken "$host" "$port" && fail "something listens at $url already. Choose another address: ASPNETCORE_URLS=http://127.0.0.1:8081 deploy/run.sh"

program=$published
is_built "$ahead" && program=$ahead
is_built "$program" || require_dotnet
begin_build
if [[ -n $with_zookeeper ]]; then
  require_zookeeper
  start_zookeeper
fi

finish_build
if [[ -n $zookeeper ]]; then
  wait_for_zookeeper
  say "ZooKeeper serves at $ensemble, with its data in $data."
fi

start_service
wait_for_service

build_for_next_start &
builder=$!

# Neither is of use without the other.
wait -n "$service" ${zookeeper:+"$zookeeper"} || true
if is_alive "$service"; then
  fail "ZooKeeper ended; its messages are in $zookeeper_log."
fi
fail "the service ended; its messages are above."
