import type { BlockList } from 'node:net'
import type { OpenAPIHono } from '@hono/zod-openapi'
import type { Context } from 'hono'
import type { NodeApi } from '#node/api.ts'
import type { ProcessLog } from '#util/log-level.ts'
import { Authenticator } from './auth/auth.ts'
import { Cookies } from './auth/cookies.ts'
import type { PasswordLinks } from './auth/password-links.ts'
import { StaffTokens } from './auth/staff-tokens.ts'
import { SessionTokens, type TokenSigner } from './auth/tokens.ts'
import { combineEventFormats } from './events.ts'
import { defaultTimeouts, monotonicNowMs, type Timeouts } from './limits.ts'
import type { Audience, PublicAccess } from './routes/audience.ts'
import { ChannelRegistry, StreamRegistry } from './routes/event-streams.ts'
import type { ServedRoute } from './routes/options.ts'
import { ResponseFactory } from './routes/responses.ts'
import { BodyBuffer } from './server/body-buffer.ts'
import { ClientIpResolver } from './server/client-ip.ts'
import { ConnectionLimiter } from './server/connection-limiter.ts'
import { Cors } from './server/cors.ts'
import { Hosts } from './server/hosts.ts'
import { LoadShedder } from './server/load-shedder.ts'
import { RequestMetrics } from './server/metrics.ts'
import { AttemptLimiter } from './server/rate-limits/attempt-limiter.ts'
import { computeBudgets, type Budgets } from './server/rate-limits/budgets.ts'
import { computeIpLimits } from './server/rate-limits/ip-limits.ts'
import { RateLimiter } from './server/rate-limits/rate-limiter.ts'
import { ResponseCache } from './server/response-cache.ts'
import type { Filled } from './slots.ts'
import { Assets } from './ui/assets/assets.ts'
import type { AssetSource } from './ui/assets/sources.ts'
import type { I18n } from './ui/i18n/messages.ts'
import type { Menu } from './ui/layouts/parts.ts'
import { Branding, type Look } from './ui/theme/branding.ts'

/** The dependencies and configuration of `createHttp`. */
export type HttpOptions = {
  readonly node: NodeApi
  readonly signer: TokenSigner
  /** The admin token in plain text. The application retains only its hash. */
  readonly adminToken: string
  readonly logger: ProcessLog
  /** Wall clock in milliseconds since 1970, for displayed dates. Sessions expire by cluster time. */
  readonly now: () => number
  readonly version: string
  /** The shop's external base URL, equal on all nodes. Null if it is not configured. */
  readonly publicUrl: string | null
  /**
   * The base URL for absolute links, as in emails. It defaults to `publicUrl`, or else the node's own URL.
   */
  readonly shopUrl?: string
  /** The admin's own base URL, equal on all nodes. By default the admin shares the storefront's host. */
  readonly adminUrl?: string | null
  /** Whether the admin is served only at a port of its own. */
  readonly hasAdminPort?: boolean
  readonly passwordLinks: PasswordLinks
  /**
   * Returns the code that identifies this host's recovery file, or null if the host has none. That file
   * contains the settings and the backup key that are needed to restore the shop.
   */
  readonly readRecoveryCode?: () => string | null
  /** Proxies whose X-Forwarded-For and X-Forwarded-Proto headers are trusted. */
  readonly trustedProxies: BlockList
  /** How many shoppers may share one IP address. The per-IP limits scale with it. */
  readonly shoppersPerAddress: number
  /** Origins that may call the store API cross-origin (CORS). */
  readonly corsOrigins: readonly string[]
  /** Overrides the timeouts for slow clients, in tests. */
  readonly timeouts?: Timeouts
  /** Overrides the clock of the timeouts for bodies and responses, in tests. */
  readonly monotonicMs?: () => number
  /**
   * Overrides the rate limits that are computed from `shoppersPerAddress`. A limit that is left out is not
   * enforced.
   */
  readonly budgets?: Partial<Budgets>
}

/** The services that all ports of a node share. */
export type Services = Readonly<ReturnType<typeof createServices>>

