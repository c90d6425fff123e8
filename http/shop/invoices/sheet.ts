/**
 * Builds the "sheet" of an invoice or credit note: all of its content as plain text. The HTML and the PDF are
 * both rendered from the sheet, so they can't disagree.
 */

import { sumBy } from 'es-toolkit/math'
import { formatSignedMoney } from '#http/core/ui/format.ts'
import type { I18n } from '#http/core/ui/i18n/messages.ts'
import { addressLines } from '#http/shop/addresses/address.ts'
import { countryName } from '#http/shop/addresses/countries.ts'
import { getTaxIds, listSellerAddress } from '#http/shop/addresses/seller.ts'
import { createEpcMatrix } from '#http/shop/orders/payment/epc-qr.ts'
import type { Invoice, InvoiceHead } from '#node/shop/invoices/invoice.ts'
import { isInEuropeanUnion } from '#node/shop/quotes/european-union.ts'
import { listNamedTaxes, sumTax } from '#node/shop/quotes/totals.ts'
import { fitNet } from './fit-net.ts'
import { listFrenchTerms } from './france.ts'
import { findDueAt, getListAmount, sumLines } from './schemas.ts'

/** A labeled value. `detail` is a second line below the label. */
export type SheetRow = { readonly label: string; readonly value: string; readonly detail?: string }
/** An address under its heading. */
export type Party = { readonly label: string; readonly lines: readonly string[] }

/**
 * The texts of an invoice or credit note, from top to bottom. A text may have line breaks. An empty text is
 * not shown.
 */
export type Sheet = {
  readonly seller: Party
  /** The buyer and the recipient. */
  readonly parties: readonly Party[]
  readonly facts: readonly SheetRow[]
  readonly title: string
  readonly intro: string
  /**
   * The table of goods. A row's `brief` summarizes its middle columns (quantity, price and tax rate) in one
   * line, for narrow screens.
   */
  readonly goods: {
    readonly heads: readonly string[]
    readonly rows: readonly { title: string; sku: string; brief: string; cells: readonly string[] }[]
  }
  /** The rows that sum up the amounts, such as subtotal and shipping. The last row is the total. */
  readonly sums: readonly SheetRow[]
  readonly taxes: { caption: string; heads: readonly string[]; rows: readonly (readonly string[])[] }
  readonly remarks: readonly string[]
  /**
   * The bank account to pay into. `qrCode` has the same details as an EPC QR code for banking apps, in which
   * `modules` are the dark and light squares.
   */
  readonly account: readonly SheetRow[]
  readonly qrCode: { readonly label: string; readonly modules: boolean[][] } | null
  readonly finePrint: string
}

type Source = Invoice & {
  readonly i18n: I18n
  readonly money: (amount: number) => string
  /**
   * Whether any tax rate is above 0. If not, the tax columns are omitted, because a seller who charges no tax
   * must not state any.
   */
  readonly isTaxed: boolean
}

function toSeller({ i18n, seller, sellerCountry, buyer }: Source): Party {
  const { vatId, taxId } = getTaxIds(seller)
  const isAbroad = sellerCountry !== null && (buyer?.country ?? sellerCountry) !== sellerCountry
  const lines = [
    ...listSellerAddress(seller, sellerCountry),
    isAbroad && seller.city !== undefined && countryName(i18n, sellerCountry),
    seller.email,
    seller.phone,
    vatId && i18n.labeled(i18n.t('sheet.vatId'), vatId),
    taxId && i18n.labeled(i18n.t('sheet.taxId'), taxId),
  ].filter((line): line is string => Boolean(line))
  return { label: seller.name, lines }
}

function listParties({ i18n, buyer, sellerCountry }: Source): Party[] {
  if (buyer === null) return []
  const { company, vatId, recipient } = buyer
  const vatIdLine = vatId && i18n.labeled(i18n.t('sheet.vatId'), vatId)
  const lines = [company, ...addressLines(i18n, buyer, sellerCountry), vatIdLine].filter(
    (line): line is string => Boolean(line),
  )
  return [
    { label: i18n.t('sheet.buyer'), lines },
    recipient && { label: i18n.t('sheet.recipient'), lines: addressLines(i18n, recipient, sellerCountry) },
  ].filter((item) => item !== undefined)
}

