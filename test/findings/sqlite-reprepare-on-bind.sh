#!/usr/bin/env bash
# SQLite 3.54.1: a prepared statement is compiled again on every run if the planner reads a parameter.
#
# Expected: A prepared statement is compiled once, and again only after a schema change.
# Observed: LIMIT ? recompiles after each bind, even of the same value once it was cleared. A plain equality
#           test does too, once the table has a partial index that compares that column with a constant.
# Remedy:   Write +? instead of ?. The planner then cannot use the value, for example to pick a partial index.
#
# The script uses SQLite's WebAssembly build because it exposes the SQLITE_STMTSTATUS_REPREPARE counter.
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
console.log(`SQLite ${version.libVersion}, recompilations in 100 runs with the same value`)

const database = new oo1.DB(':memory:')
database.exec(`
  CREATE TABLE jobs (id INTEGER PRIMARY KEY, state TEXT);
  INSERT INTO jobs (state) VALUES ('queued'), ('done'), ('done')`)

function count(clause, value) {
  const statement = database.prepare(`SELECT id FROM jobs ${clause}`)
  for (let run = 0; run < 100; run++) {
    statement.bind([value])
    while (statement.step());
    // Clears the bindings too, as better-sqlite3 does after each run.
    statement.reset(true)
  }
  const recompiled = capi.sqlite3_stmt_status(statement.pointer, capi.SQLITE_STMTSTATUS_REPREPARE, 0)
  console.log(`${clause}: ${recompiled}`)
  statement.finalize()
}

count('LIMIT ?', 2)
count('LIMIT +?', 2)
count('WHERE state = ?', 'done')
database.exec("CREATE INDEX queued_jobs ON jobs (id) WHERE state = 'queued'")
console.log("with a partial index WHERE state = 'queued'")
count('WHERE state = ?', 'done')
count('WHERE state = +?', 'done')
database.close()
JS

cat >expected.txt <<'OUTPUT'
SQLite 3.54.1, recompilations in 100 runs with the same value
LIMIT ?: 100
LIMIT +?: 0
WHERE state = ?: 0
with a partial index WHERE state = 'queued'
WHERE state = ?: 100
WHERE state = +?: 0
OUTPUT

echo "Packages: ${packages[*]}"
node main.mjs | tee actual.txt
if ! diff -u expected.txt actual.txt >&2; then
  echo 'FAIL: the behavior has changed.' >&2
  exit 1
fi
echo 'OK: the output matches.'
