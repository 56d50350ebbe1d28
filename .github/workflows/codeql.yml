name: CodeQL

on:
  push:
    branches: [main]
  pull_request:
  # New queries can find problems in code that has not changed.
  schedule:
    - cron: "43 4 * * 1"

permissions:
  contents: read

jobs:
  analyze:
    strategy:
      fail-fast: false
      matrix:
        language: [actions, csharp, go, java-kotlin, javascript-typescript, python]
    runs-on: ubuntu-latest
    timeout-minutes: 60
    permissions:
      # Only a private repository needs this, to let CodeQL read its own workflow run.
      actions: read
      contents: read
      security-events: write
    steps:
      - uses: actions/checkout@v7
        with:
          persist-credentials: false
      # CodeQL restores the NuGet packages to resolve types, which needs the SDK of global.json.
      - uses: actions/setup-dotnet@v6
        if: matrix.language == 'csharp'
        with:
          dotnet-version: 11.0.x
      - uses: github/codeql-action/init@v4
        with:
          languages: ${{ matrix.language }}
          # Go is the only one of these languages that CodeQL cannot analyze without a build.
          build-mode: ${{ matrix.language == 'go' && 'autobuild' || 'none' }}
      - uses: github/codeql-action/analyze@v4
        with:
          category: /language:${{ matrix.language }}
