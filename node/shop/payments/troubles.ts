/**
 * Reports payment problems to operators as troubles. The provider's own error messages are shown only in the
 * admin.
 */

import { withValues, type Message } from '#util/message.ts'
import type { TroubleKind } from '#util/trouble-kinds.ts'
import type { Trouble } from '#util/troubles.ts'
import type { GatewayClient } from './client.ts'
import { generalFailures } from './failures.ts'
import type { PaymentMethodService } from './methods.ts'
import type { PaymentContext } from './payments-table.ts'

const seeAdmin = 'Open /admin/payments, which shows the provider’s response at each node.'

const noMethod: Trouble = {
  kind: 'no-payment-method',
  nodes: [],
  sentence: 'Orders are refused, because no payment method works.',
  remedy: 'Repair the payment provider, or offer another method at /admin/payments.',
}

/** Returns the worst trouble of a gateway at this node, if it has any. */
function checkGateway(client: GatewayClient): Trouble[] {
  const { refusal, isCheckoutFailing, lacksPermission, lasting } = client.health()
  const provider = client.definition.name
  const report = (kind: TroubleKind, sentence: Message, remedy = seeAdmin): Trouble[] => [
    { kind, nodes: [], subject: client.id, sentence, remedy },
  ]
  if (refusal === 'unauthorized')
    return report(
      'gateway-refused',
      withValues('{provider} rejects the API key.', { provider }),
      'Put a valid key into its file, and reload the nodes. /admin/payments names them.',
    )
  if (refusal === 'currency')
    return report('gateway-refused', withValues('{provider} doesn’t take the shop’s currency.', { provider }))
  if (refusal !== null)
    return report('gateway-refused', withValues('The gateway to {provider} has a defect.', { provider }))
  if (lasting.some(({ operation, failure }) => operation === 'verify' && generalFailures.has(failure)))
    return report(
      'gateway-down',
      withValues('{provider} can’t be reached, so shoppers can’t pay there.', { provider }),
      'Check the provider’s status page, and the internet access of the nodes that /admin/payments names.',
    )
  if (isCheckoutFailing)
    return report('checkout-failing', withValues('{provider} accepts no new payments.', { provider }))
  if (lacksPermission)
    return report(
      'payments-failing',
      withValues('The {provider} key lacks a permission, so disputes or refunds may go unnoticed.', {
        provider,
      }),
    )
  if (lasting.length === 0) return []
  const calls = lasting.map(({ operation }) => operation).toSorted()
  return report(
    'payments-failing',
    withValues('Requests to {provider} keep failing: {calls}.', { provider, calls }),
  )
}

function findMissing({ primaryTracker, shop }: PaymentContext, clients: readonly GatewayClient[]): Trouble[] {
  const needed = primaryTracker.followsLog() ? shop.payments.listOpenGateways() : []
  return needed
    .filter((gateway) => clients.every(({ id }) => id !== gateway))
    .map((gateway) => ({
      kind: 'payments-failing',
      nodes: [],
      subject: gateway,
      sentence: withValues('Payments or refunds wait for the gateway {gateway}, which a node lacks.', {
        gateway,
      }),
      remedy: 'Connect it on the nodes that /admin/payments names.',
    }))
}

/** Registers the checks of this node's gateways. */
export function watchPayments(
  context: PaymentContext,
  clients: readonly GatewayClient[],
  methods: PaymentMethodService,
): void {
  context.troubles.addLocal(() => {
    if (context.fence.isCopy()) return []
    const isRefusing = clients.length > 0 && !methods.isPayable({})
    return [
      ...(isRefusing ? [noMethod] : []),
      ...clients.flatMap(checkGateway),
      ...findMissing(context, clients),
    ]
  })
}
