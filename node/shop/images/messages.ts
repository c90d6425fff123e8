import { z } from 'zod'
import { fields } from '#node/core/cluster/fields.ts'
import { heartbeatSchema } from '#node/core/cluster/messages.ts'
import { rpc } from '#node/core/network/messages.ts'
import { text } from '#util/id-schemas.ts'
import { imageNameSchema } from '#util/image.ts'

/** The most bytes of an image in one message. */
export const chunkSizeBytesMax = 1024 * 1024

const cursor = text().max(100)

/** Maximum images per `image-list` response (160 kB). */
export const imagesPerPageMax = 2_000

/** Lists the images that a member has stored since the cursor, or all of them if it is null. */
export const imageListRpc = rpc('image-list', {
  request: z.object({ after: cursor.nullable() }),
  response: z.object({
    images: z.array(z.object({ name: imageNameSchema, neededAtMs: z.number() })).max(imagesPerPageMax),
    cursor,
    isLast: z.boolean(),
  }),
})

/** Makes a member download an image from the caller. The response is sent once the file is durable. */
export const imageStoreRpc = rpc('image-store', {
  request: z.object({ name: imageNameSchema }),
  response: z.object({}),
})

/** Returns a part of a member's copy of an image. A part shorter than `sizeBytesMax` is the last. */
export const imageGetRpc = rpc('image-get', {
  request: z.object({
    name: imageNameSchema,
    offset: z.int().min(0),
    sizeBytesMax: z.int().min(1).max(chunkSizeBytesMax),
  }),
  /** `bytes` is in base64, or null if the member does not have the image. */
  response: z.object({
    bytes: text()
      .max(2 * chunkSizeBytesMax)
      .nullable(),
  }),
})

/**
 * The heartbeat field with the end of the member's image list. It changes whenever the member stores a new
 * image.
 */
export const imagesHeartbeat = fields(heartbeatSchema, { imageCursor: cursor.optional() })
