#!/usr/bin/env bash
# client-zip 2.6.0: an archive of more than 65,535 entries is not ZIP64, unless it also has 4 GB.
#
# Expected: "When necessary, client-zip version 2 will generate Zip64 archives", so a reader finds every
#           entry.
# Observed: The end record counts 65,535 entries, and no ZIP64 record has the true number. fflate reads only
#           those, without an error.
# Remedy:   Insert the ZIP64 end record and its locator before the end record.
set -euo pipefail

packages=(
  client-zip@2.6.0
  fflate@0.8.4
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
import { downloadZip } from 'client-zip'
import { unzipSync } from 'fflate'

const files = Array.from({ length: 66_000 }, (_, number) => ({ name: `${number}`, input: 'x' }))
const zip = Buffer.from(await downloadZip(files).arrayBuffer())
console.log(`ZIP64 locator: ${zip.readUInt32LE(zip.length - 42) === 0x07064b50}`)
console.log(`entries read: ${Object.keys(unzipSync(zip)).length} of ${files.length}`)
JS

cat >expected.txt <<'OUTPUT'
ZIP64 locator: false
entries read: 65535 of 66000
OUTPUT

echo "Packages: ${packages[*]}"
node main.mjs | tee actual.txt
if ! diff -u expected.txt actual.txt >&2; then
  echo 'FAIL: the behavior has changed.' >&2
  exit 1
fi
echo 'OK: the output matches.'
