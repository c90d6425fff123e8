#!/usr/bin/env bash
# gossipsub 17.2.9: a node with 14 peers on one IP address cannot publish, even on loopback.
#
# Expected: Peer scoring is opt-in, or it exempts loopback addresses.
# Observed: With no options set, every peer on an address scores -5 * (peers - 10)^2. At 14 peers the score
#           is below the publish threshold of -50. publish() then rejects with NoPeersSubscribedToTopic,
#           although getSubscribers() lists all 14.
# Remedy:   Set scoreParams.IPColocationFactorWeight to 0 in a cluster whose peers you trust.
set -euo pipefail

packages=(
  libp2p@3.6.2 @libp2p/gossipsub@17.2.9 @libp2p/identify@4.1.23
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

async function startNode(options) {
  const node = await createLibp2p({
    addresses: { listen: ['/ip4/127.0.0.1/tcp/0'] },
    transports: [tcp()],
    connectionEncrypters: [noise()],
    streamMuxers: [yamux()],
    services: { identify: identify(), pubsub: gossipsub(options) },
  })
  node.services.pubsub.subscribe('topic')
  return node
}

async function publishTo(count, options) {
  const publisher = await startNode(options)
  const { pubsub } = publisher.services
  const subscribers = []
  while (subscribers.length < count) {
    const subscriber = await startNode()
    subscribers.push(subscriber)
    await publisher.dial(subscriber.getMultiaddrs())
  }
  await until('all have subscribed', () => pubsub.getSubscribers('topic').length === count)
  const scores = () => [...new Set(subscribers.map(({ peerId }) => pubsub.getScore(peerId.toString())))]
  // A cached score lasts for one heartbeat.
  await sleep(2_000)
  await until('the scores agree', () => scores().length === 1)

  const outcome = await pubsub.publish('topic', Uint8Array.of(1)).then(
    ({ recipients }) => `${recipients.length} recipients`,
    (error) => error.message,
  )
  console.log(`${count} subscribers, score ${scores()}: ${outcome}`)
  await Promise.all([publisher, ...subscribers].map((node) => node.stop()))
}

await publishTo(13)
await publishTo(14)
console.log('with IPColocationFactorWeight: 0')
await publishTo(14, { scoreParams: { IPColocationFactorWeight: 0 } })
JS

cat >expected.txt <<'OUTPUT'
13 subscribers, score -45: 13 recipients
14 subscribers, score -80: PublishError.NoPeersSubscribedToTopic
with IPColocationFactorWeight: 0
14 subscribers, score 0: 14 recipients
OUTPUT

echo "Packages: ${packages[*]}"
node main.mjs | tee actual.txt
if ! diff -u expected.txt actual.txt >&2; then
  echo 'FAIL: the behavior has changed.' >&2
  exit 1
fi
echo 'OK: the output matches.'
