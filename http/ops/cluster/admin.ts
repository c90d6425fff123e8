import { html } from 'hono/html'
import { z } from 'zod'
import { adminPage, type AdminVisit } from '#http/core/routes/admin-page.ts'
import { check, pathId } from '#http/core/routes/input.ts'
import { readForm, seeOther } from '#http/core/routes/page.ts'
import { hidden, narrowView, textLink, strongText, paragraph } from '#http/core/ui/components.ts'
import type { Content } from '#http/core/ui/forms/fields.ts'
import { buttonForm } from '#http/core/ui/forms/form-page.ts'
import { attempt } from '#http/core/ui/forms/submission.ts'
import { msg, t } from '#http/core/ui/i18n/admin.ts'
import type { View } from '#http/core/ui/layouts/layout.ts'
import type { NodeApi } from '#node/api.ts'
import type { MemberStatus } from '#node/ops/monitoring/status.ts'
import { isSoukError, notFound } from '#util/errors.ts'
import { parseNodeName, type NodeName } from '#util/ids.ts'
import { confirmField } from './api/schemas.ts'

type Action = {
  /** A text with the placeholder `{node}`. */
  readonly title: string
  readonly effect: string
  /** Returns what the action means for the members that it leaves, or null if there is nothing to say. */
  readonly warn?: (others: readonly MemberStatus[]) => string | null
  readonly run: (cluster: NodeApi['cluster'], node: NodeName, confirm: string | undefined) => Promise<unknown>
}

/** Says that orders will depend on every voter, if fewer than three members are left to vote. */
function warnOfFewVoters(others: readonly MemberStatus[]): string | null {
  const [one, other, third] = others.filter(({ eligible }) => eligible).map(({ node }) => node)
  if (one === undefined || third !== undefined) return null
  return other === undefined
    ? t('Afterward, only {node} can vote. Orders stop whenever it is down.', { node: one })
    : t('Afterward, only {one} and {other} can vote. Orders stop whenever either is down.', { one, other })
}

const actions = {
  primary: {
    title: msg('Make {node} the primary'),
    effect: msg('Orders pause for a few milliseconds during the transfer. No requests fail.'),
    run: (cluster, node) => cluster.handOver(node),
  },
  drain: {
    title: msg('Drain {node}'),
    effect: msg(
      'The node moves its shoppers to other nodes and steps down if it is the primary. It keeps running, with its data and its vote.',
    ),
    run: (cluster, node, confirm) => cluster.patchMember(node, { draining: true }, confirm !== undefined),
  },
  take: {
    title: msg('Undrain {node}'),
    effect: msg('The node is assigned shoppers again within seconds.'),
    run: (cluster, node) => cluster.patchMember(node, { draining: false }),
  },
  succeed: {
    title: msg('Mark {node} as replaceable'),
    effect: msg(
      'Use this only if the node’s disk is lost; otherwise restart the node. A new node with an empty data directory can then take over its name and its vote.',
    ),
    run: (cluster, node, confirm) =>
      cluster.patchMember(node, { replaceable: true }, false, confirm === 'data-loss'),
  },
  remove: {
    title: msg('Remove {node} permanently'),
    effect: msg(
      'The node is removed once its images are replicated and the cluster can do without its vote. Keep it running until its own cluster page says to stop it. It can rejoin only with an empty data directory, so don’t remove a node that you plan to restart.',
    ),
    warn: warnOfFewVoters,
    run: (cluster, node, confirm) =>
      cluster.removeMember(node, confirm !== undefined, confirm === 'data-loss').catch((error: unknown) => {
        // The cluster page shows the progress of a removal that goes on by itself.
        const isGoingOn = cluster.view().members.some((member) => member.node === node && member.removing)
        if (!isGoingOn || !isSoukError(error) || !('awaitedBy' in error.data)) throw error
      }),
  },
  keep: {
    title: msg('Cancel the removal of {node}'),
    effect: msg('The node stays a member, and may vote as before.'),
    run: (cluster, node) => cluster.cancelRemoval(node),
  },
} as const satisfies Readonly<Record<string, Action>>

const actionSchema = z.enum(Object.keys(actions) as [keyof typeof actions])
const formSchema = z.object({ confirm: confirmField })

type ActionRequest = { node: NodeName; action: Action; path: string; others: MemberStatus[] }

/** @throws `not-found` if the path names no member. */
function parseAction({ context, shop }: AdminVisit): ActionRequest {
  const node = pathId(context, 'node', parseNodeName, 'member')
  const name = check(actionSchema, context.req.param('action'), 'action')
  const { members } = shop.node.cluster.view()
  const others = members.filter((member) => member.node !== node)
  if (others.length === members.length) throw notFound(t('the cluster has no member {node}', { node }))
  return { node, action: actions[name], path: `/admin/cluster/${node}/${name}`, others }
}

function confirmation(
  { node, action: { title, effect, warn }, path, others }: ActionRequest,
  message: Content = '',
  confirm?: string,
): View {
  const name = t(title, { node })
  const label = confirm === undefined ? name : t('{action} anyway', { action: name })
  const warning = warn?.(others)
  const content = html`${message} ${paragraph(t(effect))} ${warning && paragraph(strongText(warning))}
  ${buttonForm(path, label, '', hidden({ confirm }))} ${paragraph(textLink('/cluster', t('Back to cluster')))}`
  return { ...narrowView(`${name}?`, content), title: name }
}

/**
 * The confirmation pages for operator actions on a member: primary transfer, drain, undrain, replace, remove,
 * and cancel a removal.
 */
export const memberPages = [
  adminPage('system').get('/admin/cluster/:node/:action', (visit) => confirmation(parseAction(visit))),
  adminPage('system').post('/admin/cluster/:node/:action', async (visit) => {
    const { shop, context } = visit
    const request = parseAction(visit)
    const { confirm } = check(formSchema, await readForm(context), 'form')
    const run = async (): Promise<Response> => {
      await request.action.run(shop.node.cluster, request.node, confirm)
      return seeOther(shop, '/cluster')
    }
    return await attempt(run, (message, { code, data }) =>
      confirmation(request, message, code === 'needs-confirmation' ? String(data['confirm']) : undefined),
    )
  }),
]
