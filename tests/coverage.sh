#!/usr/bin/env bash
# Reports the line and branch coverage of src by `dotnet test`, including the scenarios' workers and every other process that a test starts.
#
#   tests/coverage.sh [OPTION...]     the options go to `dotnet test`, such as --project or --filter
#
# It prints a summary, and writes the annotated sources to artifacts/coverage/index.html. On Linux it needs libxml2.
set -euo pipefail

cd "$(dirname "$0")/.."
report=artifacts/coverage
rm -rf "$report"
export DOTNET_COVERAGE_TELEMETRY_OPTOUT=1

dotnet build --nologo --verbosity quiet
status=0
dotnet tool exec --yes dotnet-coverage@18.12.0 -- collect --settings tests/coverage.config \
  --output-format cobertura --output "$report/cobertura.xml" -- dotnet test --no-build "$@" || status=$?
dotnet tool exec --yes dotnet-reportgenerator-globaltool@5.6.0 -- \
  -reports:"$report/cobertura.xml" -targetdir:"$report" -reporttypes:'Html;TextSummary' -verbosity:Warning -filefilters:'-*.g.cs'
grep -E '^(LockService|lockctl|  (Line|Branch) coverage)' "$report/Summary.txt"
exit "$status"
