/**
 * The log commands that copy remote images. Each does a bounded amount of work, and the primary repeats the
 * command until no work is left.
 */

import { z } from 'zod'
import { command, succeeded } from '#node/core/module.ts'
import { applyCatalogChange } from '#node/shop/catalog/apply.ts'
import { parseProduct } from '#node/shop/catalog/canonical.ts'
import { findRemoteUrls } from '#node/shop/catalog/image-urls.ts'
import { catalogChangeItemsMax, imageCopyAuthor, type ImageCopy } from '#node/shop/catalog/product.ts'
import { assert } from '#util/errors.ts'
import { boundedMessage, text } from '#util/id-schemas.ts'
import type { Handle } from '#util/ids.ts'
import { parseImageUrl } from '#util/image.ts'
import { withValues } from '#util/message.ts'
import { reasonLengthMax } from './status.ts'
import type { RemoteImage, RemoteImageRows } from './table.ts'

/** A command stops reading further products once it has read this many characters of product JSON. */
const productsLengthMax = 256 * 1024
/**
 * The maximum number of images that one command handles. A command may exceed it to finish the product that
 * it has started.
 */
const imagesPerCommandMax = 400
/** Maximum results in one command. */
export const resultsMax = 100

const reasonSchema = boundedMessage(reasonLengthMax)
const keySchema = text().length(16)
const resultSchema = z.union([
  z.object({ key: keySchema, copy: text().refine((url) => parseImageUrl(url) !== null) }),
  /** `retryAtMs` is cluster time, or null if the failure is final. */
  z.object({ key: keySchema, failure: reasonSchema, retryAtMs: z.int().min(1).nullable() }),
])
/** The result of one attempt to copy an image. */
export type CopyResult = z.infer<typeof resultSchema>

/** A product's stored JSON, or null if it was deleted. */
type ProductText = { readonly handle: Handle; readonly json: string | null }

/** Reads as many of the products as one command may handle, and at least one. */
function readProducts({ products }: RemoteImageRows, handles: Iterable<Handle>): ProductText[] {
  const read: ProductText[] = []
  let length = 0
  for (const handle of handles) {
    const json = products.text(handle)
    read.push({ handle, json })
    length += json?.length ?? 0
    if (length >= productsLengthMax || read.length === catalogChangeItemsMax) break
  }
  return read
}

function findUrls(json: string | null): Set<string> {
  return json === null ? new Set() : findRemoteUrls(parseProduct(json))
}

/**
 * Resets a failed image for an immediate retry. `dueMs` 1 sorts it after the images that were never tried,
 * which have `dueMs` 0. So retrying many broken images can't delay new ones.
 */
function retry({ remoteImages }: RemoteImageRows, image: RemoteImage): void {
  remoteImages.update(image, {
    state: 'pending',
    attempts: 0,
    dueMs: Math.min(image.dueMs, 1),
    failure: null,
  })
}

/**
 * Records the remote image URLs of the products in `handles`, in order, until it reaches the work limit of
 * one command. Returns the handles that it scanned.
 */
function scanProducts(rows: RemoteImageRows, handles: readonly Handle[]): Handle[] {
  const scanned: Handle[] = []
  let imagesCount = 0
  for (const { handle, json } of readProducts(rows, handles)) {
    const urls = findUrls(json)
    for (const url of urls) {
      const image = rows.remoteImages.addUse(handle, url)
      if (image.failure !== null) retry(rows, image)
    }
    scanned.push(handle)
    imagesCount += urls.size
    if (imagesCount >= imagesPerCommandMax) break
  }
  return scanned
}

/** Requests copies for the whole catalog, or new attempts for the images that failed. */
export const startCopying = command('remote-images.start', {
  level: 1,
  body: z.object({ scope: z.enum(['catalog', 'failures']) }),
  apply({ remoteImages }: RemoteImageRows, { scope }) {
    remoteImages.setProgress(scope === 'catalog' ? { scanAfter: '' } : { isRetrying: true })
    return succeeded(null)
  },
})

/** Returns whether an import or an administrator has requested work that `scanRequests` has not finished. */
export function hasRequests({ copyRequests, remoteImages }: RemoteImageRows): boolean {
  const { scanAfter, isRetrying } = remoteImages.progress()
  return scanAfter !== null || isRetrying || copyRequests.oldest() !== null
}

/**
 * Does one bounded step of the requested work: scans a batch of products for remote image URLs and queues
 * them for download, or requeues a batch of failed images.
 */
