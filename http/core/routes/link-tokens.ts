/**
 * Moves the secret token of a link, such as an order link, out of the address bar and into a cookie. A
 * request with `?token=` is redirected to `?link=ID`, where ID names the cookie that holds the token.
 *
 * Opening the page requires both the URL and the cookie. The URL alone is useless in another browser. A
 * third-party script on another page of the shop can send the cookie, but does not know the URL.
 *
 * The token is not consumed, so a mail scanner that follows the link does no harm. Each link has its own
 * cookie, so tabs don't interfere.
 */

import { hash } from 'node:crypto'
import type { Context } from 'hono'
import type { z } from 'zod'
import { withCookies } from '#http/core/auth/cookies.ts'
import { signToken, tokenLengthMax, verifyToken } from '#http/core/auth/tokens.ts'
import type { AppContext, AppRequest } from '#http/core/context.ts'
import { costs } from '#http/core/server/rate-limits/costs.ts'
import { admit, type Handler } from '#http/core/server/rate-limits/metering.ts'
import type { View } from '#http/core/ui/layouts/layout.ts'

const cookieStart = 'souk_link_'
const cookieMaxAgeSeconds = 86_400
/** How long a form's result can be shown again. It is short, because a computer may be shared. */
const resultMaxAgeSeconds = 3_600
/** The most link cookies that a browser retains. The oldest are deleted first. */
export const linksMax = 6
/**
 * The limit on the total length of the tokens in link cookies: under half of the 8 kB that proxies usually
 * allow for headers. A token has one signature per cluster key, so its length varies.
 */
const totalLengthMax = 3_600
const tokenPattern = /^[\w.-]+$/
const idPattern = /^[\w-]{22}$/

function createCookie({ shop, context }: AppRequest, name: string, token: string, maxAge = 0): string {
  // Use `Lax`, because with `Strict` the browser would not send the cookie after the redirect if the link was
  // clicked on another site.
  return shop.cookies.create(context, name, token, { sameSite: 'Lax', maxAge })
}

function listCookies({ shop, context }: AppRequest): string[] {
  return shop.cookies
    .listNames(context, cookieStart)
    .filter((name) => idPattern.test(name.slice(cookieStart.length)))
}

const toLinkId = (token: string): string => hash('sha256', token, 'base64url').slice(0, 22)

/** Returns the URL at which a browser that has opened the link with `token` sees the page at `path`. */
export function toLinkHref(path: string, token = ''): string {
  return `${path}?link=${toLinkId(token)}`
}

/** Returns the Set-Cookie values that store a token and make room for it. A malformed token gets none. */
function storeToken(request: AppRequest, token: string, maxAge = cookieMaxAgeSeconds): string[] {
  if (token.length > tokenLengthMax || !tokenPattern.test(token)) return []
  const name = cookieStart + toLinkId(token)
  const others = listCookies(request).filter((other) => other !== name)
  const cookies = [createCookie(request, name, token, maxAge)]
  let totalLength = token.length
  for (const [index, other] of others.toReversed().entries()) {
    totalLength += request.shop.cookies.read(request.context, other)?.length ?? 0
    if (index + 1 >= linksMax || totalLength > totalLengthMax) cookies.push(createCookie(request, other, ''))
  }
  return cookies
}

function redirect(request: AppRequest, token: string): Response {
  const { shop, context } = request
  admit(shop, context, costs.file)
  const id = toLinkId(token)
  const url = new URL(context.req.url)
  url.searchParams.delete('token')
  url.searchParams.delete('link_token')
  url.searchParams.set('link', id)
  const response = shop.responses.empty(303, {
    Location: url.pathname + url.search,
    'Cache-Control': 'no-store',
  })
  return withCookies(response, storeToken(request, token))
}

/** Wraps the handler of a route with the option `hasLinkToken`. */
export function withoutLinkToken(shop: AppContext, handler: Handler): Handler {
  return (context: Context) => {
    // Also accept the token as `link_token`. Return URLs given to other sites, such as payment providers, use
    // that name, because those sites may append a `token` parameter of their own.
    const token = context.req.query('link_token') ?? context.req.query('token')
    return token === undefined ? handler(context) : redirect({ shop, context }, token)
  }
}

/**
 * Returns the id and token of the link that opened this page, or null if the URL has no `link` parameter.
 * Pass `id` on to other pages as `link`. `token` is not verified, and is empty if this browser lacks the
 * cookie.
 */
export function readLink({ shop, context }: AppRequest): { id: string; token: string } | null {
  const id = context.req.query('link')
  if (id === undefined) return null
  return { id, token: shop.cookies.read(context, cookieStart + id) ?? '' }
}

/** Returns the Set-Cookie values that delete the tokens of all links. */
export function forgetLinks(request: AppRequest): string[] {
  return listCookies(request).map((name) => createCookie(request, name, ''))
}

/**
 * Lets Back and a reload show a form's result again, such as a receipt. The browser gets a link of its own to
 * the page at the form's path, which reads `result` with {@link readResult}. If `result` is too long for a
 * cookie, the view gets no such link.
 */
export function keepResult(request: AppRequest, view: View, result: object | string): View {
  const { path } = request.context.req
  const token = signToken(request.shop.signer, 'order', { path, result })
  const cookies = storeToken(request, token, resultMaxAgeSeconds)
  if (cookies.length === 0) return view
  return { ...view, cookies: [...(view.cookies ?? []), ...cookies], reloadHref: toLinkHref(path, token) }
}

/** Returns what {@link keepResult} has stored for the requested page, or null. */
export function readResult<Result>(request: AppRequest, schema: z.ZodType<Result>): Result | null {
  const claims = verifyToken(request.shop.signer, 'order', readLink(request)?.token ?? '')
  const { path, result } = (claims ?? {}) as { path?: unknown; result?: unknown }
  return path === request.context.req.path ? (schema.safeParse(result).data ?? null) : null
}
