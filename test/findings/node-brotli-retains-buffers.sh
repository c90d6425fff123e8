#!/usr/bin/env bash
# Node.js 26.15.1: brotliCompressSync keeps its buffers after it has returned.
#
# Expected: The input and the output chunk of a synchronous call are short-lived garbage, which a scavenge
#           frees, as with gzipSync.
# Observed: They outlive the scavenges of a running process, and wait for a full collection. A server that
#           compresses a page of 12 kB for each request so holds 28 kB per request, tens of megabytes, and the
#           allocator keeps that peak.
# Remedy:   Pass a small chunkSize, and encode the input into one reused buffer.
set -euo pipefail

if ! node -e 'process.exit(parseInt(process.versions.node) >= 26 ? 0 : 1)' 2>/dev/null; then
  echo "This script needs Node.js 26 or newer on PATH. Run: scripts/with-node $0" >&2
  exit 2
fi

directory=$(mktemp -d)
trap 'rm -rf -- "$directory"' EXIT
cd -- "$directory"

cat >main.mjs <<'JS'
import { setImmediate as nextTurn } from 'node:timers/promises'
import { brotliCompressSync, constants, gzipSync } from 'node:zlib'

async function report(name, work) {
  for (let count = 0; count < 600; count += 1) {
    work('page'.repeat(3_000))
    // Garbage, which causes a scavenge every few turns.
    for (let array = 0; array < 20; array += 1) globalThis.garbage = new Array(1_000).fill(array)
    await nextTurn()
  }
  console.log(`${name} leaves more than 6 MB of buffers: ${process.memoryUsage().arrayBuffers > 6e6}`)
}

await report('gzipSync', (text) => gzipSync(text))
await report('brotliCompressSync', (text) =>
  brotliCompressSync(text, { params: { [constants.BROTLI_PARAM_QUALITY]: 3 } }))
JS

cat >expected.txt <<'OUTPUT'
gzipSync leaves more than 6 MB of buffers: false
brotliCompressSync leaves more than 6 MB of buffers: true
OUTPUT

echo "Node.js: $(node --version)"
node main.mjs | tee actual.txt
if ! diff -u expected.txt actual.txt >&2; then
  echo 'FAIL: the behavior has changed.' >&2
  exit 1
fi
echo 'OK: the output matches.'
