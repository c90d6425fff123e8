#!/usr/bin/env bash
# better-sqlite3 13.3.0: PRAGMA journal_mode = OFF is ignored without an error.
#
# Expected: The pragma turns the journal off, as it does in the sqlite3 library by default.
# Observed: better-sqlite3 opens every database with SQLITE_DBCONFIG_DEFENSIVE, under which the pragma only
#           returns the current mode. exec() discards that row, so the journal stays on unnoticed.
# Remedy:   Call unsafeMode() for the pragma. The mode stays off after unsafeMode(false).
set -euo pipefail

packages=(
  better-sqlite3@13.3.0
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
import Database from 'better-sqlite3'

const database = new Database('test.db')
const report = (when) => console.log(`${when}: ${database.pragma('journal_mode', { simple: true })}`)
database.exec('PRAGMA journal_mode = OFF')
report('by default')
database.unsafeMode().exec('PRAGMA journal_mode = OFF').unsafeMode(false)
report('set in unsafe mode')
JS

cat >expected.txt <<'OUTPUT'
by default: delete
set in unsafe mode: off
OUTPUT

echo "Packages: ${packages[*]}"
node main.mjs | tee actual.txt
if ! diff -u expected.txt actual.txt >&2; then
  echo 'FAIL: the behavior has changed.' >&2
  exit 1
fi
echo 'OK: the output matches.'
