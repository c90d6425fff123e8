import { setImmediate } from 'node:timers/promises'
import type { Context } from 'hono'
import { type AppContext, withI18n } from '#http/core/context.ts'
import { inQueryCurrency } from '#http/core/currencies.ts'
import { inRequestLanguage, type LanguageEnv, useQueryLanguage } from '#http/core/languages.ts'
import type { Cost } from '#http/core/server/rate-limits/costs.ts'
import { metered, admit, type Handler } from '#http/core/server/rate-limits/metering.ts'
import { ascending } from '#util/comparators.ts'
import { invalidRequest } from '#util/field-errors.ts'
import { KeyedMutex } from '#util/keyed-mutex.ts'
import { overloaded } from '#util/timing.ts'
import { readHeader, type Incoming } from './input.ts'
import { withoutLinkToken } from './link-tokens.ts'
import { type ServedRoute, type RouteSpec, toRouterPath } from './options.ts'
import { flagSchema } from './request-schemas.ts'
import { ResponseFactory } from './responses.ts'
import { requireVersion } from './versions.ts'

/** Hono's per-request `env`. */
export type RequestEnv = LanguageEnv & { readonly incoming?: Incoming; route?: ServedRoute }

/** A route with its options and its handler. */
export type Route = RouteSpec & {
  readonly respond: (shop: AppContext, context: Context) => Response | Promise<Response>
  /**
   * Returns whether a page exists for these path parameters. The redirects feature calls it for routes that
   * it can't check by itself.
   */
  readonly hasPage?: (shop: AppContext, params: Readonly<Record<string, string>>) => boolean
}

/**
 * The rate limit cost of waiting for the version in Souk-Catalog-Version. A waiting request occupies memory.
 */
const versionWaitCost: Cost = { budget: 'shop', ms: 10 }

/**
 * Registers routes, and enforces their options. A literal segment of a path takes precedence over a parameter.
 */
export function serveRoutes(shop: AppContext, routes: readonly Route[]): void {
  // Sort literal segments before parameters, by replacing each parameter with `~`, which sorts after every
  // character of a literal segment.
  const ranked = routes.map((route) => ({ route, rank: toRouterPath(route.path).replace(/:\w+/g, '~') }))
  for (const { route } of ranked.sort(ascending(({ rank }) => rank))) serve(shop, route)
}

function serve(shop: AppContext, spec: Route): void {
  const { path, cost, permission, cacheControl } = spec
  const recorder = shop.metrics.route(spec.method.toUpperCase(), path.replace(/:(\w+)/g, '{$1}'))
  const route = { spec, recorder }
  // If the route declares Cache-Control, give it its own response factory that sets the header. Adding it to
  // a finished Response would be slower, because that converts all its headers.
  const own =
    cacheControl === undefined
      ? shop
      : withI18n({ ...shop, responses: new ResponseFactory(shop.node, cacheControl) })
  const isLocalizedEndpoint = spec.isTranslated === true && 'tag' in spec
  const handler: Handler = (context) => {
    const translated = inRequestLanguage(own, context)
    return spec.respond(isLocalizedEndpoint ? inQueryCurrency(translated, context) : translated, context)
  }
  const charged = cost === 'free' ? handler : metered(shop, cost, handler)
  // Admin routes and routes on the `search` rate limit might list products. Make them wait until the node has
  // loaded its product lists into memory.
  const mayList =
    spec.search !== undefined || (cost === 'free' ? permission !== undefined : cost.budget === 'search')
  const prepared = mayList ? afterListsPrepared(shop, spec, charged) : charged
  // Put the render queue (`deferred`) outside the rate limit check, so that rendering a 429 page also waits
  // in the queue.
  const current = atVersion(shop, spec.isDeferrable ? deferred(shop, prepared) : prepared)
  const respond = atOwnHost(shop, spec.hasLinkToken ? withoutLinkToken(shop, current) : current)
  shop.routes.push(route)
  shop.app.on(recorder.method, toRouterPath(path), (context: Context<{ Bindings: RequestEnv }>) => {
    context.env.route = route
    if (isLocalizedEndpoint) useQueryLanguage(shop, context)
    return respond(context)
  })
}

/**
 * Wraps a handler for use with `--admin-url`. It redirects admin requests that arrive at the storefront's
 * host name, and storefront requests that arrive at the admin's.
 */
export function atOwnHost({ hosts, responses }: AppContext, handler: Handler): Handler {
  if (hosts.adminUrl === null) return handler
  return (context) => {
    const url = hosts.findRedirect(context)
    // Use a temporary redirect, because browsers would cache a permanent one even after `--admin-url` has
    // changed.
    return url === null
      ? handler(context)
      : responses.empty(303, { Location: url, 'Cache-Control': 'no-store' })
  }
}

/**
 * Wraps a handler so that, while the node is busy, it waits behind all other work. The handler is skipped if
 * the client disconnects during the wait.
 */
export function deferred({ loadShedder }: AppContext, handler: Handler): Handler {
  return (context) => loadShedder.defer(context, handler)
}

/** Wraps a handler, so that it waits for the catalog version in the request's Souk-Catalog-Version header. */
export function atVersion(shop: AppContext, handler: Handler): Handler {
  return (context) => {
    const wanted = readHeader(context, 'souk-catalog-version')
    if (wanted === undefined) return handler(context)
    if (!/^\d+$/.test(wanted)) throw invalidRequest('Souk-Catalog-Version: not a version')
    const version = Number(wanted)
    if (version <= shop.node.catalog.version()) return handler(context)
    admit(shop, context, versionWaitCost)
    return requireVersion(shop, version).then(() => handler(context))
  }
}

/**
 * Delays a handler that may list products while the node loads its product lists, or its search index, into
 * memory.
 */
function afterListsPrepared(shop: AppContext, { search }: Route, handler: Handler): Handler {
  return (context) => {
    // Join the values of a repeated parameter, so that the check covers whichever value the handler uses.
    const read = (name: string): string | undefined => context.req.queries(name)?.join()
    const q = search === undefined ? '' : read('q')
    const isNearest =
      search === 'either' ? flagSchema.safeParse(read('nearest') ?? '0').data : search === 'nearest'
    const prepare = (): Promise<void> | null =>
      inRequestLanguage(shop, context).node.search.preparingLists(q, isNearest)
    const preparing = prepare()
    if (preparing === null) return handler(context)
    // `waitForTurn` resumes the waiting requests one per event loop tick. Call `prepare` again after that,
    // because products may have changed in the meantime.
    const ready = preparing.then(() => waitForTurn(shop)).then(prepare)
    return limitWait(ready).then(() => handler(context))
  }
}

const turns = new KeyedMutex<AppContext>()

/**
 * Resolves for one caller per event loop tick. Without it, all requests that waited for the product lists or
 * the search index would resume in the same tick, and block the event loop.
 */
async function waitForTurn(shop: AppContext): Promise<void> {
  using _lock = await turns.lock(shop)
  await setImmediate()
}

/** How long a request waits for the product lists or the search index. */
const preparingTimeoutMs = 20_000

/**
 * Awaits `preparing`.
 * @throws `overloaded` after `preparingTimeoutMs`
 */
async function limitWait(preparing: Promise<unknown>): Promise<void> {
  const timeout = Promise.withResolvers<never>()
  const reject = (): void => timeout.reject(overloaded('this node is still building its search index'))
  const timer = setTimeout(reject, preparingTimeoutMs).unref()
  await Promise.race([preparing, timeout.promise]).finally(() => clearTimeout(timer))
}
