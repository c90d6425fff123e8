/**
 * Implements `shop.sign` and `shop.verify`. A token is valid only for the extension and the purpose that it
 * was signed for.
 */

import { z } from 'zod'
import { signToken, verifyToken } from '#http/core/auth/tokens.ts'
import type { AppContext } from '#http/core/context.ts'
import type { Shop } from '#node/extension.ts'
import { parse } from './content.ts'

/**
 * The size limit of a signed value. It leaves room for the signatures of several cluster keys within a
 * token's 2,000 characters.
 */
const valueSizeBytesMax = 500

const claimsSchema = z.object({
  purpose: z.string().min(1).max(40),
  value: z
    .string()
    .refine(
      (value) => Buffer.byteLength(JSON.stringify(value)) - 2 <= valueSizeBytesMax,
      `at most ${valueSizeBytesMax} bytes`,
    ),
  lifetimeMs: z.number().positive(),
})
type Payload = [extension: string, purpose: string, value: string, expiresAtMs: number]

/** Returns `shop.sign` and `shop.verify` for the extension `name`. */
export function createTokens({ signer, node }: AppContext, name: string): Pick<Shop, 'sign' | 'verify'> {
  return {
    sign(purpose, value, lifetimeMs) {
      parse('shop.sign', claimsSchema, { purpose, value, lifetimeMs })
      const payload: Payload = [name, purpose, value, Math.ceil(node.clusterTime.calendarMs() + lifetimeMs)]
      return signToken(signer, 'extension', payload)
    },
    verify(wanted, token) {
      const payload = typeof token === 'string' ? verifyToken(signer, 'extension', token) : null
      if (payload === null) return null
      const [extension, purpose, value, expiresAtMs] = payload as Payload
      const isValid = extension === name && purpose === wanted && node.clusterTime.calendarMs() < expiresAtMs
      return isValid ? value : null
    },
  }
}
