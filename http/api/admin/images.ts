import { z } from '@hono/zod-openapi'
import type { Endpoint } from '../endpoint.ts'
import { administrator } from '../endpoint.ts'
import { readBytes, requireBody, requireType } from '../../common/input.ts'
import { imageUploadSizeBytesMax } from '../../common/limits.ts'
import { imageTypes } from '../../images/types.ts'

const uploadedImageSchema = z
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

const upload = administrator('catalog:write').post('/api/admin/images', {
  summary: 'Takes a picture for products. The same picture gets the same address again',
  body: z.string().openapi({ format: 'binary' }),
  bodyTypes: imageTypes,
  isUpload: true,
  responses: { 201: uploadedImageSchema },
  problems: ['disk-full', 'no-primary'],
  handler: async ({ shop, context }) => {
    await requireBody(context)
    requireType(context, imageTypes)
    const added = await shop.uploads.add(async () => await readBytes(context, imageUploadSizeBytesMax))
    return shop.responses.json(added, 201, { Location: added.src })
  },
})

/** The endpoint that uploads a product image, at its current and its former URL. */
export const imageUploadRoutes: readonly Endpoint[] = [
  upload,
  { ...upload, path: '/api/admin/pictures', summary: 'Former URL of `POST /api/admin/images`' },
]
