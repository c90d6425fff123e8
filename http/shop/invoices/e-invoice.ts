/**
 * Maps a document to the data model of EN 16931, in the UBL names that `@e-invoice-eu/core` converts to
 * Factur-X.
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
 * Returns why a document for a buyer with a VAT ID can't be an e-invoice, or null if it can. `digits` are the
 * currency's.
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
 * Returns the lines at one rate: the goods, the share of the shipping, and whatever else a credit note gives
 * or deducts. Their net amounts must sum to the rate's (BR-S-08), so they are allocated instead of rounded
 * one by one.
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
  // A cent of tax without a net amount still needs a line (BR-S-01).
  if (rest === 0 && (items.length > 0 || tax === 0)) return items
  const labels = [
    ...(fee === undefined ? [] : [i18n.t('sheet.fee')]),
    ...(fee !== undefined && adjustment === 0 ? [] : [formatAdjustmentLabel(i18n, source, rest)]),
  ]
  // A price can't be negative (BR-27), but a quantity can.
  return [...items, { ...single, name: labels.join(', '), quantity: rest < 0 ? -1 : 1, net: rest }]
}

/**
 * Returns a rate's category from UNTDID 5305. `O` is never used, because it forbids the VAT IDs (BR-O-02).
 */
function toCategory({ exemption, seller }: Source, rate: string) {
  // An export needs the seller's VAT ID (BR-G-02).
  const isExport = exemption?.reason === 'export' && getTaxIds(seller).vatId !== ''
  const id = rate !== '0' ? 'S' : exemption === undefined ? 'Z' : isExport ? 'G' : 'E'
  return { 'cbc:ID': id, 'cbc:Percent': rate, 'cac:TaxScheme': { 'cbc:ID': 'VAT' } }
}

function toAmount({ digits, currency }: Source, name: string, amount: number): object {
  return { [`cbc:${name}`]: formatSignedPrice(amount, digits), [`cbc:${name}@currencyID`]: currency }
}

function toLine(source: Source, { name, sku, quantity, rate, net, discount }: Item, index: number) {
  // Two more decimals, so that the quantity times the price is the amount.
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
 * Returns a party's legal entity. In France, its SIREN identifies it, and is its electronic address (BR-FR-10
 * to 13).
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
    // Without a VAT ID, the seller needs another identifier (BR-CO-26).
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
 * Returns when the order was delivered, if it was. One that needs no shipping is delivered by its payment.
 */
function findDeliveredAt({ formatVersion, shippedAt, requiresShipping, paidAt }: Source): string | null {
  return shippedAt ?? (formatVersion !== undefined && requiresShipping === false ? paidAt : null)
}

/**
 * Returns the type from UNTDID 1001. A German document without a date of delivery must be a prepayment
 * invoice or have a period (BR-FX-EN-04). A credit note can't be the former, so it covers the time from the
 * order to its own date.
 */
function toType(source: Source) {
  const { formatVersion, kind, sellerCountry, orderedAt, issuedAt, timeZone } = source
  const isUndated = formatVersion !== undefined && sellerCountry === 'DE' && findDeliveredAt(source) === null
  if (kind === 'invoice') return { 'cbc:InvoiceTypeCode': isUndated ? '386' : '380' }
  const period = { 'cbc:StartDate': toDay(orderedAt, timeZone), 'cbc:EndDate': toDay(issuedAt, timeZone) }
  return { 'cbc:InvoiceTypeCode': '381', ...(isUndated && { 'cac:InvoicePeriod': period }) }
}

/**
 * Returns the notes and the due date, and in France the billing mode. There, a paid invoice was due when it
 * was paid (BR-FR-CO-09).
 */
function toTerms(source: Source, sheet: Sheet) {
  const terms = listFrenchTerms(source.i18n, source).filter(({ text }) => prune(text) !== undefined)
  const mode = isFrench(source) ? toBillingMode(source) : undefined
  const dueAt = mode?.endsWith('2') === true ? source.paidAt : findDueAt(source)
  return {
    'cbc:ProfileID': mode,
    'cbc:DueDate': dueAt && toDay(dueAt, source.timeZone),
    // The library pairs notes and subjects by position.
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
 * The codes are from UNTDID 4461: a credit transfer, and one that is not defined. A transfer needs an account
 * (BR-61).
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

/** Removes what is empty, because the library would write an empty element, and the control characters. */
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
 * Returns the e-invoice of a document, or null if its buyer has no VAT ID or `findEInvoiceProblem` finds one.
 */
export function toEInvoice(i18n: I18n, invoice: Invoice, sheet: Sheet, digits: number): Ubl | null {
  const { buyer, kind, corrects, replaces, timeZone } = invoice
  if (!buyer?.vatId || findEInvoiceProblem(invoice, digits) !== null) return null
  const source = { ...invoice, i18n, digits }
  const found = invoice.taxes.flatMap((line) => listItems(source, line))
  // Even a credit note for nothing needs a line (BR-16).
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
