import { z } from '@hono/zod-openapi'
import { requestObject } from '#http/core/routes/request-schemas.ts'
import { nodeResponse, timeField, responseObject } from '#http/core/routes/response-schemas.ts'
import { logLevels } from '#util/log-level.ts'

const healthProblemSchema = z.object({
  kind: z.string().describe('A stable code, such as `no-majority`, `dead` or `disk-full`'),
  nodes: z.array(z.string()).describe('The nodes that are affected or must be started'),
  subject: z.string().optional().describe('What it concerns, such as the name of a webhook or a gateway'),
  sentence: z.string(),
  remedy: z.string().nullable(),
  dates: z
    .object({ calendar: z.string(), clock: z.string() })
    .optional()
    .describe('For `wrong-clock`: the last trusted date, and the date of the clocks'),
})

const backlogSchema = z.object({
  kind: z.string().describe('The kind of data, such as `images`, `carts` or `log`'),
  pending: z.int().describe('Items or log entries that the member has yet to fetch or hand off'),
  total: z.int().optional(),
  unavailable: z.int().optional().describe('Items that no reachable member has'),
  isBehind: z.boolean().describe('Whether it lags by more than recent writes, or is not compared yet'),
})

/** The response schema of a cluster member. */
export const memberResponse = responseObject('Member', {
  node: z.string(),
  peerId: z.string(),
  url: z.string(),
  p2p: z.string().describe('The `HOST:PORT` at which other nodes reach it'),
  release: z.string().describe('The version of Souk that it ran when it last reached the primary'),
  featureLevel: z.int().describe('The feature level of that release'),
  eligible: z.boolean(),
  voter: z.boolean(),
  alive: z.boolean(),
  primary: z.boolean(),
  preferred: z
    .boolean()
    .describe('Whether an operator has chosen it as the primary, so that the role returns to it'),
  draining: z
    .boolean()
    .describe(
      'Its users are moving to other nodes: on request, or because its disk is full or its catalog is behind',
    ),
  removing: z.boolean().describe('Whether its removal is under way, which finishes by itself'),
  replaceable: z.boolean().describe('Whether a new node may take over its name and membership'),
  capacity: z.number(),
  capacityInUse: z.number(),
  zone: z.string().nullable(),
  catalogVersion: z.int(),
  catalogDigest: z.string(),
  users: z.int().describe('The users whose home server it is. While it drains, only the active ones'),
  carts: z.int(),
  undeliveredCarts: z.int(),
  underReplicatedCarts: z.int(),
  oldestUndeliveredMs: z.int(),
  oldestUnderReplicatedMs: z.int(),
  backlogs: z.array(backlogSchema),
  loadPercent: z.number(),
  lastSeenMs: z.number(),
  troubles: z.array(healthProblemSchema),
})

const certificateSchema = z.object({
  names: z.array(z.string()),
  source: z.enum(['acme', 'files']),
  state: z.enum(['missing', 'valid', 'expired']),
  expiresAt: timeField.nullable().describe('Null while there is none'),
  renewsAt: timeField
    .nullable()
    .describe('When it is due for renewal. Null while the configured CA has issued none'),
  error: z.string().nullable().describe('Why it is not renewed, and when the next attempt is'),
})

const healthSchema = z
  .object({
    state: z
      .enum(['well', 'troubled', 'waiting'])
      .describe('`waiting`: orders cannot be committed. `troubled`: degraded, but orders are committed'),
    sentence: z.string().openapi({ example: 'Orders are waiting: 1 of 3 voters is alive. Start n2 or n3.' }),
    remedy: z.string().nullable().describe('The action to take, if there is one'),
    troubles: z.array(healthProblemSchema).describe('All health problems, worst first'),
  })
  .openapi('Condition', { description: 'The health of the cluster, as this node sees it' })

/** The response schema of `GET /api/cluster/events`. */
export const clusterEventsResponse = z.object({
  items: z.array(
    responseObject('ClusterEvent', {
      at: timeField.describe('Also the event’s id, unique per node'),
      kind: z.string().describe('A stable code, such as `primary`, `dead` or `joined`'),
      node: z.string().nullable().describe('The affected member'),
      sentence: z.string().openapi({ example: 'n2 is the primary: n1 was killed or crashed.' }),
    }),
  ),
})

const series = z.array(z.number().nullable())
/** The response schema of `GET /api/cluster/history`. */
export const clusterHistoryResponse = z
  .object({
    intervalMs: z.int(),
    orders: series.describe('New orders per interval, across the cluster'),
    members: z.array(
      z.object({
        node: z.string(),
        slowMs: series.describe('p95 latency of shoppers’ requests'),
        failures: series.describe('Shoppers’ requests that failed (5xx)'),
        loadPercent: series,
        diskPercent: series.describe('Disk usage'),
      }),
    ),
  })
  .openapi('ClusterHistory', {
    description: 'One value per interval, newest last; null where no heartbeat arrived',
  })

