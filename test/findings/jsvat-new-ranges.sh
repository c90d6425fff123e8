#!/usr/bin/env bash
# jsvat 2.5.4: VAT IDs from newer ranges are reported as not valid, although their check digits are right.
#
# Expected: An ID whose check digit is right is valid, as in python-stdnum.
# Observed: The patterns fix which digit or letter may stand in each place. They refuse Belgian IDs that begin
#           with 1, Cypriot ones with 6, and Irish ones whose second letter is neither A nor H. The result
#           does not tell that from a wrong check digit.
# Remedy:   Only warn, and not of an ID that differs from a pattern by one digit or letter.
set -euo pipefail

packages=(
  jsvat@2.5.4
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
import { checkVAT, countries } from 'jsvat'

for (const id of ['BE0403019261', 'BE1000000021', 'CY60000000S', 'IE7654086TO']) {
  const { isValid, isSupportedCountry } = checkVAT(id, countries)
  console.log(`${id}: supported ${isSupportedCountry}, valid ${isValid}`)
}
JS

cat >expected.txt <<'OUTPUT'
BE0403019261: supported true, valid true
BE1000000021: supported true, valid false
CY60000000S: supported true, valid false
IE7654086TO: supported true, valid false
OUTPUT

echo "Packages: ${packages[*]}"
node main.mjs | tee actual.txt
if ! diff -u expected.txt actual.txt >&2; then
  echo 'FAIL: the behavior has changed.' >&2
  exit 1
fi
echo 'OK: the output matches.'
