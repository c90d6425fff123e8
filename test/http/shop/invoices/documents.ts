/**
 * Documents for tests of their PDFs: random ones that the order code has issued, and the means to read a PDF.
 */

import * as fc from 'fast-check'
import { onTestFinished, vi } from 'vitest'
import { I18n } from '#http/core/ui/i18n/messages.ts'
import { toEInvoice } from '#http/shop/invoices/e-invoice.ts'
import { PdfThread, type PdfRequest } from '#http/shop/invoices/pdf/thread.ts'
import { toSheet } from '#http/shop/invoices/sheet.ts'
import type { Invoice } from '#node/shop/invoices/invoice.ts'
import { exemptionSchema } from '#node/shop/quotes/exemption.ts'
import { buyer, buyerContact, invoicingSettings } from '#test/fixtures/invoices.ts'
import { asAdmin, type TestNode } from '#test/fixtures/shop.ts'
import {
  createStateMachine,
  intentLine,
  orderId,
  replace,
  tag,
  variant,
  variantId,
} from '#test/fixtures/stores.ts'

/** A seller with every field. */
export const seller = {
  name: 'Müller & Söhne <Basar> GmbH',
  address: 'Marktstraße 1',
  postalCode: '10115',
  city: 'Berlin',
  vatId: 'DE123456789',
  taxId: '30/123/45678',
  email: 'shop@example.org',
  phone: '+49 30 1234567',
  note: 'Amtsgericht Berlin, HRB 1234',
}
/** A buyer who gets e-invoices. */
export const company = { ...buyer, company: 'Żółć &nbsp; "Ελλάς" Кириллица', vatId: 'DE811569869' }
/** A payment by transfer. */
export const transfer = {
  method: 'bank-transfer',
  instructions: '',
  account: { holder: 'Basar GmbH', iban: 'DE02120300000000202051', bic: 'BYLADEM1001', bank: 'DKB' },
}

const amount = fc.integer({ min: 1, max: 2_000 })
const line = fc.nat(2)
const credit = fc.oneof(
  fc.record({ amount }),
  fc.record({ shippingAmount: fc.integer({ min: 1, max: 400 }) }),
  fc.record({ lines: fc.tuple(fc.record({ line, quantity: fc.constant(0), amount })) }),
  fc.record(
    {
      lines: fc.tuple(fc.record({ line, quantity: fc.integer({ min: 1, max: 2 }) })),
      shipping: fc.boolean(),
      fee: fc.integer({ min: 1, max: 300 }),
      alreadyCredited: fc.boolean(),
    },
    { requiredKeys: ['lines'] },
  ),
)
const manitoba = [
  { name: 'GST', rate: '5' },
  { name: 'RST', rate: '7' },
]
const sale = fc.record({
  pricesIncludeTax: fc.boolean(),
  tax: fc.constantFrom<{ rate: string; parts?: typeof manitoba }>(
    ...['19', '19', '25.5', '8.875', '0', '0', '0'].map((rate) => ({ rate })),
    { rate: '12', parts: manitoba },
  ),
  shipping: fc.constantFrom('goods', 'goods', 'taxed', 'untaxed'),
  exemption: fc.record({
    reason: fc.constantFrom(...exemptionSchema.shape.reason.options),
    note: fc.constantFrom('', '§ 4 UStG'),
  }),
  goods: fc.array(fc.tuple(fc.integer({ min: 300, max: 30_000 }), fc.integer({ min: 1, max: 7 })), {
    minLength: 3,
    maxLength: 6,
  }),
  hasDiscount: fc.boolean(),
  hasVatId: fc.constantFrom(true, true, false),
  isPaid: fc.constantFrom(true, true, true, false),
  isShipped: fc.constantFrom(true, true, false),
  countries: fc.constantFrom<readonly [seller: string, buyer: string]>(
    ['DE', 'DE'],
    ['DE', 'DE'],
    ['DE', 'XK'],
    ['FR', 'FR'],
  ),
  /** As in an edited order, whose discount has no code and whose tax is a sum of rounded parts. */
  isEdited: fc.constantFrom(false, false, true),
  isGift: fc.boolean(),
  isReissued: fc.constantFrom(false, false, false, true),
  isExplainedLater: fc.constantFrom(false, false, true),
  credits: fc.array(credit, { maxLength: 5 }),
})
type Sale = typeof sale extends fc.Arbitrary<infer Value> ? Value : never

