#!/usr/bin/env bash
# Node.js 26.15.1 (V8 14.6): an idle process loses its optimized code.
#
# Expected: Code that was optimized stays optimized while the process waits for work.
# Observed: V8's memory reducer collects garbage in an idle process. If no instance of a class is alive then,
#           as between requests, the hidden classes of its instances die, and all optimized code that refers
#           to them is discarded ("embedded weak objects cleared" in --trace-deopt). gc() does the same,
#           whatever --retain-maps-for-n-gc says. v8.setFlagsFromString can't turn the reducer off, and
#           NODE_OPTIONS rejects the flag.
# Remedy:   Pass --no-memory-reducer on the command line, and don't call gc().
set -euo pipefail

if ! node -e 'process.exit(parseInt(process.versions.node) >= 26 ? 0 : 1)' 2>/dev/null; then
  echo "This script needs Node.js 26 or newer on PATH. Run: scripts/with-node $0" >&2
  exit 2
fi

directory=$(mktemp -d)
trap 'rm -rf -- "$directory"' EXIT
cd -- "$directory"

cat >main.mjs <<'JS'
import { setTimeout as sleep } from 'node:timers/promises'
import { setFlagsFromString } from 'node:v8'

const [mode] = process.argv.slice(2)
if (mode === 'set-flag') setFlagsFromString('--no-memory-reducer')

class Job {
  constructor(id) {
    this.id = id
  }
}
let current = null
function serve(id) {
  current = new Job(id)
}

// The reducer starts after the heap has grown, once minor collections have measured a low allocation rate.
globalThis.data = Array.from({ length: 1_000_000 }, (_, id) => ({ id }))
gc();
%PrepareFunctionForOptimization(serve)
for (let id = 0; id < 100; id++) serve(id);
%OptimizeFunctionOnNextCall(serve)
serve(0)
current = null

const before = %ActiveTierIsTurbofan(serve)
for (let step = 0; step < 20; step++) {
  await sleep(200)
  gc({ type: 'minor' })
}
if (mode === 'gc') gc()
console.log(`optimized before the rest: ${before}, after it: ${%ActiveTierIsTurbofan(serve)}`)
JS

# The delays, normally 8 and 30 seconds, are shortened to save time.
run() {
  node --allow-natives-syntax --expose-gc --memory-reducer-delay-ms=500 \
    --gc-memory-reducer-start-delay-ms=500 "$@"
}

cat >expected.txt <<'OUTPUT'
defaults: optimized before the rest: true, after it: false
flag set at run time: optimized before the rest: true, after it: false
flag on the command line: optimized before the rest: true, after it: true
flag, and gc(): optimized before the rest: true, after it: false
OUTPUT

echo "Node.js: $(node --version)"
{
  echo "defaults: $(run main.mjs)"
  echo "flag set at run time: $(run main.mjs set-flag)"
  echo "flag on the command line: $(run --no-memory-reducer main.mjs)"
  echo "flag, and gc(): $(run --no-memory-reducer --retain-maps-for-n-gc=100 main.mjs gc)"
} | tee actual.txt
if ! diff -u expected.txt actual.txt >&2; then
  echo 'FAIL: the behavior has changed.' >&2
  exit 1
fi
echo 'OK: the output matches.'
