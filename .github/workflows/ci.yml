name: CI

on:
  push:
    branches: [main]
  pull_request:
  workflow_call:
    inputs:
      systems:
        description: The runners for "dotnet test", as a JSON array.
        type: string
        required: true

permissions:
  contents: read

env:
  DOTNET_NOLOGO: 1
  DOTNET_CLI_TELEMETRY_OPTOUT: 1

jobs:
  test:
    strategy:
      fail-fast: false
      matrix:
        os: ${{ fromJSON(inputs.systems || '["ubuntu-latest", "macos-latest", "windows-latest"]') }}
    runs-on: ${{ matrix.os }}
    timeout-minutes: 75
    steps:
      - uses: actions/checkout@v7
        with:
          persist-credentials: false
      - uses: actions/setup-dotnet@v6
        with:
          dotnet-version: 11.0.x
      # macOS and Windows only warn until they have passed once. With continue-on-error on the job, the commit would still be marked as failed.
      - run: dotnet test -p:RunAnalyzers=true
        id: tests
        timeout-minutes: 60
        continue-on-error: ${{ runner.os != 'Linux' }}
      # On macOS, /bin/sh is bash 3.2 and the tools are BSD's, which the integration tier can only imitate.
      - name: Run the shell example
        id: example
        if: runner.os != 'Windows'
        timeout-minutes: 5
        continue-on-error: ${{ runner.os != 'Linux' }}
        run: |
          dotnet run --no-build --project src/LockService.Api &
          curl --fail --silent --retry 60 --retry-delay 1 --retry-all-errors http://localhost:8080/readyz
          examples/hold-lock.sh 'smoke/test' sleep 25
          curl --fail --silent http://localhost:8080/v1/locks/smoke%2Ftest | grep '"held":false'
      - name: Warn about a failure
        if: contains(steps.*.outcome, 'failure')
        shell: bash
        run: echo "::warning::The tests failed on $RUNNER_OS. See this job's log."

  # Linux distributions ship only the SDK's first feature band.
  oldest-sdk:
    runs-on: ubuntu-latest
    timeout-minutes: 60
    steps:
      - uses: actions/checkout@v7
        with:
          persist-credentials: false
      - name: Accept only the SDK that global.json names
        run: |
          jq '.sdk.rollForward = "disable"' global.json > exact.json
          mv exact.json global.json
      - uses: actions/setup-dotnet@v6
        with:
          global-json-file: global.json
      - run: dotnet test

  format:
    runs-on: ubuntu-latest
    timeout-minutes: 10
    steps:
      - uses: actions/checkout@v7
        with:
          persist-credentials: false
      - uses: actions/setup-dotnet@v6
        with:
          dotnet-version: 11.0.x
      - run: tests/format.sh --check

  # The only test with the official base images. tests/run.sh --deploy uses stand-ins.
  compose:
    runs-on: ubuntu-latest
    timeout-minutes: 30
    steps:
      - uses: actions/checkout@v7
        with:
          persist-credentials: false
      - run: docker compose -f deploy/compose.yaml up --build --wait
      - run: tests/five-calls.sh http://localhost:8080
      - name: Make the same calls with the embedded store, over IPv6
        run: |
          docker run --detach --name embedded --network host --volume embedded:/data --env ASPNETCORE_HTTP_PORTS=8081 \
            --env LockService__Store=embedded --env LockService__Anonymous=true lockservice
          curl --fail --silent --retry 60 --retry-delay 1 --retry-all-errors 'http://[::1]:8081/readyz'
          tests/five-calls.sh 'http://[::1]:8081'
      - if: failure()
        run: docker ps --all --quiet | xargs -r -n 1 docker logs --tail 200

  integration:
    strategy:
      fail-fast: false
      matrix:
        part: [service, libraries, tools, verification]
    runs-on: ubuntu-latest
    timeout-minutes: 120
    steps:
      - uses: actions/checkout@v7
        with:
          persist-credentials: false
      - run: .github/in-devcontainer.sh tests/run.sh --part "$PART"
        env:
          PART: ${{ matrix.part }}
      - uses: actions/upload-artifact@v7
        if: failure()
        with:
          name: test-results-${{ matrix.part }}
          path: artifacts/test-results
