/** The state of the gateways, on the payments page and among the dashboard's problems. */

import { html } from 'hono/html'
import type { AppContext } from '#http/core/context.ts'
import { relativeTime } from '#http/core/ui/admin-components.ts'
import { paragraph, smallText, table, textLink } from '#http/core/ui/components.ts'
import { disclosure } from '#http/core/ui/forms/fields.ts'
import { linkTo, msg, t, tHtml, tLink } from '#http/core/ui/i18n/admin.ts'
import type { Html } from '#http/core/ui/layouts/layout.ts'
import { manualPath } from '#http/core/ui/manual-links.ts'
import { dashboardProblems } from '#http/shop/dashboard/slots.ts'
import { orderHref } from '#http/shop/orders/admin/components.ts'
import { reviewPath } from '#http/shop/orders/admin/holds.ts'
import type { Connection, Failure, GatewayStatus } from '#node/shop/payments/payment.ts'

const ordersShown = 5

/** One node's connection to one provider. */
type NodeConnection = Connection & { readonly node: string }

const outage = [
  msg('{provider} can’t be reached'),
  msg(
    'Customers can’t pay there right now. Payments and refunds catch up by themselves. If this lasts, check the provider’s status page and the servers’ internet access.',
  ),
] as const
/** What each failure means, and what to do. */
const explanations = {
  unreachable: outage,
  'server-error': outage,
  'rate-limited': [
    msg('{provider} limits this shop’s requests'),
    msg('The shop asks less often until that ends. Payments and refunds catch up by themselves.'),
  ],
  unauthorized: [
    msg('{provider} rejects the API key'),
    msg('Put a valid key into its file, and reload the nodes.'),
  ],
  forbidden: [
    msg('The {provider} key lacks a permission'),
    msg('Allow it payments, refunds, disputes and events.'),
  ],
  missing: [
    msg('{provider} doesn’t know one of this shop’s payments'),
    msg('Check that the key belongs to the same account and mode as before.'),
  ],
  amount: [msg('{provider} refused an order’s amount'), msg('Offer bank transfer for such orders.')],
  currency: [msg('{provider} doesn’t take the shop’s currency'), msg('Offer another payment method.')],
  rejected: [msg('{provider} refused a request'), msg('Check your account with the provider.')],
  signature: [
    msg('A webhook could not be verified'),
    msg(
      'Give every node the webhook’s secret or ID from {provider}. Payments are still recorded, but later.',
    ),
  ],
  defect: [msg('The gateway to {provider} has a defect'), msg('Send this message to its developer.')],
} as const satisfies { [failure in Failure]: readonly [string, string] }

const remedies = {
  noKey: msg(
    'Connect it on every node. Its refunds and unfinished payments wait while the primary lacks it.',
  ),
  testMode: msg(
    'Test payments mark orders as paid, but no money moves. They count in your books, so refund them, and switch to your live key before you open.',
  ),
  noOrder: msg('This can follow a restore from a backup. Refund or fulfill them.'),
  unconfirmed: msg('Their provider is no longer connected, or doesn’t know them. Look them up there.'),
}

const listNames = (nodes: readonly { node: string }[]): string =>
  [...new Set(nodes.map(({ node }) => node))].join(', ')

function problemHtml(title: string, remedy: string, detail = ''): Html {
  return html`<li>
    ${textLink('/admin/payments#gateways', title)}. ${remedy}
    ${detail !== '' && html`<br />${smallText(detail)}`}
  </li>`
}

/** Returns the connections of each gateway that a node has, or that has open orders. */
function groupConnections({ nodes, backlog }: GatewayStatus): Map<string, NodeConnection[]> {
  const all = nodes.flatMap(({ node, gateways }) => gateways.map((one) => ({ ...one, node })))
  const groups = Map.groupBy(all, ({ gateway }) => gateway)
  for (const { gateway } of backlog?.openOrders ?? []) if (!groups.has(gateway)) groups.set(gateway, [])
  return groups
}

function listFailures(provider: string, connections: readonly NodeConnection[]): Html[] {
  const all = connections.flatMap(({ node, problems }) => problems.map((problem) => ({ ...problem, node })))
  return [...Map.groupBy(all, ({ failure }) => explanations[failure])].map(([[title, remedy], problems]) =>
    problemHtml(
      t(title, { provider }),
      t(remedy, { provider }),
      `${listNames(problems)}: ${problems[0]!.message}`,
    ),
  )
}

