/**
 * Converts an invoice or credit note to the data model of EN 16931, the European standard for electronic
 * invoices. The result uses the element names of UBL, which the library `@e-invoice-eu/core` converts to the
 * Factur-X format.
 */

import type { Invoice as Ubl } from '@e-invoice-eu/core'
import { msg } from '#http/core/ui/i18n/admin.ts'
import { toDay } from '#http/core/ui/i18n/days.ts'
import type { I18n } from '#http/core/ui/i18n/messages.ts'
import { formatSignedPrice } from '#http/core/ui/i18n/price.ts'
import { getTaxIds, hasVatIdForm } from '#http/shop/addresses/seller.ts'
import type { Invoice } from '#node/shop/invoices/invoice.ts'
import { allocate, parsePercent, scale, wholePercent } from '#node/shop/quotes/rounding.ts'
import type { TaxLine } from '#node/shop/quotes/totals.ts'
import { sum, sumBy } from '#util/lists.ts'
import type { Address } from '#util/postal-address.ts'
import { findSiren, isFrench, listFrenchTerms, toBillingMode } from './france.ts'
import { findDueAt, getListAmount } from './schemas.ts'
import {
  formatAdjustmentLabel,
  formatDiscountLabel,
  formatExemption,
  formatLineTitle,
  type Sheet,
} from './sheet.ts'

/** A line of the e-invoice. `net` and `discount` are without tax, and `net` is after the discount. */
type Item = {
  name: string
  sku: string | null
  quantity: number
  rate: string
  net: number
  discount: number
}
type Source = Invoice & { readonly i18n: I18n; readonly digits: number }

/**
 * Returns why a document for a buyer with a VAT ID can't be an e-invoice, or null if it can. `digits` is the
 * number of decimals of the currency.
 */
export function findEInvoiceProblem(
  { seller, sellerCountry, buyer }: Invoice,
  digits: number,
): string | null {
  const { vatId, taxId } = getTaxIds(seller)
  if (vatId === '' && taxId === '') return msg('the seller has neither a VAT ID nor a tax number')
  if (sellerCountry === null) return msg('the shop has no country')
  if (buyer?.country === undefined) return msg('the buyer has no country')
  if (!buyer.company && !buyer.name) return msg('the buyer has no name')
  if (!hasVatIdForm(buyer.vatId ?? '')) return msg('the buyer’s VAT ID does not start with a country code')
  return digits > 2 ? msg('EN 16931 allows no currency with three decimals') : null
}

/**
 * Returns the e-invoice lines for one tax rate: the goods, that rate's share of the shipping, and any further
 * amount that a credit note adds or deducts.
 *
 * The lines' net amounts must add up exactly to the rate's net total (rule BR-S-08 of EN 16931). Rounding
 * each line separately could miss that total, so the total is distributed among the lines instead.
 */
function listItems(source: Source, { rate, net, tax }: TaxLine): Item[] {
  const { i18n, lines, shipping, fee, adjustment, pricesIncludeTax } = source
  const toNet = (amount: number): number =>
    pricesIncludeTax ? scale(amount, wholePercent, wholePercent + parsePercent(rate)) : amount
  const goods = lines.map((line) => ({
    ...line,
    name: formatLineTitle(i18n, line),
    quantity: Math.max(1, line.quantity),
    discount: toNet(Math.max(0, getListAmount(line) - line.amount)),
  }))
  const single = { sku: null, quantity: 1, discount: 0, rate }
  const shares = (shipping?.shares ?? [])
    .filter(({ amount }) => amount !== 0)
    .map((share) => ({ ...single, ...share, name: i18n.t('sheet.shippingCost', { name: shipping!.name }) }))
  const named = [...goods, ...shares].filter((item) => item.rate === rate)
  const amounts = named.map(({ amount }) => amount)
  const isItemized = net >= 0 && sum(amounts) === (pricesIncludeTax ? net + tax : net) && sum(amounts) > 0
  const nets = allocate(isItemized ? net : toNet(sum(amounts)), amounts)
  const items: Item[] = named.map((item, index) => ({ ...item, net: nets[index]! }))
  const rest = net - sum(nets)
  // If the lines account for the whole net amount, no extra line is needed. The exception is a rate with some
  // tax (a rounded cent) but no lines, because every rate needs at least one line (rule BR-S-01 of EN 16931).
  if (rest === 0 && (items.length > 0 || tax === 0)) return items
  const labels = [
    ...(fee === undefined ? [] : [i18n.t('sheet.fee')]),
    ...(fee !== undefined && adjustment === 0 ? [] : [formatAdjustmentLabel(i18n, source, rest)]),
  ]
  // Put the remainder on an extra line. A negative remainder gets the quantity -1, because a price can't be
  // negative (rule BR-27 of EN 16931).
  return [...items, { ...single, name: labels.join(', '), quantity: rest < 0 ? -1 : 1, net: rest }]
}

