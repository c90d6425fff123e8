/** Monotonic reads (Souk-Catalog-Version) and optimistic concurrency control (If-Match). */
import type { Context } from 'hono'
import { SoukError, isSoukError } from '../../node/util/errors.ts'
import type { OrderRecord } from '../../node/shop/orders/order.ts'
import { admit } from '../security/metering.ts'
import { versionWaitCost } from '../security/route-costs.ts'
import type { AppContext } from '../context.ts'
import { readHeader, invalidRequest } from './input.ts'

/**
 * Returns the number in `If-Match: "7"`, or null for `*` or no header. Any other ETag yields a number that never matches.
 */
export function readIfMatch(context: Context): number | null {
  const tag = context.req.header('if-match')?.trim() ?? '*'
  return tag === '*' ? null : Number(/^"(\d{1,15})"$/.exec(tag)?.[1] ?? Number.MAX_SAFE_INTEGER)
}

/** Returns an order's revision as clients see it. The offset keeps two timelines from giving one revision to different changes. */
export function formatRevision({ node }: AppContext, { history }: Pick<OrderRecord, 'history'>): string {
  return String(node.timelineOffset() + history.length)
}

/** Reverses `formatRevision`. A revision of another timeline becomes one that no order has. */
export function parseRevision({ node }: AppContext, shown: number | null | undefined): number | undefined {
  if (shown === null || shown === undefined) return undefined
  const revision = shown - node.timelineOffset()
  return revision < 0 ? Number.MAX_SAFE_INTEGER : revision
}

type Handler = (context: Context) => Response | Promise<Response>

/**
 * Wraps a handler, so that it waits until this node has the catalog version in the request's Souk-Catalog-Version header.
 */
export function atVersion(shop: AppContext, handler: Handler): Handler {
  return (context) => {
    const wanted = readHeader(context, 'souk-catalog-version')
    if (wanted === undefined) return handler(context)
    if (!/^\d+$/.test(wanted)) throw invalidRequest('Souk-Catalog-Version: not a version')
    const version = Number(wanted)
    if (version <= shop.node.catalog.version()) return handler(context)
    admit(shop, context, versionWaitCost)
    return requireVersion(shop, version).then(() => handler(context))
  }
}

/** Delays a handler that may list products while many are being read into memory. */
export function afterListsPrepared({ node }: AppContext, handler: Handler): Handler {
  return (context) => node.catalog.preparingLists()?.then(() => handler(context)) ?? handler(context)
}

/** Waits briefly for a catalog version. @throws `behind` if this node does not reach it. */
export async function requireVersion(shop: AppContext, version: number): Promise<void> {
  if (await waitForVersion(shop, version)) return
  const catalogVersion = shop.node.catalog.version()
  throw new SoukError('behind', `this node is at catalog version ${catalogVersion}, not at ${version}`, {
    catalogVersion,
  })
}

/** Waits briefly for a catalog version. Returns false on a timeout, or if the version cannot exist. */
export async function waitForVersion(shop: AppContext, version: number): Promise<boolean> {
  if (!Number.isSafeInteger(version)) return false
  try {
    return await shop.node.catalog.waitForVersion(version)
  } catch (error) {
    if (isSoukError(error) && error.code === 'invalid-request') return false
    throw error
  }
}
