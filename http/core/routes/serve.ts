import { setImmediate } from 'node:timers/promises'
import type { Context } from 'hono'
import { invalidRequest } from '../../../node/util/field-errors.ts'
import { KeyedMutex } from '../../../node/util/keyed-mutex.ts'
import { overloaded } from '../../../node/util/timing.ts'
import type { AppContext } from '../context.ts'
import type { Route } from '../server/metrics.ts'
import { routeCosts, versionWaitCost } from '../server/rate-limits/costs.ts'
import { metered, admit, type Handler } from '../server/rate-limits/metering.ts'
import { readHeader, type Incoming } from './input.ts'
import { flagSchema } from './request-schemas.ts'
import { requireVersion } from './versions.ts'

/** Hono's per-request `env`. */
export type RequestEnv = { readonly incoming?: Incoming; route?: Route }

/**
 * Registers a rate-limited route that first waits for the catalog version in the request's Souk-Catalog-Version header.
 * `path` has parameters as `{name}` or `:name`.
 */
export function serve(shop: AppContext, method: string, path: string, handler: Handler): void {
  const { app, metrics } = shop
  const route = metrics.route(method.toUpperCase(), path.replace(/:(\w+)/g, '{$1}'))
  const cost = routeCosts.get(`${route.method} ${route.path}`) ?? 'free'
  const charged = cost === 'free' ? handler : metered(shop, cost, handler)
  // Admin routes and routes on the `search` budget might list products, so they wait until the lists are in memory.
  const mayList = cost === 'free' ? route.path.includes('/admin') : cost.budget === 'search'
  const respond = atVersion(shop, mayList ? afterListsPrepared(shop, route, charged) : charged)
  app.on(route.method, path.replace(/\{(\w+)\}/g, ':$1'), (context: Context<{ Bindings: RequestEnv }>) => {
    context.env.route = route
    return respond(context)
  })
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

/** The paths whose `q` searches products, and whether they ask for near matches: always, never, or if the request does. */
const productSearches = new Map<string, boolean | 'optional'>([
  ['/', true],
  ['/products', true],
  ['/collections/{handle}', true],
  ['/suggestions', true],
  ['/api/suggestions', true],
  ['/api/products', 'optional'],
  ['/api/admin/products', 'optional'],
  ['/api/collections/{handle}/products', 'optional'],
  ['/admin/products', false],
  ['/admin/collections/{handle}/products', false],
])

/** Delays a handler that may list products while the node loads its product lists, or its search index, into memory. */
function afterListsPrepared(shop: AppContext, { path }: Route, handler: Handler): Handler {
  const nearest = productSearches.get(path)
  return (context) => {
    // All values of a repeated parameter count, whichever of them the handler uses.
    const read = (name: string): string | undefined => context.req.queries(name)?.join()
    const q = nearest === undefined ? '' : read('q')
    const isNearest = nearest === 'optional' ? flagSchema.optional().safeParse(read('nearest')).data : nearest
    const prepare = (): Promise<void> | null => shop.node.search.preparingLists(q, isNearest)
    const preparing = prepare()
    if (preparing === null) return handler(context)
    // Products may change while the request waits for its turn, so it checks once more.
    const ready = preparing.then(() => waitForTurn(shop)).then(prepare)
    return limitWait(ready).then(() => handler(context))
  }
}

const turns = new KeyedMutex<AppContext>()

/** Resolves for one caller per event loop tick. Otherwise all requests that arrived during a load would run in one tick. */
async function waitForTurn(shop: AppContext): Promise<void> {
  using _lock = await turns.lock(shop)
  await setImmediate()
}

/** How long a request waits for the product lists or the search index. */
const preparingTimeoutMs = 20_000

/** Awaits `preparing`. @throws `overloaded` after `preparingTimeoutMs` */
async function limitWait(preparing: Promise<unknown>): Promise<void> {
  const timeout = Promise.withResolvers<never>()
  const reject = (): void => timeout.reject(overloaded('this node is still building its search index'))
  const timer = setTimeout(reject, preparingTimeoutMs).unref()
  await Promise.race([preparing, timeout.promise]).finally(() => clearTimeout(timer))
}
