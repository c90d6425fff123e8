/** Finds the variant and the store that a request names. */

import { z } from '@hono/zod-openapi'
import type { Context } from 'hono'
import type { AppContext } from '#http/core/context.ts'
import { pathId } from '#http/core/routes/input.ts'
import { loadCodes, preferInUse } from '#http/shop/catalog/codes.ts'
import { skuField, variantField } from '#http/shop/catalog/schemas.ts'
import type { VariantInfo } from '#node/shop/catalog/queries.ts'
import { storeIdSchema } from '#node/shop/stock/stores.ts'
import { SoukError, rethrowUnless } from '#util/errors.ts'
import { text } from '#util/id-schemas.ts'
import { parseSku, type Sku, type VariantId } from '#util/ids.ts'
import { withValues, type Message } from '#util/message.ts'

/** A store in a request. */
export const storeField = storeIdSchema.optional().describe('The `id` of a store. By default, the main stock')
/** A barcode in a request. */
export const barcodeField = text()
  .min(1)
  .max(255)
  .describe(
    'Spaces, hyphens and leading zeros don’t matter. A GS1 code or a UPC-E names the variant with its GTIN',
  )

/** The fields that name a variant in a row of a request. Check them with `checkOneName`. */
export const nameFields = {
  variant: variantField.optional(),
  sku: skuField.optional(),
  barcode: barcodeField.optional(),
}
type Named = z.output<z.ZodObject<typeof nameFields>>

/** Adds an issue unless a row names its variant in exactly one way. */
export function checkOneName({ variant, sku, barcode }: Named, context: z.RefinementCtx): void {
  if ([variant, sku, barcode].filter((name) => name !== undefined).length !== 1)
    context.addIssue({ code: 'custom', path: ['variant'], message: 'give either variant, sku or barcode' })
}

/** The most variants that the error for an ambiguous code names. */
const candidatesMax = 20

function fieldError(code: 'not-found' | 'conflict', path: string, message: Message, data = {}): SoukError {
  return new SoukError(code, message, { ...data, errors: [{ path, message }] })
}

/** @throws `not-found` with the message `none`, or `conflict` with the message `several` */
function pickOnly(all: readonly VariantInfo[], path: string, none: Message, several: Message): VariantInfo {
  const found = preferInUse(all)
  if (found.length === 1) return found[0]!
  if (found.length === 0) throw fieldError('not-found', path, none)
  throw fieldError('conflict', path, several, { variants: found.slice(0, candidatesMax).map(({ id }) => id) })
}

/**
 * Returns the only variant with a SKU. Variants of archived products are considered only if no other variant
 * has the SKU.
 * @throws `not-found`, `conflict`
 */
export function findBySku({ node }: AppContext, sku: Sku, path: string): VariantInfo {
  return pickOnly(
    node.catalog.variantsBySku(sku, candidatesMax),
    path,
    withValues('no variant has the SKU {sku}', { sku }),
    withValues('several variants have the SKU {sku}; name one by its id', { sku }),
  )
}

type ListByBarcode = (barcode: string) => readonly VariantInfo[]

/**
 * Returns a function that lists the variants with a barcode. Variants of archived products are listed only if
 * no other variant has the barcode.
 */
export async function loadBarcodes(shop: AppContext): Promise<ListByBarcode> {
  return (await loadCodes(shop)).byBarcode
}

function findByBarcode(listByBarcode: ListByBarcode, barcode: string, path: string): VariantInfo {
  return pickOnly(
    listByBarcode(barcode),
    path,
    withValues('no variant has the barcode {barcode}', { barcode }),
    withValues('several variants have the barcode {barcode}; name one by its id', { barcode }),
  )
}

/**
 * Runs `find`. If it throws `not-found`, waits until this node has caught up with the newest catalog, and
 * tries once more. The variant may have just been created on another node, and a client would not retry after
 * a 404.
 */
async function findCurrent<Found>({ node }: AppContext, find: () => Promise<Found>): Promise<Found> {
  try {
    return await find()
  } catch (error) {
    rethrowUnless(error, 'not-found')
    await node.catalog.catchUp()
    return await find()
  }
}

/**
 * Returns the variant that the path names: by its id, or else by its SKU, or else by its barcode.
 * @throws `not-found`, `conflict`, `no-primary`
 */
export function findInPath(shop: AppContext, context: Context): Promise<VariantInfo> {
  const { catalog } = shop.node
  const name = pathId(context, 'variant', parseSku, 'variant')
  return findCurrent(shop, async () => {
    const byId = catalog.variant(name as string as VariantId)
    if (byId !== null) return byId
    const listByBarcode = catalog.variantsBySku(name, 1).length === 0 ? await loadBarcodes(shop) : null
    return listByBarcode?.(name).length
      ? findByBarcode(listByBarcode, name, 'variant')
      : findBySku(shop, name, 'variant')
  })
}

/**
 * Returns the variant of each row of the request's field `field`.
 * @throws `not-found`, `conflict`, `no-primary`
 */
export function findInRows(shop: AppContext, rows: readonly Named[], field: string): Promise<VariantInfo[]> {
  return findCurrent(shop, async () => {
    const listByBarcode = rows.some(({ barcode }) => barcode !== undefined) ? await loadBarcodes(shop) : null
    return rows.map(({ variant, sku, barcode }, at) => {
      const path = `${field}.${at}.`
      if (sku !== undefined) return findBySku(shop, sku, `${path}sku`)
      if (barcode !== undefined) return findByBarcode(listByBarcode!, barcode, `${path}barcode`)
      const info = shop.node.catalog.variant(variant!)
      if (info !== null) return info
      throw fieldError(
        'not-found',
        `${path}variant`,
        withValues('no variant has the id {id}', { id: variant! }),
      )
    })
  })
}
