/** Requests between members about pictures. A picture is one message, as large as a chunk of a snapshot at most. */
import { z } from 'zod'
import { text } from '../kit/id-schemas.ts'
import type { RequestTypes } from '../network/messages.ts'
import { pictureNameSchema } from './picture.ts'

const file = text().max(6 * 1024 * 1024)

const cursor = text().max(100)

/** Images in one response to `image-list`: 160 kB. */
export const imagesPerPageMax = 2_000

export const pictureRequests = {
  /** The images that a member got after the cursor, or all of them (`inventory.ts`). */
  'image-list': {
    asked: z.object({ after: cursor.nullable() }),
    answer: z.object({
      images: z.array(z.object({ name: pictureNameSchema, neededAtMs: z.number() })).max(imagesPerPageMax),
      cursor,
      isLast: z.boolean(),
    }),
  },
  /** Answered when the picture is on the disk. */
  'picture-keep': {
    asked: z.object({ picture: pictureNameSchema, file }),
    answer: z.object({}),
  },
  'picture-get': {
    asked: z.object({ picture: pictureNameSchema }),
    /** Null: it is not here. */
    answer: z.object({ file: file.nullable() }),
  },
} as const

declare module '../network/messages.ts' {
  interface PeerRequests extends RequestTypes<typeof pictureRequests> {}
}