/** Hooks that redirect URLs which have no page, such as those of a shop's previous platform. */
export type OldUrls = {
  /**
   * Returns whether the query string makes this a URL of the shop's previous platform, although the path has
   * a page. An example is WordPress's `/?p=12`.
   */
  readonly isOld: (shop: SharedContext, context: Context) => boolean
  /** Returns whether a redirect is stored for a local URL. The response cache tracks this read. */
  readonly hasRedirect: (shop: SharedContext, href: string) => boolean
  /** Returns the redirect target for a local URL that has no page, or null if there is none. */
  readonly findLocation: (request: AppRequest, href: string) => Promise<string | null>
  /** Returns the redirect, or null for a 404. */
  readonly redirect: (shop: AppContext, context: Context) => Promise<Response | null>
}

/** What every handler receives. */
export type AppContext = Services & {
  readonly audience: Audience
  /** The settings of the public `--https` port. Null for an app that serves any other port. */
  readonly publicAccess: PublicAccess | null
  readonly app: OpenAPIHono
  readonly routes: ServedRoute[]
  readonly menu: Menu
  readonly oldUrls: OldUrls | undefined
  readonly events: ReturnType<typeof combineEventFormats>
  /**
   * Formats messages in the language of this context, with the merchant's overrides. That is the shop's own
   * language, unless the context comes from `inLanguage` (`languages.ts`).
   */
  readonly i18n: I18n
  /** The context of the shop's own language. It is set only in the context of another language. */
  readonly inOwnLanguage?: AppContext
  /** The further currency in which this context shows prices (`currencies.ts`). Unset for the shop's own. */
  readonly currencyCode?: string | undefined
  /** Returns the app's OpenAPI document. It is built on first use, because most nodes never serve it. */
  readonly openApiDocument: () => object
}

/**
 * The part of `AppContext` that handlers of cached responses may use. Every member is either constant or
 * wrapped in `trackReads` (`util/read-set.ts`), which tells the response cache what data a response depends
 * on. Wrap a method in `trackReads` before you add it here, or the cache will serve outdated responses.
 */
export type SharedContext = Pick<
  AppContext,
  'assets' | 'i18n' | 'publicUrl' | 'fills' | 'inOwnLanguage' | 'currencyCode'
> & {
  readonly branding: Look
  readonly oldUrls: Pick<OldUrls, 'hasRedirect'> | undefined
  readonly node: {
    readonly records: Pick<NodeApi['records'], 'find' | 'list' | 'listIdsWithProduct' | 'revision'>
    readonly catalog: Pick<
      NodeApi['catalog'],
      'product' | 'productStatus' | 'currency' | 'version' | 'changeCount'
    >
    readonly currency: Omit<NodeApi['currency'], 'put' | 'delete'>
    readonly search: Pick<
      NodeApi['search'],
      | 'products'
      | 'facets'
      | 'variantFacets'
      | 'related'
      | 'categories'
      | 'preparingLists'
      | 'preparingRelated'
    >
    readonly stock: Pick<
      NodeApi['stock'],
      'isSoldOut' | 'isLow' | 'isBackordered' | 'listStocking' | 'wasAnySoldOut' | 'todayMs'
    >
    readonly orders: Pick<NodeApi['orders'], 'today'>
    readonly isCopy: NodeApi['isCopy']
    readonly gateways: Pick<NodeApi['gateways'], 'listBrands'>
    readonly settings: Pick<NodeApi['settings'], 'read'>
    readonly shippingClasses: Pick<NodeApi['shippingClasses'], 'all'>
    readonly quotes: Pick<
      NodeApi['quotes'],
      'settings' | 'checkoutSettings' | 'homeTaxRate' | 'listAdvertised' | 'listAdvertisedShipping'
    >
    /**
     * `collections` and `content` are safe to expose whole. They read only through `records` and `settings`,
     * whose reads the response cache tracks.
     */
    readonly collections: NodeApi['collections']
    readonly content: NodeApi['content']
  }
}

/** The part of the node that handlers of cached responses may use. */
export type SharedNode = SharedContext['node']

/**
 * The arguments common to page and endpoint handlers. Functions that both kinds of handler call take this
 * type.
 */
export type AppRequest = { readonly shop: AppContext; readonly context: Context }

/**
 * Returns whether the shop has a route with this path pattern. Call it before linking to a page of an
 * optional feature.
 */
