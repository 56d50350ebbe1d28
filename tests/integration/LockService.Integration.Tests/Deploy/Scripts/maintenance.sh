# Maintenance under load, for Kubernetes and Compose. The caller defines these functions, in which a server's id is 1, 2 or 3:
#
#   client COMMAND             runs load-client.go, which is built here
#   on_server ID COMMAND...    runs a command in a ZooKeeper server's container
#   replace_server ID          replaces that container
#   wait_until_ready           waits for all servers and instances
CGO_ENABLED=0 env -C "$REPOSITORY/clients/go" go build -o "$PWD/load-client" "$SCRIPTS/load-client.go"

# under_load FUNCTION: runs the function while the client checks its leases and its counter. The end of the pipe stops the client.
under_load() {
  # shellcheck disable=SC2094 # The left side waits for the client's first line.
  {
    eventually grep -qs started "$1.load"
    "$1" >&2
    wait_until_ready >&2
  } | client load > "$1.load"
  grep -q 'longest pause' "$1.load"
  echo "Figure: ${1//_/ }: $(tail -n 1 "$1.load") (load average $(cut -d ' ' -f 1 /proc/loadavg))."
}

is_leader() { on_server "$1" bash -c 'exec 3<> /dev/tcp/127.0.0.1/2181; echo srvr >&3; cat <&3' | grep 'Mode: leader'; }

# Replaces the leader unless it is the last server, and succeeds if the last server is the leader afterwards.
elect_last_server() {
  local id
  for id in 1 2; do
    if is_leader $id; then
      replace_server $id
      wait_until_ready
    fi
  done
  is_leader 3
}

# The worst case for cached addresses: the last server is the leader and stops first. During that election the others look up its old
# address, and Java caches it for 30 s. The last server returns, and wins the next election because it has the highest id.
prepare_worst_case() {
  eventually elect_last_server
  # The entries from the last election must expire first, or they could expire between those two elections.
  sleep 31
}