/** The response schema of an upgrade's state. */
export const upgradeResponse = responseObject('Upgrade', {
  state: z
    .enum(['none', 'rolling', 'pending'])
    .describe(
      '`rolling`: the members’ releases differ. `pending`: all have rules that are not in effect yet',
    ),
  featureLevel: z.int().nullable().describe('The level of the rules in effect. Null outside a cluster'),
  finalizesAt: timeField.nullable().describe('When a pending upgrade is finalized automatically'),
  sentence: z.string().nullable().openapi({ example: 'The shop runs Souk 1.0.0 on every node.' }),
})

const dnsSchema = z.object({
  zone: z.string().describe('The delegated name').openapi({ example: 'nodes.shop.example' }),
  names: z.array(z.string()).describe('The shop’s names that lead to the delegated name'),
  hosts: z.array(
    z.object({
      address: z.string(),
      node: z.string().nullable().describe('Null if no member is known to be at the address'),
      isNameServer: z.boolean(),
      isGivenOut: z.boolean(),
    }),
  ),
  formerHosts: z
    .array(
      z.object({
        address: z.string(),
        node: z.string(),
        names: z.array(z.string()).describe('The names that still have a record with the address'),
        expiresAt: timeField.nullable().describe('When the deleted records expire. Null while one exists'),
        sentence: z.string(),
      }),
    )
    .describe('The addresses of removed members that must not be given up yet'),
  sentence: z.string().openapi({ example: 'nodes.shop.example leads to 192.0.2.1 (a).' }),
})

/** The response schema of `GET /api/cluster`. */
export const clusterResponse = responseObject('Cluster', {
  node: z.string(),
  term: z.int(),
  primary: nodeResponse.nullable(),
  leaseRemainingMs: z.number(),
  isCopy: z.boolean().describe('Whether this shop is a copy, which sends nothing and writes no backups.'),
  condition: healthSchema,
  faultTolerance: z
    .object({
      failures: z.int().describe('How many more voters may fail before orders have to wait'),
      sentence: z.string(),
    })
    .nullable()
    .describe('Null while this node knows no primary, or is not a member'),
  certificate: certificateSchema.nullable().describe('This node’s TLS certificate. Null without `--https`'),
  aliases: z
    .array(certificateSchema)
    .describe('The certificates that this node orders for `--alias` and `--admin-url`'),
  dns: dnsSchema.nullable().describe('What this node answers for `--dns-zone`. Null without that flag'),
  commitIndex: z.int(),
  appliedIndex: z.int(),
  catalog: z.object({ version: z.int(), digest: z.string() }),
  orders: z.object({ count: z.int(), digest: z.string() }).nullable(),
  settled: z.boolean().describe('Whether this node has nothing left to fetch or hand off'),
  fetching: z
    .array(z.string())
    .describe('Members that are still fetching data that may have only one replica'),
  backup: z
    .object({
      location: z.string().describe('A hash of the bucket’s URL, or of the directory’s id'),
      copiedAt: z.string().nullable().describe('The time of the newest copy, or null if none is known'),
      ageMs: z
        .int()
        .nullable()
        .describe('The age of the newest copy, which also grows while the shop is idle'),
      lagMs: z.int().describe('How long the oldest change that is not in the bucket has waited'),
      error: z.string().nullable().describe('Why the last attempt failed, if no voter can use the bucket'),
      isBehind: z.boolean().describe('Whether the lag or the error has lasted more than ten seconds'),
    })
    .nullable()
    .describe('Continuous backup, or null without `--backup-to`'),
  upgrade: upgradeResponse,
  homes: z.object({ takeovers: z.int(), migrations: z.int(), merges: z.int() }),
  halted: z.string().nullable(),
  members: z.array(memberResponse),
})

/** The response schema of a primary transfer. */
export const primaryTransferResponse = responseObject('Primary', { node: z.string(), term: z.int() })

/** The field with which an operator accepts the risk of a change to a member. */
export const confirmField = z.enum(['one-disk', 'data-loss', 'all-drained']).optional()

/** The body that sets a log level. */
export const logLevelBody = requestObject('LogLevel', { level: z.enum(logLevels) })

/** The response schema of a join token. */
export const joinTokenResponse = responseObject('JoinToken', {
  id: z.string(),
  cluster: z.string().describe('The id of the cluster'),
  expiresAt: z.iso.datetime(),
  usedBy: z.array(z.string()).describe('The first 50 IP addresses that have fetched the secrets with it'),
})
/** A join token in the API. */
export type JoinTokenResponse = z.infer<typeof joinTokenResponse>
