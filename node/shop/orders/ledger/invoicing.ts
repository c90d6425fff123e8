/** Turns an order and its credits into an invoice and credit notes. */

import { sumBy } from 'es-toolkit/math'
import type { Invoice, InvoiceDraft } from '#node/shop/invoices/invoice.ts'
import { translateDraft } from '#node/shop/invoices/translation.ts'
import { translateAsSold, withCustomerTitles } from '#node/shop/orders/customer-texts.ts'
import { findErasure } from '#node/shop/orders/erased-customer.ts'
import type { OrderRecord } from '#node/shop/orders/order.ts'
import type { OrderRows } from '#node/shop/orders/orders-table.ts'
import { getInstructions, readPaymentSettings } from '#node/shop/orders/payment-methods.ts'
import { needsDelivery, isPartiallyShipped } from '#node/shop/orders/shipments/fulfillment.ts'
import { findShippedAt, listShipments, isShipment } from '#node/shop/orders/shipments/shipments.ts'
import type { Credit } from '#node/shop/quotes/credits.ts'
import { getTaxAddress } from '#node/shop/quotes/places.ts'
import type { Quote } from '#node/shop/quotes/quote.ts'
import { paymentTermDaysDefault, type Seller } from '#node/shop/quotes/seller.ts'
import { getAdjustment } from '#node/shop/quotes/totals.ts'
import { omitUndefined } from '#util/id-schemas.ts'
import { getQuote, listCredits, listStoredCredits } from './credits.ts'
import { deductCredits, getCurrent, type CurrentItems } from './current.ts'
import { getAmountPayable } from './due.ts'
import { findLatest, getLatest } from './events.ts'
import { listCardShares, sumCards } from './gift-cards.ts'
import { getRevision } from './history.ts'
import { getAmountDue, getLedger, isSale, isUnpaid, listPayments } from './ledger.ts'
import { getDeadline, isPaidOrShipped } from './lifecycle.ts'

type Amounts = Pick<
  InvoiceDraft,
  'pricesIncludeTax' | 'lines' | 'discountCode' | 'shipping' | 'fee' | 'adjustment' | 'taxes' | 'total'
>

/** Returns the lines and amounts of an invoice for these items. */
function toInvoiceAmounts({ lines, quote, total }: CurrentItems): Amounts {
  const { pricesIncludeTax, shippingMethod, shipping: shares, taxes } = quote
  const price = sumBy(shares, (share) => share.amount)
  // If staff have reduced any line, don't print the discount code. An invoice shows all discounts in one row,
  // and the code's name on that row would overstate what the code gave.
  const isReduced = quote.lines.some(({ reduction = 0 }) => reduction > 0)
  return {
    pricesIncludeTax,
    lines: lines.map(({ title, sku, quantity, unitPrice }, index) => {
      const { amount, discount, rate } = quote.lines[index]!
      return { title, sku, quantity, unitPrice, amount: amount - discount, rate }
    }),
    discountCode: isReduced ? null : ((quote.discountCode ?? quote.inheritedCode)?.code ?? null),
    shipping: shares.length === 0 ? null : { name: shippingMethod?.name ?? '', amount: price, shares },
    adjustment: getAdjustment(quote),
    taxes,
    total,
  }
}

/**
 * Returns the code to print on the credit note for `part`, which is one of the order's `credits`. As on an
 * invoice, a code is named only if the whole discount of the document's lines comes from that code.
 */
function findCreditedCode(quote: Quote, credits: readonly Credit[], part: Credit): string | null {
  const returned = new Set(part.lines.flatMap(({ line, quantity }) => (quantity > 0 ? line : [])))
  const lines = [...returned].map((line) => quote.lines[line]!)
  const isReduced =
    lines.some(({ reduction = 0 }) => reduction > 0) ||
    credits
      .slice(0, credits.indexOf(part))
      .some((earlier) => earlier.lines.some(({ line, quantity }) => quantity === 0 && returned.has(line)))
  if (isReduced || lines.every(({ discount }) => discount === 0)) return null
  return (quote.discountCode ?? quote.inheritedCode)?.code ?? null
}

