/**
 * Sends one request and one response over an encrypted libp2p connection. It is for `souk` commands that
 * contact a node without being a node themselves, such as to redeem a join token.
 */

import type { Connection, Libp2p, Stream } from '@libp2p/interface'
import { noise } from '@libp2p/noise'
import { tcp } from '@libp2p/tcp'
import { yamux } from '@libp2p/yamux'
import { createLibp2p } from 'libp2p'
import { requestSizeBytesMax, type HostService } from '#util/host-services.ts'
import { parseRemoteAddress, toMultiaddr } from './address.ts'

const toProtocol = (service: string): string => `/souk/${service}/1`
const responseSizeBytesMax = 2 ** 20
/**
 * The timeout of a request. It covers the dial, plus the 5 seconds after which a node closes a connection
 * that has not proved the cluster secret.
 */
const timeoutMs = 8_000

/**
 * Returns the response to a request. `binding` is the peer ids of both ends of the connection, which the
 * Noise encryption protocol has authenticated.
 */
export type EnrollmentHandler = (
  request: string,
  from: { readonly binding: string; readonly host: string },
) => Promise<string>

async function readLine(stream: Stream, sizeBytesMax: number): Promise<string> {
  // The buffer doubles whenever it is full, so that an untrusted peer that sends one byte at a time causes
  // little copying and memory use.
  let bytes = Buffer.alloc(0)
  let length = 0
  for await (const chunk of stream) {
    const end = length + chunk.byteLength
    if (end > sizeBytesMax) throw new Error('the message is too large')
    if (end > bytes.length) bytes = Buffer.concat([bytes], Math.min(2 * end, sizeBytesMax))
    bytes.set(chunk.subarray(), length)
    length = end
    if (bytes[length - 1] === 0x0a) return bytes.toString('utf8', 0, length)
  }
  throw new Error('the connection was closed')
}

/**
 * Serves one request on each connection. If reading the request or running the handler fails, libp2p resets
 * the stream.
 */
export async function serveEnrollment(
  node: Libp2p,
  service: HostService,
  handler: EnrollmentHandler,
): Promise<void> {
  const served = new WeakSet<Connection>()
  await node.handle(toProtocol(service), async (stream, connection) => {
    if (served.has(connection)) throw new Error('this connection has had its request')
    served.add(connection)
    const binding = `${connection.remotePeer.toString()} ${node.peerId.toString()}`
    const { host } = parseRemoteAddress(connection.remoteAddr)
    const response = await handler(await readLine(stream, requestSizeBytesMax[service]), { binding, host })
    stream.send(Buffer.from(`${response}\n`))
    await stream.close()
  })
}

/**
 * Sends one request to the node at `p2p`, under a new peer id.
 * @throws If it does not respond within 8 s.
 */
export async function requestEnrollment(
  p2p: string,
  createRequest: (binding: string) => string,
  service: HostService = 'enrollment',
): Promise<{ readonly response: string; readonly binding: string }> {
  const node = await createLibp2p({
    transports: [tcp()],
    connectionEncrypters: [noise()],
    streamMuxers: [yamux({ maxInboundStreams: 1 })],
    connectionMonitor: { enabled: false },
  })
  try {
    const signal = AbortSignal.timeout(timeoutMs)
    const connection = await node.dial(toMultiaddr(p2p), { signal })
    const stream = await connection.newStream(toProtocol(service), { signal })
    signal.addEventListener('abort', () => stream.abort(new Error('no response')))
    const binding = `${node.peerId.toString()} ${connection.remotePeer.toString()}`
    stream.send(Buffer.from(`${createRequest(binding)}\n`))
    return { response: await readLine(stream, responseSizeBytesMax), binding }
  } finally {
    await node.stop()
  }
}
