/**
 * Monkey patches for two inefficiencies of @libp2p/noise 17. Without them a small RPC takes 20–50% more CPU time.
 * - It throws an exception per chunk to detect an incomplete message (`LengthPrefixedDecoder.decode`).
 * - It writes the length prefix and the payload separately, which wakes the peer twice.
 */

import type { ConnectionEncrypter, SecuredConnection } from '@libp2p/interface'
import { noise } from '@libp2p/noise'

/** Noise's length prefix: two bytes, big-endian. */
const lengthSizeBytes = 2
/** The largest Noise message length. It is reported while a length prefix is incomplete, so that the decoder waits. */
const lengthMax = 2 ** 16 - 1

/** A Uint8Array or Uint8ArrayList. `subarray()` returns all bytes contiguously. */
type Bytes = { readonly byteLength: number; subarray(begin?: number, end?: number): Uint8Array }
/** Private fields of Noise's encrypted stream. */
type NoiseInternals = {
  readonly decoder?: { lengthDecoder?: (data: Bytes) => number }
  encrypt?: (message: Bytes) => Bytes
}

function decodeLength(data: Bytes): number {
  if (data.byteLength < lengthSizeBytes) return lengthMax
  const bytes = data.subarray(0, lengthSizeBytes)
  return (bytes[0] as number) * 256 + (bytes[1] as number)
}

/** Patches an encrypted stream. Does nothing if the library's internals have changed. */
function patchStream(secured: SecuredConnection): SecuredConnection {
  const stream = secured.connection
  const internals = stream as unknown as NoiseInternals
  if (typeof internals.decoder?.lengthDecoder === 'function') internals.decoder.lengthDecoder = decodeLength
  const encrypt = internals.encrypt?.bind(stream)
  if (encrypt !== undefined) internals.encrypt = (message) => encrypt(message).subarray()
  return secured
}

type NoiseComponents = Parameters<ReturnType<typeof noise>>[0]

/** Returns the Noise connection encrypter with both patches applied. */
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
