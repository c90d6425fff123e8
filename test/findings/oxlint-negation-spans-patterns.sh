#!/usr/bin/env bash
# oxlint 1.101.0: in `no-restricted-imports`, a negated glob in one pattern also switches off the other patterns.
#
# Expected: As in ESLint, a glob with `!` makes an exception only within its own `group`.
# Observed: An import that a negated glob of any group matches is never reported, although another group
#           forbids that import. ESLint reports it with the same options.
# Remedy:   List what is forbidden instead of what is allowed, and keep every negated glob narrow.
set -euo pipefail

packages=(
  oxlint@1.101.0 eslint@9.39.1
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
import { spawnSync } from 'node:child_process'
import { writeFileSync } from 'node:fs'
import { Linter } from 'eslint'

const source = "import { red } from 'colors/red'\nconsole.log(red)\n"
writeFileSync('example.js', source)

const colors = { group: ['colors/*'] }
const shapes = { group: ['shapes/*', '!*/red'] }
for (const [name, patterns] of Object.entries({ 'one group': [colors], 'two groups': [colors, shapes] })) {
  const rules = { 'no-restricted-imports': ['error', { patterns }] }
  writeFileSync('.oxlintrc.json', JSON.stringify({ rules }))
  const { stdout } = spawnSync('node_modules/.bin/oxlint', ['--format=json', 'example.js'])
  const oxlint = JSON.parse(stdout).diagnostics.length
  const eslint = new Linter().verify(source, { rules }).length
  console.log(`${name}: ESLint reports ${eslint}, oxlint reports ${oxlint}`)
}
JS

cat >expected.txt <<'OUTPUT'
one group: ESLint reports 1, oxlint reports 1
two groups: ESLint reports 1, oxlint reports 0
OUTPUT

echo "Packages: ${packages[*]}"
node main.mjs | tee actual.txt
if ! diff -u expected.txt actual.txt >&2; then
  echo 'FAIL: the behavior has changed.' >&2
  exit 1
fi
echo 'OK: the output matches.'
