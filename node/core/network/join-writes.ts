/**
 * Halves the system calls of a connection. Without this, Noise writes the length and the payload of a message
 * separately. The bytes stay the same, so the peer need not do likewise.
 */

import type { ConnectionProtector } from '@libp2p/interface'

/**
 * Joins the pieces of each encrypted message into one write. A connection protector is libp2p's hook between
 * the transport and the encryption. This one returns a view of the connection that has another `send` method.
 */
export function joinWrites(): ConnectionProtector {
  return {
    async protect(connection) {
      const send: typeof connection.send = (data) => connection.send(data.subarray())
      return new Proxy(connection, {
        get(target, name) {
          if (name === 'send') return send
          const value: unknown = Reflect.get(target, name)
          // Bind the methods, because they use private fields, which a proxy lacks. The logger is a function
          // too, but is not a method.
          return typeof value === 'function' && name !== 'log' ? value.bind(target) : value
        },
      })
    },
  }
}