/**
 * Returns a tax rate's category from the code list UNTDID 5305: `S` (standard), `Z` (zero-rated), `G`
 * (export) or `E` (exempt). `O` (outside the scope of VAT) is never used, because it forbids stating VAT IDs
 * (rule BR-O-02).
 */
function toCategory({ exemption, seller }: Source, rate: string) {
  // The category for exports requires the seller's VAT ID (rule BR-G-02 of EN 16931). Without one, an export
  // counts as exempt.
  const isExport = exemption?.reason === 'export' && getTaxIds(seller).vatId !== ''
  const id = rate !== '0' ? 'S' : exemption === undefined ? 'Z' : isExport ? 'G' : 'E'
  return { 'cbc:ID': id, 'cbc:Percent': rate, 'cac:TaxScheme': { 'cbc:ID': 'VAT' } }
}

function toAmount({ digits, currency }: Source, name: string, amount: number): object {
  return { [`cbc:${name}`]: formatSignedPrice(amount, digits), [`cbc:${name}@currencyID`]: currency }
}

function toLine(source: Source, { name, sku, quantity, rate, net, discount }: Item, index: number) {
  // Compute the unit price with two more decimals than the currency has, so that quantity times price still
  // rounds to the line's amount. For example, 10.00 for 3 units is 3.3333 each.
  const price = scale(Math.abs(net + discount), 100, Math.abs(quantity))
  const allowance = {
    'cbc:ChargeIndicator': 'false',
    'cbc:AllowanceChargeReason': formatDiscountLabel(source.i18n, source),
    ...toAmount(source, 'Amount', discount),
  }
  return {
    'cbc:ID': String(index + 1),
    'cbc:InvoicedQuantity': String(quantity),
    'cbc:InvoicedQuantity@unitCode': 'C62',
    ...toAmount(source, 'LineExtensionAmount', net),
    'cac:AllowanceCharge': discount === 0 ? [] : [allowance],
    'cac:Item': {
      'cbc:Name': name,
      'cac:SellersItemIdentification': { 'cbc:ID': sku },
      'cac:ClassifiedTaxCategory': toCategory(source, rate),
    },
    'cac:Price': toAmount({ ...source, digits: source.digits + 2 }, 'PriceAmount', price),
  }
}

/** EN 16931 writes Kosovo as `1A`, as a country and at the start of a VAT ID. */
function recodeKosovo(code: string | undefined): string | undefined {
  return code?.replace(/^XK/, '1A')
}

function toAddress({ address = '', postalCode, city, region, country }: Address) {
  const [street, second, ...rest] = address.split('\n')
  return {
    'cbc:StreetName': street,
    'cbc:AdditionalStreetName': second,
    'cac:AddressLine': { 'cbc:Line': rest.join(', ') },
    'cbc:CityName': city,
    'cbc:PostalZone': postalCode,
    'cbc:CountrySubentity': region,
    'cac:Country': { 'cbc:IdentificationCode': recodeKosovo(country) },
  }
}

/**
 * Returns the legal entity element of the seller or buyer. On a French invoice, it includes the party's SIREN
 * (the French company number), both as identifier and as electronic address (rules BR-FR-10 to BR-FR-13).
 */
function toLegalEntity(source: Source, name: string | undefined, siren: string | undefined) {
  const entity = { 'cbc:RegistrationName': name }
  if (siren === undefined || !isFrench(source)) return { 'cac:PartyLegalEntity': entity }
  return {
    'cbc:EndpointID': siren,
    'cbc:EndpointID@schemeID': '0225',
    'cac:PartyLegalEntity': { ...entity, 'cbc:CompanyID': siren, 'cbc:CompanyID@schemeID': '0002' },
  }
}