/** Takes the code off a document's discount, and adds one minor unit to the tax at its first rate. */
function asEdited({ taxes, total, amountDue, pricesIncludeTax }: Invoice): Partial<Invoice> {
  const [first] = taxes
  if (first === undefined || first.tax <= 0 || first.parts !== undefined) return { discountCode: null }
  const added = pricesIncludeTax ? 0 : 1
  return {
    discountCode: null,
    taxes: taxes.with(0, { ...first, net: first.net + added - 1, tax: first.tax + 1 }),
    total: total + added,
    amountDue: amountDue && amountDue + added,
  }
}

function issue({ pricesIncludeTax, tax: drawn, shipping, goods, ...choices }: Sale): Invoice[] {
  // France's rules allow only its own rates.
  const isFrench = choices.countries[0] === 'FR'
  const tax = isFrench && drawn.rate !== '0' ? { rate: '20' } : drawn
  const voter = createStateMachine()
  const standard = { ...invoicingSettings.taxRates[0]!, shipping, ...tax }
  const reduced = {
    ...invoicingSettings.taxRates[0]!,
    taxClass: 'reduced',
    rate: tax.rate === '0' ? '0' : isFrench ? '5.5' : '7',
  }
  const { vatId: _vatId, ...withoutVatId } = seller
  const settings = {
    ...invoicingSettings,
    pricesIncludeTax,
    taxRates: [standard, reduced],
    seller: choices.hasVatId ? seller : withoutVatId,
  }
  const variants = goods.map(([price], index) => ({
    ...variant(`item-${index}`, price),
    ...[{}, { taxClass: 'reduced' }, {}, { taxable: false }][index % 4],
  }))
  voter.change(...variants.map((one) => replace(one.id, { variants: [one] })))
  voter.shop.transaction(({ pricing }) => pricing.putSettings(settings, voter.index))
  const conditions = {
    subtotalMin: null,
    startsAt: null,
    endsAt: null,
    usesMax: null,
    isOncePerCustomer: false,
  }
  voter.run({
    kind: 'discount.put',
    fields: { code: 'SALE', value: { type: 'percent', percent: '12.5' }, isEnabled: true, ...conditions },
  })
  // A single item gets promotions. The gift is the only line at its tax rate, so that rate has a base of 0.
  if (goods.length === 1) {
    voter.change(replace('gift', { variants: [{ ...variant('gift'), taxClass: 'reduced' }] }))
    const values = [
      { type: 'multi-buy', buy: 3, pay: 2 },
      { type: 'gift', variant: variantId('gift') },
    ] as const
    for (const value of values)
      voter.run({
        kind: 'discount.put',
        fields: { code: value.type, value, isEnabled: true, isAutomatic: true, ...conditions },
      })
  }
  const order = orderId(1)
  const lines = goods.map(([price, quantity], index) => intentLine(`item-${index}`, quantity, price))
  const terms = { availabilityIndex: 0, ...(choices.hasDiscount && { discountCode: 'SALE' }) }
  voter.place({ lines, terms, tags: [tag('w.1')], contact: buyerContact })
  if (choices.isShipped) voter.run({ kind: 'order.transition', order, to: 'shipped' })
  if (choices.isPaid) voter.run({ kind: 'order.transition', order, to: 'paid', reference: 'payment' })
  voter.run({ kind: 'order.invoice', order, shopName: 'Souk' })
  const explained = [
    { amount: 2 * goods[0]![0] },
    { lines: [{ line: 0, quantity: 1 }], alreadyCredited: true },
  ]
  const credits = [...(choices.isExplainedLater ? explained : []), ...choices.credits]
  // A credit that the order does not allow is refused, and leaves no document.
  for (const [index, change] of credits.entries())
    voter.run({ kind: 'order.transition', order, to: 'credited', reference: String(index), ...change })
  if (choices.isReissued) voter.run({ kind: 'order.reissue-invoice', order, invoice: 'INV-000001' })
  const [sellerCountry, country] = choices.countries
  const frenchIds = choices.hasVatId ? { vatId: 'FR40303265045' } : { taxId: '303 265 045 00017' }
  const vatId = { DE: company.vatId, XK: 'XK330012345', FR: 'FR83404833048' }[country]!
  return voter.shop.invoices.page({ oldest: true, limit: 200 }).items.map((invoice) => ({
    ...invoice,
    ...(choices.isEdited && asEdited(invoice)),
    currency: 'EUR',
    sellerCountry,
    destinationCountry: country,
    seller: { ...invoice.seller, ...(sellerCountry === 'FR' && frenchIds) },
    buyer: {
      ...company,
      country,
      vatId,
      ...(choices.isGift && { recipient: { ...buyer, country, name: 'Max' } }),
    },
    ...(invoice.kind === 'invoice' && !choices.isPaid && { payment: transfer }),
    ...(tax.rate === '0' && { exemption: choices.exemption }),
  }))
}

