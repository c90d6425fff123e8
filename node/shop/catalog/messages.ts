import { z } from 'zod'
import { digestSchema, text } from '../../util/id-schemas.ts'
import type { RequestTypes, TopicTypes } from '../../core/network/messages.ts'
import { catalogVersionSchema } from './product.ts'

const index = z.int().min(0)
/** Maximum versions per pull response. Small versions reach this limit before the size limit. */
export const versionsPerPullMax = 1_000

/** The RPCs of the catalog. */
export const catalogRequests = {
  /** Requests a voter's catalog digest at a version. */
  'catalog-digest': {
    request: z.object({ version: index }),
    /** `digest` is null if the voter does not have the version. `isSound` means a recent scrub found its rows intact. */
    response: z.object({ digest: digestSchema.nullable(), isSound: z.boolean() }),
  },
  'catalog-pull': {
    request: z.object({
      afterVersion: index,
      sizeBytesMax: z
        .int()
        .min(1)
        .max(4 * 1024 * 1024),
    }),
    response: z.object({
      versions: z.array(catalogVersionSchema).max(versionsPerPullMax),
      version: index,
      digest: digestSchema,
      /** The responder no longer retains `afterVersion + 1`, so the requester needs a snapshot. */
      tooOld: z.boolean(),
    }),
  },
  /** Requests a member's running and recent import jobs: one job by id, or summaries of all. */
  imports: {
    request: z.object({ id: text().max(100).nullable() }),
    response: z.object({ imports: z.array(z.looseObject({}) as z.ZodType<object>).max(100) }),
  },
  /** Starts importing a previewed file that the member still stores. */
  'import-kept': {
    request: z.object({ id: text().max(100), by: text().max(200) }),
    /** `id` is the new job's id, or null if the member does not have the file. */
    response: z.object({ id: text().max(100).nullable() }),
  },
} as const

/** The gossip topic on which the primary broadcasts catalog versions. */
export const catalogTopics = { catalog: catalogVersionSchema } as const

declare module '../../core/network/messages.ts' {
  interface PeerRequests extends RequestTypes<typeof catalogRequests> {}
  interface GossipTopics extends TopicTypes<typeof catalogTopics> {}
}
