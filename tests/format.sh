#!/usr/bin/env bash
# Formats all C#. With --check, as in CI, it only reports the files that are not formatted.
set -euo pipefail

case ${1:-} in
  '') command=format ;;
  --check) command=check ;;
  *) echo "Usage: tests/format.sh [--check]" >&2; exit 2 ;;
esac

cd "$(dirname "$0")/.."
dotnet tool restore
dotnet csharpier "$command" src tests benchmarks examples
