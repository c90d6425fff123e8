#!/usr/bin/env bash
# conda-forge's nodejs 26.10.0 has no Temporal.
#
# Expected: Temporal is a global of Node.js 26, so a check of the version is enough.
# Observed: It is an option of the build. This one leaves it out, and --harmony-temporal does not bring it
#           back.
# Remedy:   Import a polyfill. `process.config.variables.v8_enable_temporal_support` tells the builds apart.
set -euo pipefail

if ! command -v micromamba >/dev/null; then
  echo "This script needs micromamba on PATH." >&2
  exit 2
fi

directory=$(mktemp -d)
trap 'rm -rf -- "$directory"' EXIT
cd -- "$directory"

micromamba create --yes --quiet --prefix "$directory/conda" \
  --override-channels --channel conda-forge nodejs=26.10.0 >&2

cat >main.mjs <<'JS'
const { v8_enable_temporal_support: option } = process.config.variables
console.log(`${process.version} [${process.execArgv}]: Temporal is ${typeof Temporal}, ` +
  `the option is ${option}`)
JS

cat >expected.txt <<'OUTPUT'
v26.10.0 []: Temporal is undefined, the option is 0
v26.10.0 [--harmony-temporal]: Temporal is undefined, the option is 0
OUTPUT

{ conda/bin/node main.mjs && conda/bin/node --harmony-temporal main.mjs; } | tee actual.txt
if ! diff -u expected.txt actual.txt >&2; then
  echo 'FAIL: the behavior has changed.' >&2
  exit 1
fi
echo 'OK: the output matches.'
