#!/usr/bin/env bash
# Node.js 26.15.1 (V8 14.6): a flag that only tunes the garbage collector makes Node.js compile its own
# modules again.
#
# Expected: --heap-growing-percent changes when the heap is collected, and nothing else, like
#           --max-semi-space-size.
# Observed: It changes V8's flag hash, so V8 rejects the compiled code that the binary has for node:http,
#           node:crypto and all other built-in modules. They are compiled from source in every thread, without
#           a warning.
# Remedy:   Set the flag with v8.setFlagsFromString after the modules are loaded.
set -euo pipefail

if ! node -e 'process.exit(parseInt(process.versions.node) >= 26 ? 0 : 1)' 2>/dev/null; then
  echo "This script needs Node.js 26 or newer on PATH. Run: scripts/with-node $0" >&2
  exit 2
fi

directory=$(mktemp -d)
trap 'rm -rf -- "$directory"' EXIT
cd -- "$directory"

cat >main.cjs <<'JS'
require('node:http')
const { compiledWithCache } = require('internal/test/binding').internalBinding('builtins').getCacheUsage()
console.log(`node:http came from the cache: ${compiledWithCache.has('http')}`)
JS

run() {
  node --no-warnings --expose-internals "$@" main.cjs
}

if [[ $(run) == *false ]]; then
  echo "This build of Node.js has no compiled code for its modules, like conda-forge's 26.10.0." \
    "Use an official build." >&2
  exit 2
fi

cat >expected.txt <<'OUTPUT'
defaults: node:http came from the cache: true
--max-semi-space-size: node:http came from the cache: true
--heap-growing-percent: node:http came from the cache: false
OUTPUT

echo "Node.js: $(node --version)"
{
  echo "defaults: $(run)"
  echo "--max-semi-space-size: $(run --max-semi-space-size=8)"
  echo "--heap-growing-percent: $(run --heap-growing-percent=50)"
} | tee actual.txt
if ! diff -u expected.txt actual.txt >&2; then
  echo 'FAIL: the behavior has changed.' >&2
  exit 1
fi
echo 'OK: the output matches.'
