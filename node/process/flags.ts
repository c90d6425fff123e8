import { BlockList } from 'node:net'
import { hostname } from 'node:os'
import { z } from 'zod'
import { defaultCurrencyCode } from '../util/currencies.ts'
import { zoneSchema } from '../util/id-schemas.ts'
import { currencySchema } from '../util/money.ts'
import type { LogLevel } from '../util/log-level.ts'
import type { NodeConfig } from '../util/node-config.ts'
import { parseNodeName } from '../util/ids.ts'
import { parseCommandLine, UsageError } from './command-line.ts'
import type { FlagTable, FlagValues } from './command-line.ts'
import { duration, hostPort, origins, pageUrl, url, wholeNumber } from './flag-values.ts'
import { isReachable, deriveNodeUrl, derivePublicAddress } from './reachable.ts'
import { trustedProxies } from './trusted-proxies.ts'

type Address = { readonly host: string; readonly port: number }

/** A node's validated flags: its `NodeConfig` plus the options that only the process entry point needs. */
export type NodeFlags = {
  readonly nodeConfig: NodeConfig
  readonly dataDirectory: string
  readonly http: Address
  /** Null if `http` also serves the admin endpoints. */
  readonly adminHttp: Address | null
  /** The storefront address that all nodes on this machine share, or null. */
  readonly shop: Address | null
  /** The shop's public base URL, or null if `--public-url` is not set. */
  readonly publicUrl: string | null
  /** The base URL for links in e-mails: `publicUrl`, or else this node's storefront address. */
  readonly shopUrl: string
  /** The payment provider's page, or null if checkout does not redirect to one. */
  readonly paymentUrl: string | null
  readonly stopDelayMs: number
  readonly trustedProxies: BlockList
  readonly shoppersPerAddress: number
  readonly disableBudgets: boolean
  readonly webhooksToPrivateAddresses: boolean
  /** Origins allowed to call the store API from a browser. */
  readonly corsOrigins: readonly string[]
  /** Null if branding comes only from the admin settings. */
  readonly themeDirectory: string | null
  readonly p2pListen: string
  readonly secretFile: string
  readonly adminTokenFile: string
  readonly logLevel: LogLevel
  /** A file whose content overrides `logLevel`. */
  readonly logLevelFile: string | null
  /** The backup schedule, or null if this node takes no scheduled backups. */
  readonly backups: { readonly everyMs: number; readonly directory: string; readonly keep: number } | null
}

/** Upper bound of the default Raft heartbeat interval. Not lower, because each heartbeat wakes every voter. */
const heartbeatMsMax = 200
const backupKeepDefault = 24

