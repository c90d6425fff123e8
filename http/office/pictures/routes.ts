import { z } from '@hono/zod-openapi'
import type { Endpoint } from '../../endpoint.ts'
import { administrator } from '../../endpoint.ts'
import { readBytes, requireBody, requireType } from '../../kit/input.ts'
import { pictureUploadSizeBytesMax } from '../../kit/limits.ts'
import { pictureTypes } from './types.ts'

const pictureDocument = z
  .object({
    src: z.string().openapi({
      description:
        'For the `images` of a product. Relative to the shop’s address. With `WIDTH.webp` in the place of its last part it is the same picture in that width, or the next larger one there is',
    }),
    width: z.int(),
    height: z.int(),
    acks: z.int().openapi({ description: 'Disks that have the picture' }),
    wanted: z.int().openapi({ description: 'Disks that should have it before the answer' }),
  })
  .openapi('Picture')

export const pictureUploadRoutes: readonly Endpoint[] = [
  administrator.post('/api/admin/pictures', {
    summary: 'Takes a picture for products. The same picture gets the same address again',
    body: z.string().openapi({ format: 'binary' }),
    bodyTypes: pictureTypes,
    isUpload: true,
    answers: { 201: pictureDocument },
    problems: ['disk-full', 'no-primary'],
    handler: async ({ shop, context }) => {
      await requireBody(context)
      requireType(context, pictureTypes)
      const added = await shop.uploads.add(async () => await readBytes(context, pictureUploadSizeBytesMax))
      return shop.answers.json(added, 201, { Location: added.src })
    },
  }),
]
