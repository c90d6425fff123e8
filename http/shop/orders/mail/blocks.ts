/** The parts that emails about an order share. */

import type { AppContext } from '#http/core/context.ts'
import {
  paragraph,
  section,
  table,
  formatZonedTime,
  button,
  type Block,
  type Row,
} from '#http/core/ui/mail/content.ts'
import { listMetadata, type TitledLine } from '#http/shop/carts/metadata.ts'
import { withSoldTexts } from '#http/shop/orders/language.ts'
import { listOrderFields } from '#http/shop/orders/metadata.ts'
import { isLinkable, getOrderLinks } from '#http/shop/orders/order-links.ts'
import { nameTenders } from '#http/shop/orders/payment/brands.ts'
import { describeDueDay } from '#http/shop/orders/payment/on-invoice.ts'
import { findWayToPay, findPaymentUrl } from '#http/shop/orders/payment/provider.ts'
import type { DueRefund } from '#http/shop/orders/payment/refund-parts.ts'
import { createTransferQr, listTransferFacts } from '#http/shop/orders/payment/transfer.ts'
import {
  describeLine,
  listAddresses,
  listBalance,
  shippingMethodText,
} from '#http/shop/orders/storefront/components.ts'
import { listTotals } from '#http/shop/quotes/totals.ts'
import { getCurrent } from '#node/shop/orders/ledger/current.ts'
import { getAmountToPay } from '#node/shop/orders/ledger/due.ts'
import { withHold } from '#node/shop/orders/ledger/holds.ts'
import type { OrderRecord } from '#node/shop/orders/order.ts'
import { getAmountToCollect } from '#node/shop/orders/shipments/cash-on-delivery.ts'

/**
 * An order as it was at the event that an email reports. `now` is set if money was due then, and the order
 * has changed since. An email can be sent long after its event, so only `getCurrentState` says what is to be
 * paid. `dueRefund` divides the refund that was due at the event, unless money has moved since.
 */
export type MailedOrder = OrderRecord & { readonly now?: OrderRecord; readonly dueRefund?: DueRefund }

/** Returns the state of an order that decides whether an email asks for money. */
export function getCurrentState(order: MailedOrder): OrderRecord {
  return order.now ?? order
}

/** Returns whether the customer is still asked for the amount that was due at the email's event. */
export function isStillDue(order: MailedOrder): boolean {
  const amount = getAmountToPay(getCurrentState(order))
  return amount > 0 && amount === getAmountToPay(order)
}

/**
 * Returns a button or link with the signed URL that opens the order without a login. Returns nothing if the
 * customer's personal data is erased, or is due to be.
 */
export function orderLink(shop: AppContext, order: OrderRecord, kind: 'button' | 'link'): Block[] {
  if (!isLinkable(order)) return []
  return [
    { kind, label: shop.i18n.t('mail.viewOrder'), url: getOrderLinks(shop).url(order, undefined, shop.i18n) },
  ]
}

function labelLine(shop: AppContext, line: TitledLine): string {
  return [line.title, ...listMetadata(shop, line)].join('\n')
}

/** Lists lines with their quantities, but without prices. */
export function quantities(
  shop: AppContext,
  lines: readonly (TitledLine & Pick<Row, 'variant'> & { quantity: number })[],
): Block[] {
  const rows = lines.map((line) => ({
    label: labelLine(shop, line),
    value: `× ${line.quantity}`,
    variant: line.variant,
  }))
  return table('items', rows)
}

