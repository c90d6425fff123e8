#!/usr/bin/env bash
# @asteasolutions/zod-to-openapi 9.3.0: the flags of a regular expression end up in the `pattern` of the
# document.
#
# Expected: The pattern is the expression's source. JSON Schema has no flags, so they are dropped or refused.
# Observed: The closing slash and the flags stay, so an anchored pattern matches nothing.
# Remedy:   Use no flags in a schema that is documented, or check the value with `refine`.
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
import { OpenApiGeneratorV31, extendZodWithOpenApi } from '@asteasolutions/zod-to-openapi'
import { z } from 'zod'

extendZodWithOpenApi(z)
for (const expression of [/^[a-z]+$/, /^[a-z]+$/i]) {
  const schema = z.object({ name: z.string().regex(expression) }).openapi('Item')
  const { components } = new OpenApiGeneratorV31([{ type: 'schema', schema }]).generateComponents()
  const { pattern } = components.schemas.Item.properties.name
  console.log(`${expression}: pattern ${pattern}, matches "lamp": ${new RegExp(pattern).test('lamp')}`)
}
JS

cat >expected.txt <<'OUTPUT'
/^[a-z]+$/: pattern ^[a-z]+$, matches "lamp": true
/^[a-z]+$/i: pattern ^[a-z]+$/i, matches "lamp": false
OUTPUT

echo "Packages: ${packages[*]}"
node main.mjs | tee actual.txt
if ! diff -u expected.txt actual.txt >&2; then
  echo 'FAIL: the behavior has changed.' >&2
  exit 1
fi
echo 'OK: the output matches.'
