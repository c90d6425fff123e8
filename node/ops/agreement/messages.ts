import { z } from 'zod'
import { fields } from '#node/core/cluster/fields.ts'
import { heartbeatSchema } from '#node/core/cluster/messages.ts'
import { rpc } from '#node/core/network/messages.ts'
import { text } from '#util/id-schemas.ts'

const digest = text().max(32)
const signatures = z.array(digest).max(64)

const fingerprintsSchema = z.object({
  /** Changes with any of the other fields. */
  digest,
  /** Identifies the keys that have signed. Fingerprints can be compared only if they share one. */
  keys: signatures,
  /** For each flag, a signature of each form of its value by each key. */
  flags: z.array(z.object({ name: text().max(64), signatures })).max(256),
})
/** What a member tells the others about its shared settings. */
export type Fingerprints = z.infer<typeof fingerprintsSchema>

/** Heartbeat field with the digest of a member's fingerprints. */
export const settingsHeartbeat = fields(heartbeatSchema, { settingsDigest: digest.optional() })

/** Returns the fingerprints that a member's heartbeat names. */
export const fingerprintsRpc = rpc('setting-fingerprints', {
  request: z.object({}),
  response: fingerprintsSchema,
})
