#!/usr/bin/env bash
# Node.js 26.15 (CLDR 48): the fraction digits of Intl.NumberFormat are not the minor units of ISO 4217.
#
# Expected: resolvedOptions().maximumFractionDigits converts an amount in minor units into a decimal price.
# Observed: It is 0 for 16 currencies whose minor unit has 2 or 3 digits, so such a price is off by a factor
#           of 100 or 1,000.
# Remedy:   Store the digits with the amounts, and pass them to Intl as minimumFractionDigits and
#           maximumFractionDigits.
#
# The package currency-codes supplies ISO's List One of 2024-06-25.
set -euo pipefail

packages=(
  currency-codes@2.2.0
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
import iso from 'currency-codes'

console.log(`CLDR ${process.versions.cldr}, ISO 4217 of ${iso.publishDate}`)
const differences = iso.data.flatMap(({ code, digits }) => {
  const format = new Intl.NumberFormat('en', { style: 'currency', currency: code })
  const { maximumFractionDigits } = format.resolvedOptions()
  // The package has 0 for the codes without a minor unit, which all begin with X.
  const isSame = maximumFractionDigits === digits || code.startsWith('X')
  return isSame ? [] : [{ code, kind: `ISO ${digits}, Intl ${maximumFractionDigits}` }]
})
for (const [kind, currencies] of Map.groupBy(differences, ({ kind }) => kind))
  console.log(`${kind}: ${currencies.map(({ code }) => code).join(' ')}`)
JS

cat >expected.txt <<'OUTPUT'
CLDR 48.0, ISO 4217 of 2024-06-25
ISO 2, Intl 0: AFN ALL COP HUF IDR IRR KPW LAK LBP MGA MMK PKR SOS SYP YER
ISO 3, Intl 0: IQD
OUTPUT

echo "Packages: ${packages[*]}"
node main.mjs | tee actual.txt
if ! diff -u expected.txt actual.txt >&2; then
  echo 'FAIL: the behavior has changed.' >&2
  exit 1
fi
echo 'OK: the output matches.'
