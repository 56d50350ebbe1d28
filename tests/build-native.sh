#!/usr/bin/env bash
# Builds lockservice and lockctl as they are released, in artifacts/native. This takes minutes, or seconds if src is unchanged.
set -euo pipefail

cd "$(dirname "$0")/.."
rm -rf artifacts/native
# The analyzers cannot see into libraries, but the AOT compiler can. Its warnings mean that the executable may fail at run time.
export IlcTreatWarningsAsErrors=true
PublishAot=true DPKG_DEB_COMPRESSOR_TYPE=gzip DPKG_DEB_COMPRESSOR_LEVEL=1 deploy/package.sh --here --to artifacts/native lockservice lockctl
