#!/usr/bin/env bash
# gossipsub 17.2.9: publish() resolves for a message of 4 MiB but sends nothing, even with higher limits.
#
# Expected: Raising maxInboundDataLength and maxOutboundBufferSize allows larger messages, or else publish()
#           rejects, as it does when a topic has no subscribers.
# Observed: The sender's length-prefix encoder has its own 4 MiB limit, which neither option changes.
#           gossipsub catches the encoder's error and resolves with an empty list of recipients.
# Remedy:   Check the size before you publish, and check the recipients afterward.
set -euo pipefail

packages=(
  libp2p@3.6.2 @libp2p/gossipsub@17.2.9 @libp2p/identify@4.1.23
  @libp2p/tcp@11.0.37 @libp2p/noise@17.0.17 @libp2p/yamux@8.0.16 it-length-prefixed@11.0.1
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
import { gossipsub } from '@libp2p/gossipsub'
import { identify } from '@libp2p/identify'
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

const MiB = 1024 * 1024
const limits = { maxInboundDataLength: 64 * MiB, maxOutboundBufferSize: 64 * MiB }

async function startNode() {
  const node = await createLibp2p({
    addresses: { listen: ['/ip4/127.0.0.1/tcp/0'] },
    transports: [tcp()],
    connectionEncrypters: [noise()],
    streamMuxers: [yamux()],
    services: { identify: identify(), pubsub: gossipsub(limits) },
  })
  node.services.pubsub.subscribe('topic')
  return node
}

const [sender, receiver] = [await startNode(), await startNode()]
const received = []
receiver.services.pubsub.addEventListener('message', ({ detail }) => received.push(detail.data.length))
await sender.dial(receiver.getMultiaddrs())
await until('both know the subscription', () =>
  [sender, receiver].every((node) => node.services.pubsub.getSubscribers('topic').length === 1),
)

async function publish(size) {
  const { recipients } = await sender.services.pubsub.publish('topic', new Uint8Array(size))
  console.log(`publish ${size} bytes: resolves, recipients ${recipients.length}`)
}

await publish(4 * MiB - 1024)
await until('the first message arrives', () => received.length === 1)
await publish(4 * MiB)
// The stream is ordered, so this message cannot overtake the previous one.
await publish(100)
await until('the last message arrives', () => received.includes(100))

console.log(`sizes received: ${received.join(', ')}`)
await Promise.all([sender.stop(), receiver.stop()])
JS

cat >expected.txt <<'OUTPUT'
publish 4193280 bytes: resolves, recipients 1
publish 4194304 bytes: resolves, recipients 0
publish 100 bytes: resolves, recipients 1
sizes received: 4193280, 100
OUTPUT

echo "Packages: ${packages[*]}"
node main.mjs | tee actual.txt
if ! diff -u expected.txt actual.txt >&2; then
  echo 'FAIL: the behavior has changed.' >&2
  exit 1
fi
echo 'OK: the output matches.'
