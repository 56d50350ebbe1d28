# Sourced before every script in this directory. A script runs in an empty directory, and processes that it leaves running are killed.
# Outside a container, start our programs with the prefix $AS_USER: it sets a soft limit of 1,024 open files, and drops all privileges.
set -Eeuo pipefail
trap 'echo "Failed at line $LINENO of ${BASH_SOURCE[0]:-the script}: $BASH_COMMAND" >&2' ERR
SCRIPTS=$(dirname "${BASH_SOURCE[0]}")
REPOSITORY=$(cd "$SCRIPTS/../../../../.." && pwd)
PATH=$REPOSITORY/artifacts/helm/bin:$REPOSITORY/artifacts/actionlint/bin:$REPOSITORY/artifacts/deploy-tools/bin:$PATH:/usr/sbin
VERSION=$(sed -n 's|.*<Version>\(.*\)</Version>.*|\1|p' "$REPOSITORY/Directory.Build.props")
export VERSION

# eventually COMMAND...: retries the command until it succeeds, for at most five minutes.
eventually() {
  local deadline=$((SECONDS + 300))
  until "$@"; do
    ((SECONDS < deadline)) || { echo "Timed out: $*" >&2; return 1; }
    sleep 0.5
  done
}

# prints TEXT COMMAND...: asserts that the command succeeds and that its output contains the text.
prints() {
  local output
  output=$("${@:2}" 2>&1) && [[ $output == *"$1"* ]] && return
  echo "Expected '$1' from ${*:2}: $output" >&2
  return 1
}

# fails_with TEXT COMMAND...: asserts that the command fails and that its output contains the text.
fails_with() {
  local output
  ! output=$("${@:2}" 2>&1) && [[ $output == *"$1"* ]] && return
  echo "Expected a failure with '$1' from ${*:2}: $output" >&2
  return 1
}

# copy_repository DIRECTORY: copies the files of a fresh clone, with the uncommitted changes.
copy_repository() {
  mkdir -p "$1"
  git -C "$REPOSITORY" ls-files -z --cached --others --exclude-standard | tar -C "$REPOSITORY" --null -T - -c | tar -C "$1" -x
}

# stand_in FILE COMMANDS: writes a script that takes the place of a program.
stand_in() {
  mkdir -p "$(dirname "$1")"
  printf '#!/usr/bin/env bash\n%s\n' "$2" > "$1"
  chmod +x "$1"
}

# Prints the URL of the Debian archive that this machine uses.
debian_archive() {
  # shellcheck disable=SC2016 # apt-get expands REPO_URI.
  apt-get indextargets --format '$(REPO_URI)' 'Created-By: Packages' | grep '/debian/*$' | sed -n 1p
}

# increments_to VALUE URL CURL_OPTION...: increments a counter, retrying with an idempotency key, and expects the given value.
increments_to() {
  eventually prints "\"value\":$1," curl -sS --max-time 60 -X POST "$2/v1/counters/visits/increment" -H "Idempotency-Key: visit-$1" "${@:3}"
}

# example PAGE HEADING [LANGUAGE]: prints the first example under that heading of a page in docs/. The default language is sh.
example() {
  awk -v heading="^#+ $2$" -v fence="^\`\`\`${3:-sh}" \
    '$0 ~ heading { found = 1 } inside && /^```/ { exit } inside; found && $0 ~ fence { inside = 1 }' "$REPOSITORY/docs/$1"
}
