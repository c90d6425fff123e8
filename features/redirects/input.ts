/** Checks the redirects that staff enter, in a form, through the API or in a file. */

import { hasPermission, type Staff } from '#http/core/auth/roles.ts'
import type { AppContext } from '#http/core/context.ts'
import { SoukError } from '#util/errors.ts'
import { invalidField } from '#util/field-errors.ts'
import { isCleanText } from '#util/ids.ts'
import { withValues, type Message } from '#util/message.ts'
import { normalizeUnicode } from '#util/unicode.ts'
import { isReserved, localOrigin } from './live-pages.ts'
import { toCanonicalPath, urlLengthMax, type RedirectFields } from './node/redirect.ts'

/**
 * Returns the normalized path under which a URL is stored in the redirects table. It lowercases all letters.
 * `toCanonicalPath` alone lowercases only ASCII, because it also runs in log commands, which must not depend
 * on Unicode data.
 */
export function toSourcePath({ pathname, search }: URL): string {
  const folded = normalizeUnicode(toCanonicalPath(pathname + search), 'NFC').toLowerCase()
  return toCanonicalPath(folded)
}

function invalid(field: keyof RedirectFields, message: Message): SoukError {
  return invalidField(field, message, message)
}

function parseUrl(field: keyof RedirectFields, text: string): URL {
  const isWellFormed =
    /^(?:https?:\/\/[^/]|\/(?!\/))/i.test(text) && !/[\p{Cc}\\]/u.test(text) && isCleanText(text)
  const url = isWellFormed ? URL.parse(text, localOrigin) : null
  if (url === null || url.username + url.password !== '' || url.pathname.startsWith('//'))
    throw invalid(field, 'enter a path such as /pages/about, or a URL that begins with https://')
  return url
}

/** Adds the first slash, which many files leave out, unless the text begins with a scheme or a host. */
export function addFirstSlash(text: string): string {
  const isPath = /^[\p{L}\p{M}\p{N}_%-]+(?:\/|(?:\.(?:html?|php|aspx?|jsp|pdf))?(?:\?|$))|^\?/u.test(text)
  return isPath ? `/${text}` : text
}

/**
 * Returns the canonical path of an old URL, without its host.
 * @throws `invalid-request` if it can't be redirected
 */
export function parseSourcePath(url: string): string {
  const path = toSourcePath(parseUrl('path', url))
  if (path === '/') throw invalid('path', 'the home page can’t be redirected')
  if (path.includes('*')) throw invalid('path', 'a redirect is for one URL, and can’t have a wildcard')
  if (isReserved(path.split('?')[0]!)) throw invalid('path', 'this path is reserved for Souk')
  return path
}

/**
 * Validates a redirect and returns it in its stored form. Any host is removed from `path`. The host is
 * removed from `target` only if it is the shop's own.
 * @throws `invalid-request`, or `forbidden` if the role may not send shoppers to another host
 */
export function parseRedirect(
  { publicUrl }: AppContext,
  staff: Pick<Staff, 'role'>,
  given: RedirectFields,
): RedirectFields {
  const path = parseSourcePath(addFirstSlash(given.path.trim()))
  const to = given.target.trim()
  const url = parseUrl('target', to)
  const isOwnHost = publicUrl !== null && url.host === new URL(publicUrl).host
  const target = to.startsWith('/') ? to : isOwnHost ? url.href.slice(url.origin.length) : url.href
  const fields = { path, target }
  for (const field of ['path', 'target'] as const)
    if (fields[field].length > urlLengthMax)
      throw invalid(field, withValues('a URL has at most {count} characters', { count: urlLengthMax }))
  if (!target.startsWith('/') && !hasPermission(staff, 'settings:write')) {
    const message = 'only an owner or a manager can redirect to another site'
    throw new SoukError('forbidden', message, { errors: [{ path: 'target', message }] })
  }
  return fields
}
