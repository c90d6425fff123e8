/** Bulk product changes. Products changed after `catalogVersion` are skipped, so a retry cannot raise a price twice. */
import { createHash, randomUUID } from 'node:crypto'
import { setImmediate } from 'node:timers/promises'
import type { Product, ProductChange } from '../../../node/shop/catalog/product.ts'
import { SoukError, InvariantError } from '../../../node/util/errors.ts'
import type { Handle } from '../../../node/util/ids.ts'
import { priceAmountMax } from '../../../node/util/money.ts'
import { idempotencyKey, invalidRequest } from '../../common/input.ts'
import { importProductsMax, listLimitMax, productSizeBytesMax } from '../../common/limits.ts'
import { changeHeaders, importQuery } from '../../common/request-schemas.ts'
import { bulkResponse, type BulkResponse } from '../../common/response-schemas.ts'
import { requireVersion } from '../../common/versions.ts'
import type { AppContext } from '../../context.ts'
import { ImportTally, sendAll } from '../../import-export/batches.ts'
import { administrator } from '../endpoint.ts'
import { toProductQuery } from '../store/catalog.ts'
import { bulkBody, type BulkBody } from './bulk-body.ts'

/** Yield to the event loop after this many products. */
const productsPerTick = 50

/** Returns the changed price in minor units, rounding percentages half up, or null if it is out of range. */
export function applyPriceChange(amount: number, change: BulkBody['change']): number | null {
  const wanted = computeAmount(amount, change)
  return wanted >= 0 && wanted <= priceAmountMax ? wanted : null
}

function computeAmount(amount: number, change: BulkBody['change']): number {
  switch (change.kind) {
    case 'price-percent': {
      // At most 10^9 × 10^6, which is a safe integer.
      const scaled = amount * (10_000 + Math.round(change.percent * 100))
      return Math.floor((scaled + 5_000) / 10_000)
    }
    case 'price-add':
      return amount + change.amount
    case 'price-set':
      return change.amount
    case 'status':
      throw new InvariantError('a status is no price')
    default: {
      const never: never = change
      throw new Error(`unknown change ${JSON.stringify(never)}`)
    }
  }
}

/** Returns the change for one product, or the reason for skipping it. */
function toProductChange(
  product: Product | null,
  seen: number,
  change: BulkBody['change'],
): ProductChange | string {
  if (product === null) return 'there is no such product'
  const { handle, catalogVersion: ifMatch } = product
  if (ifMatch > seen) return `it was changed in catalog version ${ifMatch}`
  if (change.kind === 'status') return { op: 'merge', handle, fields: { status: change.status }, ifMatch }
  const variants = []
  for (const { sku, price } of product.variants) {
    const amount = applyPriceChange(price.amount, change)
    if (amount === null) return `the new price of ${sku} is below zero or too high`
    variants.push({ sku, price: { amount, currency: price.currency } })
  }
  return { op: 'merge', handle, fields: { variants }, ifMatch }
}

/** Collects all handles before changing any, because the changes would disturb the pagination. */
async function matchedHandles(
  shop: AppContext,
  { handles: listed, filter = {} }: BulkBody,
): Promise<Handle[]> {
  if (listed !== undefined) return [...new Set(listed)]
  const handles = new Set<Handle>()
  let page: { items: string[]; next: string | null } = { items: [], next: null }
  do {
    const query = { ...filter, sort: 'title' as const, limit: listLimitMax, cursor: page.next ?? undefined }
    page = shop.node.catalog.products(toProductQuery(query, filter.status))
    for (const text of page.items) handles.add((JSON.parse(text) as Product).handle)
    if (handles.size > importProductsMax)
      throw new SoukError('too-large', `one request changes at most ${importProductsMax} products`)
    await setImmediate()
  } while (page.next !== null)
  return [...handles]
}

/**
 * Applies or previews a bulk change.
 * @throws `invalid-request` for a price change without `catalogVersion`, `behind`, `too-large`, or what a catalog change
 * throws
 */
export async function applyBulkChange(
  shop: AppContext,
  body: BulkBody,
  options: { dryRun: boolean; key: string | undefined; by: string },
): Promise<BulkResponse> {
  const { catalog } = shop.node
  const { change, catalogVersion: seen = catalog.version() } = body
  if (body.catalogVersion === undefined && change.kind !== 'status' && !options.dryRun)
    throw invalidRequest('catalogVersion: required; send the version that a dry run returned', [
      { path: 'catalogVersion', message: 'missing' },
    ])
  await requireVersion(shop, seen)
  const handles = await matchedHandles(shop, body)
  const tally = new ImportTally(seen)
  const lines = async function* (): AsyncGenerator<string> {
    for (const [line, handle] of handles.entries()) {
      if (line % productsPerTick === 0) await setImmediate()
      const text = catalog.productJson(handle)
      const changed = toProductChange(text === null ? null : (JSON.parse(text) as Product), seen, change)
      if (typeof changed === 'string') tally.reject({ line, reason: changed })
      else yield JSON.stringify([line, changed])
    }
  }
  const name = JSON.stringify([options.key ?? randomUUID(), body])
  const keyHash = createHash('sha256').update(name).digest('hex')
  await sendAll(shop, lines(), { ...options, keyHash }, tally)
  const answer = tally.toReport(options.dryRun)
  const rejected = answer.rejected.map(({ line, reason }) => ({ handle: handles[line] ?? '', reason }))
  // A preview returns the version that it read; the client confirms by sending that version back.
  const catalogVersion = options.dryRun ? seen : answer.catalogVersion
  return { ...answer, catalogVersion, matched: handles.length, rejected }
}

/** The endpoint for bulk product changes. */
export const bulkRoutes = [
  administrator('catalog:write').post('/api/admin/products/bulk', {
    summary: 'Change the status or prices of many products. With `dryRun=true`, preview the changes',
    query: importQuery,
    headers: changeHeaders,
    body: bulkBody,
    bodySizeBytesMax: productSizeBytesMax,
    responses: { 200: bulkResponse },
    problems: ['no-primary', 'outcome-unknown', 'overloaded', 'disk-full'],
    handler: async ({ shop, context, staff, query, body }) => {
      const dryRun = query.dryRun === true
      const options = { dryRun, key: idempotencyKey(context), by: staff.name }
      return shop.responses.json(await applyBulkChange(shop, body, options))
    },
  }),
]
