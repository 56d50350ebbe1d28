#!/usr/bin/env bash
# Runs `dotnet test` as a new user might: in a fresh copy, with exactly the SDK that global.json names, behind a proxy, and with the
# variables of Microsoft's SDK image and of a developer's shell. The dev container has that SDK; elsewhere, install it beside yours.
#
#   tests/oldest-sdk.sh [OPTION...]     the options go to `dotnet test`
set -euo pipefail

cd "$(dirname "$0")/.."
copy=$(mktemp -d)
trap 'rm -rf "$copy"' EXIT
git ls-files -z --cached --others --exclude-standard | tar --null -T - -c | tar -C "$copy" -x
jq '.sdk.rollForward = "disable"' global.json > "$copy/global.json"
cd "$copy"

# Nothing listens at the proxy's address, so the packages are downloaded first.
dotnet restore --verbosity quiet
env -u no_proxy -u NO_PROXY -u LOCKSERVICE_TEST_SERVICE -u LOCKSERVICE_LOCKCTL http_proxy=http://127.0.0.1:1 \
  ASPNETCORE_HTTP_PORTS=8080 DOTNET_RUNNING_IN_CONTAINER=true ASPNETCORE_ENVIRONMENT=Development OTEL_SERVICE_NAME=another \
  dotnet test --no-restore "$@"

# An editor also restores the projects that `dotnet test` does not build.
dotnet restore --verbosity quiet -p:Configuration=Integration
dotnet test --no-build --filter FullyQualifiedName~ConnectStringTests
