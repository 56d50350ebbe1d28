#!/bin/sh
# Changes the repository's address in every package, including the Go module's path and its imports.
# On GitHub, the Maven group becomes io.github.OWNER, the namespace that Maven Central grants to that account.
# Usage: deploy/set-repository.sh https://github.com/OWNER/NAME
set -eu

if [ $# -ne 1 ] || ! printf '%s\n' "$1" | grep -Eqx 'https://[a-z0-9.-]+(/[A-Za-z0-9._-]+)+'; then
  echo "Usage: $0 https://HOST/OWNER/NAME" >&2
  exit 2
fi

# replace OLD NEW: changes all tracked files, and prints their names.
replace() {
  pattern=$(printf '%s' "$1" | sed 's/\./\\./g')
  files=$(git grep -lF "$1")
  printf '%s\n' "$files" | while IFS= read -r file; do
    # Not "sed -i", which differs between GNU and BSD.
    text=$(sed "s|$pattern|$2|g" "$file")
    printf '%s\n' "$text" > "$file"
    echo "$file"
  done
}

cd "$(dirname "$0")/.."
address=${1#https://}
replace "$(sed -n 's|.*<RepositoryUrl>https://\(.*\)</RepositoryUrl>.*|\1|p' Directory.Build.props)" "${address%.git}"

group=$(sed -n 's|^  <groupId>\(.*\)</groupId>|\1|p' clients/java/pom.xml)
case $address in
  github.com/*) replace "$group" "io.github.$(echo "$address" | cut -d / -f 2 | tr '[:upper:]' '[:lower:]')" ;;
  *) echo "The Maven group is still $group. Replace it with your own." >&2 ;;
esac