export function hasRoute({ routes }: AppContext, path: string): boolean {
  return routes.some(({ spec }) => spec.path === path)
}

/** Adds `i18n` to a context. It is a getter, because it changes with the settings. */
export function withI18n(shop: Omit<AppContext, 'i18n'>): AppContext {
  return {
    ...shop,
    get i18n() {
      return shop.branding.i18n
    },
  }
}

/**
 * Defines a feature's service, and returns its getter. The first call creates the one instance that all ports
 * share.
 */
export function defineService<Service>(create: (shop: Services) => Service): (shop: Services) => Service {
  return (shop) => shop.instances.getOrInsertComputed(create, () => create(shop)) as Service
}

function createAuthServices(
  { node, signer, adminToken, logger, publicUrl }: HttpOptions,
  clientIps: ClientIpResolver,
  hosts: Hosts,
) {
  const tokens = new SessionTokens(
    signer,
    () => node.clusterTime.nowMs(),
    () => node.users.cluster(),
    (user) => node.getHomeAddress(user)?.node ?? null,
  )
  const { apiKeys, people } = node
  const credentials = { tokens, apiKeys, people, staffTokens: new StaffTokens(node, signer) }
  const cookies = new Cookies(clientIps)
  const origin = { clientIps, publicUrl, hosts, cookies }
  const auth = new Authenticator({ node, signer, logger, ...origin, ...credentials }, adminToken)
  return { ...credentials, cookies, auth }
}

/** Creates the services. `corsPaths` are the endpoints that `corsOrigins` may call. */
export function createServices(
  options: HttpOptions,
  corsPaths: readonly string[],
  { assets, fills }: Filled & { readonly assets: readonly AssetSource[] },
) {
  const { node, signer, logger, version, publicUrl, trustedProxies } = options
  const { timeouts = defaultTimeouts, monotonicMs = monotonicNowMs } = options
  const metrics = new RequestMetrics(node)
  node.cluster.logLevelRequested.on((level) => (logger.level = level))
  const isPublicUrlSecure = publicUrl?.startsWith('https:') === true
  const clientIps = new ClientIpResolver({ trustedProxies, isPublicUrlSecure }, logger)
  const shopUrl = options.shopUrl ?? publicUrl ?? node.self.url
  const hosts = new Hosts(shopUrl, options.adminUrl ?? null)
  const limits = computeIpLimits(options.shoppersPerAddress)
  // The type has only the public members, so that another language can substitute a translated view.
  const branding: Pick<Branding, keyof Branding> = new Branding(node)
  const limiter = new RateLimiter(options.budgets ?? computeBudgets(options.shoppersPerAddress), logger)
  return {
    node,
    logger,
    version,
    /** The wall clock, for displayed times. */
    now: options.now,
    publicUrl,
    signer,
    ...createAuthServices(options, clientIps, hosts),
    /** The base URL for absolute links, as in emails. */
    shopUrl,
    /** The base URL for links to the admin and to the cluster console (`/cluster`). */
    adminUrl: hosts.adminUrl ?? shopUrl,
    /**
     * Whether the admin has the same origin as the storefront, where the merchant's HTML snippets
     * (third-party scripts) run.
     */
    isAdminOriginShared: hosts.adminUrl === null && !options.hasAdminPort,
    hosts,
    readRecoveryCode: options.readRecoveryCode ?? (() => null),
    clientIps,
    cors: new Cors(options.corsOrigins, corsPaths),
    responses: new ResponseFactory(node),
    branding,
    assets: new Assets(branding, assets),
    passwordLinks: options.passwordLinks,
    streams: new StreamRegistry(limits),
    channels: new ChannelRegistry(),
    connections: new ConnectionLimiter({ clientIps, logger }, limits.connections, timeouts, monotonicMs),
    bodies: new BodyBuffer({ node, metrics, clientIps, logger }, limits.bodies, timeouts, monotonicMs),
    attempts: new AttemptLimiter(limits),
    limiter,
    cache: new ResponseCache({ node, clientIps, limiter }),
    metrics,
    loadShedder: new LoadShedder({ node, metrics, clientIps, logger }),
    timeouts,
    fills,
    /** The instances created by `defineService`, keyed by their factory function. */
    instances: new Map<object, unknown>(),
  }
}
