import { z } from 'zod'
import { fields } from '#node/core/cluster/fields.ts'
import { heartbeatSchema } from '#node/core/cluster/messages.ts'
import { responseSchema } from '#node/shop/events/delivery/delivery.ts'
import { defineSenderRpcs } from '#node/shop/events/delivery/senders.ts'
import { text } from '#util/id-schemas.ts'
import { extensionsMax } from './port.ts'

/** The length limit of the name of an extension's part. */
export const partLengthMax = 60

const reportSchema = z.object({
  name: text().max(20),
  hash: text().max(16),
  /**
   * The event types that this version of the extension handles, as a filter. It is absent if the extension
   * has no handlers.
   */
  eventTypes: z.array(text().max(60)).max(200).optional(),
  /**
   * The part of the extension that has failed recently, such as `the slot footer`. It never contains the
   * error's text.
   */
  failing: text().max(partLengthMax).optional(),
  /**
   * How many of the extension's stored records the member can't read, because they don't match the
   * extension's schema.
   */
  invalidCount: z.int().min(1).optional(),
})
/** What a member tells the others about one of its extensions. */
export type ExtensionReport = z.infer<typeof reportSchema>

/** Heartbeat field with a member's extensions. */
export const extensionsHeartbeat = fields(heartbeatSchema, {
  extensions: z.array(reportSchema).max(extensionsMax).optional(),
})

/** The RPCs by which other members run event handlers for the primary. */
export const handlerSenderRpcs = defineSenderRpcs('extension', responseSchema)
