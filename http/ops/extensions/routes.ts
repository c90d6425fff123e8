/**
 * Serves an extension's routes. They are defined with the same functions as Souk's own routes, so they get
 * the same limits and protections.
 */

import type { Context } from 'hono'
import { z } from 'zod'
import { isSessionToken } from '#http/core/auth/tokens.ts'
import type { AppContext, AppRequest } from '#http/core/context.ts'
import { adminPage } from '#http/core/routes/admin-page.ts'
import { decodeText, readBody } from '#http/core/routes/input.ts'
import {
  createPageBuilder,
  type Page,
  readForm,
  renderStorefront,
  seeOther,
  serveVisitor,
} from '#http/core/routes/page.ts'
import { internalMessage } from '#http/core/routes/problems.ts'
import { getQueryValues } from '#http/core/routes/query.ts'
import { sharedPage } from '#http/core/routes/shared.ts'
import { costs } from '#http/core/server/rate-limits/costs.ts'
import { fullImageUrl } from '#http/core/ui/image.ts'
import type { View } from '#http/core/ui/layouts/layout.ts'
import type { Handler, Permission, Souk, UrlParts } from '#node/extension.ts'
import { handlerTimeoutMs } from '#node/ops/extensions/port.ts'
import { isSoukError, SoukError, notFound } from '#util/errors.ts'
import { parse, requireSync, toHtml } from './content.ts'
import { runInScope, type Scope } from './scope.ts'
import { createShop, createWritableShop, findShopper } from './shop.ts'

const bodySizeBytesMax = 64 * 1024

/**
 * Defines an extension's public routes. If a request has an Authorization header, Souk skips its own
 * authentication and leaves the header to the extension. Souk would otherwise count the header as a wrong API
 * key.
 */
const publicRoutes = createPageBuilder<AppRequest>(async (shop, context, handler) => {
  if (context.req.header('authorization') === undefined) return await serveVisitor(shop, context, handler)
  shop.auth.requireSameOrigin(context)
  return await renderStorefront({ shop, context, shopper: null }, await handler({ shop, context }))
})

/** Validates a callback. */
export const functionSchema = z.custom((value) => typeof value === 'function', 'a function')
/** Validates a permission. */
export const permissionSchema = z.enum([
  ...(['catalog', 'stock', 'discounts', 'settings', 'orders', 'customers'] as const).flatMap(
    (area) => [`${area}:read`, `${area}:write`] as const,
  ),
  'finances:read',
  'system',
])

const status = z.int().min(200).max(599).default(200)
const replySchemas = {
  // A local path must not begin with `//` or `/\`, which browsers treat as a link to another site.
  redirect: z.object({ redirect: z.string().regex(/^(\/(?![/\\])|https?:\/\/)\P{Cc}*$/u) }),
  json: z.object({ status, json: z.unknown() }),
  type: z.object({ status, type: z.string().regex(/^[ -~]+$/), text: z.unknown() }),
  download: z.object({
    download: z.union([
      z.instanceof(Blob),
      z.instanceof(ReadableStream<Uint8Array>),
      z.instanceof(Uint8Array),
    ]),
    filename: z.string().min(1).max(255),
  }),
  title: z.object({
    status,
    title: z.string(),
    body: z.unknown(),
    description: z.string().optional(),
    image: z.string().nullish(),
    head: z.unknown().optional(),
  }),
}

type File = { readonly status: number; readonly type: string; readonly body: string }

/**
 * Validates and renders the reply that an extension's route has returned.
 * @throws `not-found` for null; Error if the reply is malformed.
 */
function toResult(reply: unknown): View | File | { readonly redirect: string } {
  if (reply === null) throw notFound('there is nothing at this URL')
  const has = (key: string): boolean => typeof reply === 'object' && key in reply
  if (has('redirect')) {
    const { redirect } = parse('the reply', replySchemas.redirect, reply)
    return { redirect: redirect.toWellFormed().replace(/[^!-~]+/g, encodeURI) }
  }
  if (has('json')) {
    const { json, ...rest } = parse('the reply', replySchemas.json, reply)
    return { ...rest, type: 'application/json', body: JSON.stringify(json ?? null) }
  }
  if (has('type')) {
    const { text, ...rest } = parse('the reply', replySchemas.type, reply)
    return { ...rest, body: typeof text === 'string' ? text : String(toHtml(text) as string) }
  }
  const { body, head, image, description = '', ...rest } = parse('the reply', replySchemas.title, reply)
  return {
    ...rest,
    ...(image && { image: fullImageUrl(image) }),
    description,
    body: toHtml(body),
    head: toHtml(head),
  }
}

/**
 * Runs an extension's code, and aborts its signal after `timeoutMs`.
 * @throws What `work` throws; Error after `timeoutMs`.
 */
export async function withDeadline<Result>(
  scope: Scope,
  timeoutMs: number,
  work: (signal: AbortSignal) => Result | Promise<Result>,
): Promise<Result> {
  const timeout = new AbortController()
  const { promise, reject } = Promise.withResolvers<never>()
  const expire = (): void => {
    const error = new Error(`it took over ${timeoutMs} ms`)
    reject(error)
    timeout.abort(error)
  }
  // Abort in the extension's scope. The signal's listeners are the extension's code, so their errors must be
  // attributed to it.
  const timer = setTimeout(() => runInScope(scope, expire), timeoutMs)
  try {
    return await Promise.race([runInScope(scope, () => work(timeout.signal)), promise])
  } finally {
    clearTimeout(timer)
  }
}

