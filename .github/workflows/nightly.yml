name: Nightly

on:
  schedule:
    - cron: "17 2 * * *"
  workflow_dispatch:

permissions:
  contents: read

jobs:
  long:
    runs-on: ubuntu-latest
    steps:
      - uses: actions/checkout@v7
        with:
          persist-credentials: false
      - run: .github/in-devcontainer.sh tests/run.sh --long
        # GitHub cancels a job after 360 minutes. Stopping earlier leaves time to upload the results.
        timeout-minutes: 345
      - uses: actions/upload-artifact@v7
        if: always()
        with:
          name: long-test-results
          path: artifacts/test-results

  # The runners have cgroup v2, so the test cannot start its own cluster. kind also has the official images, and enforces network policies.
  kubernetes:
    runs-on: ubuntu-latest
    timeout-minutes: 100
    steps:
      - uses: actions/checkout@v7
        with:
          persist-credentials: false
      - uses: actions/setup-dotnet@v6
        with:
          dotnet-version: 11.0.x
      # The image's executable is linked against a glibc that can be newer than the runner's.
      - run: deploy/package.sh --here lockservice
      - name: Build the image and start a cluster
        env:
          KUBECONFIG: ${{ runner.temp }}/kubeconfig
        run: |
          image=lockservice:$(sed -n 's/^appVersion: //p' deploy/helm/Chart.yaml)
          docker build --tag "$image" .
          kind create cluster --wait 5m --config - << END
          apiVersion: kind.x-k8s.io/v1alpha4
          kind: Cluster
          nodes: [{ role: control-plane }, { role: worker }, { role: worker }, { role: worker }]
          END
          kind load docker-image "$image"
          kubectl patch storageclass standard --patch 'allowVolumeExpansion: true'
      - run: TEST_KUBECONFIG=$RUNNER_TEMP/kubeconfig tests/kubernetes.sh artifacts/packages/lockservice
