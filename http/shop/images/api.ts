import { z } from '@hono/zod-openapi'
import { administrator } from '../../core/routes/endpoint.ts'
import { requireBody, requireType, readUpload } from '../../core/routes/input.ts'
import { responseObject } from '../../core/routes/response-schemas.ts'
import { imageUploadSizeBytesMax, imageTypes, getUploader } from './uploads.ts'

const uploadedImageSchema = responseObject('Picture', {
  src: z
    .string()
    .describe(
      'The URL for a product’s `images`, relative to the shop. Replace its last segment with `WIDTH.webp` for that width or the next larger one',
    ),
  width: z.int(),
  height: z.int(),
  acks: z.int().describe('Replicas that have stored the image'),
  wanted: z.int().describe('Replicas that should store it before the response'),
})

const upload = administrator('catalog:write').post('/api/admin/images', {
  summary: 'Upload a product image. The same image always gets the same URL',
  uploadSizeBytesMax: imageUploadSizeBytesMax,
  body: z.string().openapi({ format: 'binary' }),
  bodyTypes: imageTypes,
  responses: { 201: uploadedImageSchema },
  problems: ['disk-full', 'no-primary'],
  handler: async ({ shop, context }) => {
    await requireBody(context)
    requireType(context, imageTypes)
    const added = await getUploader(shop).add(async () => await readUpload(context))
    return shop.responses.json(added, 201, { Location: added.src })
  },
})

/** The endpoint that uploads a product image, and its alias. */
export const imageUploadRoutes = [
  upload,
  { ...upload, path: '/api/admin/pictures', summary: 'Alias of `POST /api/admin/images`' },
]
