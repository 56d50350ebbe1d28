#!/usr/bin/env bash
# Records the baseline of the version in Directory.Build.props, and checks that this build serves it. Needs tests/prerequisites.sh.
set -euo pipefail

cd "$(dirname "$0")/../../.."
version=$(sed -n 's|.*<Version>\(.*\)</Version>.*|\1|p' Directory.Build.props)
tag=$(git tag --list "v$version")
if [[ -n $tag ]]; then
  echo "Version $version is released, so its baseline must not change. Set the next version in Directory.Build.props." >&2
  exit 1
fi

[[ ! -d artifacts/zookeeper ]] || export LOCKSERVICE_ZOOKEEPER_JARS=${LOCKSERVICE_ZOOKEEPER_JARS:-$PWD/artifacts/zookeeper}
recorded=$(mktemp -d)
trap 'rm -rf "$recorded"' EXIT
LOCKSERVICE_RECORD_BASELINE=$recorded dotnet test --project tests/LockService.Api.Tests --filter 'FullyQualifiedName~BaselineTests.New_baseline'
gzip -9 --no-name < openapi.yaml > "$recorded/openapi.yaml.gz"
mkdir -p "tests/integration/baselines/$version"
cp "$recorded"/{embedded.zip,zookeeper.zip,openapi.yaml.gz} "tests/integration/baselines/$version"
dotnet test --project tests/LockService.Api.Tests --no-build --filter 'FullyQualifiedName~BaselineTests&FullyQualifiedName~is_served' \
  --minimum-expected-tests 1
