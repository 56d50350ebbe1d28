#!/usr/bin/env bash
# Builds the service of a git revision into artifacts/previous, for the tests that run two builds side by side.
set -euo pipefail

cd "$(dirname "$0")/.."
output=$PWD/artifacts/previous
sources=$(mktemp -d)
trap 'rm -rf "$sources"' EXIT
git archive "${1:?Usage: tests/build-revision.sh REVISION}" | tar -x -C "$sources"
rm -rf "$output"
cd "$sources"
dotnet publish src/LockService.Api --configuration Release --output "$output" --verbosity quiet --disable-build-servers -p:PublishAot=false