function listFacts(source: Source): SheetRow[] {
  const { i18n, kind, number, issuedAt, orderNumber, orderedAt, shippedAt } = source
  const dueAt = findDueAt(source)
  const name = kind === 'invoice' ? 'invoice' : 'credit'
  return [
    { label: i18n.t(`sheet.${name}Number`), value: number },
    { label: i18n.t(`sheet.${name}Date`), value: i18n.day(issuedAt) },
    dueAt !== undefined && { label: i18n.t('sheet.dueDate'), value: i18n.day(dueAt) },
    { label: i18n.t('sheet.orderNumber'), value: orderNumber },
    { label: i18n.t('sheet.orderDate'), value: i18n.day(orderedAt) },
    shippedAt !== null && { label: i18n.t('sheet.shippedDate'), value: i18n.day(shippedAt) },
  ].filter((item) => item !== false)
}

function formatIntro({ i18n, corrects, isReversal, replaces, invoicedAt }: Source): string {
  if (corrects === null) return replaces === undefined ? '' : i18n.t('sheet.replaces', { number: replaces })
  const values = { number: corrects, day: i18n.day(invoicedAt) }
  return i18n.t(isReversal ? 'sheet.withdraws' : 'sheet.corrects', values)
}

/** Returns the title of an invoice line. A line with quantity 0 is labeled as a price reduction. */
export function formatLineTitle(i18n: I18n, { title, quantity }: Invoice['lines'][number]): string {
  return quantity === 0 ? i18n.labeled(i18n.t('sheet.reduction'), title) : title
}

function toGoods({ i18n, money, lines, isTaxed }: Source): Sheet['goods'] {
  const heads = (['item', 'quantity', 'price', isTaxed && 'tax', 'amount'] as const).filter(
    (head) => head !== false,
  )
  const rows = lines.map((line) => {
    const [quantity, price] = line.quantity === 0 ? ['', ''] : [String(line.quantity), money(line.unitPrice)]
    const rate = isTaxed ? [i18n.percent(line.rate)] : []
    const brief = [quantity && `${quantity} × ${price}`, isTaxed && `${i18n.t('sheet.tax')} ${rate[0]}`]
    return {
      title: formatLineTitle(i18n, line),
      sku: line.sku ?? '',
      brief: brief.filter(Boolean).join(' · '),
      cells: [quantity, price, ...rate, money(getListAmount(line))],
    }
  })
  return { heads: heads.map((name) => i18n.t(`sheet.${name}`)), rows }
}

function listTaxes({ taxes, taxNames }: Source) {
  const translations = new Map(taxNames)
  return listNamedTaxes(taxes)
    .filter(({ net, tax }) => net !== 0 || tax !== 0)
    .map((line) => ({ ...line, name: translations.get(line.name) ?? line.name }))
}

/**
 * Returns the label for an adjustment: an `amount` that is included in a document's total, but belongs to
 * neither its lines nor its shipping. The amount may be negative.
 */
export function formatAdjustmentLabel(
  i18n: I18n,
  { kind, isReversal, adjustment }: Invoice,
  amount: number,
): string {
  if (kind === 'invoice' ? adjustment !== 0 : isReversal && adjustment > 0)
    return i18n.t(amount > 0 ? 'sheet.fee' : 'sheet.reduction')
  return i18n.t(amount > 0 ? 'sheet.reduction' : 'sheet.credited')
}

/**
 * Returns the label for the discount row, which shows by how much the lines' amounts are below their list
 * prices. It names the discount code if there is one.
 */
export function formatDiscountLabel(i18n: I18n, invoice: Invoice): string {
  const { discountCode: code, formatVersion, kind, isReversal } = invoice
  if (code !== null) return i18n.t('sheet.discount', { code })
  if (formatVersion === undefined) return i18n.t('sheet.credited')
  return i18n.t(kind === 'invoice' || isReversal ? 'sheet.lineDiscount' : 'sheet.deductions')
}

function toShippingRow({ i18n, money, shipping, isTaxed }: Source): SheetRow | null {
  if (shipping === null) return null
  const rates = shipping.shares.filter(({ amount }) => amount !== 0).map(({ rate }) => i18n.percent(rate))
  const detail = isTaxed && rates.length > 0 ? `${i18n.t('sheet.tax')} ${rates.join(', ')}` : ''
  return {
    label: i18n.t('sheet.shippingCost', { name: shipping.name }),
    value: money(shipping.amount),
    detail,
  }
}

