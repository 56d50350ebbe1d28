name: Release

on:
  push:
    tags: ["v*"]

permissions:
  contents: read

jobs:
  ci:
    uses: ./.github/workflows/ci.yml

  packages:
    needs: ci
    runs-on: ubuntu-latest
    timeout-minutes: 90
    permissions:
      contents: write
    steps:
      - uses: actions/checkout@v5
        with:
          persist-credentials: false
      - name: Check that the tag matches the version
        run: grep -F "<Version>${GITHUB_REF_NAME#v}</Version>" Directory.Build.props
      - name: Check that the release has a baseline
        run: test -d "tests/integration/baselines/${GITHUB_REF_NAME#v}"
      # Built on Debian 12, so that the native executables do not depend on the runner's newer glibc. Those for arm64 are cross-compiled.
      - name: Build the packages
        run: |
          .github/in-devcontainer.sh sh -ec "
            micromamba create --yes --quiet --prefix /tmp/tools --channel conda-forge kubernetes-helm syft nodejs=20
            ln -s /tmp/tools/bin/helm /tmp/tools/bin/syft /tmp/tools/bin/node /tmp/tools/bin/npm /usr/local/bin
            apt-get update && apt-get install -y --no-install-recommends clang crossbuild-essential-arm64
            deploy/package.sh"
      - name: Attach the packages and their debug symbols to the release
        env:
          GH_TOKEN: ${{ github.token }}
        run: |
          gh release view "$GITHUB_REF_NAME" > /dev/null || gh release create "$GITHUB_REF_NAME" --verify-tag --generate-notes
          gh release upload "$GITHUB_REF_NAME" artifacts/packages/* --clobber

  image:
    needs: packages
    runs-on: ubuntu-latest
    timeout-minutes: 60
    permissions:
      contents: read
      packages: write
    env:
      REGISTRY: ${{ vars.CONTAINER_REGISTRY }}
    steps:
      - uses: actions/checkout@v5
        with:
          persist-credentials: false
      - name: Log in to the repository's container registry
        env:
          TOKEN: ${{ github.token }}
        run: |
          : "${REGISTRY:?Set the repository variable CONTAINER_REGISTRY, as docs/CONTRIBUTING.md describes, and run this job again.}"
          docker login "$REGISTRY" --username "$GITHUB_ACTOR" --password-stdin <<< "$TOKEN"
      - uses: docker/setup-buildx-action@v3
      - name: Check that the image grants a lock
        run: |
          docker buildx build --load --tag lockservice .
          docker run --detach --publish 127.0.0.1:8080:8080 --env LockService__Store=embedded --env LockService__Anonymous=true lockservice
          curl --fail --silent --retry 60 --retry-delay 1 --retry-all-errors -X POST http://localhost:8080/v1/locks/smoke/acquire
      - name: Push the image
        run: |
          docker buildx build --platform linux/amd64,linux/arm64 --sbom=true --push --build-arg REVISION="$GITHUB_SHA" \
            --label "org.opencontainers.image.source=$GITHUB_SERVER_URL/$GITHUB_REPOSITORY" \
            --tag "$REGISTRY/${GITHUB_REPOSITORY,,}:${GITHUB_REF_NAME#v}" .