export const scanRequests = command('remote-images.scan', {
  level: 1,
  body: z.object({}),
  apply(rows: RemoteImageRows) {
    const { copyRequests, products, remoteImages } = rows
    const { pending, stored, scanAfter, isRetrying } = remoteImages.progress()
    const request = copyRequests.oldest()
    if (pending + stored === 0 && hasRequests(rows)) remoteImages.setProgress({ copied: 0 })
    if (request !== null) copyRequests.advance(request, scanProducts(rows, request.handles).length)
    else if (scanAfter !== null) {
      const scanned = scanProducts(rows, products.handles(scanAfter, catalogChangeItemsMax))
      remoteImages.setProgress({ scanAfter: scanned.at(-1) ?? null })
    } else if (isRetrying) {
      const images = remoteImages.listFailures(0, imagesPerCommandMax)
      for (const image of images) retry(rows, image)
      remoteImages.setProgress({ isRetrying: images.length === imagesPerCommandMax })
    }
    return succeeded(null)
  },
})

/**
 * Records the results of attempts, and why copying is paused. A result for an image that is not pending is
 * ignored.
 */
export const recordResults = command('remote-images.record', {
  level: 1,
  body: z.object({ results: z.array(resultSchema).max(resultsMax), pauseReason: reasonSchema.nullable() }),
  apply({ remoteImages }: RemoteImageRows, { results, pauseReason }) {
    remoteImages.setProgress({ pauseReason })
    for (const result of results) {
      const image = remoteImages.get(result.key)
      if (image?.state !== 'pending') continue
      if ('copy' in result) {
        remoteImages.update(image, { state: 'stored', copy: result.copy, failure: null })
        continue
      }
      const { failure, retryAtMs } = result
      const state = retryAtMs === null ? 'failed' : 'pending'
      remoteImages.update(image, { state, failure, attempts: image.attempts + 1, dueMs: retryAtMs ?? 1 })
    }
    return succeeded(null)
  },
})

/**
 * Marks the next batch of a host's pending images as failed, without downloading them. Returns whether more
 * may be left.
 */
export const abandonHost = command('remote-images.abandon', {
  level: 1,
  body: z.object({ host: text().max(1_000), failure: reasonSchema }),
  result: z.boolean(),
  apply({ remoteImages }: RemoteImageRows, { host, failure }) {
    const images = remoteImages.listDue(host, Number.MAX_SAFE_INTEGER, imagesPerCommandMax)
    for (const image of images) remoteImages.update(image, { state: 'failed', failure })
    return succeeded(images.length === imagesPerCommandMax)
  },
})

/**
 * Updates the tracking rows after a product's image URLs were rewritten. An image whose remote URL is gone
 * from the product is no longer tracked for it. If the product still has the remote URL of a downloaded
 * image, the rewrite was rejected because the product would be too large, so the image is marked as failed.
 */
function pruneUses({ products, remoteImages }: RemoteImageRows, handle: Handle): void {
  const urls = findUrls(products.text(handle))
  for (const image of remoteImages.listImages(handle)) {
    if (!urls.has(image.url)) remoteImages.deleteUse(handle, image)
    else if (image.state === 'stored') {
      const failure = withValues(
        'The new URL would make the product {handle} too large. Shorten its description, and retry.',
        { handle },
      )
      remoteImages.update(image, { state: 'failed', copy: null, failure })
    }
  }
  remoteImages.markCurrent(handle)
}

/**
 * Replaces remote image URLs with those of the stored copies in the next batch of products, as one catalog
 * version. It edits the products as they are now, so edits that staff made during the download are preserved.
 */
export const rewriteProducts = command('remote-images.rewrite', {
  level: 1,
  body: z.object({}),
  apply(rows: RemoteImageRows, _body, entry) {
    const read = readProducts(rows, rows.remoteImages.listOutdatedProducts(imagesPerCommandMax))
    const imageCopies = new Map<Handle, ImageCopy[]>()
    for (const { handle, json } of read)
      for (const { key, copy } of rows.remoteImages.listImages(handle))
        if (json !== null && copy !== null) imageCopies.getOrInsert(handle, []).push([key, copy])
    const changes = [...imageCopies.keys()].map((handle) => ({ op: 'merge', handle, fields: {} }) as const)
    const outcome = applyCatalogChange(rows, { changes, imageCopies, by: imageCopyAuthor }, entry)
    assert(outcome.result.ok, 'the cluster exists')
    // Leave a product for the next command if it was rejected only because this batch grew too large. The
    // first product of the batch is not deferred, because it is too large even by itself.
    const deferred = outcome.result.value.outcomes.filter(
      ({ code }, index) => code === 'too-large' && index > 0,
    )
    for (const { handle } of read)
      if (!deferred.some((other) => other.handle === handle)) pruneUses(rows, handle)
    return { ...outcome, result: succeeded(null).result }
  },
})