function listSums(source: Source): SheetRow[] {
  const { i18n, money, fee, adjustment } = source
  const row = (label: string, amount: number): SheetRow => ({ label, value: money(amount) })
  const { subtotal, discount } = sumLines(source)
  const added = source.pricesIncludeTax ? [] : listTaxes(source).filter(({ tax }) => tax !== 0)
  const steps = [
    discount !== 0 && row(formatDiscountLabel(i18n, source), -discount),
    toShippingRow(source),
    fee !== undefined && row(i18n.t('sheet.fee'), -fee),
    adjustment !== 0 && row(formatAdjustmentLabel(i18n, source, adjustment), adjustment),
    ...added.map(({ name, rate, tax }) => row(`${name || i18n.t('sheet.tax')} ${i18n.percent(rate)}`, tax)),
  ].filter((step) => step !== false && step !== null)
  return [
    source.lines.length > 0 && steps.length > 0 && row(i18n.t('sheet.subtotal'), subtotal),
    ...steps,
    row(i18n.t(source.kind === 'invoice' ? 'sheet.total' : 'sheet.creditTotal'), source.total),
  ].filter((item) => item !== false)
}

function toTaxes(source: Source): Sheet['taxes'] {
  const { i18n, taxes, books, isTaxed, pricesIncludeTax } = source
  // Omit the gross column if a rate consists of several taxes, such as a federal and a provincial tax. They
  // share one net amount, so a gross amount for each would be meaningless.
  const hasGross = taxes.every(({ parts = [] }) => parts.length < 2)
  const heads = (['rate', 'net', 'tax', hasGross && 'gross'] as const).filter((head) => head !== false)
  const listRows = (sums: Pick<Invoice, 'taxes' | 'currency'>, suffix: string) =>
    listTaxes({ ...source, ...sums }).map(({ name, rate, net, tax }) => [
      `${name} ${i18n.percent(rate)}${suffix}`.trim(),
      ...[net, tax, ...(hasGross ? [net + tax] : [])].map((one) =>
        formatSignedMoney(i18n, one, sums.currency),
      ),
    ])
  const format = { ...source, digits: books?.digits ?? i18n.currencyDigits(source.currency) }
  // Only a document for a buyer with a VAT ID can be an e-invoice.
  const stated = source.buyer?.vatId ? taxes.map((line) => ({ ...line, net: fitNet(format, line) })) : taxes
  const rounding = sumBy(taxes, ({ net }) => net) - sumBy(stated, ({ net }) => net)
  const roundingCells = hasGross ? ['', '', source.money(rounding)] : [source.money(rounding), '']
  const own = [
    ...listRows({ ...source, taxes: stated }, ''),
    ...(rounding === 0 ? [] : [[i18n.t('sheet.rounding'), ...roundingCells]]),
  ]
  return {
    caption: i18n.t(pricesIncludeTax ? 'sheet.taxIncluded' : 'sheet.taxAdded'),
    heads: heads.map((name) => i18n.t(`sheet.${name}`)),
    rows: isTaxed ? [...own, ...(books ? listRows(books, ` (${books.currency})`) : [])] : [],
  }
}

/** Returns the lines that state a document's book rate, and its tax and total in the shop's currency. */
function formatBooks({ i18n, books, currency, isTaxed }: Source): string {
  if (books === undefined) return ''
  const rate = new Intl.NumberFormat(i18n.locales, { maximumFractionDigits: 20 }).format(
    books.bookRate as Intl.StringNumericLiteral,
  )
  const line = (label: string, amount: number): string =>
    i18n.labeled(`${label} (${books.currency})`, formatSignedMoney(i18n, amount, books.currency))
  return [
    i18n.labeled(i18n.t('sheet.bookRate'), `1 ${books.currency} = ${rate} ${currency}`),
    isTaxed && line(i18n.t('sheet.tax'), sumTax(books.taxes)),
    line(i18n.t('sheet.gross'), books.total),
  ]
    .filter(Boolean)
    .join('\n')
}

/**
 * Returns the sentence that explains why no tax was charged, or '' if the document records no exemption. The
 * standard sentence for an export applies only to shipped goods, so an export that needs no shipping gets the
 * general sentence instead. A note replaces the standard sentence, except in a sale to a company in the EU,
 * whose wording the law prescribes (Directive 2006/112, article 226, points 11 and 11a).
 */
export function formatExemption(i18n: I18n, invoice: Invoice): string {
  const { exemption, requiresShipping, sellerCountry, formatVersion = 2 } = invoice
  if (exemption === undefined) return ''
  // The VAT Directive binds only a seller in the EU. An invoice of an earlier format keeps its wording.
  const citesDirective = isInEuropeanUnion(sellerCountry) || formatVersion < 3
  if (exemption.isVoucher) return i18n.t(citesDirective ? 'sheet.exempt.voucher' : 'sheet.exempt.giftCard')
  if (exemption.euSale) return `${i18n.t(`sheet.exempt.${exemption.euSale}`)} ${exemption.note}`.trim()
  const reason = exemption.reason === 'export' && requiresShipping === false ? 'other' : exemption.reason
  return exemption.note || i18n.t(`sheet.exempt.${reason}`)
}

