/** The objects of PayPal's API, as far as the gateway reads them. */

import type { GatewayHost, GatewayNotice, GatewayRefund } from '#node/shop/payments/gateway.ts'

/** An amount of money. `value` is a decimal number, such as `12.50`. */
export type Money = { currency_code: string; value: string }
/** A related object, page or action. */
export type Link = { rel: string; href: string }
/** A captured payment. It has `supplementary_data` only as the resource of an event. */
export type Capture = {
  id: string
  status: string
  status_details?: { reason?: string }
  amount: Money
  custom_id?: string
  supplementary_data?: { related_ids?: { order_id?: string } }
}
/**
 * A refund. PayPal also uses this shape for a dispute's hold, a dispute's settlement and a reversal, with no
 * field that tells them apart.
 */
export type Refund = Omit<Capture, 'supplementary_data'> & {
  invoice_id?: string
  create_time?: string
  links?: Link[]
}
/**
 * A PayPal order, which Souk calls a payment session. The orders that Souk creates have one purchase unit.
 */
export type Order = {
  id: string
  status: string
  links?: Link[]
  purchase_units: {
    custom_id?: string
    amount: Money
    payments?: { captures?: Capture[]; refunds?: Refund[] }
  }[]
}
type Movement = { party?: string; affected_party?: string; type: string; reason: string; amount?: Money }
/**
 * An inquiry, a claim or a chargeback. An item in PayPal's list of disputes has only the first six fields.
 */
export type Dispute = {
  dispute_id: string
  status: string
  reason?: string
  create_time: string
  update_time?: string
  dispute_amount?: Money
  dispute_channel?: string
  dispute_outcome?: { outcome_code?: string; outcome_reason?: string; amount_refunded?: Money }
  disputed_transactions?: { seller_transaction_id?: string }[]
  adjudications?: { type: string; adjudication_time?: string }[]
  fund_movements?: Movement[]
  /** The older form of `fund_movements`, without holds. A dispute may have both. */
  money_movements?: Movement[]
  refund_details?: { allowed_refund_amount?: Money; transactions?: { id: string; gross_amount?: Money }[] }
}
/** A webhook, or an item of the list of events. */
export type Event = { event_type?: string; create_time: string; resource?: object }

/** The event of money that PayPal or a bank has taken back. */
export const reversedEvent = 'PAYMENT.CAPTURE.REVERSED'
/** Matches the id of a capture, a refund or a reversal. A dispute's id has another format. */
export const transactionIdPattern = /^[0-9A-Z]{17}$/
/**
 * The most payments that are read from one dispute. Each payment produces one `GatewayNotice`, and a webhook
 * may produce at most this many.
 */
const disputedPaymentsMax = 10
/**
 * Matches the `custom_id` of a refund that Souk created. The regex group is the refund's token, Souk's own id
 * for it. The prefix is needed because a refund from PayPal's dashboard also has a `custom_id`, inherited
 * from its order.
 */
const markPattern = /^souk-refund\.[\w-]+\.(.{1,100})$/
const refundStatuses: Record<string, GatewayRefund['status']> = {
  COMPLETED: 'succeeded',
  FAILED: 'failed',
  CANCELLED: 'failed',
}

/** Turns a code such as `PENDING_REVIEW` into `pending review`. */
export function toWords(code: string): string {
  return code.toLowerCase().replaceAll('_', ' ')
}

/** Returns the shop and the order in a `custom_id`. Both are empty if Souk has not set it. */
export function parseOwner(customId = ''): { shop: string; order: string } {
  const [, shop = '', order = ''] = /^souk\.([\w-]+)\.([\w-]+)$/.exec(customId) ?? []
  return { shop, order }
}

/** Returns the id of the capture that a refund or a reversal belongs to. */
export function findCapture({ links = [] }: Refund): string | undefined {
  return /\/captures\/([\w-]+)$/.exec(links.find(({ rel }) => rel === 'up')?.href ?? '')?.[1]
}

