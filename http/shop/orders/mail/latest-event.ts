/** The customer's emails about an event of an order, such as a payment, a shipment or a refund. */

import type { AppContext } from '#http/core/context.ts'
import {
  paragraph,
  section,
  table,
  opening,
  button,
  type Block,
  type Content,
} from '#http/core/ui/mail/content.ts'
import { listMetadata } from '#http/shop/carts/metadata.ts'
import { trackingUrl } from '#http/shop/orders/carriers.ts'
import { withSoldTexts } from '#http/shop/orders/language.ts'
import { listOrderFields } from '#http/shop/orders/metadata.ts'
import { listCardRows } from '#http/shop/orders/payment/gift-cards.ts'
import { listRefundRows } from '#http/shop/orders/payment/refund-parts.ts'
import { destinationLines, describeDelay } from '#http/shop/orders/storefront/components.ts'
import { getCurrent } from '#node/shop/orders/ledger/current.ts'
import { getAmountToPay, hasFailedTooLate, awaitsInvoice } from '#node/shop/orders/ledger/due.ts'
import type { EntryKind } from '#node/shop/orders/ledger/entry.ts'
import { getLatest, type EventOf } from '#node/shop/orders/ledger/events.ts'
import { sumCards } from '#node/shop/orders/ledger/gift-cards.ts'
import { hasHold } from '#node/shop/orders/ledger/holds.ts'
import { getAmountDue, getCashLedger, getLedger, isAborted } from '#node/shop/orders/ledger/ledger.ts'
import { getOrderAtRevision } from '#node/shop/orders/ledger/state-machine.ts'
import { sumChargedBack } from '#node/shop/orders/ledger/voids.ts'
import { withLineMetadata } from '#node/shop/orders/metadata.ts'
import type { OrderRecord } from '#node/shop/orders/order.ts'
import {
  isFullyShipped,
  isPickup,
  listUnshippedLines,
  pickLines,
} from '#node/shop/orders/shipments/fulfillment.ts'
import {
  hasShipment,
  listAllShipments,
  listContents,
  listTrackingNumbers,
  type Shipment,
} from '#node/shop/orders/shipments/shipments.ts'
import {
  getCurrentState,
  howToPay,
  isStillDue,
  nextSteps,
  orderLink,
  orderSummary,
  quantities,
} from './blocks.ts'
import { refundDue, orderNow } from './order-state.ts'

/** Composes an email about a placed order, or returns null to send none. */
export type Compose = (shop: AppContext, order: OrderRecord, number: string) => Content | null
/** Composes the email about an order's latest event. */
type Report<Kind extends EntryKind> = (
  shop: AppContext,
  order: OrderRecord,
  number: string,
  event: EventOf<Kind>,
) => Content | null

const paid: Report<'paid'> = (shop, order, number, { amount, giftCards, by }) => {
  const { i18n } = shop
  const { status, currency } = order
  // The confirmation already lists the gift cards that have paid at the checkout.
  if (amount === 0 || (giftCards !== undefined && by !== 'admin')) return null
  const { balance } = getLedger(order)
  const remarks = [
    status === 'paid' && listUnshippedLines(order).length > 0
      ? i18n.t(isPickup(order) ? 'mail.paid.nextPickup' : 'mail.paid.next')
      : '',
    describeDelay(shop, order),
    status === 'cancelled' || status === 'refunded' ? i18n.t('mail.paid.late') : '',
    isStillDue(order) ? i18n.t('mail.paid.rest', { amount: i18n.money(balance, currency) }) : '',
  ]
  // If any line has text from the shopper, such as an engraving, list the items again. The order confirmation
  // may have omitted that text while the order was unpaid (see `omitTypedText`).
  const { lines } = getCurrent(order)
  const hasDetails = lines.some((line) => listMetadata(shop, line).length > 0)
  return {
    ...opening(i18n, 'paid', { number, amount: i18n.money(amount, currency) }),
    ...(balance > 0 && { subject: i18n.t('mail.paid.subjectPartial', { number }) }),
    blocks: [
      ...table('amounts', listCardRows(i18n, order, giftCards)),
      ...remarks.flatMap(paragraph),
      ...refundDue(i18n, order),
      ...nextSteps(shop, order),
      ...(hasDetails ? section(i18n.t('checkout.summary'), quantities(shop, lines)) : []),
      ...table('facts', listOrderFields(shop, order)),
    ],
  }
}