/** Returns the lines and amounts of the credit note for `part`, which is one of the order's `credits`. */
function toCreditAmounts(order: OrderRecord, credits: readonly Credit[], part: Credit): Amounts {
  const quote = getQuote(order)
  const { pricesIncludeTax, shippingMethod, shipping, lines: priced } = quote
  const lines = part.lines.map(({ line, quantity, amount }) => {
    const { title, sku, unitPrice } = order.lines[line]!
    return { title, sku, quantity, unitPrice, amount, rate: priced[line]!.rate }
  })
  const shares = shipping.map(({ rate }, index) => ({ rate, amount: part.shippingShares?.[index] ?? 0 }))
  const itemized = sumBy(lines, (line) => line.amount) + (part.shipping ?? 0) - (part.fee ?? 0)
  return {
    pricesIncludeTax,
    lines,
    discountCode: findCreditedCode(quote, credits, part),
    shipping:
      part.shipping === null ? null : { name: shippingMethod?.name ?? '', amount: part.shipping, shares },
    ...(part.fee === undefined ? {} : { fee: part.fee }),
    adjustment: (pricesIncludeTax ? part.total : sumBy(part.taxes, (tax) => tax.net)) - itemized,
    taxes: part.taxes,
    total: part.total,
  }
}

/**
 * Returns the buyer to print on a document. A new invoice (`invoice` is null) takes the buyer from the
 * order's contact. A credit note copies the buyer of its `invoice`.
 */
export function toBuyer(
  order: OrderRecord,
  invoice: Invoice | null,
): Pick<InvoiceDraft, 'buyer' | 'email' | 'erasure'> {
  const { contact } = order
  if (contact === undefined) {
    const buyer = invoice?.buyer ?? null
    return { buyer, email: null, erasure: buyer === null ? invoice?.erasure : 'retained' }
  }
  if (invoice !== null) return { buyer: invoice.buyer, email: contact.email ?? null }
  const { email = null, phone: _phone, company, vatId, billingAddress, ...address } = contact
  const recipient = billingAddress !== undefined && needsDelivery(order) ? address : undefined
  return { buyer: { ...(billingAddress ?? address), ...omitUndefined({ company, vatId, recipient }) }, email }
}

function toPayment(tables: OrderRows, order: OrderRecord): Pick<InvoiceDraft, 'payment'> {
  const { paymentMethod: method } = order
  // An invoice prints the instructions of its method whenever it shows an amount due. So leave the method out
  // if the customer is not asked for that amount, as after a withdrawal.
  if (method === undefined || getAmountPayable(order) < getAmountDue(order)) return {}
  return {
    payment: {
      method,
      ...(isUnpaid(order)
        ? getInstructions(readPaymentSettings(tables), method, tables.currency.findFurther(order.currency))
        : { instructions: '' }),
    },
  }
}

/**
 * Returns when an unpaid invoice is due: at its order's payment deadline, or else after the seller's payment
 * term.
 */
function toDueDate(order: OrderRecord, seller: Seller, issuedAt: string): Pick<InvoiceDraft, 'due'> {
  if (!isUnpaid(order)) return {}
  const deadline = order.paymentMethod === 'on-delivery' ? null : getDeadline(order)
  if (deadline !== null) return { due: { from: deadline > issuedAt ? deadline : issuedAt, days: 0 } }
  return { due: { from: issuedAt, days: seller.paymentTermDays ?? paymentTermDaysDefault } }
}

/**
 * Returns a document's destination country, tax country and tax exemption. A credit note gets the same
 * destination as its `invoice`.
 */
function toTaxFields(
  { quote, contact = {}, requiresShipping }: OrderRecord,
  invoice: Invoice | null,
  home: string | null,
): Pick<InvoiceDraft, 'destinationCountry' | 'taxCountry' | 'exemption'> {
  // If the buyer is exempt from tax, copy the exemption from the invoice. Erasing the customer deletes the
  // exemption's note from the order, but the invoice retains it.
  const exemption = (quote?.isBuyerExempt && invoice?.exemption) || quote?.exemption
  const { country } = getTaxAddress(contact, requiresShipping ?? true)
  const delivered = quote?.shippingMethod?.pickup === undefined ? country : undefined
  const destinationCountry = invoice?.destinationCountry ?? delivered ?? quote?.taxCountry ?? home
  return {
    destinationCountry,
    taxCountry: quote?.taxCountry ?? destinationCountry,
    // The proof stays with the order, because the buyer can read the document.
    ...(exemption && { exemption: omitUndefined({ ...exemption, proof: undefined }) }),
  }
}

