/** The HTTP side of a node: every endpoint and page, and the guards in front of them. */
import type { BlockList } from 'node:net'
import { OpenAPIHono } from '@hono/zod-openapi'
import type { Context } from 'hono'
import { Fault, isFault } from '../node/kit/faults.ts'
import type { ProcessLog } from '../node/kit/log-level.ts'
import type { Replica } from '../node/api.ts'
import { accountPages } from './accounts/pages.ts'
import type { PasswordLinks } from './accounts/password-links.ts'
import { accountRoutes } from './accounts/routes.ts'
import { brandPages } from './brand/page.ts'
import { ownPageOfficePages, ownPagePages, ownPageRoutes } from './brand/own-pages.ts'
import { brandRoutes } from './brand/routes.ts'
import type { Brand } from './brand/brand.ts'
import { Look } from './brand/look.ts'
import { ThemePublisher } from './brand/theme.ts'
import { cartPages } from './cart/pages.ts'
import { cartRoutes } from './cart/routes.ts'
import { catalogPages } from './catalog/pages.ts'
import { catalogRoutes } from './catalog/routes.ts'
import { systemRoutes } from './cluster/health.ts'
import { searchEngineRoutes } from './catalog/sitemap.ts'
import { clusterPages } from './cluster/pages.ts'
import { clusterRoutes } from './cluster/routes.ts'
import type { Endpoint } from './endpoint.ts'
import { feedRoutes } from './feed/routes.ts'
import { addressLimits } from './guard/address-limits.ts'
import { Gate } from './guard/auth.ts'
import { Bodies } from './guard/bodies.ts'
import { computeBudgets } from './guard/budgets.ts'
import type { Budgets } from './guard/budgets.ts'
import { Clients } from './guard/clients.ts'
import { Connections } from './guard/connections.ts'
import { Cors } from './guard/cors.ts'
import { Keys } from './guard/keys.ts'
import { LoadShedder } from './guard/load-shedder.ts'
import { OrderLimiter } from './guard/order-limiter.ts'
import { RateLimiter } from './guard/rate-limiter.ts'
import { RateGuard } from './guard/rates.ts'
import { TimeSlicer } from './guard/time-slicer.ts'
import type { TokenSigner } from './guard/tokens.ts'
import { SessionTokens } from './guard/tokens.ts'
import { Answers } from './kit/answers.ts'
import { Channels, Streams } from './kit/event-streams.ts'
import { isForOperators } from './kit/audience.ts'
import { failureAnswer, failureProblem } from './kit/failures.ts'
import { patience as usualPatience } from './kit/limits.ts'
import type { Patience } from './kit/limits.ts'
import { RequestMetrics } from './kit/metrics.ts'
import { problemOf } from './kit/problems.ts'
import { atVersion } from './kit/versions.ts'
import { officePages, officeRoutes } from './office/office.ts'
import { ImportJobs } from './office/imports/jobs.ts'
import { describe } from './openapi.ts'
import { eventRoutes } from './orders/events.ts'
import { paymentRoutes } from './orders/payment-routes.ts'
import { Payments } from './orders/payments.ts'
import { orderPages } from './orders/pages.ts'
import { orderRoutes } from './orders/routes.ts'
import { assetRoutes } from './page/asset-routes.ts'
import { Assets } from './page/assets.ts'
import { problemPage, servePage, wantsPage } from './page/pages.ts'
import { pictureRoutes } from './pictures/routes.ts'
import { Uploads } from './pictures/uploads.ts'
import { answering, serve } from './requests.ts'
import type { Answering } from './requests.ts'
import type { Fence, HttpServer } from './server.ts'
import { listen } from './server.ts'
import type { Audience, Shop } from './shop.ts'

