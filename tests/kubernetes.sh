#!/usr/bin/env bash
# Runs only the cluster test of the deploy tier, without building anything but its client.
#
#   tests/kubernetes.sh EXECUTABLE    EXECUTABLE is the native service, such as artifacts/native/lockservice
#
# By default the test starts a cluster of its own, which needs root, cgroup v1 and tests/prerequisites.sh --deploy.
#
# To use another cluster, set TEST_KUBECONFIG to the full path of its kubeconfig file. THE TEST DRAINS THAT CLUSTER'S NODES. The cluster
# needs three nodes with the image lockservice:VERSION, and a default storage class that allows expansion. This machine then needs
# kubectl, helm, jq and Go. .github/workflows/nightly.yml has an example.
set -euo pipefail

service=$(realpath -e "${1:?Usage: tests/kubernetes.sh EXECUTABLE}")
scripts=$(realpath "$(dirname "$0")/integration/LockService.Integration.Tests/Deploy/Scripts")
work=$(mktemp -d)
trap 'rm -rf "$work"' EXIT
# With this trap, bash first waits for the test, which needs the directory to stop its cluster.
trap 'exit 1' INT TERM HUP
cd "$work"
SERVICE=$service AS_USER='' bash -c 'source "$0/common.sh"; source "$0/kubernetes.sh"' "$scripts" < /dev/null
echo "The cluster test passed."
