#!/usr/bin/env bash
# SQLite in better-sqlite3 13.3.0: a commit that split a page takes longer the more pages are cached.
#
# Expected: A larger cache_size never slows down a small write.
# Observed: To reorder pages, balance_nonroot briefly gives one a page number far beyond the end of the file.
#           The commit then drops the cached pages beyond the end, and pcache1TruncateUnsafe visits all of
#           them.
# Remedy:   Keep cache_size small for a database with many small commits. The operating system caches the file
#           too.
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

/** Returns the CPU time of 1,000 small commits to a database of 100 MB. */
function measure(cacheMebibytes) {
  const database = new Database(`${cacheMebibytes}.db`)
  database.exec(`
    PRAGMA journal_mode = WAL; PRAGMA synchronous = OFF; PRAGMA cache_size = -${cacheMebibytes * 1024};
    CREATE TABLE notes (id BLOB PRIMARY KEY, text BLOB) WITHOUT ROWID;
    CREATE TABLE filler (bytes BLOB);
    INSERT INTO filler VALUES (zeroblob(100000000))`)
  const insert = database.prepare('INSERT INTO notes VALUES (randomblob(16), zeroblob(900))')
  const before = process.cpuUsage()
  for (let commit = 0; commit < 1000; commit++) insert.run()
  const { user, system } = process.cpuUsage(before)
  database.close()
  return user + system
}

const [small, large] = [measure(2), measure(128)]
console.error(`${small / 1000} µs per commit with 2 MiB, ${large / 1000} µs with 128 MiB`)
console.log(`at least twice as slow with the large cache: ${large > 2 * small}`)
JS

cat >expected.txt <<'OUTPUT'
at least twice as slow with the large cache: true
OUTPUT

echo "Packages: ${packages[*]}"
node main.mjs | tee actual.txt
if ! diff -u expected.txt actual.txt >&2; then
  echo 'FAIL: the behavior has changed.' >&2
  exit 1
fi
echo 'OK: the output matches.'