function toOffered({ quote }: OrderRecord): Pick<InvoiceDraft, 'offered'> {
  const offered: InvoiceDraft['offered'] = []
  if (quote?.shippingMethod?.code !== undefined) offered.push('shipping')
  if (quote?.isBuyerExempt) offered.push('exemption')
  return offered.length === 0 ? {} : { offered }
}

function findPaidAt(order: OrderRecord): string | null {
  if (getLedger(order).balance > 0) return null
  // Use the date of the last real payment. An offset from a related order only moves money that was paid
  // earlier, so its date is used only if there is no real payment.
  return (findLatest(order, 'paid') ?? listPayments(order).at(-1))?.at ?? null
}

function toAmountPaid(
  order: OrderRecord,
  total: number,
): Pick<InvoiceDraft, 'amountPaid' | 'paidByGiftCard'> {
  const { paid, refunded, credited } = getLedger(order)
  const amountPaid = paid - refunded
  // A part of what the cards have paid may have moved to an exchange.
  const paidByGiftCard = Math.min(amountPaid, sumCards({ giftCards: listCardShares([order]) }))
  return {
    ...(amountPaid > 0 && amountPaid !== total && total === order.total - credited && { amountPaid }),
    ...(paidByGiftCard > 0 && { paidByGiftCard }),
  }
}

/**
 * Returns the lines and amounts of each document that an order needs: first its invoice, and then a credit
 * note for each later credit.
 */
function listParts(order: OrderRecord): Amounts[] {
  const credits = listCredits(order)
  const deducted = credits.slice(0, listStoredCredits(order, order.invoicedRevision ?? 0).length)
  const noted = credits
    .slice(deducted.length)
    .filter(({ taxes }) => taxes.some(({ net, tax }) => net !== 0 || tax !== 0))
  return [
    toInvoiceAmounts(deductCredits(order, deducted)),
    ...noted.map((one) => toCreditAmounts(order, credits, one)),
  ]
}

/** Returns an order whose lines have the titles that its invoice has printed, for a credit note. */
function withInvoicedTitles(order: OrderRecord, invoice: Invoice): OrderRecord {
  const invoiced = deductCredits(order, listStoredCredits(order, order.invoicedRevision ?? 0)).lines
  const printed = new Map(invoiced.map(({ line }, index) => [line, invoice.lines[index]?.title]))
  return {
    ...order,
    lines: order.lines.map((line, index) => ({ ...line, title: printed.get(index) ?? line.title })),
  }
}

/**
 * If an order has no invoice yet, returns it with `invoicedRevision` set, so that its future invoice deducts
 * all credits so far. A credit that leaves nothing of the order is not deducted. It gets a credit note
 * instead, so that no invoice is empty.
 */
export function withInvoicedRevision(tables: OrderRows, order: OrderRecord): OrderRecord {
  if (listStoredCredits(order).length === 0 || !isSale(order.status)) return order
  const isInvoiced = order.withheldDocuments !== undefined || listDocuments(tables, order).length > 0
  const { lines, total } = getCurrent(order)
  const isEmpty = total === 0 && (order.total > 0 || lines.length === 0)
  return isInvoiced || isEmpty ? order : { ...order, invoicedRevision: getRevision(order) }
}

/** Returns how many documents an order needs: its invoice, and its credit notes. */
export function countDocuments(order: OrderRecord): number {
  return listParts(order).length
}

/** Returns the numbers of an order's current invoice and its credit notes. */
export function listDocuments({ invoices }: OrderRows, order: OrderRecord): string[] {
  return invoices.listNumbers(order.id).slice(order.voidedDocuments ?? 0)
}

/**
 * Returns whether a change makes an order due for its invoice. That is the only rule for an invoice that the
 * shop issues by itself. An order is billable once it is paid or has a parcel. An order that has completed
 * without either is billable only if it has a price, which a free order gets if an exchange takes a share of
 * its discount code.
 *
 * Only a new status, a new total or a shipment triggers the invoice. So if the shop had no seller details
 * when an order was paid, a later change such as a corrected address issues nothing.
 */
