import { z } from '@hono/zod-openapi'
import { administrator } from '#http/core/routes/endpoint.ts'
import { imageUploadSizeBytesMax, imageTypes, uploadBody, uploadedImageSchema } from './uploads.ts'

/** The endpoint that uploads a product image. */
export const imageUploadRoute = administrator('catalog:write').post('/api/admin/images', {
  summary: 'Upload a product image. The same image always gets the same URL',
  uploadSizeBytesMax: imageUploadSizeBytesMax,
  body: z.string().openapi({ format: 'binary' }),
  bodyTypes: imageTypes,
  status: 201,
  response: uploadedImageSchema,
  problems: ['disk-full', 'no-primary'],
  handler: async ({ shop, context }) => {
    const added = await uploadBody(shop, context)
    return shop.responses.json(added, 201, { Location: added.src })
  },
})
