import { z } from 'zod'
import { fields } from '#node/core/cluster/fields.ts'
import { heartbeatSchema } from '#node/core/cluster/messages.ts'
import { rpc } from '#node/core/network/messages.ts'
import { text } from '#util/id-schemas.ts'

const digest = text().max(32)
const signatures = z.array(digest).max(64)

const fingerprintsSchema = z.object({
  /** A digest of the other fields, which changes whenever they do. */
  digest,
  /**
   * Identifies the signing keys. Two members' fingerprints can be compared only if they have a key in common.
   */
  keys: signatures,
  /** For each flag, a signature of each form of its value by each key. */
  flags: z.array(z.object({ name: text().max(64), signatures })).max(256),
})
/**
 * Signatures of a member's shared settings, which let other members compare the values without seeing them.
 */
export type Fingerprints = z.infer<typeof fingerprintsSchema>

/** Heartbeat field with the digest of a member's fingerprints. */
export const settingsHeartbeat = fields(heartbeatSchema, { settingsDigest: digest.optional() })

/** Returns a member's fingerprints. Its heartbeat carries only their digest. */
export const fingerprintsRpc = rpc('setting-fingerprints', {
  request: z.object({}),
  response: fingerprintsSchema,
})
