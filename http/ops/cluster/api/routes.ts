import { z } from '@hono/zod-openapi'
import { administrator, anybody, textResponse } from '#http/core/routes/endpoint.ts'
import { pathId, pathParameter } from '#http/core/routes/input.ts'
import { commitProblems, writeProblems } from '#http/core/routes/problems.ts'
import { requestObject } from '#http/core/routes/request-schemas.ts'
import { createListSchema } from '#http/core/routes/response-schemas.ts'
import { costs } from '#http/core/server/rate-limits/costs.ts'
import type { NodeApi } from '#node/api.ts'
import { omitUndefined, idSchema } from '#util/id-schemas.ts'
import { parseNodeName } from '#util/ids.ts'
import { clusterEvents } from './events.ts'
import {
  clusterHistoryResponse,
  clusterResponse,
  confirmField,
  joinTokenResponse,
  logLevelBody,
  memberResponse,
  primaryTransferResponse,
  upgradeResponse,
} from './schemas.ts'

const primaryTransferBody = requestObject('HandOver', {
  node: idSchema(parseNodeName).optional().openapi({ type: 'string', minLength: 1, maxLength: 63 }),
})

const memberBody = z
  .strictObject({
    eligible: z.boolean().optional(),
    draining: z.boolean().optional(),
    capacity: z.number().min(0).max(1_000).optional(),
    replaceable: z
      .boolean()
      .optional()
      .describe('Let the next node that joins under this name replace the member. Only while it is down'),
  })
  .refine((patch) => Object.keys(patch).length > 0, 'eligible, draining, capacity or replaceable')
  .openapi('MemberPatch')

const memberChangeSpec = {
  query: z.object({
    confirm: confirmField.describe(
      'The value from `needs-confirmation`: `one-disk` if orders may be left with one replica, ' +
        '`data-loss` if a member that is down may have the only replicas of some images, ' +
        '`all-drained` if no other member can take over the shoppers',
    ),
  }),
  problems: ['not-found', 'conflict', 'needs-confirmation', 'no-primary', 'outcome-unknown'],
} as const

const operators = administrator('system')
const ttlSecondsMax = 30 * 86_400

function serializeToken({ expiresAtMs, ...token }: ReturnType<NodeApi['joinTokens']['list']>[number]) {
  return { ...token, expiresAt: new Date(expiresAtMs).toISOString() }
}

