#!/usr/bin/env bash
# SQLite in better-sqlite3 13.3.0: one large row in a WITHOUT ROWID table slows down the lookups of all other
# keys.
#
# Expected: A lookup by primary key compares keys, and reads only the row that it finds.
# Observed: The table is an index whose entries are whole rows. To compare the key of an entry with overflow
#           pages, SQLite copies all of that entry into memory, although the key is in its first bytes.
# Remedy:   Give a table rowids if any of its rows can be large.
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

/** Returns the CPU time of 1,000 lookups of a small row beside one of 2.6 MB. */
function measure(options) {
  const database = new Database(`${options.length}.db`)
  database.exec(`
    CREATE TABLE settings (name TEXT PRIMARY KEY, value BLOB) ${options};
    INSERT INTO settings VALUES ('large', zeroblob(2600000)), ('small', 1)`)
  const select = database.prepare(`SELECT value FROM settings WHERE name = 'small'`)
  const before = process.cpuUsage()
  for (let lookup = 0; lookup < 1000; lookup++) select.get()
  const { user, system } = process.cpuUsage(before)
  database.close()
  return user + system
}

const [rowid, withoutRowid] = [measure(''), measure('WITHOUT ROWID')]
console.error(`${rowid / 1000} µs per lookup with rowids, ${withoutRowid / 1000} µs without`)
console.log(`at least five times as slow without rowids: ${withoutRowid > 5 * rowid}`)
JS

cat >expected.txt <<'OUTPUT'
at least five times as slow without rowids: true
OUTPUT

echo "Packages: ${packages[*]}"
node main.mjs | tee actual.txt
if ! diff -u expected.txt actual.txt >&2; then
  echo 'FAIL: the behavior has changed.' >&2
  exit 1
fi
echo 'OK: the output matches.'
