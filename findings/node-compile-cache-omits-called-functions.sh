#!/usr/bin/env bash
# Node.js 26.15.1 (V8 14.6): the compile cache does not gain the functions that ran before it was written.
#
# Expected: module.flushCompileCache() after a program's start stores the functions that the start has
#           compiled, as vm.Script's createCachedData() does when it is called after the script ran.
# Observed: The cache of a module has the same size whether or not its 2,000 functions were called before the
#           flush. vm.Script's cache of the same code grows. So every start compiles those functions again.
# Remedy:   None within Node.js's own cache. --no-lazy stores all functions, including those that never run.
set -euo pipefail

if ! node -e 'process.exit(parseInt(process.versions.node) >= 26 ? 0 : 1)' 2>/dev/null; then
  echo "This script needs Node.js 26 or newer on PATH. Run: scripts/with-node $0" >&2
  exit 2
fi

directory=$(mktemp -d)
trap 'rm -rf -- "$directory"' EXIT
cd -- "$directory"

cat >main.cjs <<'JS'
const { execFileSync } = require('node:child_process')
const { globSync, statSync, writeFileSync } = require('node:fs')
const { Script } = require('node:vm')

const numbers = Array.from({ length: 2000 }, (_, number) => number)
const define = (number) => `function f${number}(list) { for (const item of list) return item * ${number} }`
const source = `${numbers.map(define).join('\n')}
if (process.env.CALLS === 'yes') { ${numbers.map((number) => `f${number}([])`).join(';')} }
process.getBuiltinModule('node:module').flushCompileCache()`
writeFileSync('program.mjs', source)

function measureCompileCache(calls) {
  const env = { ...process.env, CALLS: calls, NODE_COMPILE_CACHE: calls }
  execFileSync(process.execPath, ['program.mjs'], { env })
  return globSync(`${calls}/*/*`).reduce((sum, path) => sum + statSync(path).size, 0)
}

function measureScript(calls) {
  const script = new Script(source, { filename: calls })
  script.runInNewContext({ process: { env: { CALLS: calls }, getBuiltinModule: require } })
  return script.createCachedData().length
}

for (const [name, measure] of [['compile cache', measureCompileCache], ['vm.Script', measureScript]]) {
  const [without, withCalls] = [measure('no'), measure('yes')]
  console.log(`${name}: written: ${without > 0}, grows with the calls: ${withCalls > 1.2 * without}`)
}
JS

cat >expected.txt <<'OUTPUT'
compile cache: written: true, grows with the calls: false
vm.Script: written: true, grows with the calls: true
OUTPUT

echo "Node.js: $(node --version)"
env -u NODE_COMPILE_CACHE node main.cjs | tee actual.txt
if ! diff -u expected.txt actual.txt >&2; then
  echo 'FAIL: the behavior has changed.' >&2
  exit 1
fi
echo 'OK: the output matches.'