/** Returns the email section with the order's current lines and totals, and the amounts paid and due. */
export function orderSummary(shop: AppContext, order: OrderRecord): Block[] {
  const { i18n } = shop
  const { currency } = order
  const { lines, quote, total } = getCurrent(order)
  const items = lines.map((line) => ({
    variant: line.variant,
    label: labelLine(shop, line),
    detail: describeLine(i18n, order, line),
    value: i18n.money(line.unitPrice * line.quantity, currency),
  }))
  const { before, included } = listTotals(withSoldTexts(i18n, order), quote, currency)
  const totalRow = { label: i18n.t('cart.total'), value: i18n.money(total, currency), isTotal: true }
  const { rows, due } = listBalance(i18n, order, isStillDue(order))
  const balance = [...rows, ...due.map((row) => ({ ...row, isTotal: true }))]
  const amounts = table('amounts', [...before, totalRow, ...included, ...balance])
  return section(i18n.t('checkout.summary'), [...table('items', items), ...amounts])
}

/** Lists the address, the shipping and payment methods, the note and the date. */
export function orderDetails(shop: AppContext, order: OrderRecord): Block[] {
  const { i18n, node } = shop
  const { note = '', placedAt, total } = order
  const method = total === 0 ? null : node.payments.getMethod(order)
  const facts = table('facts', [
    ...listAddresses(i18n, order).map(({ title, lines }) => ({ label: title, value: lines.join('\n') })),
    { label: i18n.t('shipping.method'), value: shippingMethodText(i18n, order) },
    { label: i18n.t('pay.method'), value: nameTenders(shop, order, method ?? undefined) },
    { label: i18n.t('checkout.note'), value: note },
    ...listOrderFields(shop, order),
    { label: i18n.t('sheet.orderDate'), value: placedAt ? formatZonedTime(i18n, placedAt) : '' },
  ])
  return section(i18n.t('mail.details'), facts)
}

/**
 * Returns the email blocks that say how and by when to pay the amount that is due. Returns none if nothing is
 * due.
 * @param shipment The number of the shipment that the email is about. With payment on delivery, the email
 * then asks only for the cash that this shipment collects. Otherwise it asks for what the next parcel
 * collects, because the customer may already have paid for an earlier parcel at the door.
 */
export function howToPay(shop: AppContext, mailed: MailedOrder, shipment?: number): Block[] {
  const { i18n } = shop
  const current = getCurrentState(mailed)
  // The carrier collects a parcel's cash even if the customer has withdrawn.
  const hasCashDue = shipment !== undefined && getAmountToCollect(mailed, shipment) > 0
  const order = hasCashDue ? withHold(current, 'withdrawn', false) : current
  const way = findWayToPay(shop, order)
  const dueDay = describeDueDay(i18n, order)
  if (way === null) return paragraph(getAmountToPay(order) > 0 ? i18n.t('pay.arranged') : dueDay)
  const { method, instructions, url, payBy } = way
  const deadline = paragraph(payBy ? i18n.t('order.payByText', { time: formatZonedTime(i18n, payBy) }) : '')
  const amount =
    method === 'on-delivery' ? Math.min(getAmountToCollect(mailed, shipment), way.amount) : way.amount
  if (amount === 0) return []
  const qr = createTransferQr(way, order.currency)
  const blocks: Block[] = [
    ...paragraph(i18n.t(`mail.pay.${method}`, { amount: i18n.money(amount, order.currency) })),
    ...paragraph(instructions),
    ...table(
      'facts',
      listTransferFacts(i18n, way).map(([label, value]) => ({ label, value })),
    ),
    ...(qr === null ? [] : [{ kind: 'image', name: 'payment-qr', alt: i18n.t('pay.qr'), ...qr } as const]),
    ...deadline,
    ...paragraph(dueDay),
  ]
  if (url !== null && isLinkable(order)) blocks.push(button(i18n.t('pay.now'), url))
  return [{ kind: 'panel', blocks }]
}

/**
 * Returns the payment instructions and the link to the order. An email has at most one button, so the order
 * link is a plain link if there is a "Pay now" button.
 */
export function nextSteps(shop: AppContext, order: OrderRecord): Block[] {
  const isPayable = findPaymentUrl(shop, getCurrentState(order)) !== null
  return [...howToPay(shop, order), ...orderLink(shop, order, isPayable ? 'link' : 'button')]
}
