/**
 * Converts an invoice or credit note to an e-invoice by EN 16931, the European standard for electronic
 * invoices. The syntax is UN/CEFACT's Cross Industry Invoice (CII), which Factur-X uses.
 *
 * CII's schema prescribes the order of the elements, so the order of the keys in this file matters. An
 * element without content is left out (`prune`).
 */

import { sum, sumBy } from 'es-toolkit/math'
import { msg } from '#http/core/ui/i18n/admin.ts'
import { toDay } from '#http/core/ui/i18n/days.ts'
import type { I18n } from '#http/core/ui/i18n/messages.ts'
import { formatPrice } from '#http/core/ui/i18n/price.ts'
import { getTaxIds, hasVatIdForm } from '#http/shop/addresses/seller.ts'
import type { Invoice } from '#node/shop/invoices/invoice.ts'
import { allocate, parsePercent, scale, wholePercent } from '#node/shop/quotes/rounding.ts'
import { sumTax, type TaxLine } from '#node/shop/quotes/totals.ts'
import type { Address } from '#util/postal-address.ts'
import { fitNet } from './fit-net.ts'
import { findSiren, isFrench, listFrenchTerms, toBillingMode } from './france.ts'
import { findDueAt, getListAmount } from './schemas.ts'
import {
  formatAdjustmentLabel,
  formatDiscountLabel,
  formatExemption,
  formatLineTitle,
  type Sheet,
} from './sheet.ts'

/**
 * The content of an XML element. A key is the name of a child element, `@_` and the name of an attribute, or
 * `#text`. An array repeats its element.
 */
export type XmlContent = Readonly<Record<string, unknown>>

/** A line of the e-invoice. `net` and `discount` are without tax, and `net` is after the discount. */
type Item = {
  name: string
  sku: string | null
  quantity: number
  rate: string
  net: number
  discount: number
}
/** The seller or the buyer. `vatId` is empty for a seller who has only a tax number. */
type Party = Address & { name: string; vatId: string; taxId?: string }
/** The fields of a line that stands for no goods, such as shipping. */
const singleItem = { sku: null, quantity: 1, discount: 0 }

type Source = Invoice & { readonly i18n: I18n; readonly digits: number }

/**
 * Returns why a document for a buyer with a VAT ID can't be an e-invoice, or null if it can. `digits` is the
 * number of decimals of the shop's currency.
 */
export function findEInvoiceProblem(
  { seller, sellerCountry, buyer, books }: Invoice,
  digits: number,
): string | null {
  const { vatId, taxId } = getTaxIds(seller)
  if (vatId === '' && taxId === '') return msg('the seller has neither a VAT ID nor a tax number')
  if (sellerCountry === null) return msg('the shop has no country')
  if (buyer?.country === undefined) return msg('the buyer has no country')
  if (!buyer.company && !buyer.name) return msg('the buyer has no name')
  if (!hasVatIdForm(buyer.vatId ?? '')) return msg('the buyer’s VAT ID does not start with a country code')
  return Math.max(digits, books?.digits ?? 0) > 2
    ? msg('EN 16931 allows no currency with three decimals')
    : null
}

/**
 * Returns the e-invoice lines for one tax rate: the goods, that rate's share of the shipping, and any further
 * amount that a credit note adds or deducts.
 *
 * The lines' net amounts must add up exactly to the rate's net total (rule BR-S-08 of EN 16931). Rounding
 * each line separately could miss that total, so the total is distributed among the lines instead.
 */
