#!/usr/bin/env bash
# htmx.org 4.0.2: a response that has only out-of-band content leaves the request's own target unchanged.
#
# Expected: The target gets what is left of the response, which is nothing, as in htmx 2. An entirely empty
#           response empties the target in both versions.
# Observed: Version 4 skips the main swap, so the target keeps its outdated text.
# Remedy:   Send an empty element, or add the modifier swapEmpty:true to hx-swap.
set -euo pipefail

packages=(
  htmx4@npm:htmx.org@4.0.2 htmx2@npm:htmx.org@2.0.11 jsdom@31.3.0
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
import { readFileSync } from 'node:fs'
import { once } from 'node:events'
import { createServer } from 'node:http'
import { setTimeout } from 'node:timers/promises'
import { JSDOM } from 'jsdom'

const bodies = { '/empty': '', '/out-of-band': '<p id="other" hx-swap-oob="true">new</p>' }
const server = createServer((request, response) => response.end(bodies[request.url]))
await once(server.listen(0, '127.0.0.1'), 'listening')
const url = `http://127.0.0.1:${server.address().port}/`

async function click(name, path, swap) {
  const html = `<button hx-get="${path}" hx-target="output" hx-swap="${swap}"></button>
    <output>old</output><p id="other">old</p>`
  const { window } = new JSDOM(html, { url, runScripts: 'outside-only' })
  await new Promise((resolve) => window.addEventListener('load', resolve))
  // jsdom has no fetch and no CSS.escape, and its XPath needs a result type that browsers default.
  window.fetch = (path) => fetch(new URL(path, url))
  window.CSS ??= { escape: (text) => text.replace(/[^\w-]/g, '\\$&') }
  const { evaluate } = window.XPathExpression.prototype
  window.XPathExpression.prototype.evaluate = function (node, type = 0) {
    return evaluate.call(this, node, type, null)
  }
  window.eval(`${readFileSync(`node_modules/${name}/dist/htmx.js`, 'utf8')}; window.htmx = htmx`)
  const { document, htmx } = window
  // Both versions initialize in a timer.
  await new Promise((resolve) => window.setTimeout(resolve, 10))

  const button = document.querySelector('button')
  button.click()
  // Both versions set this class until they have swapped the response.
  do await setTimeout(50)
  while (button.classList.contains('htmx-request'))
  const [target, other] = ['output', '#other'].map((selector) => document.querySelector(selector).textContent)
  console.log(`${htmx.version} ${path} ${swap}: target "${target}", other "${other}"`)
  window.close()
}

await click('htmx2', '/out-of-band', 'innerHTML')
await click('htmx4', '/empty', 'innerHTML')
await click('htmx4', '/out-of-band', 'innerHTML')
await click('htmx4', '/out-of-band', 'innerHTML swapEmpty:true')
server.close()
server.closeAllConnections()
JS

cat >expected.txt <<'OUTPUT'
2.0.11 /out-of-band innerHTML: target "", other "new"
4.0.2 /empty innerHTML: target "", other "old"
4.0.2 /out-of-band innerHTML: target "old", other "new"
4.0.2 /out-of-band innerHTML swapEmpty:true: target "", other "new"
OUTPUT

echo "Packages: ${packages[*]}"
node main.mjs | tee actual.txt
if ! diff -u expected.txt actual.txt >&2; then
  echo 'FAIL: the behavior has changed.' >&2
  exit 1
fi
echo 'OK: the output matches.'
