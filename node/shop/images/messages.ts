import { z } from 'zod'
import { fields } from '../../core/cluster/fields.ts'
import { heartbeatSchema } from '../../core/cluster/messages.ts'
import { rpc } from '../../core/network/messages.ts'
import { text } from '../../util/id-schemas.ts'
import { imageNameSchema } from '../../util/image.ts'

/** A whole image file in base64. It is sent as one message, no larger than a snapshot chunk. */
const file = text().max(6 * 1024 * 1024)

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

/** Stores an image. The response is sent once the file is durable. */
export const imageStoreRpc = rpc('image-store', {
  request: z.object({ name: imageNameSchema, file }),
  response: z.object({}),
})

/** Returns a member's copy of an image. */
export const imageGetRpc = rpc('image-get', {
  request: z.object({ name: imageNameSchema }),
  /** `file` is null if the member does not have the image. */
  response: z.object({ file: file.nullable() }),
})

/**
 * The heartbeat field with the end of the member's image list. It changes whenever the member stores a new
 * image.
 */
export const imagesHeartbeat = fields(heartbeatSchema, { imageCursor: cursor.optional() })