/** Lists a shipment's items, and those that are still to come. It gives the date of a pre-order. */
function shipmentItems(shop: AppContext, order: OrderRecord, shipment: Shipment): Block[] {
  const { i18n } = shop
  return [
    ...section(
      i18n.t(isPickup(order) ? 'mail.ready.items' : 'mail.shipped.items'),
      quantities(shop, pickLines(withLineMetadata(order), listContents(shipment))),
    ),
    ...section(i18n.t('shipment.rest'), quantities(shop, listUnshippedLines(withLineMetadata(order)))),
    ...paragraph(describeDelay(shop, order)),
  ]
}

function parcel(shop: AppContext, order: OrderRecord, shipment: Shipment): Block[] {
  const { i18n } = shop
  const url = trackingUrl(shipment, i18n.locale)
  const address = paragraph(destinationLines(i18n, order).join('\n'))
  return [
    ...table('facts', [
      {
        label: i18n.t('shipping.method'),
        value: withSoldTexts(i18n, order).translate(order.quote?.shippingMethod?.name ?? '', 'shipping'),
      },
      { label: i18n.t('mail.shipped.carrier'), value: shipment.carrier ?? '' },
      { label: i18n.t('mail.shipped.tracking'), value: listTrackingNumbers(shipment).join('\n') },
    ]),
    ...(url === null ? [] : [button(i18n.t('mail.shipped.track'), url)]),
    ...orderLink(shop, order, url === null ? 'button' : 'link'),
    ...howToPay(shop, order, shipment.number),
    ...shipmentItems(shop, order, shipment),
    ...section(i18n.t('order.for'), address),
  ]
}

const shipped: Compose = (shop, order, number) => {
  const { i18n } = shop
  const { name = '', pickup } = order.quote?.shippingMethod ?? {}
  const shipment = listAllShipments(order).at(-1)!
  if (pickup === undefined)
    return {
      ...opening(i18n, order.status === 'shipped' ? 'shipped' : 'partShipped', { number }),
      blocks: parcel(shop, order, shipment),
    }
  const sold = withSoldTexts(i18n, order)
  return {
    // `partReady` promises a further email, which a download that is still to come does not get.
    ...opening(i18n, isFullyShipped(order) ? 'ready' : 'partReady', { number }),
    blocks: [
      ...section(
        sold.translate(name, 'shipping'),
        paragraph(sold.translate(pickup.instructions, 'shipping')),
      ),
      ...orderLink(shop, order, 'button'),
      ...howToPay(shop, order, shipment.number),
      ...shipmentItems(shop, order, shipment),
    ],
  }
}

const trackingChanged: Report<'tracking-changed'> = (shop, order, number, event) => {
  const shipment = listAllShipments(order)[event.shipment - 1]!
  if (shipment.tracking === undefined) return null
  return {
    subject: shop.i18n.t('mail.tracking.subject', { number }),
    title: shop.i18n.t('mail.shipped.title'),
    intro: shop.i18n.t('mail.tracking.text', { number }),
    blocks: parcel(shop, order, shipment),
  }
}

const refunded: Report<'refunded'> = (shop, order, number, event) => {
  const { i18n } = shop
  const { status, lines, currency } = order
  const { amount, by, index } = event
  // For a refund through a payment gateway, the credit that lists the items is on the refund's request.
  const { credit } = event.request ?? event
  if (amount === 0) return null
  // Send no email if a gateway reports a refund that may duplicate one that staff have recorded. The customer
  // may already have had an email about that money.
  if (by === 'system' && hasHold(order, 'possible-duplicate')) return null
  const earlier = getOrderAtRevision(order, index)
  const before = getCashLedger(earlier)
  const refundedBefore = before.refunded - sumChargedBack(earlier)
  const returned = (credit?.lines ?? []).flatMap(({ line, quantity }) =>
    quantity === 0
      ? []
      : { title: lines[line]!.title, quantity, metadata: order.lineMetadata?.[line] ?? undefined },
  )
  // Nobody gets the share of a closed card that staff keep, so the email does not count it as refunded.
  const kept = sumCards({ giftCards: event.giftCards?.filter(({ isKept }) => isKept) })
  if (kept > 0 && kept === amount) return null
  const sum = i18n.money(refundedBefore + amount - kept, currency)
  const toCards = sumCards(event)
  const remarks = [
    toCards > 0 && toCards < amount
      ? i18n.t('mail.refunded.delay', { amount: i18n.money(amount - toCards, currency) })
      : '',
    isAborted(before.status, status) && !hasShipment(order) ? i18n.t('mail.refunded.cancelled') : '',
    credit?.fee ? i18n.labeled(i18n.t('sheet.fee'), i18n.money(credit.fee, currency)) : '',
    refundedBefore > 0 ? i18n.t('mail.refunded.sum', { amount: sum }) : '',
  ]
  const values = { number, amount: i18n.money(amount - kept, currency) }
  return {
    ...opening(i18n, 'refunded', values),
    ...(toCards > 0 && { intro: i18n.t('mail.refunded.toCards', values) }),
    blocks: [
      ...table('amounts', listRefundRows(i18n, order, event)),
      ...remarks.flatMap(paragraph),
      ...refundDue(i18n, order),
      ...orderLink(shop, order, 'button'),
      ...section(i18n.t('mail.refunded.items'), quantities(shop, returned)),
    ],
  }
}