export type HttpOptions = {
  readonly replica: Replica
  readonly signer: TokenSigner
  /** In clear text; only its hash is kept. */
  readonly adminToken: string
  readonly logger: ProcessLog
  /** Wall clock, milliseconds since 1970, for dates that people read. Sessions end by the log time. */
  readonly now: () => number
  readonly version: string
  /** The shop's address, the same at all nodes, for links from other sites; null when the operator named none. */
  readonly publicUrl: string | null
  readonly passwordLinks: PasswordLinks
  /** Where shoppers pay; null when the shop sends nobody there. It needs a `publicUrl`, to which they come back. */
  readonly paymentUrl?: string | null
  /** Proxies that tell their clients' addresses. */
  readonly trustedProxies: BlockList
  /** How many shoppers may share an address. */
  readonly shoppersPerAddress: number
  /** Of other sites whose scripts may use what shoppers use. */
  readonly corsOrigins: readonly string[]
  /** For tests. */
  readonly patience?: Patience
  /** Replaces the budgets that follow from `shoppersPerAddress`. An absent budget has no limit. */
  readonly budgets?: Partial<Budgets>
}

export type HttpDoor = {
  /** Answers without a socket. */
  readonly fetch: Answering
  listen(host: string, port: number, audience?: Audience): Promise<HttpServer>
  /** Returns every route as `METHOD /path/{parameter}`. */
  routes(): string[]
  setAdminToken(token: string): void
  /** How the shop looks at all nodes, where the merchant has set nothing else. */
  setTheme(theme: Brand): void
  /** The first step of a stop: sends clients to other nodes with their next answer. */
  leave(): void
  /** Breaks off all requests, and refuses later ones. */
  fence(fence: Fence): void
  /** Stops listening, ends event streams, and resolves when the requests in flight are answered. */
  close(): Promise<void>
}

/** By the tag under which the OpenAPI document lists them. */
const endpoints = {
  catalog: catalogRoutes,
  users: accountRoutes,
  cart: cartRoutes,
  orders: [...orderRoutes, ...paymentRoutes],
  events: [...eventRoutes, ...feedRoutes],
  administration: [...officeRoutes, ...brandRoutes, ...ownPageRoutes],
  cluster: clusterRoutes,
  system: systemRoutes,
} as const satisfies { [tag: string]: readonly Endpoint[] }

const pathsForShoppers = Object.values(endpoints)
  .flat()
  .filter(({ caller, path }) => caller !== 'administrator' && !isForOperators(path))
  .map(({ path }) => path)

const pages = [
  ...catalogPages,
  ...cartPages,
  ...orderPages,
  ...accountPages,
  ...officePages,
  ...brandPages,
  ...ownPagePages,
  ...ownPageOfficePages,
  ...clusterPages,
]

const methods = ['GET', 'POST', 'PUT', 'PATCH', 'DELETE'] as const

/** 405 for a path that exists with other methods, else 404. */
function unknownRoute({ app }: Shop, context: Context): Fault {
  const { path } = context.req
  const allow: string[] = methods.filter((method) => app.router.match(method, path)[0].length > 0)
  if (allow.length === 0) return new Fault('not-found', 'there is nothing at this address')
  if (allow.includes('GET')) allow.push('HEAD')
  return new Fault('method-not-allowed', `this address allows ${allow.join(', ')}`, { allow })
}

