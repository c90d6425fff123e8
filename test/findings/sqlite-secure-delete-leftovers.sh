#!/usr/bin/env bash
# SQLite 3.54.1: deleted rows stay readable in the file although secure_delete is ON.
#
# Expected: With PRAGMA secure_delete = ON, no byte of a deleted row is left in the database file.
# Observed: When rows grow, SQLite rebuilds pages and leaves old copies of rows in their unallocated space.
#           DELETE overwrites only the current copy, so some deleted rows can still be found.
# Remedy:   VACUUM, or overwrite the unallocated space of each b-tree page.
set -euo pipefail

packages=(
  @sqlite.org/sqlite-wasm@3.54.1-build1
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
import initialize from '@sqlite.org/sqlite-wasm'

const { capi, oo1, version } = await initialize()
const database = new oo1.DB(':memory:')
database.exec(`
  PRAGMA page_size = 4096;
  PRAGMA secure_delete = ON;
  CREATE TABLE people (id INTEGER PRIMARY KEY, email TEXT, more TEXT);
  WITH RECURSIVE ids (id) AS (SELECT 1 UNION ALL SELECT id + 1 FROM ids WHERE id < 3000)
  INSERT INTO people
    SELECT id, id || iif(id % 5, '@kept.test', '@gone.test'), printf('%.*c', 100 + id % 50, 'x') FROM ids;
  UPDATE people SET more = more || printf('%.40c', 'y');
  DELETE FROM people WHERE email LIKE '%@gone.test'`)
console.log(`SQLite ${version.libVersion}, secure_delete ${database.selectValue('PRAGMA secure_delete')}`)
console.log(`deleted rows: ${database.changes()}`)

function count(when) {
  const bytes = Buffer.from(capi.sqlite3_js_db_export(database.pointer)).toString('latin1')
  console.log(`deleted addresses in the file ${when}: ${bytes.split('@gone.test').length - 1}`)
}

count('after DELETE')
database.exec('VACUUM')
count('after VACUUM')
database.close()
JS

cat >expected.txt <<'OUTPUT'
SQLite 3.54.1, secure_delete 1
deleted rows: 600
deleted addresses in the file after DELETE: 8
deleted addresses in the file after VACUUM: 0
OUTPUT

echo "Packages: ${packages[*]}"
node main.mjs | tee actual.txt
if ! diff -u expected.txt actual.txt >&2; then
  echo 'FAIL: the behavior has changed.' >&2
  exit 1
fi
echo 'OK: the output matches.'
