/**
 * Moves the token of a link out of the address bar. `?token=` redirects to `?link=`, which names the cookie
 * that now has the token. Neither half opens the page alone: the URL is worthless in another browser, and a
 * snippet, whose requests carry the cookie, does not know the URL. Nothing is used up, so a mail scanner
 * changes nothing, and each link has its own cookie, so tabs don't interfere.
 */

import { hash } from 'node:crypto'
import type { Context } from 'hono'
import { tokenLengthMax } from '#http/core/auth/tokens.ts'
import type { AppContext, AppRequest } from '#http/core/context.ts'
import { costs } from '#http/core/server/rate-limits/costs.ts'
import { admit, type Handler } from '#http/core/server/rate-limits/metering.ts'

const cookieStart = 'souk_link_'
const cookieMaxAgeSeconds = 86_400
/** How many links a browser keeps. */
export const linksMax = 6
/** Their tokens take at most half of a proxy's usual 8 kB. A token grows with each key of the cluster. */
const totalLengthMax = 3_600
const tokenPattern = /^[\w.-]+$/
const idPattern = /^[\w-]{22}$/

function createCookie({ shop, context }: AppRequest, name: string, token: string): string {
  // `Strict` would withhold it from the redirect, if the link was on another site.
  const options = { sameSite: 'Lax', maxAge: token === '' ? 0 : cookieMaxAgeSeconds } as const
  return shop.cookies.create(context, name, token, options)
}

function listCookies({ shop, context }: AppRequest): string[] {
  return shop.cookies
    .listNames(context, cookieStart)
    .filter((name) => idPattern.test(name.slice(cookieStart.length)))
}

function redirect(request: AppRequest, token: string): Response {
  const { shop, context } = request
  admit(shop, context, costs.file)
  const id = hash('sha256', token, 'base64url').slice(0, 22)
  const url = new URL(context.req.url)
  url.searchParams.delete('token')
  url.searchParams.delete('link_token')
  url.searchParams.set('link', id)
  const response = shop.responses.empty(303, {
    Location: url.pathname + url.search,
    'Cache-Control': 'no-store',
  })
  if (token.length > tokenLengthMax || !tokenPattern.test(token)) return response
  const name = cookieStart + id
  const others = listCookies(request).filter((other) => other !== name)
  response.headers.append('Set-Cookie', createCookie(request, name, token))
  let totalLength = token.length
  for (const [index, other] of others.toReversed().entries()) {
    totalLength += shop.cookies.read(context, other)?.length ?? 0
    if (index + 1 >= linksMax || totalLength > totalLengthMax)
      response.headers.append('Set-Cookie', createCookie(request, other, ''))
  }
  return response
}

/** Wraps the handler of a route with the option `hasLinkToken`. */
export function withoutLinkToken(shop: AppContext, handler: Handler): Handler {
  return (context: Context) => {
    // A site that sends the visitor back may set `token` itself, so a URL that it gets uses the other name.
    const token = context.req.query('link_token') ?? context.req.query('token')
    return token === undefined ? handler(context) : redirect({ shop, context }, token)
  }
}

/**
 * Returns the link by which a page was opened, or null. Pass `id` on to other pages as the parameter `link`.
 * `token` is not verified, and is empty if this browser does not have it.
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