/**
 * Returns at least `count` documents of random orders. Countries, buyer, account and exemption are added
 * afterward.
 */
export async function issueRandomDocuments(count: number, seed: number): Promise<Invoice[]> {
  const documents: Invoice[] = []
  for (const one of await fc.sample<Sale>(sale, { seed, numRuns: count, plugins: [fc.unbiased()] }))
    if (documents.length < count) documents.push(...issue(one))
  return documents
}

const [randomInvoice] = await issueRandomDocuments(1, 1)

/** Returns the invoice of a random order, from `seller` to `company` within Germany. */
export function issueInvoice(): Invoice {
  return {
    ...randomInvoice!,
    sellerCountry: 'DE',
    destinationCountry: 'DE',
    seller,
    buyer: company,
  }
}

/** Returns what the PDF thread needs for an invoice. */
export function toPdfRequest(changes: Partial<Invoice> = {}): PdfRequest {
  const invoice = { ...issueInvoice(), ...changes }
  const i18n = new I18n('en', () => 2)
  const sheet = toSheet(i18n, invoice)
  const content = {
    sheet,
    logo: null,
    eInvoice: toEInvoice(i18n, invoice, sheet, 2),
    issuedAt: invoice.issuedAt,
  }
  return { ...content, locale: 'en', paper: 'A4', unprintableNotice: 'Look' }
}

/** Replaces each PDF with enough bytes to fill a chunk of an archive. */
export function stubPdfs() {
  const render = vi.spyOn(PdfThread.prototype, 'render').mockResolvedValue(new Uint8Array(100_000))
  onTestFinished(() => render.mockRestore())
  return render
}

/**
 * Downloads a PDF, by default as the admin.
 * @throws If the response is none.
 */
export async function download(
  { app, url }: TestNode,
  path: string,
  headers: Record<string, string> = asAdmin,
): Promise<Buffer> {
  const response = await app.fetch(new Request(url + path, { headers }), {})
  if (response.headers.get('content-type') !== 'application/pdf') throw new Error(await response.text())
  return Buffer.from(await response.arrayBuffer())
}

/** Returns the PDF of a document that the shop has not issued. */
export async function renderPdf(app: TestNode, invoice: Invoice): Promise<Buffer> {
  vi.spyOn(app.node.invoices, 'get').mockResolvedValueOnce(invoice)
  return await download(app, `/api/admin/invoices/${invoice.number}/pdf`)
}

/** Returns the XML that is attached to a PDF, or undefined. */
export function readAttachedXml(bytes: Uint8Array): string | undefined {
  const [, stream] =
    /\/Type \/EmbeddedFile[^]*?stream\n([^]*?)\nendstream/.exec(Buffer.from(bytes).toString('latin1')) ?? []
  return stream === undefined ? undefined : Buffer.from(stream, 'latin1').toString()
}
