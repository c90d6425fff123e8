/** Webhook signatures according to the Standard Webhooks specification. */

import { createHmac } from 'node:crypto'
import type { Random } from '#util/clock.ts'

const prefix = 'whsec_'
/** The size of a signing secret. The Standard Webhooks specification requires 24 to 64 bytes. */
const secretSizeBytes = 32

/** Generates a signing secret in the `whsec_` format. */
export function generateSecret(random: Random): string {
  return `${prefix}${random.bytes(secretSizeBytes).toBase64()}`
}

/**
 * Returns the signature headers. They contain one HMAC-SHA256 per secret, so that old and new secrets both
 * work during a rotation. `id` must be stable across retries.
 */
export function signedHeaders(
  id: string,
  body: string,
  secrets: readonly string[],
  nowMs: number,
): Readonly<Record<string, string>> {
  const seconds = String(Math.floor(nowMs / 1_000))
  const signatures = secrets.map((secret) => {
    const key = Buffer.from(secret.slice(prefix.length), 'base64')
    return `v1,${createHmac('sha256', key).update(`${id}.${seconds}.${body}`).digest('base64')}`
  })
  return { 'webhook-id': id, 'webhook-timestamp': seconds, 'webhook-signature': signatures.join(' ') }
}
