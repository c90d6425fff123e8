/** How pages, forms and emails name payment on invoice, and when it is due. */

import { z } from 'zod'
import type { AppContext } from '#http/core/context.ts'
import { toStartOfDay } from '#http/core/ui/i18n/days.ts'
import type { I18n } from '#http/core/ui/i18n/messages.ts'
import { awaitsInvoice, getAmountPayable } from '#node/shop/orders/ledger/due.ts'
import { isUnpaid } from '#node/shop/orders/ledger/ledger.ts'
import { hasPassed, toDueTime } from '#node/shop/orders/on-invoice/due-day.ts'
import type { OrderRecord } from '#node/shop/orders/order.ts'
import { type PaymentMethod, paymentMethodSchema } from '#node/shop/orders/payment-methods.ts'
import { invalidField } from '#util/field-errors.ts'

/** The schema of a {@link MethodChoice}. */
export const methodChoiceSchema = z.enum([...paymentMethodSchema.options, 'on-invoice'])
/** A way to pay as people choose it. For orders and programs, `on-invoice` is a bank transfer with `isOnInvoice`. */
export type MethodChoice = z.infer<typeof methodChoiceSchema>

/** Returns the choice that stands for how an order is paid. */
export function toMethodChoice<Method extends PaymentMethod | undefined>(
  order: Pick<OrderRecord, 'isOnInvoice'>,
  method: Method,
): Method | 'on-invoice' {
  return order.isOnInvoice && method === 'bank-transfer' ? 'on-invoice' : method
}

/** Returns the fields of an order for a choice. */
export function fromMethodChoice<Method extends string | undefined>(choice: Method | 'on-invoice') {
  return choice === 'on-invoice'
    ? ({ paymentMethod: 'bank-transfer', isOnInvoice: true } as const)
    : { paymentMethod: choice as Exclude<Method, 'on-invoice'> }
}

/**
 * Checks that a request for an order on invoice names no other method than a bank transfer.
 * @throws `invalid-request`
 */
export function requireTransfer(body: {
  paymentMethod?: string | undefined
  isOnInvoice?: boolean | undefined
}): void {
  if (body.isOnInvoice && (body.paymentMethod ?? 'bank-transfer') !== 'bank-transfer')
    throw invalidField('paymentMethod', 'an order on invoice is paid by bank transfer')
}

/** Returns the day (`YYYY-MM-DD`) on which an order on invoice is due, while it is unpaid and has its invoice. */
export function findDueDay(order: OrderRecord): string | undefined {
  return order.invoiceDue && isUnpaid(order)
    ? toDueTime(order.invoiceDue).toPlainDate().toString()
    : undefined
}

/** Formats the result of `findDueDay`. */
export function formatDueDay(i18n: I18n, order: OrderRecord): string | undefined {
  const day = findDueDay(order)
  return day && i18n.day(toStartOfDay(day, i18n.timeZone))
}

/** Returns whether an order on invoice is still unpaid after its due day. */
export function isOverdue(shop: AppContext, order: OrderRecord): boolean {
  return order.invoiceDue !== undefined && isUnpaid(order) && hasPassed(order.invoiceDue, shop.now())
}

/** Tells a customer when an order on invoice is due, or that its invoice has yet to come. Otherwise returns ''. */
export function describeDueDay(i18n: I18n, order: OrderRecord): string {
  if (getAmountPayable(order) === 0) return ''
  if (awaitsInvoice(order)) return i18n.t('pay.invoiceFollows')
  const day = formatDueDay(i18n, order)
  return day === undefined ? '' : i18n.labeled(i18n.t('sheet.dueDate'), day)
}
