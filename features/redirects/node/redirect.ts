/**
 * Redirects, and the canonical form in which URLs are compared. Commands run this code, so it uses neither
 * `URL` nor Unicode data.
 */

import { hash } from 'node:crypto'
import { z } from 'zod'
import { messageSchema, text } from '#util/id-schemas.ts'
import { withValues, type Message } from '#util/message.ts'

/**
 * The most redirects that staff can add, as at Shopify. A changed handle adds its redirect even beyond that.
 */
export const redirectsMax = 100_000
/** Why a full table takes no redirect. */
export const fullMessage = withValues('a shop can have at most {count} redirects', { count: redirectsMax })
/** The length limit of a path or a target that staff enter, as at Shopify. */
export const urlLengthMax = 1_024
/** The most redirects of one command, and the most changed handles. */
export const redirectsPerCommandMax = 100
/** The most redirects in a row that staff can set up. */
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

/** Decodes all escapes but those of `reserved` characters, and escapes those. */
function normalizeEscapes(part: string, reserved: RegExp): string {
  const decoded = part.replace(/(?:%[\da-f]{2})+/gi, (run) =>
    Buffer.from(run.replaceAll('%', ''), 'hex').toString(),
  )
  return decoded.replace(reserved, encodeURIComponent)
}

/**
 * Returns the form of a local URL that is equal for its spellings: decoded, with ASCII letters in lower case,
 * without empty segments, fragment and tracking parameters, and with a sorted query.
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
 * Returns why a redirect can't join those that `findTarget` knows by their canonical paths, or null if it
 * can.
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
    // A handle that changed only its case has a redirect to itself.
    if (next !== null && toCanonicalPath(next) === canonical) return null
    if (next !== null && length === chainLengthMax)
      return withValues('more than {count} redirects would follow each other', { count: chainLengthMax })
  }
  return null
}

/** What an import does with a redirect. */
export const outcomeSchema = z.union([
  z.enum(['created', 'updated', 'unchanged']),
  z.object({ reason: messageSchema }),
])

/** Returns what importing a redirect does to a table of `count` redirects. */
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
