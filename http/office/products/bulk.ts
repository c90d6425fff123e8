/**
 * One change to many products. A product that was changed since the administrator looked (`catalogVersion`) is left as it
 * is, so a repeated request can't raise a price twice.
 */
import { createHash, randomUUID } from 'node:crypto'
import { setImmediate } from 'node:timers/promises'
import type { Product, ProductChange } from '../../../node/catalog/product.ts'
import { priceAmountMax } from '../../../node/kit/money.ts'
import { Fault, InvariantError } from '../../../node/kit/faults.ts'
import type { Handle } from '../../../node/kit/ids.ts'
import { productQueryOf } from '../../catalog/routes.ts'
import type { Endpoint } from '../../endpoint.ts'
import { administrator } from '../../endpoint.ts'
import type { BulkAnswer } from '../../kit/documents.ts'
import { bulkDocument } from '../../kit/documents.ts'
import { idempotencyKey, invalidRequest } from '../../kit/input.ts'
import { importProductsMax, listLimitMax, productSizeBytesMax } from '../../kit/limits.ts'
import { changeHeaders, importQuery } from '../../kit/schemas.ts'
import { requireVersion } from '../../kit/versions.ts'
import type { Shop } from '../../shop.ts'
import { Tally, sendAll } from '../imports/batches.ts'
import { bulkBody } from './bulk-body.ts'
import type { BulkBody } from './bulk-body.ts'

/** Products read before others have a turn. */
const productsPerTurn = 50

/** In minor units, a percentage rounded half up. Null for an amount that can't be a price. */
export function newAmount(amount: number, change: BulkBody['change']): number | null {
  const wanted = wantedAmount(amount, change)
  return wanted >= 0 && wanted <= priceAmountMax ? wanted : null
}

function wantedAmount(amount: number, change: BulkBody['change']): number {
  switch (change.kind) {
    case 'price-percent': {
      // At most 10^9 times 10^6: a safe integer.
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

/** The change of one product, or why it is left as it is. */
function changeOf(product: Product | null, seen: number, change: BulkBody['change']): ProductChange | string {
  if (product === null) return 'there is no such product'
  const { handle, catalogVersion: ifMatch } = product
  if (ifMatch > seen) return `it was changed in catalog version ${ifMatch}`
  if (change.kind === 'status') return { op: 'merge', handle, fields: { status: change.status }, ifMatch }
  const variants = []
  for (const { sku, price } of product.variants) {
    const amount = newAmount(price.amount, change)
    if (amount === null) return `the new price of ${sku} is below zero or too high`
    variants.push({ sku, price: { amount, currency: price.currency } })
  }
  return { op: 'merge', handle, fields: { variants }, ifMatch }
}

/** All handles are read first: the catalog changes while a cursor moves through it. */
async function matchedHandles(shop: Shop, { handles: listed, filter = {} }: BulkBody): Promise<Handle[]> {
  if (listed !== undefined) return [...new Set(listed)]
  const handles = new Set<Handle>()
  let page: { items: string[]; next: string | null } = { items: [], next: null }
  do {
    const query = { ...filter, sort: 'title' as const, limit: listLimitMax, cursor: page.next ?? undefined }
    page = shop.replica.catalog.products(productQueryOf(query, filter.status))
    for (const text of page.items) handles.add((JSON.parse(text) as Product).handle)
    if (handles.size > importProductsMax)
      throw new Fault('too-large', `one request changes at most ${importProductsMax} products`)
    await setImmediate()
  } while (page.next !== null)
  return [...handles]
}

/** Faults `invalid-request` without a `catalogVersion` for prices, `behind`, and those of a catalog change. */
export async function changeMany(
  shop: Shop,
  body: BulkBody,
  options: { dryRun: boolean; key: string | undefined; by: string },
): Promise<BulkAnswer> {
  const { catalog } = shop.replica
  const { change, catalogVersion: seen = catalog.version() } = body
  if (body.catalogVersion === undefined && change.kind !== 'status' && !options.dryRun)
    throw invalidRequest('catalogVersion: name the version you looked at (a dry run tells it)', [
      { path: 'catalogVersion', message: 'missing' },
    ])
  await requireVersion(shop, seen)
  const handles = await matchedHandles(shop, body)
  const tally = new Tally(seen)
  const lines = async function* (): AsyncGenerator<string> {
    for (const [line, handle] of handles.entries()) {
      if (line % productsPerTurn === 0) await setImmediate()
      const text = catalog.productJson(handle)
      const changed = changeOf(text === null ? null : (JSON.parse(text) as Product), seen, change)
      if (typeof changed === 'string') tally.reject({ line, reason: changed })
      else yield JSON.stringify([line, changed])
    }
  }
  const name = JSON.stringify([options.key ?? randomUUID(), body])
  const keyHash = createHash('sha256').update(name).digest('hex')
  await sendAll(shop, lines(), { ...options, keyHash }, tally)
  const answer = tally.answer(options.dryRun)
  const rejected = answer.rejected.map(({ line, reason }) => ({ handle: handles[line] ?? '', reason }))
  // The client agrees to a preview by sending its version back.
  const catalogVersion = options.dryRun ? seen : answer.catalogVersion
  return { ...answer, catalogVersion, matched: handles.length, rejected }
}

export const bulkRoutes: readonly Endpoint[] = [
  administrator.post('/api/admin/products/bulk', {
    summary:
      'Publishes, archives or prices many products, each only as it was at `catalogVersion`; dryRun=true tells what it would do, and that version',
    query: importQuery,
    headers: changeHeaders,
    body: bulkBody,
    bodySizeBytesMax: productSizeBytesMax,
    answers: { 200: bulkDocument },
    problems: ['no-primary', 'outcome-unknown', 'overloaded', 'disk-full'],
    handler: async ({ shop, context, staff, query, body }) => {
      const dryRun = query.dryRun === true
      const options = { dryRun, key: idempotencyKey(context), by: staff.name }
      return shop.answers.json(await changeMany(shop, body, options))
    },
  }),
]
