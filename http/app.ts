import type { BlockList } from 'node:net'
import { OpenAPIHono } from '@hono/zod-openapi'
import type { Context } from 'hono'
import type { NodeApi } from '../node/api.ts'
import { SoukError, isSoukError } from '../node/util/errors.ts'
import type { ProcessLog } from '../node/util/log-level.ts'
import { adminPages } from './admin/admin.ts'
import { registerEndpoint } from './api/openapi.ts'
import { endpoints, storeApiPaths } from './api/routes.ts'
import type { Brand } from './brand/brand.ts'
import { Branding } from './brand/branding.ts'
import { ThemePublisher } from './brand/theme.ts'
import { isForOperators } from './common/audience.ts'
import { toErrorResponse, reportError } from './common/error-responses.ts'
import { ChannelRegistry, StreamRegistry } from './common/event-streams.ts'
import { defaultTimeouts, type Timeouts } from './common/limits.ts'
import { RequestMetrics } from './common/metrics.ts'
import { toProblem } from './common/problems.ts'
import { ResponseFactory } from './common/responses.ts'
import { clusterPages } from './console/pages.ts'
import type { Audience, AppContext } from './context.ts'
import { imageRoutes } from './images/routes.ts'
import { ImageUploader } from './images/uploads.ts'
import { ImportJobs } from './import-export/jobs.ts'
import { createFetchHandler, type FetchHandler } from './requests.ts'
import { ApiKeys } from './security/api-keys.ts'
import { AttemptLimiter } from './security/attempt-limiter.ts'
import { Authenticator } from './security/auth.ts'
import { BodyBuffer } from './security/body-buffer.ts'
import { computeBudgets, type Budgets } from './security/budgets.ts'
import { ClientIpResolver } from './security/client-ip.ts'
import { ConnectionLimiter } from './security/connection-limiter.ts'
import { Cors } from './security/cors.ts'
import { computeIpLimits } from './security/ip-limits.ts'
import { LoadShedder } from './security/load-shedder.ts'
import { OrderLimiter } from './security/order-limiter.ts'
import type { PasswordLinks } from './security/password-links.ts'
import { Payments } from './security/payment-links.ts'
import { RateLimiter } from './security/rate-limiter.ts'
import { serve, atVersion } from './security/serve.ts'
import { TimeSlicer } from './security/time-slicer.ts'
import { SessionTokens, type TokenSigner } from './security/tokens.ts'
import { listen, type Fence, type HttpServer } from './server.ts'
import { accountPages } from './storefront/accounts/pages.ts'
import { cartPages } from './storefront/cart/pages.ts'
import { catalogPages } from './storefront/catalog/pages.ts'
import { searchEngineRoutes } from './storefront/catalog/sitemap.ts'
import { storefrontContentPages } from './storefront/content-pages.ts'
import { orderPages } from './storefront/orders/pages.ts'
import { assetRoutes } from './ui/asset-routes.ts'
import { Assets } from './ui/assets.ts'
import { problemPage, servePage, wantsPage } from './ui/pages.ts'

/** The dependencies and configuration of `createHttp`. */
export type HttpOptions = {
  readonly node: NodeApi
  readonly signer: TokenSigner
  /** In plain text. Only its hash is stored. */
  readonly adminToken: string
  readonly logger: ProcessLog
  /** Wall clock in milliseconds since 1970, for displayed dates. Sessions expire by cluster time. */
  readonly now: () => number
  readonly version: string
  /** The shop's external base URL, equal on all nodes. Null if it is not configured. */
  readonly publicUrl: string | null
  readonly passwordLinks: PasswordLinks
  /** The URL of the payment page, or null if there is none. Requires `publicUrl` for the return redirect. */
  readonly paymentUrl?: string | null
  /** Proxies whose X-Forwarded-For and X-Forwarded-Proto headers are trusted. */
  readonly trustedProxies: BlockList
  /** How many shoppers may share one IP address. The per-IP limits scale with it. */
  readonly shoppersPerAddress: number
  /** Origins that may call the store API cross-origin (CORS). */
  readonly corsOrigins: readonly string[]
  /** Overrides the timeouts for slow clients, in tests. */
  readonly timeouts?: Timeouts
  /** Replaces the budgets that follow from `shoppersPerAddress`. An absent budget has no limit. */
  readonly budgets?: Partial<Budgets>
}

/** The HTTP application of a node. */
export type HttpApp = {
  /** Handles a request in process, without a socket. */
  readonly fetch: FetchHandler
  listen(host: string, port: number, audience?: Audience): Promise<HttpServer>
  /** Returns every route as `METHOD /path/{parameter}`. */
  routes(): string[]
  setAdminToken(token: string): void
  /** Publishes the default branding for all nodes. The merchant's own settings override it. */
  setTheme(theme: Brand): void
  /** Begins a graceful shutdown: every further response closes its connection, so clients move to other nodes. */
  leave(): void
  /** Aborts all requests in flight and rejects later ones. */
  fence(fence: Fence): void
  /** Stops listening, ends event streams, and resolves when the requests in flight have finished. */
  close(): Promise<void>
}

const pages = [
  ...catalogPages,
  ...cartPages,
  ...orderPages,
  ...accountPages,
  ...adminPages,
  ...storefrontContentPages,
  ...clusterPages,
]

const methods = ['GET', 'POST', 'PUT', 'PATCH', 'DELETE'] as const