function toSeller(source: Source) {
  const { seller, sellerCountry } = source
  const { vatId, taxId } = getTaxIds(seller)
  return {
    // A seller without a VAT ID needs another identifier (rule BR-CO-26 of EN 16931), so use the tax number.
    'cac:PartyIdentification': vatId === '' ? [{ 'cbc:ID': taxId }] : [],
    'cac:PostalAddress': toAddress({ ...seller, country: sellerCountry! }),
    'cac:PartyTaxScheme': [
      { 'cbc:CompanyID': recodeKosovo(vatId) || taxId, 'cac:TaxScheme': { 'cbc:ID': vatId ? 'VAT' : 'FC' } },
    ],
    ...toLegalEntity(source, seller.name, findSiren(vatId, taxId)),
    'cac:Contact': { 'cbc:Telephone': seller.phone, 'cbc:ElectronicMail': seller.email },
  }
}

function toBuyer(source: Source) {
  const buyer = source.buyer!
  return {
    'cac:PostalAddress': toAddress(buyer),
    'cac:PartyTaxScheme': {
      'cbc:CompanyID': recodeKosovo(buyer.vatId),
      'cac:TaxScheme': { 'cbc:ID': 'VAT' },
    },
    ...toLegalEntity(source, buyer.company || buyer.name, findSiren(buyer.vatId!)),
    'cac:Contact': { 'cbc:Name': buyer.company && buyer.name },
  }
}

/**
 * Returns the time of delivery, or null if the order has not been delivered. That is the time of shipping, or
 * the time of payment for an order that needs no shipping.
 */
function findDeliveredAt({ formatVersion, shippedAt, requiresShipping, paidAt }: Source): string | null {
  return shippedAt ?? (formatVersion !== undefined && requiresShipping === false ? paidAt : null)
}

/**
 * Returns the document's type code from UNTDID 1001: 380 for an invoice, 386 for a prepayment invoice, and
 * 381 for a credit note.
 *
 * A German document without a delivery date must either be a prepayment invoice or state a billing period
 * (rule BR-FX-EN-04). A credit note can't be a prepayment invoice, so it states a period: from the order date
 * to the credit note's date of issue.
 */
function toType(source: Source) {
  const { formatVersion, kind, sellerCountry, orderedAt, issuedAt, timeZone } = source
  const isUndated = formatVersion !== undefined && sellerCountry === 'DE' && findDeliveredAt(source) === null
  if (kind === 'invoice') return { 'cbc:InvoiceTypeCode': isUndated ? '386' : '380' }
  const period = { 'cbc:StartDate': toDay(orderedAt, timeZone), 'cbc:EndDate': toDay(issuedAt, timeZone) }
  return { 'cbc:InvoiceTypeCode': '381', ...(isUndated && { 'cac:InvoicePeriod': period }) }
}

/**
 * Returns the e-invoice's notes and due date, and in France its billing mode. In France, the due date of a
 * paid invoice is the day of payment (rule BR-FR-CO-09).
 */
function toTerms(source: Source, sheet: Sheet) {
  const terms = listFrenchTerms(source.i18n, source).filter(({ text }) => prune(text) !== undefined)
  const mode = isFrench(source) ? toBillingMode(source) : undefined
  const dueAt = mode?.endsWith('2') === true ? source.paidAt : findDueAt(source)
  return {
    'cbc:ProfileID': mode,
    'cbc:DueDate': dueAt && toDay(dueAt, source.timeZone),
    // The library pairs each note with the subject code at the same index, so the notes that have a subject
    // must come first.
    'cbc:Note': [...terms.map(({ text }) => text), sheet.intro, sheet.finePrint],
    'x-cii:SubjectCode': terms.map(({ subject }) => subject),
  }
}

function toDelivery(source: Source) {
  const { formatVersion, buyer, destinationCountry, timeZone } = source
  const { recipient } = buyer!
  const deliveredAt = findDeliveredAt(source)
  return {
    'cbc:ActualDeliveryDate': deliveredAt && toDay(deliveredAt, timeZone),
    ...(formatVersion !== undefined && {
      'cac:DeliveryLocation': {
        'cac:Address': toAddress({ country: destinationCountry ?? buyer!.country! }),
      },
    }),
    ...(recipient?.country !== undefined && {
      'cac:DeliveryLocation': { 'cac:Address': toAddress(recipient) },
      'cac:DeliveryParty': { 'cac:PartyName': { 'cbc:Name': recipient.name } },
    }),
  }
}

/**
 * Returns the means of payment, with its code from UNTDID 4461: 30 (credit transfer) if the invoice names a
 * bank account, and otherwise 1 (not defined). A credit transfer requires an account (rule BR-61).
 */
