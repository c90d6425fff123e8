#!/usr/bin/env bash
# @orama/stemmers 3.1.18: the singular and the plural of everyday nouns have different stems.
#
# Expected: A stemmer for search gives both forms of a regular noun one stem.
# Observed: French keeps the s after o, i and u. Spanish leaves short words alone. Italian takes the ending of
#           "divano" for that of a verb. Dutch undoubles only some consonants, and does not turn z into s.
# Remedy:   Also look a word up with the other ending of each plural pattern.
set -euo pipefail

packages=(
  @orama/stemmers@3.1.18
)

directory=$(mktemp -d)
trap 'rm -rf -- "$directory"' EXIT
cd -- "$directory"
echo '{ "private": true }' >package.json
npm install --ignore-scripts --no-audit --no-fund --loglevel=error "${packages[@]}" >/dev/null

cat >main.mjs <<'JS'
const examples = {
  french: 'vélo vélos tissu tissus',
  spanish: 'uva uvas sofá sofás',
  italian: 'divano divani tastiera tastiere',
  dutch: 'oorbel oorbellen laars laarzen',
}
for (const [language, words] of Object.entries(examples)) {
  const { stemmer } = await import(`@orama/stemmers/${language}`)
  console.log(words.split(' ').map((word) => `${word}: ${stemmer(word)}`).join(', '))
}
JS

cat >expected.txt <<'OUTPUT'
vélo: vélo, vélos: vélos, tissu: tissu, tissus: tissus
uva: uva, uvas: uvas, sofá: sof, sofás: sofas
divano: div, divani: divan, tastiera: tastier, tastiere: tast
oorbel: oorbel, oorbellen: oorbell, laars: lar, laarzen: laarz
OUTPUT

echo "Packages: ${packages[*]}"
node main.mjs | tee actual.txt
if ! diff -u expected.txt actual.txt >&2; then
  echo 'FAIL: the behavior has changed.' >&2
  exit 1
fi
echo 'OK: the output matches.'