/** The endpoints for cluster status, membership changes, join tokens and backups. */
export const clusterRoutes = [
  anybody.get('/api/cluster', {
    summary: 'Get the cluster status, as this node sees it',
    cost: costs.system,
    response: clusterResponse,
    handler: ({ shop }) => shop.node.cluster.view(),
  }),
  operators.get('/api/admin/backup', {
    isSensitive: true,
    summary: 'Download a backup of the whole shop, for `souk restore`',
    response: textResponse('application/octet-stream'),
    problems: ['no-primary', 'overloaded'],
    handler: async ({ shop, context }) =>
      shop.responses.download(context, 'shop.backup', await shop.node.backups.take(), {
        'Content-Type': 'application/octet-stream',
      }),
  }),
  clusterEvents,
  anybody.get('/api/cluster/history', {
    summary: 'Get the statistics of all members for the last hour',
    cost: costs.system,
    response: clusterHistoryResponse,
    handler: ({ shop }) => shop.node.statsHistory.read(),
  }),
  operators.post('/api/admin/cluster/primary', {
    summary: 'Transfer the primary role to the given voter, or to the best candidate',
    body: primaryTransferBody,
    isBodyOptional: true,
    response: primaryTransferResponse,
    problems: ['not-found', ...writeProblems],
    handler: ({ shop, body }) => shop.node.cluster.handOver(body.node ?? null),
  }),
  operators.post('/api/admin/cluster/certificate-replacement', {
    summary: 'Order new certificates, with new keys and a new account, before they are due',
    response: z.object({ requestedAt: z.iso.datetime().describe('Each `renewsAt` passes it when done') }),
    handler: async ({ shop }) => ({
      requestedAt: new Date(await shop.node.certificates.replace()).toISOString(),
    }),
  }),
  operators.post('/api/admin/cluster/clock-confirmation', {
    summary:
      'Confirm that the members’ clocks are right after a long downtime or a jump, ' +
      'and issue the held invoices',
    response: z.object({ now: z.iso.datetime().describe('The shop’s date and time from now on') }),
    problems: commitProblems,
    handler: async ({ shop }) => ({ now: new Date(await shop.node.cluster.confirmClocks()).toISOString() }),
  }),
  operators.post('/api/admin/cluster/upgrade-finalization', {
    summary: 'Put the rules of the members’ release into effect now. After that, no host can go back',
    response: upgradeResponse,
    handler: ({ shop }) => shop.node.cluster.finalizeUpgrade(),
  }),
  operators.put('/api/admin/cluster/restart-lease', {
    summary: 'Acquire the exclusive right to restart this node, for five minutes, if the others can spare it',
    query: z.object({
      confirm: z
        .enum(['downtime'])
        .optional()
        .describe('Accept that orders wait, with fewer than three voters'),
    }),
    response: 'Acquired',
    problems: ['conflict', 'needs-confirmation', 'no-primary', 'outcome-unknown'],
    handler: ({ shop, query }) => shop.node.restartLease.acquire(query.confirm !== undefined),
  }),
  operators.delete('/api/admin/cluster/restart-lease', {
    summary: 'Release this node’s restart lease, so that the next node can restart',
    response: 'Released',
    problems: commitProblems,
    handler: ({ shop }) => shop.node.restartLease.release(),
  }),
  operators.patch('/api/admin/cluster/members/{node}', {
    ...memberChangeSpec,
    summary: 'Update a member',
    body: memberBody,
    response: memberResponse,
    handler: async ({ shop, context, query, body }) => {
      const node = pathId(context, 'node', parseNodeName, 'member')
      const confirmed = [query.confirm !== undefined, query.confirm === 'data-loss'] as const
      return await shop.node.cluster.patchMember(node, omitUndefined(body), ...confirmed)
    },
  }),
  operators.put('/api/admin/cluster/members/{node}/log-level', {
    summary: 'Set a member’s log level until it restarts or reloads its configuration',
    body: logLevelBody,
    response: logLevelBody,
    handler: async ({ shop, context, body: { level } }) => {
      await shop.node.cluster.setLogLevel(pathId(context, 'node', parseNodeName, 'member'), level)
      return { level }
    },
  }),
  operators.delete('/api/admin/cluster/members/{node}', {
    ...memberChangeSpec,
    summary:
      'Remove a member permanently. Returns `conflict` with `awaitedBy` while others still copy its data. ' +
      'The removal then finishes by itself',
    response: 'Removed',
    handler: async ({ shop, context, query }) => {
      const node = pathId(context, 'node', parseNodeName, 'member')
      await shop.node.cluster.removeMember(node, query.confirm !== undefined, query.confirm === 'data-loss')
    },
  }),
  operators.get('/api/admin/cluster/join-tokens', {
    summary: 'List the valid join tokens, without their secrets',
    response: createListSchema(joinTokenResponse),
    handler: ({ shop }) => ({ items: shop.node.joinTokens.list().map(serializeToken), next: null }),
  }),
  operators.post('/api/admin/cluster/join-tokens', {
    isSensitive: true,
    summary: 'Register a join token, whose secret `souk token create` derives from the cluster secret',
    body: requestObject('JoinTokenInput', {
      ttlSeconds: z.int().min(1).max(ttlSecondsMax, 'at most 30 days'),
    }),
    status: 201,
    response: joinTokenResponse,
    handler: async ({ shop, body }) =>
      serializeToken(await shop.node.joinTokens.create(body.ttlSeconds * 1_000)),
  }),
  operators.delete('/api/admin/cluster/join-tokens/{id}', {
    summary: 'Revoke a join token',
    response: 'Revoked, or did not exist',
    problems: commitProblems,
    handler: ({ shop, context }) => shop.node.joinTokens.revoke(pathParameter(context, 'id')),
  }),
]
