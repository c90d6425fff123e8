/** Clients may name what they saw: no answer is older, and nothing newer is changed. */
import type { Context } from 'hono'
import { Fault, isFault } from '../../node/kit/faults.ts'
import type { OrderRecord } from '../../node/orders/order.ts'
import { admit } from '../guard/metering.ts'
import { versionWaitCost } from '../guard/route-costs.ts'
import type { Shop } from '../shop.ts'
import { headerOf, invalidRequest } from './input.ts'

/** The number in `If-Match: "7"`; null when any state will do. Of a tag that is none of ours, nothing can be the newest. */
export function numberToMatch(context: Context): number | null {
  const tag = context.req.header('if-match')?.trim() ?? '*'
  return tag === '*' ? null : Number(/^"(\d{1,15})"$/.exec(tag)?.[1] ?? Number.MAX_SAFE_INTEGER)
}

/** Returns an order's revision as clients see it. The offset keeps two timelines from giving one revision to different changes. */
export function formatRevision({ replica }: Shop, { history }: Pick<OrderRecord, 'history'>): string {
  return String(replica.timelineOffset() + history.length)
}

/** Reverses `formatRevision`. A revision of another timeline becomes one that no order has. */
export function parseRevision({ replica }: Shop, shown: number | null | undefined): number | undefined {
  if (shown === null || shown === undefined) return undefined
  const revision = shown - replica.timelineOffset()
  return revision < 0 ? Number.MAX_SAFE_INTEGER : revision
}

type Handler = (context: Context) => Response | Promise<Response>

/** Does not wait when the node has the version. */
export function atVersion(shop: Shop, handler: Handler): Handler {
  return (context) => {
    const wanted = headerOf(context, 'souk-catalog-version')
    if (wanted === undefined) return handler(context)
    if (!/^\d+$/.test(wanted)) throw invalidRequest('Souk-Catalog-Version: not a version')
    const version = Number(wanted)
    if (version <= shop.replica.catalog.version()) return handler(context)
    admit(shop, context, versionWaitCost)
    return requireVersion(shop, version).then(() => handler(context))
  }
}

/** Delays a handler that may list products while many are being read into memory. */
export function afterListsPrepared({ replica }: Shop, handler: Handler): Handler {
  return (context) => replica.catalog.preparingLists()?.then(() => handler(context)) ?? handler(context)
}

/** Fault `behind`. */
export async function requireVersion(shop: Shop, version: number): Promise<void> {
  if (await reaches(shop, version)) return
  const catalogVersion = shop.replica.catalog.version()
  throw new Fault('behind', `this node is at catalog version ${catalogVersion}, not at ${version}`, {
    catalogVersion,
  })
}

/** Waits a moment. False also for a version that nobody can have seen. */
export async function reaches(shop: Shop, version: number): Promise<boolean> {
  if (!Number.isSafeInteger(version)) return false
  try {
    return await shop.replica.catalog.waitForVersion(version)
  } catch (error) {
    if (isFault(error) && error.code === 'invalid-request') return false
    throw error
  }
}