function listItems(source: Source, taxLine: TaxLine): Item[] {
  const { rate, tax } = taxLine
  const net = fitNet(source, taxLine)
  const { i18n, lines, shipping, fee, adjustment, pricesIncludeTax } = source
  const toNet = (amount: number): number =>
    pricesIncludeTax ? scale(amount, wholePercent, wholePercent + parsePercent(rate)) : amount
  const goods = lines.map((line) => ({
    ...line,
    name: formatLineTitle(i18n, line),
    quantity: Math.max(1, line.quantity),
    discount: toNet(Math.max(0, getListAmount(line) - line.amount)),
  }))
  const single = { ...singleItem, rate }
  const shares = (shipping?.shares ?? [])
    .filter(({ amount }) => amount !== 0)
    .map((share) => ({ ...single, ...share, name: i18n.t('sheet.shippingCost', { name: shipping!.name }) }))
  const named = [...goods, ...shares].filter((item) => item.rate === rate)
  const amounts = named.map(({ amount }) => amount)
  const isItemized =
    net >= 0 && sum(amounts) === taxLine.net + (pricesIncludeTax ? tax : 0) && sum(amounts) > 0
  const nets = allocate(isItemized ? net : toNet(sum(amounts)), amounts)
  const items: Item[] = named.map((item, index) => ({ ...item, net: nets[index]! }))
  const rest = net - sum(nets)
  // If the lines account for the whole net amount, no extra line is needed. The exception is a rate with some
  // tax (a rounded cent) but no lines, because every rate needs at least one line (rule BR-S-01 of EN 16931).
  if (rest === 0 && (items.length > 0 || tax === 0)) return items
  const labels = [
    fee !== undefined && i18n.t('sheet.fee'),
    (fee === undefined || adjustment !== 0) && formatAdjustmentLabel(i18n, source, rest),
  ].filter((label) => label !== false)
  // Put the remainder on an extra line. A negative remainder gets the quantity -1, because a price can't be
  // negative (rule BR-27 of EN 16931).
  return [...items, { ...single, name: labels.join(', '), quantity: rest < 0 ? -1 : 1, net: rest }]
}

/**
 * Returns a tax rate's category from the code list UNTDID 5305: `S` (standard), `Z` (zero-rated), `G`
 * (export), `K` (intra-community supply), `AE` (reverse charge) or `E` (exempt). `O` (outside the scope of
 * VAT) is never used, because it forbids stating VAT IDs (rule BR-O-02).
 */
function findCategory({ exemption, seller }: Source, rate: string): string {
  if (rate !== '0') return 'S'
  if (exemption === undefined) return 'Z'
  if (exemption.euSale === 'reverse-charge') return 'AE'
  // `G` and `K` require the seller's VAT ID (rules BR-G-02 and BR-IC-02 of EN 16931). Without a VAT ID, the
  // sale counts as exempt.
  if (getTaxIds(seller).vatId === '') return 'E'
  return exemption.euSale === 'intra-community' ? 'K' : exemption.reason === 'export' ? 'G' : 'E'
}

/**
 * The codes of the list VATEX, by category. `G` has no code here, because the XML of issued documents must
 * not change.
 */
const exemptionCodes: Readonly<Record<string, string>> = { K: 'VATEX-EU-IC', AE: 'VATEX-EU-AE' }

/** Returns the day of the time `at` in the document's time zone, in the format 102 (`YYYYMMDD`). */
function toDate({ timeZone }: Source, at: string | null | undefined, name = 'udt:DateTimeString') {
  return at && { [name]: { '@_format': '102', '#text': toDay(at, timeZone).replaceAll('-', '') } }
}

/** Returns an identifier together with the code of its scheme, such as `VA` for a VAT ID. */
function toId(id: string | undefined, scheme: string) {
  return id && { '@_schemeID': scheme, '#text': id }
}

/**
 * Returns the price of `units` units that cost `amount` together. The unit price has two more decimals than
 * the currency: 10.00 for 3 units is 3.3333 each. If quantity times price would still not round to the
 * amount, as with 83.95 for 999 units, the price is that of all units, which are its base quantity (BT-149).
 */
function toPrice({ digits, hasExactPrices }: Source, amount: number, units: number): XmlContent {
  const price = scale(amount, 100, units)
  if (!hasExactPrices || scale(price, units, 100) === amount)
    return { 'ram:ChargeAmount': formatPrice(price, digits + 2) }
  return {
    'ram:ChargeAmount': formatPrice(amount, digits),
    'ram:BasisQuantity': { '@_unitCode': 'C62', '#text': String(units) },
  }
}