function listGatewayProblems(
  { nodes }: GatewayStatus,
  gateway: string,
  connections: NodeConnection[],
): Html[] {
  const provider = connections[0]?.provider ?? gateway
  const lacking = nodes.filter(({ node }) => connections.every((one) => one.node !== node))
  const testing = connections.filter(({ mode }) => mode === 'test')
  const testMode =
    testing.length < nodes.length
      ? t('{provider} is in test mode on {nodes}', { provider, nodes: listNames(testing) })
      : t('{provider} is in test mode', { provider })
  const noKey = t('{provider} is not connected on {nodes}', { provider, nodes: listNames(lacking) })
  return [
    ...listFailures(provider, connections),
    lacking.length > 0 && problemHtml(noKey, t(remedies.noKey)),
    testing.length > 0 && problemHtml(testMode, t(remedies.testMode)),
  ].filter((item) => item !== false)
}

function listUnmatched({ backlog }: GatewayStatus): Html[] {
  const groups = Map.groupBy(backlog?.unmatchedPayments ?? [], (one) => `${one.gateway} ${one.isConfirmed}`)
  return [...groups.values()].map((payments) => {
    const { provider, isConfirmed } = payments[0]!
    const text = isConfirmed
      ? msg('{provider} has {count, plural, one {# payment} other {# payments}} without an order')
      : msg('{provider} may have {count, plural, one {# payment} other {# payments}} that the shop lacks')
    const link = textLink(`${reviewPath}#payments`, t(text, { provider, count: payments.length }))
    return html`<li>${link}. ${t(isConfirmed ? remedies.noOrder : remedies.unconfirmed)}</li>`
  })
}

function listOrders({ i18n, node }: AppContext, { backlog }: GatewayStatus): Html[] {
  const { code } = node.catalog.currency()
  if (backlog === null) return []
  const { failedRefunds, pendingRefunds, openDisputes, unclearPayments, waitingPayments } = backlog
  const testing = new Set(node.gateways.listInTestMode().map((definition) => definition.id))
  const list = (orders: typeof failedRefunds, text: string): Html[] =>
    orders.slice(0, ordersShown).map(({ order, number, amount, currency = code, provider }) => {
      const values = { amount: i18n.money(amount, currency), number, provider, a: linkTo(orderHref(order)) }
      return html`<li>${tHtml(text, values)}</li>`
    })
  return [
    list(
      waitingPayments,
      msg(
        'The payment of {amount} for <a>order {number}</a> is waiting for you. Accept or review it in {provider}.',
      ),
    ),
    list(
      unclearPayments,
      msg(
        '{provider} has held or moved {amount} of <a>order {number}</a>, and has not said why. Look it up there.',
      ),
    ),
    list(
      openDisputes.filter(({ turn = 'merchant' }) => turn === 'merchant'),
      msg('The payment of {amount} for <a>order {number}</a> is disputed. Respond in {provider}.'),
    ),
    list(
      openDisputes.filter(({ turn = 'merchant' }) => turn !== 'merchant'),
      msg(
        'The payment of {amount} for <a>order {number}</a> is disputed. {provider} needs nothing from you now.',
      ),
    ),
    list(
      failedRefunds,
      msg(
        'The refund of {amount} for <a>order {number}</a> failed. Try again, or send the money another way.',
      ),
    ),
    list(
      backlog.testPayments.filter(({ gateway }) => !testing.has(gateway)),
      msg(
        'Your books count a test payment of {amount} for <a>order {number}</a>. To reverse it, record a refund as sent another way, and send no money.',
      ),
    ),
    list(
      pendingRefunds.filter(({ turn }) => turn === 'merchant'),
      msg(
        'The refund of {amount} for <a>order {number}</a> is waiting for you. Check your balance at {provider}.',
      ),
    ),
    list(
      pendingRefunds.filter(({ turn }) => turn !== 'merchant'),
      msg(
        'The refund of {amount} for <a>order {number}</a> is pending at {provider}. You don’t need to send it again.',
      ),
    ),
  ].flat()
}

