/**
 * A monkey patch for @libp2p/noise 17, which writes the length prefix and the payload separately. That wakes
 * the peer twice.
 */

import type { ConnectionEncrypter, SecuredConnection } from '@libp2p/interface'
import { noise } from '@libp2p/noise'

/** A Uint8Array or Uint8ArrayList. `subarray()` returns all bytes contiguously. */
type Bytes = { subarray(): Uint8Array }
/** A private method of Noise's encrypted stream. */
type NoiseInternals = { encrypt?: (message: Bytes) => Bytes }

/** Patches an encrypted stream. Does nothing if the library's internals have changed. */
function patchStream(secured: SecuredConnection): SecuredConnection {
  const stream = secured.connection
  const internals = stream as unknown as NoiseInternals
  const encrypt = internals.encrypt?.bind(stream)
  if (encrypt !== undefined) internals.encrypt = (message) => encrypt(message).subarray()
  return secured
}

type NoiseComponents = Parameters<ReturnType<typeof noise>>[0]

/** Returns the Noise connection encrypter with the patch applied. */
export function patchedNoise(): (components: NoiseComponents) => ConnectionEncrypter {
  const create = noise()
  return (components) => {
    const inner = create(components)
    return {
      protocol: inner.protocol,
      secureInbound: (connection, options) => inner.secureInbound(connection, options).then(patchStream),
      secureOutbound: (connection, options) => inner.secureOutbound(connection, options).then(patchStream),
    }
  }
}
