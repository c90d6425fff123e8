import { z } from '@hono/zod-openapi'
import { omitUndefined } from '../../../node/util/id-schemas.ts'
import { parseNodeName } from '../../../node/util/ids.ts'
import type { Endpoint } from '../endpoint.ts'
import { administrator, anybody } from '../endpoint.ts'
import {
  clusterResponse,
  clusterHistoryResponse,
  primaryTransferResponse,
  memberResponse,
} from './response-schemas.ts'
import { pathId } from '../../common/input.ts'
import { primaryTransferBody, logLevelBody, memberBody } from '../../common/request-schemas.ts'
import { clusterEvents } from './events.ts'

const memberChangeSpec = {
  query: z.object({
    confirm: z.enum(['one-disk', 'data-loss']).optional().openapi({
      description:
        'The value that `needs-confirmation` named: `one-disk` when orders may be on one disk from then on, `data-loss` when a member that is down may have the only copies of some images',
    }),
  }),
  problems: ['not-found', 'conflict', 'needs-confirmation', 'no-primary', 'outcome-unknown'],
} as const

/** The endpoints for cluster status, membership changes and backups. */
export const clusterRoutes: readonly Endpoint[] = [
  anybody.get('/api/cluster', {
    summary: 'The cluster as this node sees it',
    responses: { 200: clusterResponse },
    handler: ({ shop }) => shop.responses.json(shop.node.cluster.view()),
  }),
  administrator('system').get('/api/admin/backup', {
    summary:
      'The whole shop as one file, streamed: catalog, pictures, orders, accounts and carts. `souk restore` begins a shop with it',
    responses: { 200: { 'application/octet-stream': z.string() } },
    problems: ['no-primary', 'overloaded'],
    handler: async ({ shop, context }) =>
      shop.responses.download(context, 'shop.backup', await shop.node.backups.take(), {
        'Content-Type': 'application/octet-stream',
      }),
  }),
  clusterEvents,
  anybody.get('/api/cluster/history', {
    summary: 'How all members fared in the last hour, as this node heard it',
    responses: { 200: clusterHistoryResponse },
    handler: ({ shop }) => shop.responses.json(shop.node.statsHistory.read()),
  }),
  administrator('system').post('/api/admin/cluster/primary', {
    summary: 'Hands the lease over, to the node named or the best one',
    body: primaryTransferBody,
    isBodyOptional: true,
    responses: { 200: primaryTransferResponse },
    problems: ['not-found', 'conflict', 'no-primary', 'outcome-unknown'],
    handler: async ({ shop, body }) =>
      shop.responses.json(await shop.node.cluster.handOver(body.node ?? null)),
  }),
  administrator('system').patch('/api/admin/cluster/members/{node}', {
    ...memberChangeSpec,
    summary: 'Changes a member',
    body: memberBody,
    responses: { 200: memberResponse },
    handler: async ({ shop, context, query, body }) => {
      const node = pathId(context, 'node', parseNodeName, 'member')
      const patch = omitUndefined(body)
      return shop.responses.json(
        await shop.node.cluster.patchMember(
          node,
          patch,
          query.confirm !== undefined,
          query.confirm === 'data-loss',
        ),
      )
    },
  }),
  administrator('system').put('/api/admin/cluster/members/{node}/log-level', {
    summary: 'Changes the log level of a member, until it ends or reads its files again',
    body: logLevelBody,
    responses: { 200: logLevelBody },
    problems: ['not-found', 'conflict', 'no-primary', 'outcome-unknown'],
    handler: async ({ shop, context, body: { level } }) => {
      await shop.node.cluster.setLogLevel(pathId(context, 'node', parseNodeName, 'member'), level)
      return shop.responses.json({ level })
    },
  }),
  administrator('system').delete('/api/admin/cluster/members/{node}', {
    ...memberChangeSpec,
    summary:
      'Removes a member for good. While other members still copy its data, the answer is `conflict` with `awaitedBy`',
    responses: { 204: 'Removed' },
    handler: async ({ shop, context, query }) => {
      const node = pathId(context, 'node', parseNodeName, 'member')
      await shop.node.cluster.removeMember(node, query.confirm !== undefined, query.confirm === 'data-loss')
      return shop.responses.empty(204)
    },
  }),
]