/**
 * Returns the sentences that state how much of an invoice was paid and due, and whether the order had
 * shipped, when the invoice was issued. Returns '' for a credit note.
 */
function formatTerms(source: Source): string {
  const { i18n, money, kind, total, paidAt, amountPaid = 0, amountDue, shippedAt, requiresShipping } = source
  const { paidByGiftCard = 0 } = source
  if (kind !== 'invoice') return ''
  // `amountPaid` includes what gift cards have paid, so the two must not read like two payments. An invoice of
  // an earlier format keeps the wording with which it was issued.
  const namesCardsOnce = source.formatVersion === 3
  const cardsText =
    namesCardsOnce && amountPaid > paidByGiftCard ? 'sheet.ofThatByGiftCard' : 'sheet.paidByGiftCard'
  return [
    paidAt !== null && i18n.t('sheet.paid', { day: i18n.day(paidAt) }),
    amountPaid > 0 &&
      !(namesCardsOnce && amountPaid === paidByGiftCard) &&
      i18n.t('sheet.amountPaid', { amount: money(amountPaid) }),
    paidByGiftCard > 0 && i18n.t(cardsText, { amount: money(paidByGiftCard) }),
    amountPaid > total && i18n.t('sheet.overpaid', { amount: money(amountPaid - total) }),
    amountDue !== 0 && i18n.t('sheet.due', { amount: money(amountDue) }),
    shippedAt === null && requiresShipping !== false && i18n.t('sheet.unshipped'),
  ]
    .filter((part) => part !== false)
    .join(' ')
}

/**
 * Returns the instructions for paying the amount that was due when the invoice was issued. Returns '' if
 * nothing was due, or for an online payment.
 */
function formatInstructions({ i18n, payment, amountDue, orderNumber: reference }: Source): string {
  if (payment === undefined || payment.method === 'online' || amountDue === 0) return ''
  const name = payment.method === 'bank-transfer' ? 'sheet.transfer' : 'sheet.onDelivery'
  return `${i18n.t(name, { reference })}\n${payment.instructions}`.trim()
}

function toAccount(source: Source): Pick<Sheet, 'account' | 'qrCode'> {
  const { i18n, payment, amountDue, currency, orderNumber } = source
  if (payment?.account === undefined || amountDue === 0) return { account: [], qrCode: null }
  const { holder, iban, bic, bank } = payment.account
  const account = [
    { label: i18n.t('sheet.holder'), value: holder },
    { label: 'IBAN', value: iban.replaceAll(/.{4}(?!$)/g, '$& ') },
    { label: 'BIC', value: bic },
    { label: i18n.t('sheet.bank'), value: bank },
  ].filter(({ value }) => value !== '')
  const modules = currency === 'EUR' ? createEpcMatrix(payment.account, amountDue, orderNumber) : null
  return { account, qrCode: modules && { label: i18n.t('sheet.scan'), modules } }
}

/** Returns the heading of a document, such as `Invoice INV-000001`. */
export function formatInvoiceTitle(i18n: I18n, { kind, number }: InvoiceHead): string {
  return `${i18n.t(kind === 'invoice' ? 'sheet.invoice' : 'sheet.creditNote')} ${number}`
}

/**
 * Returns the texts of an invoice or credit note. It reads none of the shop's current settings, so `i18n`
 * must have the locale and time zone that are stored in the invoice.
 */
export function toSheet(i18n: I18n, invoice: Invoice): Sheet {
  const money = (amount: number): string => formatSignedMoney(i18n, amount, invoice.currency)
  const source = { ...invoice, i18n, money, isTaxed: invoice.taxes.some(({ rate }) => rate !== '0') }
  return {
    seller: toSeller(source),
    parties: listParties(source),
    facts: listFacts(source),
    title: formatInvoiceTitle(i18n, invoice),
    intro: formatIntro(source),
    goods: toGoods(source),
    sums: listSums(source),
    taxes: toTaxes(source),
    remarks: [
      formatBooks(source),
      formatExemption(i18n, invoice),
      formatTerms(source),
      formatInstructions(source),
      listFrenchTerms(i18n, invoice)
        .map((term) => term.text)
        .join(' '),
    ].filter((text) => text !== ''),
    ...toAccount(source),
    finePrint: invoice.seller.note,
  }
}
