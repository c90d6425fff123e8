#!/usr/bin/env bash
# htmx.org 4.0.2: while an element has a request in flight, only the first further event is queued; later ones
# are dropped.
#
# Expected: Three quick changes end with the response to the last one, as in htmx 2, whose default is to queue
#           the last event.
# Observed: Version 4 sends the first and the second value and never the third, so the control shows XL beside
#           the response for L. No error event is emitted.
# Remedy:   Name a strategy: hx-sync="this:replace" or "this:queue last" for reads, "queue all" for writes.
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
import { once } from 'node:events'
import { readFileSync } from 'node:fs'
import { createServer } from 'node:http'
import { setTimeout } from 'node:timers/promises'
import { JSDOM } from 'jsdom'

let requested = []
const server = createServer((request, response) => {
  const size = new URL(request.url, 'http://localhost').searchParams.get('size')
  requested.push(size)
  response.end(size)
})
await once(server.listen(0, '127.0.0.1'), 'listening')
const url = `http://127.0.0.1:${server.address().port}/`

async function choose(name, sync) {
  const html = `<select name="size" hx-get="/price" hx-target="output" ${sync}>
    <option>S</option><option>M</option><option>L</option><option>XL</option></select><output></output>`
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
  let errors = 0
  document.addEventListener('htmx:error', () => (errors += 1))

  requested = []
  const select = document.querySelector('select')
  for (const size of ['M', 'L', 'XL']) {
    select.value = size
    select.dispatchEvent(new window.Event('change', { bubbles: true }))
  }
  // Both versions set this class while a request is in flight, and start a queued one in the same task in
  // which they remove it.
  do await setTimeout(50)
  while (select.classList.contains('htmx-request'))
  const shown = document.querySelector('output').textContent
  console.log(`${htmx.version} ${sync || 'by default'}: requested ${requested}, ` +
    `selected ${select.value}, shown ${shown}, errors ${errors}`)
  window.close()
}

await choose('htmx2', '')
await choose('htmx4', '')
await choose('htmx4', 'hx-sync="this:queue last"')
server.close()
server.closeAllConnections()
JS

cat >expected.txt <<'OUTPUT'
2.0.11 by default: requested M,XL, selected XL, shown XL, errors 0
4.0.2 by default: requested M,L, selected XL, shown L, errors 0
4.0.2 hx-sync="this:queue last": requested M,XL, selected XL, shown XL, errors 0
OUTPUT

echo "Packages: ${packages[*]}"
node main.mjs | tee actual.txt
if ! diff -u expected.txt actual.txt >&2; then
  echo 'FAIL: the behavior has changed.' >&2
  exit 1
fi
echo 'OK: the output matches.'
