/** Replaces the contact of an order. */

import { isSameContact, pickAddress, type Contact } from '#crdt/order-details.ts'
import type { EntryPosition } from '#node/core/log/commands.ts'
import { isOpenStatus, isSale } from '#node/shop/orders/ledger/ledger.ts'
import { isByStaff } from '#node/shop/orders/ledger/lifecycle.ts'
import {
  changesMax,
  withEntry,
  tooManyChanges,
  countChanges,
} from '#node/shop/orders/ledger/state-machine.ts'
import { assignDebtor } from '#node/shop/orders/on-invoice/credit-limit.ts'
import type { OrderRecord } from '#node/shop/orders/order.ts'
import type { OrderRows } from '#node/shop/orders/orders-table.ts'
import { needsDelivery } from '#node/shop/orders/shipments/fulfillment.ts'
import { getTaxAddress } from '#node/shop/quotes/places.ts'
import { normalizeEmail } from '#util/email.ts'
import { nested, withValues } from '#util/message.ts'
import { createEntry } from './entries.ts'
import type { CorrectionBody, Rejection } from './order-change.ts'
import { noSuchOrder, reject, toOutcome, checkRevision, type Changed } from './outcome.ts'
import { update } from './related-orders.ts'

/**
 * Rejects a new address that is in another country or has another tax, because the order keeps the prices
 * that were computed for its old address. Returns null otherwise. For an order without shipping, the addresses
 * to compare are the billed ones.
 */
function checkDestination({ pricing }: OrderRows, order: OrderRecord, given: Contact): Rejection | null {
  const { quote, lines, requiresShipping = true } = order
  const before = getTaxAddress(order.contact!, requiresShipping)
  const contact = getTaxAddress(given, requiresShipping)
  const path = (['country', 'region', 'postalCode', 'city'] as const).find(
    (name) => before[name] !== contact[name],
  )
  if (quote === undefined || path === undefined || quote.shippingMethod?.pickup !== undefined) return null
  const advice = 'cancel the order, and place a new one'
  if (path === 'country' && before.country !== undefined)
    return {
      problem: withValues('shipping and tax depend on the country; {advice}', { advice: nested(advice) }),
      path,
    }
  return pricing.isTaxedAlike(lines, quote, before, contact, order.conversion)
    ? null
    : {
        problem: withValues(
          'the tax at this address differs from the tax that the order was charged; {advice}',
          {
            advice: nested(advice),
          },
        ),
        path,
      }
}

/**
 * Rejects a change of the VAT ID for which an order may have been exempted from tax, because nobody has
 * checked the new VAT ID. Returns null otherwise.
 */
function checkVatId({ quote, contact: before }: OrderRecord, { vatId }: Contact): Rejection | null {
  if (!quote?.isBuyerExempt || before?.vatId === undefined || before.vatId === vatId) return null
  return {
    problem: 'the order is tax-free for its VAT ID; cancel the order, and place a new one',
    path: 'vatId',
  }
}

/**
 * Rejects a new address for an unshipped order if its shipping method is not offered there, or has another
 * price there. Returns null otherwise.
 */
function checkShipping({ pricing }: OrderRows, order: OrderRecord, contact: Contact): Rejection | null {
  const { quote, lines, contact: before = {} } = order
  if (!quote?.shippingMethod || !isOpenStatus(order.status) || !needsDelivery(order)) return null
  const { name, code } = quote.shippingMethod
  if (code !== undefined) {
    if (before.postalCode === contact.postalCode && before.region === contact.region) return null
    // Leave the method's name out of this message. The name may be a pickup point, which is personal data,
    // and rejections are stored so that retries get the same result.
    const problem = 'an extension has offered the shipping method only for the previous address'
    return { problem, path: 'ignoreShippingRates' }
  }
  // Price both the old and the new address at today's rates. The rates may have changed since the order, and
  // that alone must not reject the correction.
  const ordered = lines.map((line) => ({ ...line, orderedClass: line.shippingClass ?? null }))
  const [was, price] = [before, contact].map((place) =>
    pricing.findShippingPrice(ordered, quote, place, order.conversion),
  )
  if (price === was || price === quote.shippingMethod.price) return null
  const difference = price === null ? 'is not offered' : 'has another price'
  return {
    problem: withValues('the shipping method “{name}” {difference} for this address', {
      name,
      difference: nested(difference),
    }),
    path: 'ignoreShippingRates',
  }
}

/**
 * Replaces an order's contact, unless it is the same. The order keeps its quote, so the new address must have
 * the same tax.
 */
export function applyCorrection(
  tables: OrderRows,
  correction: CorrectionBody,
  position: EntryPosition,
): Changed {
  const { contact, revision, ignoreShippingRates = false } = correction
  const before = tables.orders.get(correction.order)
  if (before === null) return noSuchOrder
  const { status } = before
  if (before.contact !== undefined && isSameContact(before.contact, contact)) return toOutcome(before, null)
  const outdated = checkRevision(before, revision)
  if (outdated !== null) return outdated
  if (!isSale(status))
    return reject(
      { problem: withValues("an order that is {status} can't be corrected", { status: nested(status) }) },
      before,
    )
  if (before.contact === undefined) return reject({ problem: 'the order has no contact to correct' }, before)
  if (countChanges(before) >= changesMax) return reject({ problem: tooManyChanges }, before)
  const rejection =
    checkVatId(before, contact) ??
    checkDestination(tables, before, contact) ??
    (ignoreShippingRates ? null : checkShipping(tables, before, contact))
  if (rejection !== null) return reject(rejection, before)
  const isSameEmail = normalizeEmail(contact.email ?? '') === normalizeEmail(before.contact.email ?? '')
  const emailChange = isSameEmail ? {} : { emailChangeIndex: position.index }
  const isSameAddress = isSameContact(
    { ...pickAddress(contact), phone: '' },
    { ...pickAddress(before.contact), phone: '' },
  )
  const addressChange = isSameAddress ? {} : { addressChangeIndex: position.index }
  const after = withEntry(
    { ...before, contact, ...emailChange, ...addressChange },
    createEntry('contact-changed', correction, position.atMs),
  )
  tables.orders.setContact(after)
  // Staff may have mistyped the address. A member's own order keeps counting against the listed address.
  if (!isSameEmail && isByStaff(after)) assignDebtor(tables, after)
  return update(tables, before, after, position)
}
