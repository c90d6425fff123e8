/**
 * Reduces the system calls of a connection. Without this, one message takes four writes: Noise writes its
 * length and its payload separately, and the receiver's yamux answers with a window update, which takes two
 * more. Both remedies use extension points of libp2p, and both work with a peer that does not use them.
 */

import type { ConnectionProtector, MessageStream, StreamMuxerFactory } from '@libp2p/interface'

/**
 * The first four bytes of a yamux frame that only updates a window: version 0, type 1 and no flags. See
 * https://github.com/hashicorp/yamux/blob/master/spec.md.
 */
const windowUpdatePrefix = 0x00_01_00_00
/** Where a window update states how many more bytes the peer may send. */
const creditOffset = 8
/**
 * Window updates wait only while they grant less than this in total. It is an eighth of yamux's smallest
 * window, so a peer never runs out of window because of a waiting update.
 */
const waitingCreditBytesMax = 32 * 1024

/** Returns a view of a connection that has another `send` method. The connection itself is not changed. */
function withSend<Connection extends MessageStream>(connection: Connection, send: MessageStream['send']) {
  return new Proxy(connection, {
    get(target, name) {
      if (name === 'send') return send
      const value: unknown = Reflect.get(target, name)
      // Bind the methods, because they use private fields, which a proxy lacks. The logger is a function too,
      // but is not a method.
      return typeof value === 'function' && name !== 'log' ? value.bind(target) : value
    },
  })
}

/**
 * Joins the pieces of each encrypted message into one write. A connection protector is libp2p's hook between
 * the transport and the encryption. This protector changes no bytes.
 */
export function joinWrites(): ConnectionProtector {
  return { protect: async (connection) => withSend(connection, (data) => connection.send(data.subarray())) }
}

/**
 * Wraps yamux, so that a small window update waits for the connection's next frame and shares its write. The
 * order of the frames stays the same.
 */
export function delayWindowUpdates(yamux: StreamMuxerFactory): StreamMuxerFactory {
  return {
    protocol: yamux.protocol,
    createStreamMuxer(connection) {
      const waiting: Uint8Array[] = []
      let creditBytes = 0
      const send: MessageStream['send'] = (data) => {
        const frame = data.subarray()
        waiting.push(frame)
        const header = new DataView(frame.buffer, frame.byteOffset)
        if (header.getUint32(0) === windowUpdatePrefix) {
          creditBytes += header.getUint32(creditOffset)
          if (creditBytes < waitingCreditBytesMax) return true
        }
        creditBytes = 0
        return connection.send(Buffer.concat(waiting.splice(0)))
      }
      return yamux.createStreamMuxer(withSend(connection, send))
    },
  }
}
