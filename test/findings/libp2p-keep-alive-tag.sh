#!/usr/bin/env bash
# libp2p 3.6.2: one long outage deletes a peer's keep-alive tag, which turns off reconnection for good.
#
# Expected: libp2p keeps redialing a peer that is tagged KEEP_ALIVE, or at least does so after the next
#           disconnect.
# Observed: When the retries run out, libp2p removes the tag from the peer store. A later successful dial
#           does not restore it, so the next disconnect is not followed by a redial.
# Remedy:   Tag and dial the peer again on peer:reconnect-failure, or run your own reconnect loop.
#
# The script shortens the backoff. Without these options, the retries take 31 seconds.
set -euo pipefail

packages=(
  libp2p@3.6.2 @libp2p/interface@3.5.0
  @libp2p/tcp@11.0.37 @libp2p/noise@17.0.17 @libp2p/yamux@8.0.16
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
import { setTimeout as sleep } from 'node:timers/promises'
import { KEEP_ALIVE } from '@libp2p/interface'
import { noise } from '@libp2p/noise'
import { tcp } from '@libp2p/tcp'
import { yamux } from '@libp2p/yamux'
import { createLibp2p } from 'libp2p'

async function until(what, condition) {
  const deadline = Date.now() + 30_000
  while (!condition()) {
    if (Date.now() > deadline) throw new Error(`timed out waiting until ${what}`)
    await sleep(10)
  }
}

const startNode = (options) =>
  createLibp2p({ transports: [tcp()], connectionEncrypters: [noise()], streamMuxers: [yamux()], ...options })

const server = await startNode({ addresses: { listen: ['/ip4/127.0.0.1/tcp/0'] } })
const client = await startNode({ connectionManager: { reconnectRetries: 2, reconnectRetryInterval: 50 } })
const events = { 'peer:connect': 0, 'peer:disconnect': 0, 'peer:reconnect-failure': 0 }
for (const name of Object.keys(events)) client.addEventListener(name, () => (events[name] += 1))

async function report(step) {
  const { tags } = await client.peerStore.get(server.peerId)
  console.log(`${step}: tagged ${tags.has(KEEP_ALIVE)}, connections ${client.getConnections().length}`)
}

async function serverHangsUp() {
  await until('the server has the connection', () => server.getConnections().length === 1)
  await server.hangUp(client.peerId)
}

await client.dial(server.getMultiaddrs())
await client.peerStore.merge(server.peerId, { tags: { [KEEP_ALIVE]: { value: 1 } } })
await serverHangsUp()
await until('the client reconnects', () => events['peer:connect'] === 2)
await report('after a disconnect')

// libp2p ignores a disconnect while its previous reconnect job is still queued.
await sleep(1_000)
await server.stop()
await until('the retries run out', () => events['peer:reconnect-failure'] === 1)
await report('after an outage')

await server.start()
await client.dial(server.getMultiaddrs())
await report('after a manual dial')

await serverHangsUp()
await until('the client sees the disconnect', () => events['peer:disconnect'] === 3)
// Twenty times as long as all retries take.
await sleep(3_000)
await report('after another disconnect')
await Promise.all([client.stop(), server.stop()])
JS

cat >expected.txt <<'OUTPUT'
after a disconnect: tagged true, connections 1
after an outage: tagged false, connections 0
after a manual dial: tagged false, connections 1
after another disconnect: tagged false, connections 0
OUTPUT

echo "Packages: ${packages[*]}"
node main.mjs | tee actual.txt
if ! diff -u expected.txt actual.txt >&2; then
  echo 'FAIL: the behavior has changed.' >&2
  exit 1
fi
echo 'OK: the output matches.'
