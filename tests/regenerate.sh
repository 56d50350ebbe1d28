#!/usr/bin/env bash
# Regenerates every generated file but the snapshot of stored formats, whose changes need a review of their own (see StoredFormatTests).
# Needs the .NET SDK, Node.js and Python.
set -euo pipefail

cd "$(dirname "$0")/.."

# With this variable, a test writes the file that it otherwise compares.
export LOCKSERVICE_REGENERATE=1
# openapi.yaml, docs/reference/api and docs/reference/settings.md
dotnet test --project tests/LockService.Api.Tests --filter Category=GeneratedFile --minimum-expected-tests 1
# The PublicInterface.txt of Client and Contracts
dotnet test --project tests/LockService.Client.Tests --filter Category=GeneratedFile --minimum-expected-tests 1
# The TypeScript types, from openapi.yaml
(cd clients/typescript && npm ci --include=dev && npm run contract)
# Python's blocking API, from its asyncio API
python3 clients/python/scripts/generate_sync.py

git status --short