/** An app of its own for each audience, so that what it doesn't serve is not there: no route, and no word in the OpenAPI document. */
function serveAll(services: Omit<Shop, 'app' | 'audience' | 'words'>, audience: Audience): Shop {
  const { look } = services
  const shop: Shop = {
    ...services,
    app: new OpenAPIHono(),
    audience,
    get words() {
      return look.words
    },
  }
  const { app, answers } = shop
  const isServed = ({ path }: { path: string }): boolean => audience === 'everybody' || !isForOperators(path)
  for (const [tag, described] of Object.entries(endpoints)) {
    for (const endpoint of described.filter(isServed)) {
      const { method, path, answer } = endpoint
      describe(shop, tag, endpoint)
      serve(shop, method, path, (context) => answer(shop, context))
    }
  }
  for (const page of pages.filter(isServed)) servePage(shop, page)
  assetRoutes(shop)
  searchEngineRoutes(shop)
  pictureRoutes(shop)
  const isPageWanted = (context: Context): boolean =>
    !context.req.path.startsWith('/api/') && wantsPage(context)
  // A page shows its own errors, but a limit stops the request before the page runs.
  app.onError((error, context) =>
    isFault(error) && ['too-many-requests', 'overloaded'].includes(error.code) && isPageWanted(context)
      ? problemPage(shop, context, failureProblem(shop, context, error))
      : failureAnswer(shop, context, error),
  )
  app.notFound(
    atVersion(shop, (context) => {
      const fault = unknownRoute(shop, context)
      const isPage = fault.code === 'not-found' && isPageWanted(context)
      return isPage ? problemPage(shop, context, problemOf(fault)) : answers.fault(fault)
    }),
  )
  return shop
}

function servicesOf(options: HttpOptions): Omit<Shop, 'app' | 'audience' | 'words'> {
  const { replica, signer, adminToken, logger, version, publicUrl, trustedProxies } = options
  const { patience = usualPatience } = options
  const now = (): number => replica.logTime.nowMs()
  const tokens = new SessionTokens(signer, now, () => replica.users.cluster())
  const keys = new Keys(replica.preferences, { signer, now, logger })
  const { paymentUrl = null } = options
  const addresses = paymentUrl === null || publicUrl === null ? null : { page: paymentUrl, shop: publicUrl }
  const metrics = new RequestMetrics(replica, version)
  replica.history.countsAnswers(metrics.toShoppers)
  replica.cluster.logLevelAsked.on((level) => (logger.level = level))
  const isPublicUrlSecure = publicUrl?.startsWith('https:') === true
  const clients = new Clients({ trustedProxies, isPublicUrlSecure }, logger)
  const limits = addressLimits(options.shoppersPerAddress)
  const look = new Look(replica)
  const limiter = new RateLimiter(options.budgets ?? computeBudgets(options.shoppersPerAddress), logger)
  const guarded = { replica, metrics, clients, logger }
  return {
    replica,
    logger,
    version,
    now: options.now,
    publicUrl,
    tokens,
    keys,
    payments: new Payments(signer, addresses, now),
    clients,
    cors: new Cors(options.corsOrigins, pathsForShoppers),
    answers: new Answers(replica),
    look,
    assets: new Assets(look),
    gate: new Gate(replica, tokens, { adminToken, keys, clients, publicUrl, now, logger }),
    passwordLinks: options.passwordLinks,
    streams: new Streams(limits),
    channels: new Channels(() => performance.now()),
    uploads: new Uploads(replica.pictures),
    imports: new ImportJobs(replica.imports, logger, options.now),
    connections: new Connections(guarded, limits.connections, patience),
    bodies: new Bodies(guarded, limits.bodies, patience),
    rates: new RateGuard(limits),
    limiter,
    searches: new TimeSlicer(),
    orderLimiter: new OrderLimiter(limiter, replica.orders),
    metrics,
    load: new LoadShedder(replica, metrics, logger),
    patience,
  }
}

export function createHttp(options: HttpOptions): HttpDoor {
  const services = servicesOf(options)
  const themes = new ThemePublisher(options.replica.preferences, options.logger)
  const shop = serveAll(services, 'everybody')
  // A token is checked when its stream begins, and may be signed by a key that is gone.
  options.signer.changed.on(() => services.streams.closeAll())
  const servers: HttpServer[] = []
  return {
    fetch: answering(shop),
    listen: async (host, port, audience = 'everybody') => {
      const served = audience === 'everybody' ? shop : serveAll(services, audience)
      const server = await listen(served, host, port)
      servers.push(server)
      return server
    },
    routes: () => shop.app.routes.map(({ method, path }) => `${method} ${path.replace(/:(\w+)/g, '{$1}')}`),
    setAdminToken: (token) => services.gate.setAdminToken(token),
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