/** Returns `method-not-allowed` if the path exists with other methods, otherwise `not-found`. */
function createUnknownRouteError({ app }: AppContext, context: Context): SoukError {
  const { path } = context.req
  const allow: string[] = methods.filter((method) => app.router.match(method, path)[0].length > 0)
  if (allow.length === 0) return new SoukError('not-found', 'there is nothing at this URL')
  if (allow.includes('GET')) allow.push('HEAD')
  return new SoukError('method-not-allowed', `this URL allows ${allow.join(', ')}`, { allow })
}

/** Builds one Hono app per audience, so that excluded routes are in neither the router nor the OpenAPI document. */
function createApp(services: Omit<AppContext, 'app' | 'audience' | 'i18n'>, audience: Audience): AppContext {
  const { branding } = services
  const shop: AppContext = {
    ...services,
    app: new OpenAPIHono(),
    audience,
    get i18n() {
      return branding.i18n
    },
  }
  const { app, responses } = shop
  const isServed = ({ path }: { path: string }): boolean => audience === 'everybody' || !isForOperators(path)
  for (const [tag, described] of Object.entries(endpoints)) {
    for (const endpoint of described.filter(isServed)) {
      const { method, path, respond } = endpoint
      registerEndpoint(shop, tag, endpoint)
      serve(shop, method, path, (context) => respond(shop, context))
    }
  }
  for (const page of pages.filter(isServed)) servePage(shop, page)
  assetRoutes(shop)
  searchEngineRoutes(shop)
  imageRoutes(shop)
  const isPageWanted = (context: Context): boolean =>
    !context.req.path.startsWith('/api/') && wantsPage(context)
  // Pages render their own errors, but rate limits and load shedding reject a request before the page handler runs.
  app.onError((error, context) =>
    isSoukError(error) && ['too-many-requests', 'overloaded'].includes(error.code) && isPageWanted(context)
      ? problemPage(shop, context, reportError(shop, context, error))
      : toErrorResponse(shop, context, error),
  )
  app.notFound(
    atVersion(shop, (context) => {
      const error = createUnknownRouteError(shop, context)
      const isPage = error.code === 'not-found' && isPageWanted(context)
      return isPage ? problemPage(shop, context, toProblem(error)) : responses.error(error)
    }),
  )
  return shop
}

function createServices(options: HttpOptions): Omit<AppContext, 'app' | 'audience' | 'i18n'> {
  const { node, signer, adminToken, logger, version, publicUrl, trustedProxies } = options
  const { timeouts = defaultTimeouts } = options
  const now = (): number => node.clusterTime.nowMs()
  const tokens = new SessionTokens(signer, now, () => node.users.cluster())
  const apiKeys = new ApiKeys(node.settings, { signer, now, logger })
  const { paymentUrl = null } = options
  const addresses = paymentUrl === null || publicUrl === null ? null : { page: paymentUrl, shop: publicUrl }
  const metrics = new RequestMetrics(node)
  node.cluster.logLevelRequested.on((level) => (logger.level = level))
  const isPublicUrlSecure = publicUrl?.startsWith('https:') === true
  const clientIps = new ClientIpResolver({ trustedProxies, isPublicUrlSecure }, logger)
  const limits = computeIpLimits(options.shoppersPerAddress)
  const branding = new Branding(node)
  const limiter = new RateLimiter(options.budgets ?? computeBudgets(options.shoppersPerAddress), logger)
  const guarded = { node, metrics, clientIps, logger }
  return {
    node,
    logger,
    version,
    now: options.now,
    publicUrl,
    tokens,
    apiKeys,
    payments: new Payments(signer, addresses, now),
    clientIps,
    cors: new Cors(options.corsOrigins, storeApiPaths),
    responses: new ResponseFactory(node),
    branding,
    assets: new Assets(branding),
    auth: new Authenticator({ node, tokens, apiKeys, clientIps, publicUrl, logger }, adminToken),
    passwordLinks: options.passwordLinks,
    streams: new StreamRegistry(limits),
    channels: new ChannelRegistry(() => performance.now()),
    uploads: new ImageUploader(node.images),
    imports: new ImportJobs(node.imports, logger, options.now),
    connections: new ConnectionLimiter(guarded, limits.connections, timeouts),
    bodies: new BodyBuffer(guarded, limits.bodies, timeouts),
    attempts: new AttemptLimiter(limits),
    limiter,
    searches: new TimeSlicer(),
    orderLimiter: new OrderLimiter(limiter, node.orders),
    metrics,
    loadShedder: new LoadShedder(node, metrics, logger),
    timeouts,
  }
}

/** Creates the HTTP application of a node: all endpoints and pages, behind authentication and limits. */
export function createHttp(options: HttpOptions): HttpApp {
  const services = createServices(options)
  const themes = new ThemePublisher(options.node.settings, options.logger)
  const shop = createApp(services, 'everybody')
  // A stream verifies its token only when it opens, and the signing key may have been removed since.
  options.signer.changed.on(() => services.streams.closeAll())
  const servers: HttpServer[] = []
  return {
    fetch: createFetchHandler(shop),
    listen: async (host, port, audience = 'everybody') => {
      const served = audience === 'everybody' ? shop : createApp(services, audience)
      const server = await listen(served, host, port)
      servers.push(server)
      return server
    },
    routes: () => shop.app.routes.map(({ method, path }) => `${method} ${path.replace(/:(\w+)/g, '{$1}')}`),
    setAdminToken: (token) => services.auth.setAdminToken(token),
    setTheme: (theme) => themes.publish(theme),
    leave: () => {
      for (const server of servers) server.leave()
    },
    fence: (fence) => {
      for (const server of servers) server.fence(fence)
    },
    close: async () => {
      themes.stop()
      shop.streams.stop()
      shop.channels.stop()
      await shop.imports.stop()
      await Promise.all(servers.map(async (server) => await server.close()))
    },
  }
}
