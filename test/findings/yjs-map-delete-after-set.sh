#!/usr/bin/env bash
# yjs 13.6.33: deleting a Y.Map key can remove a concurrent set that the deleting client never saw.
#
# Expected: A concurrent set always survives a delete, as in an observed-remove map.
# Observed: It survives a plain delete. If the deleting client wrote the key first, the outcome depends on
#           the random client IDs: the write of the higher ID wins even though it is already deleted, and
#           the key disappears on both sides.
# Remedy:   Give each write its own key, and record removals as separate entries.
set -euo pipefail

packages=(
  yjs@13.6.33 lib0@0.2.120
)

if ! node -e 'process.exit(parseInt(process.versions.node) >= 26 ? 0 : 1)' 2>/dev/null; then
  echo "This script needs Node.js 26 or newer on PATH. Run: scripts/with-node $0" >&2
  exit 2
fi

directory=$(mktemp -d)
trap 'rm -rf -- "$directory"' EXIT
cd -- "$directory"
echo '{ "private": true }' >package.json
npm install --ignore-scripts --no-audit --no-fund --loglevel=error "${packages[@]}" >/dev/null

cat >main.mjs <<'JS'
import * as Y from 'yjs'

const send = (from, to) => Y.applyUpdate(to, Y.encodeStateAsUpdate(from))

function merge(edits, deleterId) {
  const [lower, higher] = [new Y.Doc(), new Y.Doc()].sort((a, b) => a.clientID - b.clientID)
  const [deleter, setter] = deleterId === 'lower' ? [lower, higher] : [higher, lower]
  const origin = new Y.Doc()
  origin.getMap().set('key', 'initial')
  send(origin, deleter)
  send(origin, setter)

  if (edits === 'set, delete') deleter.getMap().set('key', 'temporary')
  deleter.getMap().delete('key')
  setter.getMap().set('key', 'concurrent')

  send(deleter, setter)
  send(setter, deleter)
  return [deleter, setter].map((doc) => JSON.stringify(doc.getMap())).join(' ')
}

for (const edits of ['delete', 'set, delete'])
  for (const deleterId of ['lower', 'higher'])
    console.log(`${edits} by the ${deleterId} client ID: ${merge(edits, deleterId)}`)
JS

cat >expected.txt <<'OUTPUT'
delete by the lower client ID: {"key":"concurrent"} {"key":"concurrent"}
delete by the higher client ID: {"key":"concurrent"} {"key":"concurrent"}
set, delete by the lower client ID: {"key":"concurrent"} {"key":"concurrent"}
set, delete by the higher client ID: {} {}
OUTPUT

echo "Packages: ${packages[*]}"
node main.mjs | tee actual.txt
if ! diff -u expected.txt actual.txt >&2; then
  echo 'FAIL: the behavior has changed.' >&2
  exit 1
fi
echo 'OK: the output matches.'
