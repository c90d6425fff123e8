#!/usr/bin/env bash
# @libp2p/noise 17.0.3: receiving a valid message throws and catches a RangeError.
#
# Expected: A healthy connection throws no exceptions.
# Observed: After each message the decoder reads the next length prefix from its empty buffer, and uses the
#           RangeError to leave its loop. Messages that arrive one at a time cost one stack trace each.
# Remedy:   Batch small messages, or replace the decoder's lengthDecoder with one that does not throw.
set -euo pipefail

packages=(
  @libp2p/noise@17.0.3 @libp2p/utils@7.4.6
  @libp2p/crypto@5.2.1 @libp2p/logger@6.2.16 @libp2p/peer-id@6.0.18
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
import { Session } from 'node:inspector'
import { generateKeyPair } from '@libp2p/crypto/keys'
import { defaultLogger } from '@libp2p/logger'
import { noise } from '@libp2p/noise'
import { peerIdFromPrivateKey } from '@libp2p/peer-id'
import { multiaddrConnectionPair } from '@libp2p/utils'

async function createEncrypter() {
  const privateKey = await generateKeyPair('Ed25519')
  const upgrader = { getStreamMuxers: () => new Map() }
  return noise()({ privateKey, peerId: peerIdFromPrivateKey(privateKey), logger: defaultLogger(), upgrader })
}

const signal = AbortSignal.timeout(30_000)
const [outbound, inbound] = multiaddrConnectionPair()
const [client, server] = [await createEncrypter(), await createEncrypter()]
const [{ connection: writer }, { connection: reader }] = await Promise.all([
  client.secureOutbound(outbound, { signal }),
  server.secureInbound(inbound, { signal }),
])

// The debugger reports caught exceptions without any change to the library.
const thrown = new Map()
const session = new Session()
session.connect()
session.on('Debugger.paused', ({ params }) => {
  const [error] = params.data.description.split('\n')
  thrown.set(error, (thrown.get(error) ?? 0) + 1)
  session.post('Debugger.resume')
})
session.post('Debugger.enable')
session.post('Debugger.setPauseOnExceptions', { state: 'all' })

let intact = 0
for (let sent = 0; sent < 100; sent++) {
  const arrived = once(reader, 'message', { signal })
  writer.send(Uint8Array.of(sent))
  const [{ data }] = await arrived
  if (data.subarray()[0] === sent) intact += 1
}
session.disconnect()

console.log(`messages received intact: ${intact}`)
for (const [error, count] of thrown) console.log(`thrown ${count} times: ${error}`)
process.exit()
JS

cat >expected.txt <<'OUTPUT'
messages received intact: 100
thrown 100 times: RangeError: Could not decode int16BE
OUTPUT

echo "Packages: ${packages[*]}"
node main.mjs | tee actual.txt
if ! diff -u expected.txt actual.txt >&2; then
  echo 'FAIL: the behavior has changed.' >&2
  exit 1
fi
echo 'OK: the output matches.'
