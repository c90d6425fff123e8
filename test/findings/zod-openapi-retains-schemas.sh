#!/usr/bin/env bash
# @asteasolutions/zod-to-openapi 9.3.0: a schema that is derived from a schema with `.openapi()` metadata is
# never garbage collected.
#
# Expected: An unused schema is freed, as it is with Zod's own `.meta()`, whose registry is a WeakMap.
# Observed: The library has its own registry, which is a Map. `.optional()`, `.transform()` and other methods of
#           a documented schema add their result to that Map, although no document ever uses the result.
# Remedy:   Derive schemas once, when the module loads, and never in a request's handler.
set -euo pipefail

packages=(
  @asteasolutions/zod-to-openapi@9.3.0
  zod@4.7.4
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
import { setImmediate } from 'node:timers/promises'
import { extendZodWithOpenApi } from '@asteasolutions/zod-to-openapi'
import { z } from 'zod'

extendZodWithOpenApi(z)
const derive = (schema) => new WeakRef(schema.optional())
for (const method of ['meta', 'openapi']) {
  const schema = z.string()[method]({ description: 'A name' })
  const references = Array.from({ length: 10 }, () => derive(schema))
  await setImmediate()
  gc()
  const count = references.filter((reference) => reference.deref() !== undefined).length
  console.log(`.${method}().optional(): ${count} of 10 unused schemas remain`)
}
JS

cat >expected.txt <<'OUTPUT'
.meta().optional(): 0 of 10 unused schemas remain
.openapi().optional(): 10 of 10 unused schemas remain
OUTPUT

echo "Packages: ${packages[*]}"
node --expose-gc main.mjs | tee actual.txt
if ! diff -u expected.txt actual.txt >&2; then
  echo 'FAIL: the behavior has changed.' >&2
  exit 1
fi
echo 'OK: the output matches.'
