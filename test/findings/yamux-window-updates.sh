#!/usr/bin/env bash
# @libp2p/yamux 8.0.16: the receiver answers every data frame with a window update, however small the frame.
#
# Expected: Like hashicorp/yamux, the receiver sends an update once half of the 256 KiB window is used.
# Observed: 100 one-byte messages cause 100 window updates of one byte each, so a one-way stream of small
#           messages sends as many frames back as it sends forward.
# Remedy:   Batch small messages into one send().
set -euo pipefail

packages=(
  @libp2p/yamux@8.0.16 @libp2p/utils@7.4.9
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
import { setTimeout as sleep } from 'node:timers/promises'
import { multiaddrConnectionPair } from '@libp2p/utils'
import { yamux } from '@libp2p/yamux'

const signal = AbortSignal.timeout(30_000)
const [outbound, inbound] = multiaddrConnectionPair()
const returned = []
outbound.addEventListener('message', ({ data }) => returned.push(data.slice()))

// Without keep-alive pings there is no round-trip time, so the window keeps its initial size.
const factory = yamux({ enableKeepAlive: false })()
const [client, server] = [factory.createStreamMuxer(outbound), factory.createStreamMuxer(inbound)]
const accepted = once(server, 'stream', { signal })
const writer = await client.createStream()
const [{ detail: reader }] = await accepted

const messages = 100
for (let sent = 0; sent < messages; sent++) {
  const arrived = once(reader, 'message', { signal })
  writer.send(Uint8Array.of(sent))
  await arrived
}
await sleep(500)

// The server sends no data, so each of its frames is a 12-byte header: version, type, flags, stream, length.
const bytes = Buffer.concat(returned)
const increments = []
for (let offset = 0; offset < bytes.length; offset += 12) {
  const [type, length] = [bytes[offset + 1], bytes.readUInt32BE(offset + 8)]
  // Type 1 is a window update. One of length 0 only carries flags.
  if (type === 1 && length > 0) increments.push(length)
}
console.log(`one-byte messages sent: ${messages}`)
console.log(`window updates returned: ${increments.length}`)
console.log(`bytes granted by each update: ${[...new Set(increments)]}`)
process.exit()
JS

cat >expected.txt <<'OUTPUT'
one-byte messages sent: 100
window updates returned: 100
bytes granted by each update: 1
OUTPUT

echo "Packages: ${packages[*]}"
node main.mjs | tee actual.txt
if ! diff -u expected.txt actual.txt >&2; then
  echo 'FAIL: the behavior has changed.' >&2
  exit 1
fi
echo 'OK: the output matches.'
