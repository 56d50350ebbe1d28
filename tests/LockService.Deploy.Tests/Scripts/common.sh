# Read before each script of this folder. A script runs in an empty directory, and what it leaves running is killed.
set -Eeuo pipefail
trap 'echo "Failed at line $LINENO of ${BASH_SOURCE[0]:-the script}: $BASH_COMMAND" >&2' ERR
scripts=$(dirname "${BASH_SOURCE[0]}")
repository=$(cd "$scripts/../../.." && pwd)
PATH=$repository/artifacts/helm/bin:$repository/artifacts/deploy-tools/bin:$PATH:/usr/sbin
version=$(sed -n 's|.*<Version>\(.*\)</Version>.*|\1|p' "$repository/Directory.Build.props")

# eventually COMMAND...: repeats it until it succeeds, for five minutes at most.
eventually() {
  local deadline=$((SECONDS + 300))
  until "$@"; do
    ((SECONDS < deadline)) || { echo "Not in time: $*" >&2; return 1; }
    sleep 0.5
  done
}

# prints TEXT COMMAND...: the command succeeds, and prints the text.
prints() {
  local said
  said=$("${@:2}" 2>&1) && [[ $said == *"$1"* ]] || { echo "Expected '$1' of ${*:2}: $said" >&2; return 1; }
}

# refuses TEXT COMMAND...: the command fails, and prints the text.
refuses() {
  local said
  ! said=$("${@:2}" 2>&1) && [[ $said == *"$1"* ]] || { echo "Expected a failure with '$1' of ${*:2}: $said" >&2; return 1; }
}

# counts VALUE ADDRESS CURL-OPTION...: the service increments a counter to this value, with the retries of docs/errors.md.
counts() {
  eventually prints "\"value\":$1," curl -sS --max-time 60 -X POST "$2/v1/counters/visits/increment" -H "Idempotency-Key: visit-$1" "${@:3}"
}

# example HEADING: the first shell example under a heading of docs/deployment.md.
example() {
  awk -v heading="## $1" '$0 == heading { found = 1 } inside && /^```/ { exit } inside; found && /^```sh/ { inside = 1 }' "$repository/docs/deployment.md"
}
