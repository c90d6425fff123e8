import { z } from 'zod'
import { fields } from '#node/core/cluster/fields.ts'
import { heartbeatSchema } from '#node/core/cluster/messages.ts'
import { text } from '#util/id-schemas.ts'
import { addressesMax, hostStates } from './port.ts'

const sightingSchema = z.object({ address: text().max(45), node: text().max(100), state: z.enum(hostStates) })

/** Heartbeat field with the public addresses that the member reaches. Absent without `--dns-zone`. */
export const sightingsHeartbeat = fields(heartbeatSchema, {
  sightings: z.array(sightingSchema).max(addressesMax).optional(),
})
