import { z } from '@hono/zod-openapi'
import { nodeResponse, timeField } from '../../common/response-schemas.ts'

const healthProblemSchema = z.object({
  kind: z.string().openapi({ description: 'For programs, like `no-majority`, `dead` or `disk-full`' }),
  nodes: z.array(z.string()).openapi({ description: 'Those that it is about, or that must be started' }),
  sentence: z.string(),
  remedy: z.string().nullable(),
})

const backlogSchema = z.object({
  kind: z.string().openapi({ description: 'The kind of data, like `images`, `carts` or `log`' }),
  pending: z
    .int()
    .openapi({ description: 'Items or log entries that the member lacks or has yet to hand over' }),
  total: z.int().optional(),
  unavailable: z.int().optional().openapi({ description: 'Items that no member within its reach has' }),
  isBehind: z
    .boolean()
    .openapi({ description: 'More than recent writes is pending, or the data is not compared yet' }),
})

/** The response schema of a cluster member. */
export const memberResponse = z
  .object({
    node: z.string(),
    peerId: z.string(),
    url: z.string(),
    eligible: z.boolean(),
    voter: z.boolean(),
    alive: z.boolean(),
    primary: z.boolean(),
    draining: z.boolean().openapi({
      description:
        'Gives its users away: an administrator asked for it, its disk is full, or its catalog is behind',
    }),
    replaceable: z.boolean().openapi({
      description: 'An administrator allowed a new node to take over its name and its place',
    }),
    capacity: z.number(),
    capacityInUse: z.number(),
    zone: z.string().nullable(),
    catalogVersion: z.int(),
    catalogDigest: z.string(),
    users: z.int(),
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
  .openapi('Member')

const healthSchema = z
  .object({
    state: z.enum(['well', 'troubled', 'waiting']).openapi({
      description: '`waiting`: no order can be decided now. `troubled`: orders go on, but something is wrong',
    }),
    sentence: z.string().openapi({ example: 'Orders are waiting: 1 of 3 voters is alive. Start n2 or n3.' }),
    remedy: z.string().nullable().openapi({ description: 'The action to take, if there is one' }),
    troubles: z.array(healthProblemSchema).openapi({ description: 'All that is wrong, the worst first' }),
  })
  .openapi('Condition', { description: 'How the cluster is, as this node knows it' })

/** The response schema of `GET /api/cluster/events`. */
export const clusterEventsResponse = z.object({
  items: z.array(
    z
      .object({
        at: timeField.openapi({ description: 'Also its id: no two events of a node have the same' }),
        kind: z.string().openapi({ description: 'For programs, like `primary`, `dead` or `joined`' }),
        node: z.string().nullable().openapi({ description: 'The member that it is about' }),
        sentence: z.string().openapi({ example: 'n2 is the primary: n1 was killed or crashed.' }),
      })
      .openapi('ClusterEvent'),
  ),
})

const series = z.array(z.number().nullable())
/** The response schema of `GET /api/cluster/history`. */
export const clusterHistoryResponse = z
  .object({
    intervalMs: z.int(),
    orders: series.openapi({ description: 'New orders of the whole shop in each interval' }),
    members: z.array(
      z.object({
        node: z.string(),
        slowMs: series.openapi({ description: '95 of 100 answers to shoppers came faster' }),
        failures: series.openapi({ description: 'Requests of shoppers that failed (5xx)' }),
        loadPercent: series,
        diskPercent: series.openapi({ description: 'How full the disk is' }),
      }),
    ),
  })
  .openapi('ClusterHistory', {
    description: 'One value for each interval, the newest last; null while nothing was heard',
  })

/** The response schema of `GET /api/cluster`. */
export const clusterResponse = z
  .object({
    node: z.string(),
    term: z.int(),
    primary: nodeResponse.nullable(),
    leaseRemainingMs: z.number(),
    condition: healthSchema,
    commitIndex: z.int(),
    appliedIndex: z.int(),
    catalog: z.object({ version: z.int(), digest: z.string() }),
    orders: z.object({ count: z.int(), digest: z.string() }).nullable(),
    settled: z
      .boolean()
      .openapi({ description: 'This node lacks nothing that it can get, and has nothing to hand over' }),
    fetching: z
      .array(z.string())
      .openapi({ description: 'Members that are still fetching data which may be on only one other member' }),
    homes: z.object({ takeovers: z.int(), migrations: z.int(), merges: z.int() }),
    halted: z.string().nullable(),
    members: z.array(memberResponse),
  })
  .openapi('Cluster')

/** The response schema of a primary transfer. */
export const primaryTransferResponse = z.object({ node: z.string(), term: z.int() }).openapi('Primary')