/**
 * Reports an error from an extension's route as that extension's failure, and returns the error to throw. A
 * SoukError is returned unchanged, because it has its own HTTP status.
 */
export function reportRouteError({ node }: AppContext, scope: Scope, path: string, error: unknown): Error {
  if (isSoukError(error)) return error
  node.extensions.reportFailure(scope.name, `the route ${path}`, error)
  // Set `isLogged`, so that the error is not logged a second time. `reportFailure` throttles its logging,
  // which matters because any visitor may be able to make a route fail.
  return new SoukError('internal', internalMessage, { isLogged: true })
}

/** Returns the cached route for `souk.page`. */
export function cachedRoute(scope: Scope, path: string, render: Parameters<Souk['page']>[1]): Page {
  const run = (shop: AppContext, url: UrlParts) =>
    requireSync(
      'the function of souk.page',
      runInScope(scope, () => render(createShop(shop, scope.name), url)),
    )
  const hasPage: Page['hasPage'] = (shop, params) => {
    try {
      return run(shop, { params, query: {} }) !== null
    } catch (error) {
      reportRouteError(shop, scope, path, error)
      return true
    }
  }
  const page = sharedPage(path, { cost: costs.local, cacheControl: 'public, no-cache' }, (visit) => {
    // The cast is safe. At run time, `visit.shop` is a full `AppContext`. Its type only hides the data that
    // the response cache does not track, and `createShop` reads none of that data.
    const shop = visit.shop as AppContext
    const { params, query } = visit
    try {
      const result = toResult(run(shop, { params, query }))
      if ('redirect' in result || result.status !== 200)
        throw new Error('the function of souk.page returns neither a redirect nor a status; use souk.route')
      if ('type' in result) return result
      const canonical = path.replace(/:(\w+)/g, (_, name: string) => encodeURIComponent(params[name] ?? ''))
      return { ...result, canonical, menuPath: /^\/[^/]+/.exec(path)![0] }
    } catch (error) {
      throw reportRouteError(shop, scope, path, error)
    }
  })
  return { ...page, hasPage }
}

/**
 * Returns the response for an extension's download. It is an attachment of type `application/octet-stream`,
 * so that no browser runs it at the shop's origin.
 */
function toDownload({ responses }: AppContext, reply: unknown): Response {
  const { download, filename } = parse('the reply', replySchemas.download, reply)
  const body = download instanceof Uint8Array ? new Blob([download]) : download
  // Also percent-encode `'()*`, which `encodeURIComponent` leaves alone but RFC 8187 forbids in `filename*`.
  const name = encodeURIComponent(filename.toWellFormed()).replace(
    /['()*]/g,
    (one) => `%${Buffer.from(one).toHex()}`,
  )
  const ascii = filename.replace(/[^\w .-]/g, '_')
  return responses.raw(body instanceof Blob ? body.stream() : body, 200, {
    'Content-Type': 'application/octet-stream',
    'Content-Disposition': `attachment; filename="${ascii}"; filename*=UTF-8''${name}`,
    ...(body instanceof Blob && { 'Content-Length': String(body.size) }),
  })
}

function findUser({ auth }: AppContext, context: Context) {
  const token = context.req.header('authorization')?.replace(/^Bearer +/i, '')
  if (token !== undefined && !isSessionToken(token)) return undefined
  return auth.findUser(context)
}

function toRequest(shop: AppContext, context: Context, signal: AbortSignal): Parameters<Handler>[1] {
  return {
    params: context.req.param(),
    query: getQueryValues(context),
    header: (name) => context.req.header(name),
    text: async () => decodeText(await readBody(context), 'the body'),
    form: () => readForm(context),
    signal,
    shopper: () => findShopper(shop, findUser(shop, context)),
  }
}

type HandledSpec = { method: 'get' | 'post'; path: string; permission?: Permission; isSensitive?: boolean }

/**
 * Returns an uncached route for `souk.route` or `souk.adminRoute`. With a `permission` it is an admin page,
 * and otherwise it is public.
 */
export function handledRoute(
  scope: Scope,
  { method, path, permission, isSensitive = false }: HandledSpec,
  handle: Handler,
): Page {
  const respond = async ({ shop, context }: AppRequest): Promise<View | Response> => {
    const own = createWritableShop(shop, scope, permission === undefined ? context : 'staff')
    try {
      const run = (signal: AbortSignal) => handle(own, toRequest(shop, context, signal))
      const reply = await withDeadline(scope, handlerTimeoutMs, run)
      if (reply instanceof Object && 'download' in reply) return toDownload(shop, reply)
      const result = toResult(reply)
      if ('redirect' in result) return seeOther(shop, result.redirect)
      if (!('type' in result)) return result
      return shop.responses.raw(result.body || null, result.status, { 'Content-Type': result.type })
    } catch (error) {
      throw reportRouteError(shop, scope, path, error)
    }
  }
  if (permission !== undefined)
    return adminPage(permission)[method](path, { bodySizeBytesMax, isSensitive, isUnlisted: true }, respond)
  const options = { cost: costs.remote, isDeferrable: method === 'get', bodySizeBytesMax }
  return { ...publicRoutes[method](path, options, respond), hasPage: () => true }
}
