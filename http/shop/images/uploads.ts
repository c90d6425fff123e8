import { z } from '@hono/zod-openapi'
import type { Context } from 'hono'
import { defineService, type AppContext } from '#http/core/context.ts'
import { largeForm } from '#http/core/limits.ts'
import { requireBody, requireType, readUpload } from '#http/core/routes/input.ts'
import { responseObject } from '#http/core/routes/response-schemas.ts'
import { SoukError } from '#util/errors.ts'
import { invalidRequest } from '#util/field-errors.ts'
import { findTypeMismatch } from '#util/image-types.ts'
import { formatImageUrl } from '#util/image.ts'
import { resizeImage } from './resize.ts'

/** The media types accepted for upload. SVG is excluded because it can contain scripts. */
export const imageTypes = ['image/jpeg', 'image/png', 'image/webp', 'image/avif', 'image/gif'] as const

/** The size limit of one uploaded image. The largest phone photos take about 20 MB. */
export const imageUploadSizeBytesMax = 20 * 1024 * 1024

/** The limit of concurrent image uploads. Each is held in memory. */
const uploadsMax = 8

/** The response schema of a stored image. */
export const uploadedImageSchema = responseObject('Picture', {
  src: z
    .string()
    .describe(
      'The URL for a product’s `images`, relative to the shop. ' +
        'Replace its last segment with `WIDTH.webp` for that width or the next larger one',
    ),
  width: z.int(),
  height: z.int(),
  acks: z.int().describe('Replicas that have stored the image'),
  wanted: z.int().describe('Replicas that should store it before the response'),
})
/** A stored image. */
export type UploadedImage = z.output<typeof uploadedImageSchema>

/** The node's number of running uploads. */
const getUploads = defineService(() => ({ count: 0 }))

/**
 * Resizes and stores an image. Calls `read` only if the limit of concurrent uploads allows, which bounds
 * memory use.
 * @throws `invalid-request`, `too-large`, `overloaded`, `disk-full`
 */
async function upload(
  shop: AppContext,
  declared: { type: string; name?: string },
  read: () => Promise<Uint8Array>,
): Promise<UploadedImage> {
  const uploads = getUploads(shop)
  if (uploads.count >= uploadsMax)
    throw new SoukError('overloaded', 'too many concurrent uploads', {}, { retryAfterSeconds: 2 })
  uploads.count += 1
  try {
    const bytes = await read()
    const mismatch = findTypeMismatch(bytes, declared, false)
    if (mismatch !== null) throw invalidRequest(mismatch)
    const sizes = await resizeImage(bytes)
    const { name, acks, wanted } = await shop.node.images.add(sizes)
    const { width, height } = sizes.at(-1)!
    return { src: formatImageUrl({ name, width, height }), width, height, acks, wanted }
  } finally {
    uploads.count -= 1
  }
}

/** Stores the image in the body of a request. */
export async function uploadBody(shop: AppContext, context: Context): Promise<UploadedImage> {
  await requireBody(context)
  return await upload(shop, { type: requireType(context, imageTypes) }, () => readUpload(context))
}

/** Stores an image from a form. */
export async function uploadFile(shop: AppContext, file: File): Promise<UploadedImage> {
  if (file.size > imageUploadSizeBytesMax) throw new SoukError('too-large', 'an image can be at most 20 MB')
  return await upload(shop, file, () => file.bytes())
}

/** The limits of an admin form that may have images attached. */
export const imageFormLimits = {
  ...largeForm,
  // The form is held in memory, so its size is limited. The limit allows for several images, because a
  // browser without JavaScript sends all chosen images with the form.
  uploadSizeBytesMax: 64 * 1024 * 1024,
}
