/** Defines and serves HTML pages. Every page and form works without JavaScript. */

import { setTimeout } from 'node:timers/promises'
import { MIMEType } from 'node:util'
import type { Context } from 'hono'
import { html } from 'hono/html'
import type { Shopper } from '#http/core/auth/auth.ts'
import { itemCountCookieName } from '#http/core/auth/cookies.ts'
import { withCookies } from '#http/core/auth/cookies.ts'
import type { AppContext } from '#http/core/context.ts'
import { inVisitorCurrency } from '#http/core/currencies.ts'
import { costs, type Cost } from '#http/core/server/rate-limits/costs.ts'
import { defineSlot } from '#http/core/slots.ts'
import { formatEmail } from '#http/core/ui/email.ts'
import { adminLayout } from '#http/core/ui/layouts/admin-layout.ts'
import { render, type Profile, type View } from '#http/core/ui/layouts/layout.ts'
import { missingPages } from '#http/core/ui/layouts/slots.ts'
import { storefrontLayout } from '#http/core/ui/layouts/storefront-layout.ts'
import { shopperProblemView, staffProblemView } from '#http/core/ui/problem-view.ts'
import { ignoreExpected, SoukError } from '#util/errors.ts'
import { invalidRequest } from '#util/field-errors.ts'
import { omitUndefined } from '#util/id-schemas.ts'
import { isCleanText, isGuest } from '#util/ids.ts'
import { isForOperators } from './audience.ts'
import { reportError } from './error-responses.ts'
import { withHomeHeader } from './home-header.ts'
import { decodeText, requireType, readUpload, readBody, requireFewFields } from './input.ts'
import type { RouteOptions, PublicRouteOptions } from './options.ts'
import type { Problem } from './problems.ts'
import type { Route } from './serve.ts'

/** What a page's handler returns: a view to render in the layout, or a finished response. */
export type PageResult = View | Response | Promise<View | Response>
/** A route outside the API: an HTML page, a form or a file. */
export type Page = Route & { readonly summary?: never }

type PageHandler<Visit> = (visit: Visit) => PageResult

/**
 * Returns `get` and `post` functions that define pages. `wrap` authenticates, calls the handler and applies
 * the layout. `Options` is the type of the route options argument, which goes between the path and the
 * handler.
 */
export function createPageBuilder<
  Visit,
  Options extends [RouteOptions | Cost] | [] = [PublicRouteOptions | Cost],
>(
  wrap: (shop: AppContext, context: Context, handler: PageHandler<Visit>) => Promise<Response>,
  shared: Partial<Page> = {},
) {
  const define =
    (method: 'get' | 'post') =>
    (path: string, ...rest: [...Options, PageHandler<Visit>]): Page => {
      const [handler, given] = rest.toReversed() as [PageHandler<Visit>, (RouteOptions | Cost)?]
      // A page without other options passes only its cost.
      const options = given && 'budget' in given ? { cost: given } : given
      const respond = asPage((shop, context) => wrap(shop, context, handler))
      return { method, path, ...(options as PublicRouteOptions), ...shared, respond }
    }
  return { get: define('get'), post: define('post') }
}

/** Defines a public file, which has no session and no layout. */
export function publicFile(path: string, options: PublicRouteOptions, respond: Page['respond']): Page {
  return { method: 'get', path, ...options, respond }
}

/** The argument of a storefront page's handler. `shopper` is null without a session. */
export type Visit = { readonly shop: AppContext; readonly context: Context; readonly shopper: Shopper | null }

/**
 * A slot for cookies that tell the scripts of cached pages about their visitor. They are updated at a login, and
 * on each page that is rendered for its visitor. `list` returns the Set-Cookie values of those that have changed.
 */
export const visitorCookies = defineSlot<{ readonly list: (visit: Visit) => Promise<readonly string[]> }>()