/** The command-line flags of a node. */
export const nodeFlags = {
  name: {
    value: 'NAME',
    help: 'name of this node, unique in the cluster (default: the host’s name)',
    schema: z.string().min(1),
    optional: true,
  },
  data: { value: 'DIR', help: 'directory of this node’s databases', schema: z.string().min(1) },
  http: { value: 'HOST:PORT', help: 'address to serve HTTP at', schema: hostPort },
  'admin-http': {
    value: 'HOST:PORT',
    help: 'address for operators: metrics, the console, the back office and their APIs are then served there, and not to shoppers',
    schema: hostPort,
    optional: true,
  },
  shop: {
    value: 'HOST:PORT',
    help: 'address of the shop on this machine: all nodes that are given it serve it together, beside --http',
    schema: hostPort,
    optional: true,
  },
  p2p: { value: 'HOST:PORT', help: 'address to listen for other nodes at', schema: hostPort },
  'p2p-public': {
    value: 'HOST:PORT',
    help: 'address at which other nodes reach this one (default: --p2p; when that is every interface, the entry of --join with the host’s name, else that name)',
    schema: hostPort,
    optional: true,
  },
  'node-url': {
    value: 'URL',
    help: 'address of this node itself, for operators and for clients that can reach it (default: http://HOST:PORT of --admin-http, or else of --http)',
    schema: url,
    optional: true,
  },
  'public-url': {
    value: 'URL',
    help: 'address of the shop, the same at all nodes: links that leave the site begin with it; cookies are Secure when it is https',
    schema: url,
    optional: true,
  },
  'payment-url': {
    value: 'URL',
    help: 'page of a payment program, to which shoppers go after they have ordered; it needs --public-url, to which they come back',
    schema: pageUrl,
    optional: true,
  },
  theme: {
    value: 'DIR',
    help: 'directory with theme.json, a logo and texts.json: how the shop looks at all nodes, where the back office sets nothing else',
    schema: z.string().min(1),
    optional: true,
  },
  'stop-delay': {
    value: 'TIME',
    help: 'how long a node that is being stopped goes on serving while /readyz says no; a balancer must notice it by then',
    schema: duration,
    fallback: '5s',
  },
  'trusted-proxy': {
    value: 'CIDR[,…]',
    help: 'proxies in front of this node, whose X-Forwarded-For and X-Forwarded-Proto say who a client is',
    schema: trustedProxies,
    optional: true,
  },
  'shoppers-per-address': {
    value: 'N',
    help: 'shoppers who may share a network address, as in an office; what each address may take allows for so many',
    schema: wholeNumber(1, 1_000_000),
    fallback: '1000',
  },
  'disable-budgets': {
    help: 'for load tests only: no limit on the server time, orders and cart changes of a client',
  },
  'webhooks-to-private-addresses': {
    help: 'webhooks may go to this machine and to private networks, also without https; whoever may make webhooks can then reach them',
  },
  'cors-origin': {
    value: 'URL[,…]',
    help: 'other sites whose scripts may use the API as shoppers do, with tokens; not the administration',
    schema: origins,
    optional: true,
  },
  'secret-file': {
    value: 'FILE',
    help: 'cluster secret: one KEYID:BASE64KEY a line',
    schema: z.string().min(1),
  },
  'admin-token-file': { value: 'FILE', help: 'administrator token', schema: z.string().min(1) },
  join: {
    value: 'HOST:PORT[,…]',
    help: 'p2p addresses of all nodes; this one’s own may be among them, and a host name may stand for several nodes',
    schema: z.string(),
    optional: true,
  },
  expect: {
    value: 'N',
    help:
      'begin a cluster when N nodes have met, all of --join among them, and none has data; without it, only join one. ' +
      'A single node that is given 1 begins an empty shop after its disk was lost: leave it out once there is a cluster',
    schema: wholeNumber(1, 1_000),
    optional: true,
  },
  capacity: {
    value: 'N',
    help: 'relative weight of this node in placement',
    schema: z
      .string()
      .regex(/^\d{1,3}(\.\d{1,3})?$/, 'a number from 0 to 999')
      .transform(Number),
    fallback: '1',
  },
  zone: {
    value: 'NAME',
    help: 'data centre or rack of this node: copies of a cart, and voters, are spread over the zones',
    schema: zoneSchema,
    optional: true,
  },
  currency: {
    value: 'CODE',
    help: `the shop’s currency (ISO 4217), fixed when the cluster begins; a node that names another one is refused (default: the shop’s, or ${defaultCurrencyCode} for a new shop)`,
    schema: currencySchema,
    optional: true,
  },
  'server-set-size': {
    value: 'N',
    help: 'members that hold each user’s cart',
    schema: wholeNumber(1, 7),
    fallback: '3',
  },
  'cart-acks': {
    value: 'N',
    help: 'disks that have a cart change before it is answered',
    schema: wholeNumber(1, 3),
    fallback: '2',
  },
  'cart-sync-interval': {
    value: 'TIME',
    help: 'how often carts travel through the primary',
    schema: duration,
    fallback: '2s',
  },
  'order-wait': {
    value: 'TIME',
    help: 'how long an order waits for its decision before 202',
    schema: duration,
    fallback: '5s',
  },
  'idle-after': {
    value: 'TIME',
    help: 'a user idle for longer may get another home',
    schema: duration,
    fallback: '30m',
  },
  'guest-cart-days': {
    value: 'N',
    help: 'days after which a guest and its cart expire; nodes delete them a week later',
    schema: wholeNumber(1, 3_650),
    fallback: '30',
  },
  heartbeat: {
    value: 'TIME',
    help: 'heartbeat of the primary; 200ms without it, or a third of --election-timeout-min if that is less',
    schema: duration,
    optional: true,
  },
  'election-timeout-min': {
    value: 'TIME',
    help: 'shortest election timeout',
    schema: duration,
    fallback: '600ms',
  },
  'election-timeout-max': {
    value: 'TIME',
    help: 'longest election timeout',
    schema: duration,
    fallback: '1000ms',
  },
  'replace-voter-after': {
    value: 'TIME',
    help: 'a voter dead for longer is replaced',
    schema: duration,
    fallback: '10m',
  },
  'backup-every': {
    value: 'TIME',
    help: 'one of the nodes that are given this takes a back-up of the whole shop so often, into its --backup-to',
    schema: duration,
    optional: true,
  },
  'backup-to': { value: 'DIR', help: 'directory for these back-ups, best on another disk', optional: true },
  'backup-keep': {
    value: 'N',
    help: `back-ups that stay there; older ones are deleted once a new one is whole (default ${backupKeepDefault})`,
    schema: wholeNumber(1, 100_000),
    optional: true,
  },
  'not-eligible': { help: 'never become a voter' },
  'log-level': { value: 'debug|info|warn|error', help: 'what is logged', fallback: 'info' },
  'log-level-file': {
    value: 'FILE',
    help: 'has the log level in the place of --log-level; SIGHUP reads it again, the files of the secrets, and --theme',
    optional: true,
  },
} as const satisfies FlagTable