const refundFailed: Report<'refund-failed' | 'refund-reversed'> = (shop, order, number, { amount }) => {
  const { i18n } = shop
  return {
    // Send no email during a dispute, because the customer's bank may return the money itself.
    isObsolete: hasHold(order, 'disputed'),
    ...opening(i18n, 'refundFailed', { number, amount: i18n.money(amount, order.currency) }),
    blocks: orderLink(shop, order, 'button'),
  }
}

/** Composes the request to pay what is due. It is not sent once that amount has been paid, or has changed. */
export const askToPay: Compose = (shop, order, number) => {
  const amount = getAmountDue(order)
  if (amount === 0) return null
  return {
    ...opening(shop.i18n, 'due', { number, amount: shop.i18n.money(amount, order.currency) }),
    blocks: orderNow(shop, order),
    isObsolete: !isStillDue(order),
  }
}

/** Composes the email about a delayed payment that has failed, such as a direct debit. */
export const paymentFailed: Compose = (shop, order, number) => {
  // If no time is left to pay, the order expires at once, and the email about that names the failure.
  if (hasFailedTooLate(order)) return null
  return {
    ...opening(shop.i18n, 'paymentFailed', { number }),
    blocks: [...nextSteps(shop, order), ...orderSummary(shop, order)],
    isObsolete: getAmountToPay(getCurrentState(order)) === 0,
  }
}

/**
 * Composes the customer's email about an order's latest event. Every kind of event has a case, so a new kind
 * does not compile until somebody has decided what the customer is told.
 */
export const reportLatest: Compose = (shop, order, number) => {
  const event = getLatest(order)
  switch (event.kind) {
    case 'paid':
      return paid(shop, order, number, event)
    case 'shipped':
    case 'partially-shipped':
    case 'ready':
    case 'partially-ready':
      return shipped(shop, order, number)
    case 'tracking-changed':
      return trackingChanged(shop, order, number, event)
    case 'refunded':
      return refunded(shop, order, number, event)
    case 'refund-failed':
    case 'refund-reversed':
      return refundFailed(shop, order, number, event)
    // A change by staff is followed by `order.payment-requested`, which sends the email, unless
    // nothing is asked for yet.
    case 'method-changed':
      if (awaitsInvoice(order))
        return { ...opening(shop.i18n, 'edited', { number }), blocks: orderNow(shop, order) }
      return event.by === 'user' ? askToPay(shop, order, number) : null
    case 'reopened':
      return { ...opening(shop.i18n, 'reopened', { number }), blocks: orderNow(shop, order) }
    // These events have their own rule in `mails.ts`. An exchange is reported by the new order's
    // confirmation.
    case 'placed':
    case 'refused':
    case 'cancelled':
    case 'expired':
    case 'payment-failed':
    case 'exchanged':
    // `features/staff-orders/mail.ts` reports these events.
    case 'edited':
    case 'repriced':
    case 'credited':
    case 'credit-voided':
    case 'return-voided':
    case 'write-off-voided':
    case 'payment-voided':
    // `features/returns/mail.ts` reports these events.
    case 'return-requested':
    case 'return-cancelled':
    case 'return-declined':
    case 'return-closed':
    case 'return-reopened':
    // The customer gets no email about these events. For example, the customer's own bank makes a chargeback,
    // and staff who withdraw a refund will send the money another way.
    case 'pending':
    case 'completed':
    case 'collected':
    case 'contact-changed':
    case 'offset':
    case 'refund-requested':
    case 'refund-withdrawn':
    case 'refund-voided':
    case 'charged-back':
    case 'chargeback-reversed':
    case 'chargeback-voided':
    case 'written-off':
    case 'overshipped':
    case 'shipment-cancelled':
    case 'overshipment-restocked':
    case 'return-received':
    case 'return-waived':
    case 'return-awaited':
      return null
  }
}