export function isDueForInvoice(before: OrderRecord, after: OrderRecord): boolean {
  const { status, total } = after
  const isBillable =
    status === 'shipped'
      ? total > 0 || isPaidOrShipped(after)
      : status === 'paid' || isPartiallyShipped(after)
  const isTriggered = status !== before.status || total !== before.total || isShipment(getLatest(after))
  return isBillable && isTriggered && findErasure(before) !== 'done'
}

/**
 * Returns the documents that a placed order still needs, except withheld ones: 0 for its invoice, and N for
 * its Nth credit note.
 * @param needsInvoice Whether the order is due for an invoice. If false, an order without an invoice needs no
 * documents.
 */
export function listDueDocuments(tables: OrderRows, order: OrderRecord, needsInvoice: boolean): number[] {
  const count = listDocuments(tables, order).length + (order.withheldDocuments?.length ?? 0)
  return count === 0 && !needsInvoice ? [] : [...listParts(order).keys()].slice(count)
}

/**
 * Issues the documents that `listDueDocuments` returned. If the servers' clocks have jumped, the documents
 * are held back instead, because a wrong date on a document can never be corrected.
 * @param seller The seller to print on the invoice. If null, an order that has no invoice gets no documents.
 * @param replaces The number of the withdrawn invoice that the new invoice replaces.
 */
export function issueDocuments(
  tables: OrderRows,
  order: OrderRecord,
  due: readonly number[],
  seller: Seller | null,
  issuedAt: string,
  replaces?: string,
): void {
  if (due.length === 0) return
  const { invoices, pricing } = tables
  const numbers = listDocuments(tables, order)
  const settings = pricing.checkoutSettings
  const invoice = numbers[0] === undefined ? null : invoices.get(numbers[0])
  const issuer = invoice ? (settings.seller ?? invoice.seller) : seller
  if (issuer === null) return
  if (tables.calendar().isDoubted) return invoices.hold(order.id)
  const { locale, texts } = invoices.letterhead()
  // Print no date later than the date of issue. A history entry may have a future date, if it was recorded
  // during a clock jump that was corrected later.
  const cap = <At extends string | null>(at: At) => (at !== null && at > issuedAt ? issuedAt : at)
  const language = invoices.chooseLanguage(order.locale, invoice)
  // The order's stored translations don't apply to a credit note in the shop's former language.
  const isAsSold = language !== null && language.locale === order.locale
  const asSold = isAsSold ? { ...language, translate: translateAsSold(order, language.translate) } : language
  const sold = isAsSold ? withCustomerTitles(order, language.translate) : order
  const titled = language && invoice ? withInvoicedTitles(sold, invoice) : sold
  for (const part of listParts(titled).filter((_part, position) => due.includes(position))) {
    const corrects = numbers[0] ?? null
    const draft: InvoiceDraft = {
      kind: corrects === null ? 'invoice' : 'credit-note',
      corrects,
      ...(replaces === undefined ? {} : corrects === null ? { replaces } : { isRepeat: true }),
      invoicedAt: invoice?.issuedAt ?? issuedAt,
      order: order.id,
      orderNumber: order.number!,
      orderedAt: cap(order.placedAt ?? order.createdAt),
      shippedAt: cap(findShippedAt(order) ?? listShipments(order).at(-1)?.at ?? null),
      paidAt: cap(findPaidAt(order)),
      ...omitUndefined({ requiresShipping: order.requiresShipping, orderLocale: order.locale }),
      amountDue: getAmountDue(order),
      ...(corrects === null ? { ...toPayment(tables, order), ...toDueDate(order, issuer, issuedAt) } : {}),
      issuedAt,
      timeZone: settings.timeZone,
      locale,
      texts,
      seller: issuer,
      sellerCountry: settings.country,
      ...toTaxFields(order, invoice, settings.country),
      ...toBuyer(order, invoice),
      ...toOffered(order),
      currency: order.currency,
      ...(corrects === null && toAmountPaid(order, part.total)),
      ...part,
    }
    numbers.push(
      invoices.issue(asSold ? translateDraft(draft, invoice, asSold, settings.seller !== null) : draft),
    )
  }
}
