/**
 * Attaches product photos to an email. Unlike linked images, attached ones need no request to the shop, which
 * would reveal when the email is read.
 */

import type { AppContext } from '#http/core/context.ts'
import type { Block, Row } from '#http/core/ui/mail/content.ts'
import { photoSize } from '#http/core/ui/mail/html.ts'
import { toSquareJpeg } from '#http/shop/images/resize.ts'
import type { Attachment } from '#node/shop/mail/mail.ts'
import { rethrowUnexpected } from '#util/errors.ts'
import { imageWidths, parseImageUrl, type ImageUrlParts } from '#util/image.ts'
import { LruMap } from '#util/lru.ts'

/** The most photos in an email. Each has about 3 kB. */
const photosMax = 20
/**
 * A cache of converted photos by image name, so that a product's photo is converted once, and not for each
 * order.
 */
const converted = new LruMap<string, Attachment>(500)

/**
 * Converts a product photo to a small JPEG attachment. Returns null if the photo is unavailable, and the
 * email is then sent without it.
 */
async function convert(
  { node, logger }: AppContext,
  { name, width }: ImageUrlParts,
): Promise<Attachment | null> {
  const known = converted.get(name)
  if (known !== undefined) return known
  try {
    const smallest = await node.images.size(name, Math.min(width, imageWidths[0]))
    if (smallest === null) return null
    const content = await toSquareJpeg(smallest.bytes, 2 * photoSize)
    const attachment = { cid: `${name}@shop`, filename: `${name}.jpg`, contentType: 'image/jpeg', content }
    converted.set(name, attachment)
    return attachment
  } catch (error) {
    rethrowUnexpected(error)
    logger.warn({ image: name, reason: error.message }, 'failed to read a photo; an email goes without it')
    return null
  }
}

/**
 * Adds a photo to each item row whose variant has an uploaded image. Returns the new blocks, and the photos
 * to attach.
 */
export async function attachPhotos(shop: AppContext, given: readonly Block[]) {
  const photos = new Map<string, Attachment | null>()
  const addPhoto = async (row: Row): Promise<Row> => {
    const image = parseImageUrl((row.variant && shop.node.catalog.variant(row.variant)?.image) ?? '')
    if (image === null) return row
    if (!photos.has(image.name) && photos.size < photosMax) photos.set(image.name, await convert(shop, image))
    return { ...row, photoCid: photos.get(image.name)?.cid }
  }
  const blocks: Block[] = []
  for (const block of given)
    blocks.push(
      block.kind === 'items' ? { ...block, rows: await Array.fromAsync(block.rows, addPhoto) } : block,
    )
  return { blocks, attachments: [...photos.values()].filter((photo) => photo !== null) }
}
