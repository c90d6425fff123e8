#!/usr/bin/env bash
# Node.js 26.15: readable.read() without a size returns only the first buffered chunk.
#
# Expected: As in earlier releases, it returns everything in the buffer of a paused stream.
# Observed: It returns one chunk, so an HTTP body that arrived in two packets is cut off although it is fully
#           buffered.
# Remedy:   Call read(readable.readableLength).
set -euo pipefail

if ! node -e 'process.exit(parseInt(process.versions.node) >= 26 ? 0 : 1)' 2>/dev/null; then
  echo "This script needs Node.js 26 or newer on PATH. Run: scripts/with-node $0" >&2
  exit 2
fi

directory=$(mktemp -d)
trap 'rm -rf -- "$directory"' EXIT
cd -- "$directory"

cat >main.mjs <<'JS'
import { Readable } from 'node:stream'

function createBuffered() {
  const stream = new Readable({ read() {} })
  for (const chunk of ['one ', 'two', null]) stream.push(chunk)
  return stream
}

console.log(`read(): ${String(createBuffered().read()).trim()}`)
const stream = createBuffered()
console.log(`read(readableLength): ${stream.read(stream.readableLength)}`)
JS

cat >expected.txt <<'OUTPUT'
read(): one
read(readableLength): one two
OUTPUT

node main.mjs | tee actual.txt
if ! diff -u expected.txt actual.txt >&2; then
  echo 'FAIL: the behavior has changed.' >&2
  exit 1
fi
echo 'OK: the output matches.'