/** Returns the Set-Cookie values of all `visitorCookies`. */
export async function listVisitorCookies(visit: Visit): Promise<string[]> {
  return (await Promise.all(visitorCookies.list(visit.shop).map(({ list }) => list(visit)))).flat()
}

/** Calls a storefront page's handler after the CSRF check, and applies the layout. */
export async function serveVisitor(base: AppContext, context: Context, handler: PageHandler<Visit>) {
  const { shop, headers } = inVisitorCurrency(base, context)
  shop.auth.requireSameOrigin(context)
  const credentials = shop.auth.authenticate(context)
  const shopper = credentials.kind === 'session' ? credentials : null
  const visit = { shop, context, shopper }
  const response = await renderStorefront(visit, await handler(visit))
  for (const [name, value] of Object.entries(headers)) response.headers.append(name, value)
  return response
}

/** Defines storefront pages, with an optional session. */
export const visitors = createPageBuilder(serveVisitor)

/**
 * Defines the pages of the cluster console and the API reference, which need no login. They use the admin
 * layout, or the storefront layout on a port that serves only shoppers.
 */
export const operators = createPageBuilder<Omit<Visit, 'shopper'>>(async (shop, context, handler) => {
  const result = await handler({ shop, context })
  if (result instanceof Response) return result
  const { path } = context.req
  const layout = shop.audience === 'everybody' ? adminLayout(shop, { path }) : storefrontLayout(shop)
  return await render({ shop, context }, result, layout)
})

/**
 * Defines the former URL of a page as a permanent redirect (308), which preserves the method, query and body.
 */
export function movedPage(method: Page['method'], path: string, target: string): Page {
  const respond = asPage(({ responses }, { req }) =>
    responses.empty(308, { Location: target + new URL(req.url).search }),
  )
  return { method, path, cost: costs.system, respond }
}

/**
 * Renders a view in the storefront layout, or passes a response through. For a shopper, it adds the
 * `Souk-Home` header, which names the node that is responsible for their cart.
 */
export async function renderStorefront(visit: Visit, result: View | Response): Promise<Response> {
  const { shop, shopper } = visit
  const response = result instanceof Response ? result : await renderForVisitor(visit, result)
  return shopper === null ? response : withHomeHeader(shop, shopper.claims.user, response)
}

/**
 * Returns the path and query of the requested page, without the prefix of its language. For a form that was
 * submitted to a path without a page, it returns the home page.
 */
export function getPageHref({ app }: AppContext, { req }: Context): string {
  const hasPage = req.method !== 'POST' || app.router.match('GET', req.path)[0].length > 0
  return hasPage ? encodeURI(req.path).replaceAll('%25', '%') + (/\?.*/s.exec(req.url)?.[0] ?? '') : '/'
}

/**
 * Renders a view with the visitor's name in the page header. Cached pages get the name from a cookie instead,
 * so this function also updates that cookie if it is out of date, for example after a logout on another
 * device. Likewise, it deletes the cart's item count of a session that has ended.
 */
async function renderForVisitor({ shop, context, shopper }: Visit, view: View): Promise<Response> {
  const [profile, cookies] = await Promise.all([
    hasAccount(shopper) ? (view.profile ?? loadProfile(shop, shopper, nameWaitMs)) : null,
    listVisitorCookies({ shop, context, shopper }),
  ])
  const name = profile === null ? null : nameAccount(shop, profile)
  const hasOldCount = shopper === null && shop.cookies.read(context, itemCountCookieName) !== undefined
  const deleted = hasOldCount && shop.cookies.create(context, itemCountCookieName, '', { maxAge: 0 })
  const response = await render(
    { shop, context },
    deleted ? { ...view, cookies: [deleted, ...(view.cookies ?? [])] } : view,
    storefrontLayout(shop, name, { ...view, href: view.href ?? getPageHref(shop, context) }),
  )
  // Don't update the name cookie if the profile failed to load in time. The profile is then empty, and cached
  // pages would show a generic label instead of the name.
  const isKnown = profile === null || profile.email !== undefined
  if (isKnown && !shop.auth.hasNameCookie(context, name))
    response.headers.append('Set-Cookie', shop.auth.createNameCookie(context, shopper, name))
  return withCookies(response, cookies)
}