function toLine(source: Source, { name, sku, quantity, rate, net, discount }: Item, index: number) {
  const { i18n, digits } = source
  return {
    'ram:AssociatedDocumentLineDocument': { 'ram:LineID': String(index + 1) },
    'ram:SpecifiedTradeProduct': { 'ram:SellerAssignedID': sku, 'ram:Name': name },
    'ram:SpecifiedLineTradeAgreement': {
      'ram:NetPriceProductTradePrice': toPrice(source, Math.abs(net + discount), Math.abs(quantity)),
    },
    'ram:SpecifiedLineTradeDelivery': {
      'ram:BilledQuantity': { '@_unitCode': 'C62', '#text': String(quantity) },
    },
    'ram:SpecifiedLineTradeSettlement': {
      'ram:ApplicableTradeTax': {
        'ram:TypeCode': 'VAT',
        'ram:CategoryCode': findCategory(source, rate),
        'ram:RateApplicablePercent': rate,
      },
      'ram:SpecifiedTradeAllowanceCharge': discount !== 0 && {
        'ram:ChargeIndicator': { 'udt:Indicator': 'false' },
        'ram:ActualAmount': formatPrice(discount, digits),
        'ram:Reason': formatDiscountLabel(i18n, source),
      },
      'ram:SpecifiedTradeSettlementLineMonetarySummation': {
        'ram:LineTotalAmount': formatPrice(net, digits),
      },
    },
  }
}

/** EN 16931 writes Kosovo as `1A`, as a country and at the start of a VAT ID. */
function recodeKosovo(code: string | undefined): string | undefined {
  return code?.replace(/^XK/, '1A')
}

function toAddress({ address = '', postalCode, city, region, country }: Address): XmlContent {
  const [street, second, ...rest] = address.split('\n')
  return {
    'ram:PostcodeCode': postalCode,
    'ram:LineOne': street,
    'ram:LineTwo': second,
    'ram:LineThree': rest.join(', '),
    'ram:CityName': city,
    'ram:CountryID': recodeKosovo(country),
    'ram:CountrySubDivisionName': region,
  }
}

/**
 * Returns the seller or the buyer. On a French invoice, a party includes its SIREN (the French company
 * number), both as identifier and as electronic address (rules BR-FR-10 to BR-FR-13).
 */
function toParty(source: Source, party: Party, contact: XmlContent): XmlContent {
  const { name, vatId, taxId } = party
  const siren = isFrench(source) ? findSiren(vatId, taxId) : undefined
  return {
    // A seller without a VAT ID needs another identifier (rule BR-CO-26 of EN 16931), so use the tax number.
    'ram:ID': vatId === '' && taxId,
    'ram:Name': name,
    'ram:SpecifiedLegalOrganization': { 'ram:ID': toId(siren, '0002') },
    'ram:DefinedTradeContact': contact,
    'ram:PostalTradeAddress': toAddress(party),
    'ram:URIUniversalCommunication': { 'ram:URIID': toId(siren, '0225') },
    'ram:SpecifiedTaxRegistration': { 'ram:ID': toId(recodeKosovo(vatId), 'VA') || toId(taxId, 'FC') },
  }
}

