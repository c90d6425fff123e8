/** Monotonic reads (Souk-Catalog-Version) and optimistic concurrency control (If-Match). */

import type { Context } from 'hono'
import { z } from 'zod'
import type { AppContext } from '#http/core/context.ts'
import { hasErrorCode, SoukError } from '#util/errors.ts'
import { matchesEtag, readHeader, toOwnEtag } from './input.ts'
import { writeProblems } from './problems.ts'

/** The `headers` of an endpoint that evaluates If-Match. */
export const ifMatchHeader = z.object({
  'If-Match': z.string().optional().describe('The `ETag` that you last read'),
})

/** The `headers` and `problems` of an endpoint that replaces a resource only if If-Match matches. */
export const replaceSpec = {
  headers: ifMatchHeader,
  problems: ['precondition-failed', ...writeProblems],
} as const

/** A revision number that never matches, used to make a precondition fail. */
export const unmatchedRevision = Number.MAX_SAFE_INTEGER

/** Returns the ETag header for a revision. */
export function toEtagHeader(revision: number | string): { ETag: string } {
  return { ETag: `"${revision}"` }
}

/**
 * Returns the number in `If-Match: "7"`, or null for `*` or no header. Any other ETag yields a number that
 * never matches.
 */
export function readIfMatch(context: Context): number | null {
  const tag = toOwnEtag(context.req.header('if-match') ?? '*')
  return tag === '*' ? null : Number(/^"(\d{1,15})"$/.exec(tag)?.[1] ?? unmatchedRevision)
}

/**
 * Waits briefly for a catalog version.
 * @throws `behind` if this node does not reach it.
 */
export async function requireVersion(shop: AppContext, version: number): Promise<void> {
  if (await waitForVersion(shop, version)) return
  const catalogVersion = shop.node.catalog.version()
  throw new SoukError('behind', `this node is at catalog version ${catalogVersion}, not at ${version}`, {
    catalogVersion,
  })
}

/**
 * Waits briefly until this node has applied the given catalog version. Returns false on a timeout, or if the
 * version cannot exist.
 */
export async function waitForVersion(shop: AppContext, version: number): Promise<boolean> {
  if (!Number.isSafeInteger(version)) return false
  try {
    return await shop.node.catalog.waitForVersion(version)
  } catch (error) {
    if (hasErrorCode(error, 'invalid-request')) return false
    throw error
  }
}

/** Returns whether the request's If-None-Match matches `etag`. */
export function isUnchanged(context: Context, etag: string): boolean {
  return matchesEtag(readHeader(context, 'if-none-match'), etag)
}
