/**
 * The schemas of redirects, and the canonical (normalized) form in which URLs are compared. Log commands run
 * this code, so it avoids `URL` and Unicode data, whose results can differ between Node.js versions.
 */

import { hash } from 'node:crypto'
import { z } from 'zod'
import { messageSchema, text } from '#util/id-schemas.ts'
import { withValues, type Message } from '#util/message.ts'

/**
 * The maximum number of redirects that staff can add, the same as in Shopify. The automatic redirect for a
 * changed handle is added even beyond this limit.
 */
export const redirectsMax = 100_000
/** The error message for adding a redirect beyond `redirectsMax`. */
export const fullMessage = withValues('a shop can have at most {count} redirects', { count: redirectsMax })
/** The length limit of a path or a target that staff enter, as at Shopify. */
export const urlLengthMax = 1_024
/**
 * The maximum number of redirects in one import command. No other command renames more handles than this,
 * each of which adds a redirect.
 */
export const redirectsPerCommandMax = 100
/** The longest chain of redirects (A to B, B to C, …) that staff can create. */
const chainLengthMax = 10

/** What staff enter. `path` is canonical, and `target` is a path of the shop or an absolute URL. */
export const redirectFieldsSchema = z.object({
  path: text().min(2).max(urlLengthMax),
  target: text().min(1).max(urlLengthMax),
})
/** An old URL and where it leads. */
export type RedirectFields = z.infer<typeof redirectFieldsSchema>

/** A stored redirect. A null `target` is the tombstone of a deleted one. */
export const redirectRowSchema = z.object({
  id: text(),
  path: text(),
  target: text().nullable(),
  revision: z.int().min(0),
})
/** A stored redirect, or its tombstone. */
export type RedirectRow = z.infer<typeof redirectRowSchema>
/** A redirect. Its `id` derives from its path, and `revision` is the log index of its last change. */
export type Redirect = RedirectRow & { readonly target: string }

const trackingParameter =
  /^(?:utm_\w+|gclid|gbraid|wbraid|gad_\w+|fbclid|msclkid|ttclid|srsltid|mc_[ce]id)(?:=|$)/i

/**
 * Returns whether a query parameter, given by its name or as `name=value`, says only where a visitor came
 * from.
 */
export function isTrackingParameter(parameter: string): boolean {
  return trackingParameter.test(parameter)
}

/** Normalizes percent-encoding: decodes all escapes, and then encodes only the `reserved` characters. */
function normalizeEscapes(part: string, reserved: RegExp): string {
  const decoded = part.replace(/(?:%[\da-f]{2})+/gi, (run) =>
    Buffer.from(run.replaceAll('%', ''), 'hex').toString(),
  )
  return decoded.replace(reserved, encodeURIComponent)
}

/**
 * Normalizes a local URL, so that different spellings of it compare equal. It decodes escapes, lowercases
 * ASCII letters, sorts the query, and removes empty segments, the fragment and tracking parameters.
 */
export function toCanonicalPath(url: string): string {
  const [, path = '', query = ''] = /^([^?#]*)\??([^#]*)/.exec(url)!
  const fold = (part: string, reserved: RegExp): string =>
    normalizeEscapes(part, reserved).replace(/[A-Z]/g, (letter) => letter.toLowerCase())
  const segments = path.split('/').filter(Boolean)
  const parameters = query
    .split('&')
    .filter((parameter) => parameter !== '' && !isTrackingParameter(parameter))
    .map((parameter) => fold(parameter.replaceAll('+', ' '), /[\0- %#&+]/g))
  const search = parameters.length === 0 ? '' : `?${parameters.sort().join('&')}`
  return `/${segments.map((segment) => fold(segment, /[\0- %#?/]/g)).join('/')}${search}`
}

/** Returns the id of the redirect from a canonical path. */
export function toRedirectId(path: string): string {
  return hash('sha256', path, 'hex').slice(0, 24)
}

/**
 * Checks that adding a redirect creates neither a loop nor a chain longer than `chainLengthMax`. Returns the
 * error message, or null if there is no problem. `findTarget` looks up an existing redirect by its canonical
 * path.
 */
export function checkChain(
  { path, target }: RedirectFields,
  findTarget: (path: string) => string | null,
): Message | null {
  let next: string | null = target
  for (let length = 1; next?.startsWith('/'); length += 1) {
    const canonical = toCanonicalPath(next)
    if (canonical === path) return 'the redirect would lead back to its own path'
    next = findTarget(canonical)
    // Stop at a redirect that points to its own canonical path, which is not a loop. Renaming the handle
    // `Mug` to `mug` creates such a redirect.
    if (next !== null && toCanonicalPath(next) === canonical) return null
    if (next !== null && length === chainLengthMax)
      return withValues('more than {count} redirects would follow each other', { count: chainLengthMax })
  }
  return null
}

/** The outcome of importing one redirect. An object with a `reason` means that it was rejected. */
export const outcomeSchema = z.union([
  z.enum(['created', 'updated', 'unchanged']),
  z.object({ reason: messageSchema }),
])

/**
 * Returns the outcome that importing a redirect would have, without writing it. `count` is the number of
 * existing redirects.
 */
export function planImport(
  fields: RedirectFields,
  findTarget: (path: string) => string | null,
  count: number,
): z.infer<typeof outcomeSchema> {
  const before = findTarget(fields.path)
  if (before === fields.target) return 'unchanged'
  const reason = before === null && count >= redirectsMax ? fullMessage : checkChain(fields, findTarget)
  if (reason !== null) return { reason }
  return before === null ? 'created' : 'updated'
}

/** The length limit of a path that is counted as not found. */
export const brokenPathLengthMax = 200
export const brokenLinkSchema = z.object({
  path: text().max(brokenPathLengthMax),
  visitors: z.int().min(1),
  requests: z.int().min(1),
})
/** A path that was not found, and how often. */
export type BrokenLink = z.infer<typeof brokenLinkSchema>