/** Returns the result of `work`, or null if it fails with a SoukError or times out. */
export async function bestEffort<T>(work: Promise<T>, timeoutMs = 500): Promise<T | null> {
  return await Promise.race([work.catch(ignoreExpected), setTimeout(timeoutMs, null, { ref: false })])
}

/** Returns whether the visitor is logged in to an account, and so is neither anonymous nor a guest. */
export function hasAccount(shopper: Shopper | null): shopper is Shopper {
  return shopper !== null && !isGuest(shopper.claims.user)
}

/** How long a page waits for the shopper's name before its header shows a generic account label instead. */
const nameWaitMs = 150

/** Returns an account's name and email address, as pages show them. */
export function toProfile({ name, email }: Profile): Profile {
  return omitUndefined({ name, email: email && formatEmail(email) })
}

/** Returns the label of an account in the page header: its name, its email address, or a generic title. */
export function nameAccount({ i18n }: AppContext, { name, email }: Profile): string {
  return name ?? email ?? i18n.t('account.title')
}

/**
 * Reads the account's name and email address from a voting member of the cluster. Returns an empty profile
 * for a guest, and if the read fails or times out.
 */
export async function loadProfile(
  { node }: AppContext,
  shopper: Shopper,
  timeoutMs?: number,
): Promise<Profile> {
  if (!hasAccount(shopper)) return {}
  return toProfile((await bestEffort(node.users.describe(shopper.claims.user), timeoutMs))?.user ?? {})
}

/**
 * Returns a Content-Security-Policy that forbids inline scripts and styles, to limit cross-site scripting.
 */
function createPolicy(imageSources: string): string {
  return [
    "default-src 'none'",
    "script-src 'self'",
    "style-src 'self'",
    "font-src 'self'",
    `img-src ${imageSources}`,
    "connect-src 'self'",
    "frame-src 'self'",
    "form-action 'self'",
    "base-uri 'none'",
    "frame-ancestors 'none'",
  ].join('; ')
}

/** The security headers of a storefront page that may show private data, such as the cart or an order. */
export const securityHeaders = {
  // Allow no images from other origins. A theme's CSS could otherwise leak the page's content through the
  // image URLs that it loads.
  'Content-Security-Policy': createPolicy("'self' data:"),
  'Cross-Origin-Opener-Policy': 'same-origin',
  'Cross-Origin-Resource-Policy': 'same-origin',
  'Origin-Agent-Cluster': '?1',
  // Don't use `no-referrer` here: browsers would then send `Origin: null` with a form, which can fail the
  // CSRF check. Only a read-only page may override this header with `no-referrer`.
  'Referrer-Policy': 'same-origin',
  'X-DNS-Prefetch-Control': 'off',
  'X-Download-Options': 'noopen',
  'X-Frame-Options': 'DENY',
  'X-Permitted-Cross-Domain-Policies': 'none',
  'X-XSS-Protection': '0',
}

/**
 * Like `securityHeaders`, but allows images from other origins. It is for shared (cached) pages, which show
 * nothing private, and for the admin, which loads no theme.
 */
export const remoteImageHeaders = {
  ...securityHeaders,
  'Content-Security-Policy': createPolicy("'self' data: https: http:"),
}

/** Adds the security headers that the handler has not set itself. */
export function withSecurityHeaders(context: Context, response: Response): Response {
  const headers = isForOperators(context.req.path) ? remoteImageHeaders : securityHeaders
  for (const [name, value] of Object.entries(headers))
    if (!response.headers.has(name)) response.headers.set(name, value)
  return response
}

