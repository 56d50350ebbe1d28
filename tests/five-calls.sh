#!/bin/sh
# A smoke test: makes the README's five calls, without a key, to a new installation.
set -eu

api=${1:?Usage: tests/five-calls.sh URL}/v1
post() { curl --fail-with-body --silent --show-error --max-time 60 --write-out '\n' "$api/$1" --json "$2"; }

grant=$(post locks/report/acquire '{"ttlMs":600000}') || echo "$grant"
lease=$(echo "$grant" | grep -o '"leaseId":"[^"]*"')
post locks/report/renew "{$lease}"
post locks/report/release "{$lease}"
post counters/orders/increment '{}' | grep '"value":1,'
post queues/jobs/enqueue '{"body":"hello"}'
