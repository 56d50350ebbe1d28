#!/usr/bin/env bash
# Builds the service of a git revision into artifacts/previous, for the tests that run two builds side by side.
# It needs the .NET SDK that the revision's global.json names.
set -euo pipefail

cd "$(dirname "$0")/.."
output=$PWD/artifacts/previous
sources=$(mktemp -d)
trap 'rm -rf "$sources"' EXIT
git archive "${1:?Usage: tests/build-revision.sh REVISION}" | tar -x -C "$sources"
cd "$sources"
if ! dotnet --version &> /dev/null; then
  version=$(jq -r .sdk.version global.json)
  echo "$1 needs the .NET SDK ${version%.*} ($version or later). Install it beside your SDK:" \
    "https://dotnet.microsoft.com/download/dotnet/${version%.*}" >&2
  exit 1
fi
rm -rf "$output"
dotnet publish src/LockService.Api --configuration Release --output "$output" --verbosity quiet --disable-build-servers -p:PublishAot=false
