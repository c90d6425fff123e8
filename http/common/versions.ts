/** Monotonic reads (Souk-Catalog-Version) and optimistic concurrency control (If-Match). */

import type { Context } from 'hono'
import type { OrderRecord } from '../../node/shop/orders/order.ts'
import { SoukError, isSoukError } from '../../node/util/errors.ts'
import type { AppContext } from '../context.ts'
import { readHeader } from './input.ts'

/** Returns the number in `If-Match: "7"`, or null for `*` or no header. Any other ETag yields a number that never matches. */
export function readIfMatch(context: Context): number | null {
  const tag = context.req.header('if-match')?.trim() ?? '*'
  return tag === '*' ? null : Number(/^"(\d{1,15})"$/.exec(tag)?.[1] ?? Number.MAX_SAFE_INTEGER)
}

/**
 * Returns an order's revision as clients see it: the length of its history, plus an offset that changes with every restore
 * or recovery. An ETag from before a restore therefore never matches a different change after it.
 */
export function formatRevision({ node }: AppContext, { history }: Pick<OrderRecord, 'history'>): string {
  return String(node.timelineOffset() + history.length)
}

/** Reverses `formatRevision`. A revision from before a restore or recovery maps to a number that no order has. */
export function parseRevision({ node }: AppContext, shown: number | null | undefined): number | undefined {
  if (shown === null || shown === undefined) return undefined
  const revision = shown - node.timelineOffset()
  return revision < 0 ? Number.MAX_SAFE_INTEGER : revision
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

/** Returns whether If-None-Match matches `etag`, by weak comparison (RFC 9110, section 13.1.2). */
export function isUnchanged(context: Context, etag: string): boolean {
  const tags = readHeader(context, 'if-none-match')?.split(',') ?? []
  return tags.some((tag) => tag.trim() === '*' || tag.trim().replace(/^W\//, '') === etag)
}
