/** One request and one response on an encrypted connection, for a host that does not have the cluster secret yet. */

import type { Connection, Libp2p, Stream } from '@libp2p/interface'
import { tcp } from '@libp2p/tcp'
import { createLibp2p } from 'libp2p'
import { parseRemoteAddress, toMultiaddr } from './address.ts'
import { patchedNoise } from './patches/noise.ts'
import { patchedYamux } from './patches/yamux.ts'

const protocol = '/souk/enrollment/1'
const requestSizeBytesMax = 4_096
const responseSizeBytesMax = 2 ** 20
/** It covers the dial, and the 5 s after which a node closes a connection that has not proved the cluster secret. */
const timeoutMs = 8_000

/** Returns the response to a request. `binding` names both peer ids, which Noise has authenticated. */
export type EnrollmentHandler = (
  request: string,
  from: { readonly binding: string; readonly host: string },
) => Promise<string>

async function readLine(stream: Stream, sizeBytesMax: number): Promise<string> {
  let bytes = Buffer.alloc(0)
  for await (const chunk of stream) {
    bytes = Buffer.concat([bytes, chunk.subarray()])
    if (bytes.length > sizeBytesMax) throw new Error('the message is too large')
    if (bytes.at(-1) === 0x0a) return bytes.toString()
  }
  throw new Error('the connection was closed')
}

/** Serves one enrollment request on each connection. libp2p resets the stream if the request or the handler fails. */
export async function serveEnrollment(node: Libp2p, handler: EnrollmentHandler): Promise<void> {
  const served = new WeakSet<Connection>()
  await node.handle(protocol, async (stream, connection) => {
    if (served.has(connection)) throw new Error('this connection has had its request')
    served.add(connection)
    const binding = `${connection.remotePeer.toString()} ${node.peerId.toString()}`
    const { host } = parseRemoteAddress(connection.remoteAddr)
    const response = await handler(await readLine(stream, requestSizeBytesMax), { binding, host })
    stream.send(Buffer.from(`${response}\n`))
    await stream.close()
  })
}

/** Sends one request to the node at `p2p`, under a new peer id. @throws If it does not respond within 8 s. */
export async function requestEnrollment(
  p2p: string,
  createRequest: (binding: string) => string,
): Promise<{ readonly response: string; readonly binding: string }> {
  const node = await createLibp2p({
    transports: [tcp()],
    connectionEncrypters: [patchedNoise()],
    streamMuxers: [patchedYamux(1)],
    connectionMonitor: { enabled: false },
  })
  try {
    const signal = AbortSignal.timeout(timeoutMs)
    const connection = await node.dial(toMultiaddr(p2p), { signal })
    const stream = await connection.newStream(protocol, { signal })
    signal.addEventListener('abort', () => stream.abort(new Error('no response')))
    const binding = `${node.peerId.toString()} ${connection.remotePeer.toString()}`
    stream.send(Buffer.from(`${createRequest(binding)}\n`))
    return { response: await readLine(stream, responseSizeBytesMax), binding }
  } finally {
    await node.stop()
  }
}
