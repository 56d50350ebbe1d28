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
      - uses: actions/checkout@v5
      - run: .github/in-devcontainer.sh tests/run.sh --long
        # GitHub cancels a job after 360 minutes. Stopping earlier leaves time to upload the results.
        timeout-minutes: 345
      - uses: actions/upload-artifact@v4
        if: always()
        with:
          name: long-test-results
          path: artifacts/test-results