type ParsedFlags = FlagValues<typeof nodeFlags>

/** Parses and validates a node's command line. @throws UsageError */
export function parseFlags(
  args: readonly string[],
  environment: { readonly [name: string]: string | undefined } = {},
  hostName = hostname(),
): NodeFlags {
  return checkFlags(parseCommandLine({ flags: nodeFlags, operands: [] }, args, environment).flags, hostName)
}

/** Validates combinations of flags and derives the node's configuration. @throws UsageError */
export function checkFlags(given: ParsedFlags, hostName = hostname()): NodeFlags {
  const nodeConfig = toNodeConfig(given, hostName)
  if (nodeConfig.electionTimeoutMaxMs < nodeConfig.electionTimeoutMinMs) {
    throw new UsageError('--election-timeout-max must not be shorter than --election-timeout-min')
  }
  if (nodeConfig.heartbeatMs * 3 > nodeConfig.electionTimeoutMinMs) {
    throw new UsageError('--election-timeout-min must be at least three heartbeats')
  }
  if (given.paymentUrl !== null && given.publicUrl === null)
    throw new UsageError('--payment-url: give --public-url, too, to which shoppers come back')
  return {
    nodeConfig,
    dataDirectory: given.data,
    http: splitHostPort(given.http),
    adminHttp: given.adminHttp === null ? null : splitHostPort(given.adminHttp),
    shop: sharedAddress(given.shop, given.http),
    publicUrl: given.publicUrl,
    shopUrl: given.publicUrl ?? deriveNodeUrl(given.shop ?? given.http, nodeConfig.p2p),
    paymentUrl: given.paymentUrl,
    stopDelayMs: given.stopDelay,
    trustedProxies: given.trustedProxy ?? new BlockList(),
    p2pListen: given.p2p,
    shoppersPerAddress: given.shoppersPerAddress,
    disableBudgets: given.disableBudgets,
    webhooksToPrivateAddresses: given.webhooksToPrivateAddresses,
    corsOrigins: given.corsOrigin ?? [],
    themeDirectory: given.theme,
    secretFile: given.secretFile,
    adminTokenFile: given.adminTokenFile,
    logLevel: given.logLevel,
    logLevelFile: given.logLevelFile,
    backups: scheduledBackups(given),
  }
}

