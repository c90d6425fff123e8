/** The cluster as this node sees it, and what an operator may change. */
import { z } from '@hono/zod-openapi'
import { withoutAbsent } from '../../node/kit/id-schemas.ts'
import { parseNodeName } from '../../node/kit/ids.ts'
import type { Endpoint } from '../endpoint.ts'
import { administrator, anybody } from '../endpoint.ts'
import { clusterDocument, clusterHistoryDocument, handOverDocument, memberDocument } from './documents.ts'
import { pathId } from '../kit/input.ts'
import { handOverBody, logLevelBody, memberBody } from '../kit/schemas.ts'
import { clusterEvents } from './events.ts'

const changingMember = {
  query: z.object({
    confirm: z.enum(['one-disk', 'data-loss']).optional().openapi({
      description:
        'The value that `needs-confirmation` named: `one-disk` when orders may be on one disk from then on, `data-loss` when a member that is down may have the only copies of some images',
    }),
  }),
  problems: ['not-found', 'conflict', 'needs-confirmation', 'no-primary', 'outcome-unknown'],
} as const

export const clusterRoutes: readonly Endpoint[] = [
  anybody.get('/api/cluster', {
    summary: 'The cluster as this node sees it',
    answers: { 200: clusterDocument },
    handler: ({ shop }) => shop.answers.json(shop.replica.cluster.view()),
  }),
  administrator.get('/api/admin/backup', {
    summary:
      'The whole shop as one file, streamed: catalog, pictures, orders, accounts and carts. `souk restore` begins a shop with it',
    answers: { 200: { 'application/octet-stream': z.string() } },
    problems: ['no-primary', 'overloaded'],
    handler: async ({ shop, context }) =>
      shop.answers.download(context, 'shop.backup', await shop.replica.backups.take(), {
        'Content-Type': 'application/octet-stream',
      }),
  }),
  clusterEvents,
  anybody.get('/api/cluster/history', {
    summary: 'How all members fared in the last hour, as this node heard it',
    answers: { 200: clusterHistoryDocument },
    handler: ({ shop }) => shop.answers.json(shop.replica.history.read()),
  }),
  administrator.post('/api/admin/cluster/primary', {
    summary: 'Hands the lease over, to the node named or the best one',
    body: handOverBody,
    isBodyOptional: true,
    answers: { 200: handOverDocument },
    problems: ['not-found', 'conflict', 'no-primary', 'outcome-unknown'],
    handler: async ({ shop, body }) =>
      shop.answers.json(await shop.replica.cluster.handOver(body.node ?? null)),
  }),
  administrator.patch('/api/admin/cluster/members/{node}', {
    ...changingMember,
    summary: 'Changes a member',
    body: memberBody,
    answers: { 200: memberDocument },
    handler: async ({ shop, context, query, body }) => {
      const node = pathId(context, 'node', parseNodeName, 'member')
      const patch = withoutAbsent(body)
      return shop.answers.json(
        await shop.replica.cluster.patchMember(
          node,
          patch,
          query.confirm !== undefined,
          query.confirm === 'data-loss',
        ),
      )
    },
  }),
  administrator.put('/api/admin/cluster/members/{node}/log-level', {
    summary: 'Changes the log level of a member, until it ends or reads its files again',
    body: logLevelBody,
    answers: { 200: logLevelBody },
    problems: ['not-found', 'conflict', 'no-primary', 'outcome-unknown'],
    handler: async ({ shop, context, body: { level } }) => {
      await shop.replica.cluster.setLogLevel(pathId(context, 'node', parseNodeName, 'member'), level)
      return shop.answers.json({ level })
    },
  }),
  administrator.delete('/api/admin/cluster/members/{node}', {
    ...changingMember,
    summary:
      'Removes a member for good. While other members still copy its data, the answer is `conflict` with `awaitedBy`',
    answers: { 204: 'Removed' },
    handler: async ({ shop, context, query }) => {
      const node = pathId(context, 'node', parseNodeName, 'member')
      await shop.replica.cluster.removeMember(
        node,
        query.confirm !== undefined,
        query.confirm === 'data-loss',
      )
      return shop.answers.empty(204)
    },
  }),
]