/** Returns whether PayPal has frozen the money of a captured payment because of a dispute. */
export function isHeld({ status, status_details: details }: Capture): boolean {
  return status === 'PENDING' && ['BUYER_COMPLAINT', 'CHARGEBACK'].includes(details?.reason ?? '')
}

/**
 * Returns an amount in minor units of the host's currency.
 * @throws `rejected` if it is in another currency
 */
export function readAmount(host: GatewayHost, { currency_code: code, value }: Money): number {
  if (code !== host.currency.code) throw host.error('rejected', `PayPal reports an amount in ${code}`)
  // Drop the sign, because a reversal may have a negative amount.
  return host.fromDecimal(value.replace('-', ''))
}

/**
 * Returns the token (Souk's own id for a refund) that Souk has stored in a PayPal refund. Returns null if
 * Souk didn't create the refund.
 */
export function findToken({ custom_id: custom = '', invoice_id: invoice = '' }: Refund): string | null {
  return (markPattern.exec(custom) ?? markPattern.exec(invoice))?.[1] ?? null
}

/** Converts a PayPal refund. The caller must know that it is a real refund, and not a hold or a reversal. */
export function toRefund(host: GatewayHost, remote: Refund): GatewayRefund {
  const status = refundStatuses[remote.status] ?? 'pending'
  const reason = remote.status_details?.reason
  return {
    id: remote.id,
    token: findToken(remote),
    amount: readAmount(host, remote.amount),
    currency: host.currency.code,
    status,
    failure: status === 'failed' ? toWords(reason ?? remote.status) : null,
    ...(status === 'pending' && reason !== undefined && { turn: 'provider', reason: toWords(reason) }),
  }
}

/** Returns the ids of the captures that a dispute is about. */
export function listPayments({ disputed_transactions: transactions = [] }: Dispute): string[] {
  return transactions.flatMap((one) => one.seller_transaction_id ?? []).slice(0, disputedPaymentsMax)
}

/**
 * Returns one notice for each payment that a dispute concerns. A notice tells Souk to fetch the current state
 * from PayPal.
 */
export function toDisputeNotices(dispute: Dispute, payments = listPayments(dispute)): GatewayNotice[] {
  const version = `${dispute.update_time} ${dispute.status}`
  return payments.map((payment) => ({ kind: 'dispute', id: dispute.dispute_id, payment, version }))
}

/**
 * Converts an event into notices, which name the session, payment or dispute that Souk should fetch from
 * PayPal.
 */
export function toNotices({
  event_type: type = '',
  create_time: version,
  resource = {},
}: Event): GatewayNotice[] {
  if (type === 'CHECKOUT.ORDER.APPROVED') {
    const { id, purchase_units: units } = resource as Partial<Order>
    return id === undefined ? [] : [{ kind: 'session', id, ...parseOwner(units?.[0]?.custom_id) }]
  }
  if (/^PAYMENT\.CAPTURE\.(COMPLETED|PENDING|DECLINED|DENIED)$/.test(type)) {
    const { id: payment, custom_id: owner, supplementary_data: data } = resource as Capture
    if (isHeld(resource as Capture)) return [{ kind: 'payment', payment, version }]
    const id = data?.related_ids?.order_id
    return id === undefined ? [] : [{ kind: 'session', id, ...parseOwner(owner) }]
  }
  if (/^PAYMENT\.(CAPTURE\.(REFUNDED|REVERSED)|REFUND\.\w+)$/.test(type)) {
    const refund = resource as Refund
    const payment = findCapture(refund)
    const change = { id: refund.id, status: refundStatuses[refund.status] ?? 'pending' }
    return payment === undefined ? [] : [{ kind: 'payment', payment, change, version }]
  }
  return type.startsWith('CUSTOMER.DISPUTE.') ? toDisputeNotices(resource as Dispute) : []
}