function scheduledBackups({ backupEvery, backupTo, backupKeep }: ParsedFlags): NodeFlags['backups'] {
  if (backupKeep !== null && backupEvery === null)
    throw new UsageError('--backup-keep has no effect without --backup-every')
  if (backupEvery === null && backupTo === null) return null
  if (backupEvery === null || backupTo === null)
    throw new UsageError('--backup-every and --backup-to: give both, or none')
  return { everyMs: backupEvery, directory: backupTo, keep: backupKeep ?? backupKeepDefault }
}

/**
 * Rejects an advertised address that peers can't dial, such as 0.0.0.0 or port 0. Otherwise the mistake would surface only
 * at the first reconnect.
 */
function requireReachable(address: string, flag: string, remedy: string): string {
  if (isReachable(address.includes('://') ? address : `http://${address}`)) return address
  throw new UsageError(`${flag}: nobody can connect to ${address}; ${remedy}`)
}

function toNodeConfig(given: ParsedFlags, hostName: string): NodeConfig {
  const join = (given.join ?? '').split(',').filter((address) => address !== '')
  for (const address of join) {
    if (!hostPort.safeParse(address).success) throw new UsageError(`--join: ${address} is not HOST:PORT`)
    requireReachable(address, '--join', 'give the --p2p-public of each node')
  }
  const p2pAddress = requireReachable(
    given.p2pPublic ?? derivePublicAddress(given.p2p, join, hostName),
    given.p2pPublic === null ? '--p2p' : '--p2p-public',
    'give --p2p-public HOST:PORT, at which the other nodes reach this one',
  )
  return {
    node: nodeName(given.name ?? hostName),
    nodeUrl:
      given.nodeUrl ??
      requireReachable(
        deriveNodeUrl(given.adminHttp ?? given.http, p2pAddress),
        given.adminHttp === null ? '--http' : '--admin-http',
        'give --node-url URL, the address of this node itself',
      ),
    p2p: p2pAddress,
    eligible: !given.notEligible,
    capacity: given.capacity,
    zone: given.zone,
    join,
    expect: given.expect,
    currency: given.currency,
    serverSetSize: given.serverSetSize,
    cartAcks: given.cartAcks,
    cartSyncIntervalMs: given.cartSyncInterval,
    orderWaitMs: given.orderWait,
    idleAfterMs: given.idleAfter,
    guestCartDays: given.guestCartDays,
    heartbeatMs: given.heartbeat ?? Math.min(heartbeatMsMax, Math.floor(given.electionTimeoutMin / 3)),
    electionTimeoutMinMs: given.electionTimeoutMin,
    electionTimeoutMaxMs: given.electionTimeoutMax,
    replaceVoterAfterMs: given.replaceVoterAfter,
  }
}

function nodeName(raw: string): NodeConfig['node'] {
  try {
    return parseNodeName(raw)
  } catch {
    throw new UsageError('--name: letters, digits, dots, dashes and underscores, up to 63')
  }
}

function sharedAddress(shop: string | null, http: string): Address | null {
  if (shop === null) return null
  if (shop === http)
    throw new UsageError('--shop: the address of --http is this node’s own; give another port')
  const address = splitHostPort(shop)
  if (address.port === 0) throw new UsageError('--shop: nodes can’t share any free port; name one')
  return address
}

function splitHostPort(text: string): Address {
  const colon = text.lastIndexOf(':')
  return { host: text.slice(0, colon).replace(/^\[|\]$/g, ''), port: Number(text.slice(colon + 1)) }
}
