#!/usr/bin/env bash
# xmlbuilder2 4.1.0, with which @e-invoice-eu/core writes invoices: text that looks like an entity is not
# escaped.
#
# Expected: Every `&` in a text becomes `&amp;`, so a parser reads the same text.
# Observed: It stays if a name and a semicolon follow. Escaping the text first changes nothing.
# Remedy:   Replace `&` with a character that no text has, and replace that with `&amp;` in the XML.
set -euo pipefail

packages=(
  xmlbuilder2@4.1.0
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
import { create } from 'xmlbuilder2'

for (const text of ['R & D', 'R &amp; D', 'R &amp;amp; D'])
  console.log(`${text}: ${create({ name: text }).end({ headless: true })}`)
JS

cat >expected.txt <<'OUTPUT'
R & D: <name>R &amp; D</name>
R &amp; D: <name>R &amp; D</name>
R &amp;amp; D: <name>R &amp; D</name>
OUTPUT

echo "Packages: ${packages[*]}"
node main.mjs | tee actual.txt
if ! diff -u expected.txt actual.txt >&2; then
  echo 'FAIL: the behavior has changed.' >&2
  exit 1
fi
echo 'OK: the output matches.'
