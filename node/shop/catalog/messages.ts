import { z } from 'zod'
import { rpc, topic } from '#node/core/network/messages.ts'
import { digestSchema, text } from '#util/id-schemas.ts'
import { catalogVersionSchema } from './product.ts'

const index = z.int().min(0)
/** Maximum catalog versions per pull response. A separate limit bounds the response's size in bytes. */
export const versionsPerPullMax = 1_000

/** Returns the catalog versions after `afterVersion`, oldest first. */
export const catalogPullRpc = rpc('catalog-pull', {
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
})

/** Requests a member's running and recent import jobs: one job by id, or summaries of all. */
export const importJobsRpc = rpc('import-jobs', {
  request: z.object({ id: text().max(100).nullable() }),
  response: z.object({ imports: z.array(z.looseObject({}) as z.ZodType<object>).max(100) }),
})

/** Starts importing a previewed file that the member still stores. */
export const importPreviewedRpc = rpc('import-previewed', {
  request: z.object({
    id: text().max(100),
    by: text().max(200),
    role: text().max(40),
    choice: z
      .object({
        kind: text().max(40).optional(),
        columns: text().max(2_000).optional(),
        language: text().max(200).optional(),
        metafields: text().max(100_000).optional(),
        consent: text().max(40).optional(),
        wording: text().max(2_000).optional(),
        sheet: text().max(100).optional(),
        encoding: text().max(40).optional(),
        decimalMark: text().max(40).optional(),
        dateOrder: text().max(40).optional(),
        answers: text().max(2_000).optional(),
      })
      .optional(),
  }),
  /** `id` is the new job's id, or null if the member does not have the file. */
  response: z.object({ id: text().max(100).nullable() }),
})

/** The primary's broadcast of each committed catalog version. */
export const catalogTopic = topic('catalog', { message: catalogVersionSchema, isGossipsubOnly: true })
