import { html } from 'hono/html'
import { z } from 'zod'
import { adminPage, type AdminVisit } from '#http/core/routes/admin-page.ts'
import { check, pathId } from '#http/core/routes/input.ts'
import { readForm, seeOther } from '#http/core/routes/page.ts'
import { hidden, narrowView, textLink } from '#http/core/ui/components.ts'
import type { Content } from '#http/core/ui/forms/fields.ts'
import { buttonForm } from '#http/core/ui/forms/form-page.ts'
import { attempt } from '#http/core/ui/forms/submission.ts'
import { msg, t } from '#http/core/ui/i18n/admin.ts'
import type { View } from '#http/core/ui/layouts/layout.ts'
import type { NodeApi } from '#node/api.ts'
import { ignoreNotFound } from '#util/errors.ts'
import { parseNodeName, type NodeName } from '#util/ids.ts'
import type { ByName } from '#util/objects.ts'

type Action = {
  readonly title: (node: string) => string
  readonly effect: string
  readonly run: (cluster: NodeApi['cluster'], node: NodeName, confirm: string | undefined) => Promise<unknown>
}

const actions = {
  primary: {
    title: (node) => t('Make {node} the primary', { node }),
    effect: msg('Orders pause for a few milliseconds during the transfer. No requests fail.'),
    run: (cluster, node) => cluster.handOver(node),
  },
  drain: {
    title: (node) => t('Drain {node}', { node }),
    effect: msg(
      'The node moves its shoppers to other nodes and steps down if it is the primary. It keeps running, with its data and its vote.',
    ),
    run: (cluster, node) => cluster.patchMember(node, { draining: true }),
  },
  take: {
    title: (node) => t('Undrain {node}', { node }),
    effect: msg('The node is assigned shoppers again within seconds.'),
    run: (cluster, node) => cluster.patchMember(node, { draining: false }),
  },
  succeed: {
    title: (node) => t('Mark {node} as replaceable', { node }),
    effect: msg(
      'Use this only if the node’s disk is lost; otherwise restart the node. A new node with an empty data directory can then take over its name and its vote.',
    ),
    run: (cluster, node, confirm) =>
      cluster.patchMember(node, { replaceable: true }, false, confirm === 'data-loss'),
  },
  remove: {
    title: (node) => t('Remove {node} permanently', { node }),
    effect: msg(
      'The node is removed once its images are replicated, and another member takes over its vote. Keep it running until its own cluster page says to stop it. It can rejoin only with an empty data directory, so don’t remove a node that you plan to restart.',
    ),
    run: (cluster, node, confirm) =>
      cluster.removeMember(node, confirm !== undefined, confirm === 'data-loss'),
  },
} as const satisfies ByName<Action>

const actionSchema = z.enum(Object.keys(actions) as [keyof typeof actions])
const formSchema = z.object({ confirm: z.enum(['one-disk', 'data-loss']).optional() })

function parseAction({ context }: AdminVisit): { node: NodeName; action: Action; path: string } {
  const node = pathId(context, 'node', parseNodeName, 'member')
  const name = check(actionSchema, context.req.param('action'), 'action')
  return { node, action: actions[name], path: `/admin/cluster/${node}/${name}` }
}

function confirmation(
  { node, action: { title, effect }, path }: ReturnType<typeof parseAction>,
  message: Content = '',
  confirm?: string,
): View {
  const name = title(node)
  const label = confirm === undefined ? name : t('{action} anyway', { action: name })
  const content = html`${message}
    <p>${t(effect)}</p>
    ${buttonForm(path, label, '', hidden({ confirm }))}
    <p>${textLink('/cluster', t('Back to cluster'))}</p>`
  return { ...narrowView(`${name}?`, content), title: name }
}

/**
 * The confirmation pages for operator actions on a member: primary transfer, drain, undrain, replace, remove.
 */
export const memberPages = [
  adminPage('system').get('/admin/cluster/:node/:action', (visit) => confirmation(parseAction(visit))),
  adminPage('system').post('/admin/cluster/:node/:action', async (visit) => {
    const { shop, context } = visit
    const request = parseAction(visit)
    const { confirm } = check(formSchema, await readForm(context), 'form')
    const run = async (): Promise<Response> => {
      await request.action.run(shop.node.cluster, request.node, confirm).catch(ignoreNotFound)
      return seeOther(shop, '/cluster')
    }
    return await attempt(run, (message, { code, data }) =>
      confirmation(request, message, code === 'needs-confirmation' ? String(data['confirm']) : undefined),
    )
  }),
]