function toAgreement(source: Source): XmlContent {
  const { seller, sellerCountry, orderNumber } = source
  const buyer = source.buyer!
  return {
    'ram:BuyerReference': orderNumber,
    'ram:SellerTradeParty': toParty(
      source,
      { ...seller, ...getTaxIds(seller), country: sellerCountry! },
      {
        'ram:TelephoneUniversalCommunication': { 'ram:CompleteNumber': seller.phone },
        'ram:EmailURIUniversalCommunication': { 'ram:URIID': seller.email },
      },
    ),
    'ram:BuyerTradeParty': toParty(
      source,
      { ...buyer, name: buyer.company || buyer.name!, vatId: buyer.vatId! },
      { 'ram:PersonName': buyer.company && buyer.name },
    ),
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
 * Returns whether a German document has no date of delivery. Such a document must either be a prepayment
 * invoice or state a billing period (rule BR-FX-EN-04). A credit note can't be a prepayment invoice, so it
 * states a period: from the order date to the credit note's date of issue.
 */
function isUndated(source: Source): boolean {
  const { formatVersion, sellerCountry } = source
  return formatVersion !== undefined && sellerCountry === 'DE' && findDeliveredAt(source) === null
}

/**
 * Returns whether a document must state a billing period in place of a date of delivery. That holds for an
 * undated credit note (`isUndated`), and for an intra-community supply that has not shipped yet (rule
 * BR-IC-11 of EN 16931).
 */
function needsPeriod(source: Source): boolean {
  const isUndatedSupply = findCategory(source, '0') === 'K' && findDeliveredAt(source) === null
  return isUndatedSupply || (source.kind !== 'invoice' && isUndated(source))
}

/**
 * Returns the document's number, type, date and notes. The type is a code from UNTDID 1001: 380 for an
 * invoice, 386 for a prepayment invoice, and 381 for a credit note.
 */
function toHeader(source: Source, { intro, finePrint }: Sheet): XmlContent {
  const { i18n, number, kind, issuedAt } = source
  const terms = listFrenchTerms(i18n, source).filter(({ text }) => prune(text) !== undefined)
  return {
    'ram:ID': number,
    'ram:TypeCode': kind === 'invoice' ? (isUndated(source) ? '386' : '380') : '381',
    'ram:IssueDateTime': toDate(source, issuedAt),
    'ram:IncludedNote': [
      ...terms.map(({ text, subject }) => ({ 'ram:Content': text, 'ram:SubjectCode': subject })),
      { 'ram:Content': intro },
      { 'ram:Content': finePrint },
    ],
  }
}

/** Returns where and when the goods were delivered. Without a recipient, only the country is named. */
function toDelivery(source: Source): XmlContent {
  const { formatVersion, buyer, destinationCountry } = source
  const { recipient, country } = buyer!
  const destination: Address = formatVersion === undefined ? {} : { country: destinationCountry ?? country! }
  return {
    'ram:ShipToTradeParty':
      recipient?.country === undefined
        ? { 'ram:PostalTradeAddress': toAddress(destination) }
        : { 'ram:Name': recipient.name, 'ram:PostalTradeAddress': toAddress(recipient) },
    'ram:ActualDeliverySupplyChainEvent': {
      'ram:OccurrenceDateTime': toDate(source, findDeliveredAt(source)),
    },
  }
}

/**
 * Returns how the document is paid, its taxes and totals, and the invoice that it corrects or replaces.
 * `billingMode` is that of a French document.
 */
function toSettlement(
  source: Source,
  sheet: Sheet,
  taxes: readonly TaxLine[],
  billingMode?: string,
): XmlContent {
  const { i18n, kind, currency, total, corrects, books } = source
  const format = (amount: number): string => formatPrice(amount, source.digits)
  const account = source.payment?.account
  const isInvoice = kind === 'invoice'
  const net = sumBy(taxes, (line) => fitNet(source, line))
  const rounding = sumBy(taxes, (line) => line.net) - net
  const due = isInvoice ? source.amountDue : total
  // In France, the due date of a paid invoice is the day of payment (rule BR-FR-CO-09).
  const dueAt = billingMode?.endsWith('2') === true ? source.paidAt : findDueAt(source)
  return {
    'ram:PaymentReference': account && source.orderNumber,
    'ram:TaxCurrencyCode': books?.currency,
    'ram:InvoiceCurrencyCode': currency,
    'ram:SpecifiedTradeSettlementPaymentMeans': {
      // The codes of UNTDID 4461: 30 is a credit transfer, which requires an account (rule BR-61 of
      // EN 16931), and 1 is "not defined".
      'ram:TypeCode': account ? '30' : '1',
      'ram:PayeePartyCreditorFinancialAccount': {
        'ram:IBANID': account?.iban,
        'ram:AccountName': account?.holder,
      },
      'ram:PayeeSpecifiedCreditorFinancialInstitution': { 'ram:BICID': account?.bic },
    },
    'ram:ApplicableTradeTax': taxes.map((line) => ({
      'ram:CalculatedAmount': format(line.tax),
      'ram:TypeCode': 'VAT',
      'ram:ExemptionReason': line.rate === '0' && formatExemption(i18n, source),
      'ram:BasisAmount': format(fitNet(source, line)),
      'ram:CategoryCode': findCategory(source, line.rate),
      'ram:ExemptionReasonCode': exemptionCodes[findCategory(source, line.rate)],
      'ram:RateApplicablePercent': line.rate,
    })),
    'ram:BillingSpecifiedPeriod': needsPeriod(source) && {
      'ram:StartDateTime': toDate(source, source.orderedAt),
      'ram:EndDateTime': toDate(source, source.issuedAt),
    },
    'ram:SpecifiedTradePaymentTerms': {
      'ram:Description': isInvoice ? sheet.remarks.join('\n') : sheet.intro,
      'ram:DueDateDateTime': toDate(source, dueAt),
    },
    'ram:SpecifiedTradeSettlementHeaderMonetarySummation': {
      'ram:LineTotalAmount': format(net),
      'ram:TaxBasisTotalAmount': format(net),
      'ram:TaxTotalAmount': [
        { '@_currencyID': currency, '#text': format(total - rounding - net) },
        // The tax in the seller's accounting currency (BT-111), which `TaxCurrencyCode` names (BT-6).
        books && {
          '@_currencyID': books.currency,
          '#text': formatPrice(sumTax(books.taxes), books.ownDigits),
        },
      ],
      'ram:RoundingAmount': rounding !== 0 && format(rounding),
      'ram:GrandTotalAmount': format(total - rounding),
      'ram:TotalPrepaidAmount': format(total - due),
      'ram:DuePayableAmount': format(due),
    },
    'ram:InvoiceReferencedDocument': {
      'ram:IssuerAssignedID': corrects ?? source.replaces,
      'ram:FormattedIssueDateTime': corrects && toDate(source, source.invoicedAt, 'qdt:DateTimeString'),
    },
  }
}

/**
 * The elements that CII's schema requires even if they are empty. A document without a `formatVersion` may
 * say nothing about its delivery.
 */
const requiredElements: XmlContent = { 'ram:ApplicableHeaderTradeDelivery': {} }

/**
 * Recursively removes everything that has no text, such as `false`, `''` and `{}`, because Factur-X forbids
 * empty elements. Replaces control characters, which XML can't contain, by spaces.
 */
function prune(value: unknown): unknown {
  if (typeof value === 'string')
    return value.replaceAll(/(?![\t\n])[\p{Cc}\uFFFE\uFFFF]/gu, ' ').trim() || undefined
  if (typeof value !== 'object' || value === null) return undefined
  const entries = Object.entries(value)
    .map(([name, part]) => [name, prune(part) ?? requiredElements[name]] as const)
    .filter(([, part]) => part !== undefined)
  if (entries.length === 0) return undefined
  return Array.isArray(value) ? entries.map(([, part]) => part) : Object.fromEntries(entries)
}

/**
 * Returns the content of the root element of a document's e-invoice. Returns null if the buyer has no VAT ID,
 * or if `findEInvoiceProblem` reports a problem.
 */
export function toEInvoice(i18n: I18n, invoice: Invoice, sheet: Sheet, digits: number): XmlContent | null {
  if (!invoice.buyer?.vatId || findEInvoiceProblem(invoice, digits) !== null) return null
  const source = { ...invoice, i18n, digits: invoice.books?.digits ?? digits }
  const found = invoice.taxes.flatMap((line) => listItems(source, line))
  // Every e-invoice needs at least one line (rule BR-16 of EN 16931), so a document with a total of zero and
  // no items gets this placeholder.
  const empty = { ...singleItem, name: sheet.title, rate: invoice.taxes[0]!.rate, net: 0 }
  const items = found.length > 0 ? found : [empty]
  const taxes = invoice.taxes.filter((line) => items.some(({ rate }) => rate === line.rate))
  const billingMode = isFrench(source) ? toBillingMode(source) : undefined
  return prune({
    'rsm:ExchangedDocumentContext': {
      'ram:BusinessProcessSpecifiedDocumentContextParameter': { 'ram:ID': billingMode },
      'ram:GuidelineSpecifiedDocumentContextParameter': { 'ram:ID': 'urn:cen.eu:en16931:2017' },
    },
    'rsm:ExchangedDocument': toHeader(source, sheet),
    'rsm:SupplyChainTradeTransaction': {
      'ram:IncludedSupplyChainTradeLineItem': items.map((item, index) => toLine(source, item, index)),
      'ram:ApplicableHeaderTradeAgreement': toAgreement(source),
      'ram:ApplicableHeaderTradeDelivery': toDelivery(source),
      'ram:ApplicableHeaderTradeSettlement': toSettlement(source, sheet, taxes, billingMode),
    },
  }) as XmlContent
}
