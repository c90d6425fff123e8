import { BlockList } from 'node:net'
import { hostname } from 'node:os'
import { z } from 'zod'
import type { Address } from '#node/core/network/address.ts'
import { answerTtlSeconds } from '#node/ops/balancer/port.ts'
import { isReachable, deriveNodeUrl, derivePublicAddress } from '#server/network/reachable.ts'
import { defaultCurrencyCode } from '#util/currencies.ts'
import { hourMs } from '#util/durations.ts'
import { nodeNameSchema, zoneSchema } from '#util/id-schemas.ts'
import { currencySchema } from '#util/money.ts'
import type { NodeConfig } from '#util/node-config.ts'
import { backupFlags, checkBackupFlags } from './backup-flags.ts'
import { parseCommandLine, UsageError, type FlagTable, type FlagValues } from './command-line.ts'
import {
  duration,
  hostPort,
  origins,
  splitHostPort,
  trustedProxies,
  url,
  wholeNumber,
} from './flag-values.ts'
import { checkGatewayFlags, gatewayFlags } from './gateway-flags.ts'
import { checkHttpsFlags, domainName, httpsFlags } from './https-flags.ts'

/** A node's validated flags: its `NodeConfig` plus the options that only the process entry point needs. */
export type NodeFlags = ReturnType<typeof checkFlags>

/** Upper bound of the default Raft heartbeat interval. A lower one would wake idle voters more often. */
const heartbeatMsMax = 200

