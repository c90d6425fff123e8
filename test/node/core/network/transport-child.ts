/**
 * A process with nothing but a transport, to be killed:
 * `node transport-child.ts LISTEN SECRET PEER_ID PEER_P2P`.
 */

import { createIdentity, createTransport } from '#node/core/network/transport.ts'
import { systemClock, systemRandom } from '#server/runtime/system.ts'
import { Keyring } from '#server/secrets/keyring.ts'
import { parseMemberId } from '#util/ids.ts'
import { RecordingHandlers, collectingLogger, buildHello } from './transport-fixture.ts'

const [listen = '', secret = '', peer = '', p2p = ''] = process.argv.slice(2)
const transport = createTransport({
  identity: createIdentity(),
  listen,
  keyring: new Keyring(secret),
  logger: collectingLogger([]),
  clock: systemClock(),
  random: systemRandom(),
})
transport.setHello(buildHello('child'))
await transport.start(new RecordingHandlers())
transport.setPeers([{ id: parseMemberId(peer), p2p }])