/** Returns a list item for each problem with a gateway, with what to do. A shop without any has none. */
function listProblems(shop: AppContext, status: GatewayStatus): Html[] {
  const own = [...groupConnections(status)].flatMap(([id, group]) => listGatewayProblems(status, id, group))
  return [...own, ...listUnmatched(status), ...listOrders(shop, status)]
}

function nodesTable(shop: AppContext, connections: readonly NodeConnection[]): Html {
  const rows = connections.map(({ node, mode, isOffered, acceptsWebhooks, lastWebhookAt, problems }) => {
    const name = mode === 'live' ? t('mode|Live') : t('mode|Test')
    const state = problems.length > 0 ? t('{mode}, failing', { mode: name }) : name
    const noWebhook = acceptsWebhooks ? t('webhook|None yet') : t('Not set up')
    const webhook = lastWebhookAt ? relativeTime(shop, lastWebhookAt) : noWebhook
    return [node, isOffered ? state : t('Not offered to shoppers'), webhook]
  })
  return table('list', [t('Node'), t('Mode'), t('Last webhook')], rows)
}

function gatewayHtml(shop: AppContext, connections: readonly NodeConnection[]): Html {
  const { gateway, provider } = connections[0]!
  const events = shop.node.gateways.get(gateway)?.webhookEvents
  const webhookText = tHtml(
    'At {provider}, add the webhook <code>{url}</code> with these events, and give its secret or ID to every node.',
    { provider, url: `${shop.shopUrl}/api/gateways/${gateway}/webhook` },
  )
  const webhook = disclosure(t('Set up the webhook'), [
    paragraph(webhookText),
    paragraph(events?.map((name) => html`${smallText(name)}<br />`)),
  ])
  return html`<h3>${provider}</h3>
    ${nodesTable(shop, connections)} ${events && webhook}`
}

/**
 * Renders the status of each gateway with the instructions for its webhook, and how to add the built-in ones.
 */
export async function gatewaySections(shop: AppContext): Promise<Html> {
  const status = await shop.node.gateways.status()
  const problems = listProblems(shop, status)
  const connected = [...groupConnections(status).values()].filter((group) => group.length > 0)
  const setups = {
    stripe: msg(
      'To accept cards and wallets, save your Stripe secret key in a file. With the launcher, name it <code>.souk/stripe-key</code> and restart the shop. On servers, run <code>sudo souk configure --stripe-key-file FILE</code>. The key is never stored in the shop or its backups. See <a>the guide to Stripe</a>.',
    ),
    paypal: msg(
      'To accept PayPal, save your app’s credentials in a file. With the launcher, name it <code>.souk/paypal-credentials</code> and restart the shop. On servers, run <code>sudo souk configure --paypal-credentials-file FILE</code>. See <a>the guide to PayPal</a>.',
    ),
  }
  const lacking = Object.entries(setups).filter(([id]) => connected.every(([one]) => one!.gateway !== id))
  const list = html`<ul class="problems">
    ${problems}
  </ul>`
  return html`<div id="gateways">
    ${problems.length > 0 && list} ${connected.map((group) => gatewayHtml(shop, group))}
    ${lacking.map(([id, text]) => paragraph(tLink(text, `${manualPath}/merchant/${id}.md`)))}
  </div>`
}

/**
 * Removes a gateway's connection problems from `status` if the node already reports a trouble for that
 * gateway. Troubles are the alerts that `souk status` shows. The dashboard lists them separately, so the
 * problem would appear twice.
 */
function omitTroubles({ node }: AppContext, status: GatewayStatus): GatewayStatus {
  const troubled = new Set(node.troubles.list().map((trouble) => trouble.subject))
  const omit = (one: Connection): Connection => (troubled.has(one.gateway) ? { ...one, problems: [] } : one)
  return { ...status, nodes: status.nodes.map((one) => ({ ...one, gateways: one.gateways.map(omit) })) }
}

/**
 * Lists payment gateway problems on the dashboard, such as disputes and failed refunds. It skips connection
 * problems that the dashboard already shows as cluster alerts (troubles).
 */
export const gatewayProblems = dashboardProblems.fill({
  position: 10,
  permission: 'finances:read',
  render: async ({ shop }) => listProblems(shop, omitTroubles(shop, await shop.node.gateways.status())),
})