/** The command-line flags of a node. */
export const nodeFlags = {
  name: {
    value: 'NAME',
    help: 'name of this node, unique in the cluster (default: the host’s name)',
  },
  data: { value: 'DIR', help: 'directory of this node’s databases', required: true },
  'machine-id': {
    value: 'TEXT',
    help:
      'id of this machine, to detect clones; a shop whose data moved to other ids takes no orders ' +
      '(default: the hardware’s UUID, if it can be read)',
    schema: z.string().min(1).max(200),
  },
  http: { value: 'HOST:PORT', help: 'HTTP listen address', schema: hostPort, required: true },
  'admin-http': {
    value: 'HOST:PORT',
    help:
      'separate address for metrics, the console, the admin pages and their APIs, ' +
      'which --http then no longer serves',
    schema: hostPort,
  },
  shop: {
    value: 'HOST:PORT',
    help: 'additional storefront address, shared by all nodes on this machine that are given it',
    schema: hostPort,
  },
  p2p: { value: 'HOST:PORT', help: 'listen address for other nodes', schema: hostPort, required: true },
  'p2p-public': {
    value: 'HOST:PORT',
    help:
      'address at which other nodes reach this one (default: --p2p; ' +
      'if that is a wildcard, the --join entry with this host’s name, or else the host name)',
    schema: hostPort,
  },
  'node-url': {
    value: 'URL',
    help:
      'URL of this node, for operators and for clients that can reach it directly ' +
      '(default: http://HOST:PORT of --admin-http, or else of --http)',
    schema: url,
  },
  'public-url': {
    value: 'URL',
    help: 'the shop’s base URL for absolute links, the same on all nodes; cookies are Secure if it is https',
    schema: url,
  },
  'admin-url': {
    value: 'URL',
    help:
      'base URL of the admin at a host name of its own, such as https://admin.shop.example, ' +
      'so that storefront scripts can’t reach staff sessions; the same on all nodes',
    schema: url,
  },
  ...httpsFlags,
  'smtp-url': {
    value: 'URL',
    help:
      'SMTP server for the shop’s emails: smtp://USER:PASSWORD@HOST:587, or smtps://; ' +
      'other users can see a command line, so prefer the variable or the file',
  },
  'smtp-url-file': {
    value: 'FILE',
    help: 'file with the --smtp-url, or empty for none; SIGHUP reloads it',
  },
  'heartbeat-url': {
    value: 'URL',
    help:
      'URL of a monitor, which one node requests every minute; other users can see ' +
      'a command line, so prefer the variable or the file',
  },
  'heartbeat-url-file': {
    value: 'FILE',
    help: 'file with the --heartbeat-url, or empty for none; SIGHUP reloads it',
  },
  'alert-after': {
    value: 'TIME',
    help: 'how long a health issue must last before the owners get an email',
    schema: duration.refine((ms) => ms >= 1_000 && ms <= hourMs, 'from 1s to 1h'),
    fallback: '5m',
  },
  ...gatewayFlags,
  extension: {
    value: 'FILE[,…]',
    help: 'a .ts or .js module that extends the shop, the same on all nodes; it is trusted code',
  },
  'stop-delay': {
    value: 'TIME',
    help:
      'how long a stopping node keeps serving while /readyz fails, so that load balancers can notice; ' +
      'at least 12s with --dns-zone',
    schema: duration,
    fallback: '5s',
  },
  'trusted-proxy': {
    value: 'CIDR[,…]',
    help: 'reverse proxies whose X-Forwarded-For and X-Forwarded-Proto headers are trusted',
    schema: trustedProxies,
  },
  'shoppers-per-address': {
    value: 'N',
    help: 'shoppers who may share an IP address, as behind a NAT; scales the per-IP rate limits',
    schema: wholeNumber(1, 1_000_000),
    fallback: '1000',
  },
  'disable-budgets': {
    help: 'for load tests only: disable the rate limits on server time, orders and cart changes',
  },
  'webhooks-to-private-addresses': {
    help:
      'allow webhooks and image copies to reach loopback and private networks, also without https; ' +
      'disables SSRF protection',
  },
  'cors-origin': {
    value: 'URL[,…]',
    help: 'origins allowed to call the store API with tokens (CORS); never the admin API',
    schema: origins,
  },
  'secret-file': { value: 'FILE', help: 'cluster secret: one KEYID:BASE64KEY per line', required: true },
  'admin-token-file': { value: 'FILE', help: 'administrator token', required: true },
  join: {
    value: 'HOST:PORT[,…]',
    help: 'p2p addresses of all nodes; may include this node, and a host name may resolve to several nodes',
  },
  expect: {
    value: 'N',
    help:
      'bootstrap a cluster once N empty nodes, including all of --join, are connected; ' +
      'without it, only join. ' +
      'With 1, a node that lost its disk bootstraps an empty shop, ' +
      'so remove the flag once the cluster exists',
    schema: wholeNumber(1, 1_000),
  },
  capacity: {
    value: 'N',
    help: 'this node’s share of the shoppers, relative to the other nodes',
    schema: z
      .string()
      .regex(/^\d{1,3}(\.\d{1,3})?$/, 'a number from 0 to 999')
      .transform(Number),
    fallback: '1',
  },
  zone: {
    value: 'NAME',
    help: 'data center or rack of this node; cart replicas and voters are spread across zones',
    schema: zoneSchema,
  },
  currency: {
    value: 'CODE',
    help:
      'the shop’s currency (ISO 4217), fixed at bootstrap; a node with a different one is rejected ' +
      `(default: the shop’s, or ${defaultCurrencyCode} for a new shop)`,
    schema: currencySchema,
  },
  'server-set-size': {
    value: 'N',
    help: 'replicas of each cart',
    schema: wholeNumber(1, 7),
    fallback: '3',
  },
  'cart-acks': {
    value: 'N',
    help: 'replicas that must store a cart change before it is acknowledged',
    schema: wholeNumber(1, 3),
    fallback: '2',
  },
  'cart-sync-interval': {
    value: 'TIME',
    help: 'how often carts that a replica has missed are resent through the primary',
    schema: duration,
    fallback: '2s',
  },
  'order-wait': {
    value: 'TIME',
    help: 'how long an order request waits for the outcome before returning 202',
    schema: duration,
    fallback: '5s',
  },
  'idle-after': {
    value: 'TIME',
    help: 'idle time after which a login may move a user to a nearer or less busy home server',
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
    help: 'Raft heartbeat interval (default: 200ms, or a third of --election-timeout-min if that is less)',
    schema: duration,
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
    help: 'time after which a dead voter is replaced',
    schema: duration,
    fallback: '10m',
  },
  'scrub-interval': {
    value: 'TIME',
    help: 'pause between two comparisons of all rows with those of the voters, which find corruption',
    schema: duration,
    fallback: '10m',
  },
  ...backupFlags,
  'configure-socket': {
    value: 'PATH',
    help: 'set by the systemd service: socket that receives `souk configure` changes from other hosts',
  },
  'not-eligible': { help: 'never become a voter' },
  'log-level': { value: 'debug|info|warn|error', help: 'log level', fallback: 'info' },
  'log-level-file': {
    value: 'FILE',
    help: 'file that overrides --log-level; SIGHUP reloads it and the secret files',
  },
} as const satisfies FlagTable

/**
 * With `--dns-zone`, a stopping node serves at least this long, until resolvers have dropped its address. The
 * host may lose its power right after that, as in a reboot.
 */
const dnsStopDelayMs = (answerTtlSeconds + 2) * 1_000

type ParsedFlags = FlagValues<typeof nodeFlags>

/**
 * Parses and validates a node's command line.
 * @throws UsageError
 */
export function parseFlags(
  args: readonly string[],
  environment: NodeJS.ProcessEnv = {},
  hostName = hostname(),
): NodeFlags {
  return checkFlags(parseCommandLine({ flags: nodeFlags, operands: [] }, args, environment).flags, hostName)
}