function toPaymentMeans({ payment, orderNumber }: Source) {
  if (payment?.account === undefined) return { 'cbc:PaymentMeansCode': '1' }
  const { iban, holder, bic } = payment.account
  const account = { 'cbc:ID': iban, 'cbc:Name': holder, 'cac:FinancialInstitutionBranch': { 'cbc:ID': bic } }
  return { 'cbc:PaymentMeansCode': '30', 'cbc:PaymentID': orderNumber, 'cac:PayeeFinancialAccount': account }
}

function toTotals(source: Source, taxes: readonly TaxLine[]) {
  const { i18n, kind, total, amountDue } = source
  const amount = (name: string, value: number): object => toAmount(source, name, value)
  const net = sumBy(taxes, (line) => line.net)
  const due = kind === 'invoice' ? amountDue : total
  const subtotals = taxes.map((line) => ({
    ...amount('TaxableAmount', line.net),
    ...amount('TaxAmount', line.tax),
    'cac:TaxCategory': {
      ...toCategory(source, line.rate),
      'cbc:TaxExemptionReason': line.rate === '0' ? formatExemption(i18n, source) : '',
    },
  }))
  return {
    'cac:TaxTotal': [{ ...amount('TaxAmount', total - net), 'cac:TaxSubtotal': subtotals }],
    'cac:LegalMonetaryTotal': {
      ...amount('LineExtensionAmount', net),
      ...amount('TaxExclusiveAmount', net),
      ...amount('TaxInclusiveAmount', total),
      ...amount('PrepaidAmount', total - due),
      ...amount('PayableAmount', due),
    },
  }
}

/**
 * Recursively removes empty strings, arrays and objects, for which the library would write empty XML
 * elements. Replaces control characters by spaces.
 */
function prune(value: unknown): unknown {
  if (typeof value === 'string')
    return value.replaceAll(/(?![\t\n])[\p{Cc}\uFFFE\uFFFF]/gu, ' ').trim() || undefined
  if (typeof value !== 'object' || value === null) return undefined
  const entries = Object.entries(value)
    .map(([name, part]) => [name, prune(part)] as const)
    .filter(([, part]) => part !== undefined)
  if (entries.length === 0) return undefined
  return Array.isArray(value) ? entries.map(([, part]) => part) : Object.fromEntries(entries)
}

/**
 * Returns the e-invoice data for an invoice or credit note. Returns null if the buyer has no VAT ID, or if
 * `findEInvoiceProblem` reports a problem.
 */
export function toEInvoice(i18n: I18n, invoice: Invoice, sheet: Sheet, digits: number): Ubl | null {
  const { buyer, kind, corrects, replaces, timeZone } = invoice
  if (!buyer?.vatId || findEInvoiceProblem(invoice, digits) !== null) return null
  const source = { ...invoice, i18n, digits }
  const found = invoice.taxes.flatMap((line) => listItems(source, line))
  // Every e-invoice needs at least one line (rule BR-16 of EN 16931), so a document with a total of zero and
  // no items gets this placeholder.
  const empty = {
    name: sheet.title,
    sku: null,
    quantity: 1,
    rate: invoice.taxes[0]!.rate,
    net: 0,
    discount: 0,
  }
  const items = found.length > 0 ? found : [empty]
  const taxes = invoice.taxes.filter((line) => items.some(({ rate }) => rate === line.rate))
  const preceding = {
    'cbc:ID': corrects ?? replaces,
    'cbc:IssueDate': corrects && toDay(invoice.invoicedAt, timeZone),
  }
  const content = {
    'cbc:CustomizationID': 'urn:cen.eu:en16931:2017',
    'cbc:ID': invoice.number,
    'cbc:IssueDate': toDay(invoice.issuedAt, timeZone),
    ...toType(source),
    ...toTerms(source, sheet),
    'cbc:DocumentCurrencyCode': invoice.currency,
    'cbc:BuyerReference': invoice.orderNumber,
    'cac:BillingReference': [{ 'cac:InvoiceDocumentReference': preceding }],
    'cac:AccountingSupplierParty': { 'cac:Party': toSeller(source) },
    'cac:AccountingCustomerParty': { 'cac:Party': toBuyer(source) },
    'cac:Delivery': toDelivery(source),
    'cac:PaymentMeans': [toPaymentMeans(source)],
    'cac:PaymentTerms': { 'cbc:Note': kind === 'invoice' ? sheet.remarks.join('\n') : sheet.intro },
    ...toTotals(source, taxes),
    'cac:InvoiceLine': items.map((item, index) => toLine(source, item, index)),
  }
  return prune({ 'ubl:Invoice': content }) as Ubl
}