/** Returns whether the client accepts HTML, and so gets errors as pages instead of JSON. */
export function wantsPage(context: Context): boolean {
  return (context.req.header('accept') ?? '').includes('text/html')
}

async function toShopperView(shop: AppContext, context: Context, problem: Problem): Promise<View> {
  const view = shopperProblemView(problem, shop.i18n)
  if (problem.status !== 404) return view
  const parts = await Promise.all(missingPages.list(shop).map((part) => part.render(shop, context)))
  return { ...view, body: html`${view.body}${parts}` }
}

/** Renders a problem as an error page, in the admin or the storefront layout. */
export async function problemPage(base: AppContext, context: Context, problem: Problem): Promise<Response> {
  const { shop } = inVisitorCurrency(base, context)
  const isForStaff = shop.audience === 'everybody' && isForOperators(context.req.path)
  const view = isForStaff ? staffProblemView(problem) : await toShopperView(shop, context, problem)
  const response = await render(
    { shop, context },
    view,
    isForStaff ? adminLayout(shop) : storefrontLayout(shop),
  )
  const user = shop.auth.findUser(context)
  if (user !== undefined) withHomeHeader(shop, user, response)
  return withSecurityHeaders(context, response)
}

/** Turns a handler's errors into error pages, for clients that accept HTML. */
export function withErrorPage(respond: Page['respond']): Page['respond'] {
  return async (shop, context) => {
    try {
      return await respond(shop, context)
    } catch (error) {
      if (!wantsPage(context)) throw error
      return await problemPage(shop, context, reportError(shop, context, error))
    }
  }
}

/** Adds security headers and error pages to a handler. */
export function asPage(respond: Page['respond']): Page['respond'] {
  return withErrorPage(async (shop, context) => withSecurityHeaders(context, await respond(shop, context)))
}

/** Returns a 303 redirect that sets the given cookies. */
export function seeOther(shop: AppContext, location: string, ...cookies: string[]): Response {
  return withCookies(shop.responses.empty(303, { Location: location, 'Cache-Control': 'no-store' }), cookies)
}

/**
 * Reads a multipart form.
 * @throws `unsupported-type`, `too-large` or `invalid-request`.
 */
export async function readMultipart(context: Context): Promise<FormData> {
  requireType(context, ['multipart/form-data'])
  const bytes = await readUpload(context)
  const headers = { 'content-type': context.req.header('content-type') ?? '' }
  requireFewFields(bytes, `\r\n--${new MIMEType(headers['content-type']).params.get('boundary')}`)
  return await new Response(new Uint8Array(bytes), { headers }).formData().catch((cause: unknown) => {
    throw new SoukError('invalid-request', 'the form could not be parsed', {}, { cause })
  })
}

const forms = new WeakMap<Context, Record<string, string>>()

/** Makes `readForm` return `fields` for this request. */
export function replaceForm(context: Context, fields: Record<string, string>): void {
  forms.set(context, fields)
}

/** Returns the fields that `readForm` has read for this request, or null. */
export function findReadForm(context: Context): Readonly<Record<string, string>> | null {
  return forms.get(context) ?? null
}

/**
 * Reads a URL-encoded form, and caches it for later calls. CR LF becomes LF, because browsers count a line
 * break as one character for `maxlength`.
 *
 * @throws `unsupported-type`, `too-large` or `invalid-request`.
 */
export async function readForm(context: Context): Promise<Record<string, string>> {
  const known = forms.get(context)
  if (known !== undefined) return { ...known }
  requireType(context, ['application/x-www-form-urlencoded'])
  const bytes = await readBody(context)
  requireFewFields(bytes, '&')
  const text = decodeText(bytes, 'the form')
  const fields = Object.fromEntries(new URLSearchParams(text.replace(/%0D%0A/gi, '%0A')))
  if (!Object.values(fields).every(isCleanText)) throw invalidRequest('the form contains invalid characters')
  forms.set(context, fields)
  return { ...fields }
}