/**
 * Validates combinations of flags and derives the node's configuration.
 * @throws UsageError
 */
export function checkFlags(given: ParsedFlags, hostName = hostname()) {
  const nodeConfig = toNodeConfig(given, hostName)
  if (nodeConfig.electionTimeoutMaxMs < nodeConfig.electionTimeoutMinMs)
    throw new UsageError('--election-timeout-max must not be shorter than --election-timeout-min')
  if (nodeConfig.heartbeatMs * 3 > nodeConfig.electionTimeoutMinMs)
    throw new UsageError('--election-timeout-min must be at least three heartbeats')
  if (given.smtpUrl !== null && given.smtpUrlFile !== null)
    throw new UsageError('--smtp-url and --smtp-url-file: give only one')
  if (given.heartbeatUrl !== null && given.heartbeatUrlFile !== null)
    throw new UsageError('--heartbeat-url and --heartbeat-url-file: give only one')
  checkGatewayFlags(given)
  checkAdminUrl(given)
  return {
    ...given,
    nodeConfig,
    dataDirectory: given.data,
    http: splitHostPort(given.http),
    adminHttp: given.adminHttp === null ? null : splitHostPort(given.adminHttp),
    https: checkHttpsFlags(given),
    shop: sharedAddress(given.shop, given.http),
    /** The base URL for links in emails. */
    shopUrl: given.publicUrl ?? deriveNodeUrl(given.shop ?? given.http, nodeConfig.p2p),
    stopDelayMs: Math.max(given.stopDelay, given.dnsZone === null ? 0 : dnsStopDelayMs),
    trustedProxies: given.trustedProxy ?? new BlockList(),
    p2pListen: given.p2p,
    corsOrigins: given.corsOrigin ?? [],
    extensionFiles: given.extension?.split(',').filter(Boolean) ?? [],
    backups: checkBackupFlags(given),
  }
}

function checkAdminUrl({ adminUrl, publicUrl, alias }: ParsedFlags): void {
  if (adminUrl === null) return
  if (publicUrl === null) throw new UsageError('--admin-url: give --public-url too')
  const admin = new URL(adminUrl)
  const shop = new URL(publicUrl)
  if (admin.protocol !== shop.protocol) throw new UsageError('--admin-url: use the scheme of --public-url')
  const { data: name } = domainName.safeParse(admin.hostname)
  if (name === undefined) throw new UsageError('--admin-url: give a domain name, such as admin.shop.example')
  // Reject an admin host that equals the shop's host or is a parent domain of it, because the storefront
  // could then reach the admin's credentials. Cookies ignore the port, and a page may ask for the passkeys of
  // any parent domain.
  if (`.${shop.hostname.replace(/\.$/, '')}`.endsWith(`.${name}`))
    throw new UsageError('--admin-url: its host must not be that of --public-url, or a domain above it')
  if (alias?.includes(name)) throw new UsageError('--admin-url: its host must not be in --alias')
}

/**
 * Rejects an advertised address that peers can't dial, such as 0.0.0.0 or port 0. Otherwise the mistake would
 * surface only at the first reconnect.
 */
function requireReachable(address: string, flag: string, remedy: string): string {
  if (isReachable(address.includes('://') ? address : `http://${address}`)) return address
  throw new UsageError(`${flag}: other hosts can't connect to ${address}; ${remedy}`)
}

function toNodeConfig(given: ParsedFlags, hostName: string): NodeConfig {
  const join = given.join?.split(',').filter(Boolean) ?? []
  for (const address of join) {
    if (!hostPort.safeParse(address).success) throw new UsageError(`--join: ${address} is not HOST:PORT`)
    requireReachable(address, '--join', 'give the --p2p-public of each node')
  }
  const p2pAddress = requireReachable(
    given.p2pPublic ?? derivePublicAddress(given.p2p, join, hostName),
    given.p2pPublic === null ? '--p2p' : '--p2p-public',
    'give --p2p-public HOST:PORT, at which the other nodes reach this one',
  )
  const node = nodeNameSchema.safeParse(given.name ?? hostName).data
  if (node === undefined)
    throw new UsageError('--name: letters, digits, dots, dashes and underscores, up to 63')
  return {
    node,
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
    scrubIntervalMs: given.scrubInterval,
  }
}

function sharedAddress(shop: string | null, http: string): Address | null {
  if (shop === null) return null
  if (shop === http)
    throw new UsageError('--shop: the address of --http is this node’s own; give another port')
  const address = splitHostPort(shop)
  if (address.port === 0) throw new UsageError('--shop: nodes can’t share port 0; give a fixed port')
  return address
}
