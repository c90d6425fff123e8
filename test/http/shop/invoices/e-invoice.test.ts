import { execFileSync } from 'node:child_process'
import { existsSync, mkdirSync, readdirSync, readFileSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { sum } from 'es-toolkit/math'
import { unzipSync } from 'fflate'
import { describe, expect, test } from 'vitest'
import { I18n } from '#http/core/ui/i18n/messages.ts'
import { findEInvoiceProblem, toEInvoice } from '#http/shop/invoices/e-invoice.ts'
import { formatEInvoice } from '#http/shop/invoices/pdf/factur-x.ts'
import { toSheet } from '#http/shop/invoices/sheet.ts'
import { bookTaxes } from '#node/shop/invoices/books.ts'
import type { Invoice } from '#node/shop/invoices/invoice.ts'
import { euSaleSchema, type EuSale } from '#node/shop/quotes/exemption.ts'
import { sumGross } from '#node/shop/quotes/totals.ts'
import { buyLamps, configure } from '#test/fixtures/invoices.ts'
import { asAdmin, fetchFrom, startShop, stockedShop } from '#test/fixtures/shop.ts'
import { temporaryDirectory } from '#test/fixtures/stores.ts'
import { linux, needs, program } from '#test/harness/requirements.ts'
import {
  company,
  issueInvoice,
  issueRandomDocuments,
  readAttachedXml,
  renderPdf,
  seller,
  transfer,
} from './documents.ts'

const i18n = new I18n('en', () => 2)
const base = issueInvoice()
const toCents = (amount: string): number => Math.round(Number(amount) * 100)

/** Returns `detailed` as a tax-free sale to a Greek company, without the date on which it has shipped. */
function toEuSale(euSale: EuSale, changes: Partial<Invoice> = {}): Invoice {
  return {
    ...detailed,
    shippedAt: null,
    exemption: { reason: 'other', note: '', euSale },
    destinationCountry: 'GR',
    buyer: { ...company, country: 'GR', vatId: 'EL094259216' },
    lines: detailed.lines.map((line) => ({ ...line, rate: '0' })),
    shipping: { name: 'Parcel', amount: 500, shares: [{ rate: '0', amount: 500 }] },
    taxes: [{ rate: '0', net: 2_300, tax: 0 }],
    total: 2_300,
    amountDue: 2_300,
    ...changes,
  }
}

/** Returns a document as if its amounts were in a further currency of a shop in euros. */
function inCurrency(invoice: Invoice, currency: string, digits: number, bookRate: string): Invoice {
  const at = { bookRate, digits, ownDigits: 2 }
  const taxes = bookTaxes(invoice.taxes, [], at)
  return { ...invoice, currency, books: { ...at, currency: 'EUR', taxes, total: sumGross(taxes) } }
}

function formatXml(invoice: Invoice): string {
  return formatEInvoice(toEInvoice(i18n, invoice, toSheet(i18n, invoice), 2)!)
}

/** Says afterward that a refund of 10.70, which was spread over both rates, was for a book. */
const reassignment: Invoice = {
  ...base,
  kind: 'credit-note',
  corrects: 'INV-000001',
  pricesIncludeTax: true,
  lines: [{ title: 'Book', sku: null, quantity: 1, unitPrice: 1_070, amount: 1_070, rate: '7' }],
  shipping: null,
  adjustment: -1_070,
  taxes: [
    { rate: '19', net: -825, tax: -157 },
    { rate: '7', net: 918, tax: 64 },
  ],
  total: 0,
}

/** 999 screws at 0.10 with “3 for 2”. No unit price with four decimals gives their net amount. */
const screws: Invoice = {
  ...base,
  pricesIncludeTax: true,
  lines: [{ title: 'Screw', sku: null, quantity: 999, unitPrice: 10, amount: 6_660, rate: '19' }],
  shipping: null,
  adjustment: 0,
  taxes: [{ rate: '19', net: 5_597, tax: 1_063 }],
  total: 6_660,
  amountDue: 6_660,
}

/** Credit notes for one of several items. Their taxes are 1.06 below and 1.07 above 19% of their net amounts. */
const forintCredits = [
  { rate: '19', net: 3_774, tax: 716 },
  { rate: '19', net: 3_747, tax: 713 },
].map((line) => {
  const total = line.net + line.tax
  const lines = [{ title: 'Mug', sku: null, quantity: 1, unitPrice: total, amount: total, rate: '19' }]
  const note = { ...reassignment, formatVersion: 3 as const, lines, adjustment: 0, taxes: [line], total }
  return inCurrency(note, 'HUF', 0, '390')
})

test('a tax that is a whole unit off keeps its amount, and the net amount gives way to a rounding amount', () => {
  const names = 'BasisAmount CalculatedAmount RoundingAmount GrandTotalAmount DuePayableAmount'.split(' ')
  const read = (invoice: Invoice) =>
    names.map((name) => new RegExp(`<ram:${name}>([^<]*)`).exec(formatXml(invoice))?.[1])
  expect(forintCredits.map(read)).toEqual([
    ['3773', '716', '1', '4489', '4490'],
    ['3748', '713', '-1', '4461', '4460'],
  ])
  expect(read({ ...forintCredits[0]!, formatVersion: 2 }), 'issued XML stays').toEqual([
    '3774',
    '716',
    undefined,
    '4490',
    '4490',
  ])
})

test('the PDF of such a credit note states the same net amount and rounding', () => {
  const { rows } = toSheet(new I18n('en', (code) => (code === 'HUF' ? 0 : 2)), forintCredits[0]!).taxes
  expect(rows.slice(0, 2).map((cells) => cells.join('|').replaceAll(/HUF\s|,/g, ''))).toEqual([
    expect.stringMatching(/\|3773\|716\|4489$/),
    'Rounding|||1',
  ])
})

test('only a document with `hasExactPrices` has a price for a base quantity, so issued XML stays as it is', () => {
  expect(formatXml(screws)).toMatch(/>83\.95<\/ram:ChargeAmount>\s*<ram:BasisQuantity unitCode="C62">999</)
  expect(formatXml({ ...screws, hasExactPrices: undefined })).toMatch(/>0\.0840<\/ram:ChargeAmount>\s*<\//)
})

test('an e-invoice’s lines add up to each tax rate’s net amount, and each line’s amount is its quantity times its price', async () => {
  for (const invoice of [reassignment, screws, ...(await issueRandomDocuments(60, 1))]) {
    const lines = formatXml(invoice)
      .split('<ram:IncludedSupplyChainTradeLineItem>')
      .slice(1)
      .map((xml) => (name: string) => new RegExp(`<ram:${name}[^>]*>([^<]*)`).exec(xml)?.[1])
    for (const { rate, net } of invoice.taxes) {
      const own = lines.filter((read) => read('RateApplicablePercent') === rate)
      expect(sum(own.map((read) => toCents(read('LineTotalAmount')!)))).toBe(net)
    }
    for (const read of lines) {
      const price =
        (Number(read('ChargeAmount')) * Number(read('BilledQuantity'))) / Number(read('BasisQuantity') ?? 1)
      expect(price - Number(read('ActualAmount') ?? 0)).toBeCloseTo(Number(read('LineTotalAmount')), 2)
    }
  }
})

test('an invoice that cannot meet EN 16931 gets no e-invoice, and the reason is reported', () => {
  const { vatId: _vatId, ...rest } = seller
  const withoutIds = { ...base, seller: { ...rest, taxId: '' } }
  expect(findEInvoiceProblem(withoutIds, 2)).toMatch(/neither a VAT ID/)
  expect(findEInvoiceProblem({ ...base, buyer: { ...company, vatId: '123' } }, 2)).toMatch(/country code/)
  expect(findEInvoiceProblem(base, 3)).toMatch(/three decimals/)
  expect(findEInvoiceProblem(inCurrency(base, 'KWD', 3, '0.33'), 2)).toMatch(/three decimals/)
  expect(toEInvoice(i18n, withoutIds, toSheet(i18n, withoutIds), 2)).toBeNull()
})

test('the PDF for a buyer with a VAT ID embeds Factur-X XML, with special characters in names escaped', async () => {
  const { app } = await startShop()
  const pdf = await renderPdf(app, base)
  expect(pdf.toString('latin1')).toMatch(/<fx:ConformanceLevel>EN 16931<[^]*<pdfaid:part>3</)
  for (const part of ['>DE811569869<', 'Müller &amp; Söhne &lt;Basar&gt;', 'Żółć &amp;nbsp; "Ελλάς"'])
    expect(readAttachedXml(pdf)).toContain(part)
  expect(readAttachedXml(await renderPdf(app, { ...base, buyer: { name: 'Erika' } }))).toBeUndefined()
})

/** An unpaid French invoice that uses most elements, and whose content does not depend on the order code. */
const detailed: Invoice = {
  number: 'INV-000002',
  formatVersion: 2,
  kind: 'invoice',
  corrects: null,
  replaces: 'INV-000001',
  order: base.order,
  orderNumber: '1001',
  orderedAt: '2026-01-01T10:00:00.000Z',
  shippedAt: '2026-01-02T10:00:00.000Z',
  invoicedAt: '2026-01-03T10:00:00.000Z',
  issuedAt: '2026-01-03T10:00:00.000Z',
  paidAt: null,
  amountDue: 2_760,
  due: { from: '2026-01-03T10:00:00.000Z', days: 14 },
  payment: transfer,
  timeZone: 'Europe/Paris',
  locale: 'en',
  texts: {},
  seller: { ...seller, vatId: 'FR40303265045' },
  sellerCountry: 'FR',
  destinationCountry: 'FR',
  taxCountry: 'FR',
  buyer: {
    ...company,
    address: "1 rue de l'Église\nBâtiment B\nÉtage 2\nPorte 3",
    region: 'Bretagne',
    country: 'FR',
    vatId: 'FR83404833048',
    recipient: { name: 'Max', address: '2 quai Est', postalCode: '29200', city: 'Brest', country: 'FR' },
  },
  currency: 'EUR',
  pricesIncludeTax: false,
  lines: [{ title: 'Lamp', sku: 'LAMP', quantity: 2, unitPrice: 1_000, amount: 1_800, rate: '20' }],
  discountCode: 'SALE',
  shipping: { name: 'Parcel', amount: 500, shares: [{ rate: '20', amount: 500 }] },
  adjustment: 0,
  taxes: [{ rate: '20', net: 2_300, tax: 460 }],
  total: 2_760,
}
const { formatVersion: _version, ...unversioned } = detailed
/** A document of release 1.0.0-rc.1 that says nothing about its delivery. */
const undelivered: Invoice = { ...unversioned, sellerCountry: 'AT', shippedAt: null, buyer: company }

test('the XML of an issued invoice has the same bytes as in release 1.0.0-rc.3', () => {
  // That release has written the file. Don't update it: buyers keep the XML as the legal original.
  expect(formatXml(detailed)).toBe(readFileSync(new URL('./issued-e-invoice.xml', import.meta.url), 'utf8'))
})

test('the XML has the element for the delivery, which the schema requires, even if it is empty', () => {
  expect(formatXml(undelivered)).toContain('<ram:ApplicableHeaderTradeDelivery/>')
})

describe('the XML', () => {
  const unshipped: Invoice = {
    ...base,
    orderedAt: '2026-01-01T10:00:00.000Z',
    issuedAt: '2026-01-02T10:00:00.000Z',
    paidAt: '2026-01-02T10:00:00.000Z',
    shippedAt: null,
    amountDue: 0,
  }
  function toXml(changes: Partial<Invoice>): string {
    const xml = formatXml({ ...unshipped, ...changes })
    expect(xml).not.toContain('/>')
    return xml.replaceAll(/>\s+</g, '><').replaceAll(/\b(?:ram|udt):/g, '')
  }

  test('names the country of delivery, and has a delivery date only if the order was delivered', () => {
    const invoice = toXml({})
    expect(invoice).toContain('<ShipToTradeParty><PostalTradeAddress><CountryID>DE<')
    expect(invoice).toContain('<TypeCode>386<')
    expect(invoice).not.toMatch(/ActualDelivery|BillingSpecifiedPeriod/)
    expect(toXml({ kind: 'credit-note' })).toMatch(/>381<.*<BillingSpecifiedPeriod>.*20260101.*20260102/s)
    expect(toXml({ requiresShipping: false })).toMatch(/>380<.*<OccurrenceDateTime><[^>]*>20260102/s)
    expect(toXml({ shippedAt: '2026-01-01T23:30:00.000Z' })).toMatch(
      />380<.*<OccurrenceDateTime><[^>]*>20260102/s,
    )
  })

  test('of an intra-community supply has the category K, and a period until the goods have shipped', () => {
    const xml = toXml(toEuSale('intra-community'))
    expect(xml).toMatch(/<ShipToTradeParty><PostalTradeAddress><CountryID>GR<.*<BillingSpecifiedPeriod>/s)
    expect(xml).toContain('<CategoryCode>K</CategoryCode><ExemptionReasonCode>VATEX-EU-IC<')
    const { shippedAt } = detailed
    expect(toXml(toEuSale('intra-community', { shippedAt }))).not.toContain('BillingSpecifiedPeriod')
  })

  test('of a service with reverse charge has the category AE', () => {
    const xml = toXml(toEuSale('reverse-charge'))
    expect(xml).toContain('<CategoryCode>AE</CategoryCode><ExemptionReasonCode>VATEX-EU-AE<')
  })

  test('has the due date, and writes Kosovo as 1A', () => {
    const buyer = { ...company, country: 'XK', vatId: 'XK330012345' }
    const xml = toXml({
      buyer,
      destinationCountry: 'XK',
      amountDue: 1,
      due: { from: unshipped.issuedAt, days: 14 },
    })
    expect(xml).toMatch(/<DueDateDateTime><[^>]*>20260116</)
    expect(xml.match(/>(?:1A|XK)\d*</g)).toEqual(['>1A<', '>1A330012345<', '>1A<'])
  })

  test('of a French seller has the terms, the billing mode, and each SIREN', () => {
    const buyer = { ...company, country: 'FR', vatId: 'FR83404833048' }
    const xml = toXml({ sellerCountry: 'FR', seller: { ...seller, vatId: 'FR40303265045' }, buyer })
    expect(xml).toMatch(
      /<ID>B2<.*>380<.*points\.<\/Content><SubjectCode>PMD<.*>PMT<.*>AAB<.*<DueDateDateTime>/s,
    )
    for (const siren of ['303265045', '404833048'])
      for (const scheme of ['0002', '0225']) expect(xml).toContain(`schemeID="${scheme}">${siren}<`)
  })
})

test('an unpaid invoice is due at its order’s deadline, or else after the seller’s term', async () => {
  const { app } = await stockedShop()
  await configure(app, { seller: { ...seller, paymentTermDays: 30 } })
  const early = await buyLamps(app, { isPaid: false })
  const shipped = await buyLamps(app, { isPaid: false })
  await app.node.orders.issueInvoice(early.id, 'Souk')
  await app.node.orders.change(shipped.id, { to: 'shipped' })
  await buyLamps(app)
  const { items } = await app.node.invoices.list({ oldest: true, limit: 3 })
  const { payBy } = (await app.node.orders.get(early.id)).order
  const dues = [{ from: payBy, days: 0 }, { from: items[1]!.issuedAt, days: 30 }, undefined]
  expect(items.map(({ due }) => due)).toEqual(dues)
  const { json } = await fetchFrom(app, '/api/admin/invoices/INV-000001', { headers: asAdmin })
  expect(json['dueDate']).toBe(new Date(payBy!).toLocaleDateString('sv', { timeZone: 'Europe/Berlin' }))
  expect(toSheet(i18n, items[0]!).facts.map(({ label }) => label)).toContain('Due date')
})

const saxonPath = '/usr/share/java/Saxon-HE.jar'
const saxon = { name: 'Saxon', isMet: existsSync(saxonPath), remedy: 'apt-get install libsaxonhe-java' }
const validators = needs(
  linux,
  program('java', 'default-jre-headless'),
  program('xmllint', 'libxml2-utils'),
  saxon,
)

/** Unpacks the official rules, and returns their directory. See test/fixtures/e-invoice-rules/README.md. */
function unpackRules(): string {
  const directory = temporaryDirectory()
  const archive = readFileSync(new URL(import.meta.resolve('#test/fixtures/e-invoice-rules/rules.zip')))
  for (const [name, bytes] of Object.entries(unzipSync(archive))) writeFileSync(join(directory, name), bytes)
  return directory
}

/** Applies a Schematron stylesheet to each file of a directory, and returns all errors and warnings. */
function validate(directory: string, stylesheet: string): string[] {
  const reports = temporaryDirectory()
  const paths = [`-s:${directory}`, `-xsl:${stylesheet}`, `-o:${reports}`]
  // Without the optimizing compiler, this short run of Java takes less processor time.
  execFileSync('java', ['-XX:TieredStopAtLevel=1', '-jar', saxonPath, ...paths], { stdio: 'pipe' })
  const names = readdirSync(directory)
  expect(names.length).toBeGreaterThan(0)
  return names.flatMap((name) => {
    const text = readFileSync(join(reports, name), 'utf8')
    expect(text).toContain('<svrl:fired-rule')
    const findings = text.matchAll(/<svrl:(?:failed-assert|successful-report)[^]*?<svrl:text>([^<]*)/g)
    return Array.from(findings, ([, rule]) => `${name}: ${rule!.trim()}`)
  })
}

test(
  '100 random invoices and credit notes pass the schema, and the rules of EN 16931, Factur-X and France',
  validators,
  async () => {
    const { app } = await startShop()
    const directory = process.env['SOUK_E_INVOICE_OUT'] ?? temporaryDirectory()
    const all = join(directory, 'all')
    const french = join(directory, 'french')
    for (const folder of [all, french]) mkdirSync(folder, { recursive: true })
    const seed = Number(process.env['SOUK_E_INVOICE_SEED'] ?? 1)
    const { vatId: _vatId, ...withoutVatId } = seller
    const variations: Partial<Invoice>[] = [
      {},
      { sellerCountry: 'DE', seller },
      { sellerCountry: 'DE', seller, kind: 'credit-note', corrects: 'INV-000001' },
      { sellerCountry: 'DE', seller: withoutVatId },
      {
        shippedAt: detailed.shippedAt,
        destinationCountry: 'GB',
        buyer: { ...company, country: 'GB', vatId: 'XI123456782' },
        sellerCountry: 'DE',
        seller,
      },
    ]
    const euSales = euSaleSchema.options.flatMap((sale) => variations.map((one) => toEuSale(sale, one)))
    for (const [index, invoice] of [
      reassignment,
      screws,
      detailed,
      ...forintCredits,
      ...euSales,
      ...(await issueRandomDocuments(100, seed)),
      ...[
        reassignment,
        detailed,
        toEuSale('intra-community'),
        ...(await issueRandomDocuments(12, seed + 1)),
      ].flatMap((one) => [inCurrency(one, 'PLN', 2, '4.25'), inCurrency(one, 'HUF', 0, '390')]),
    ].entries()) {
      const pdf = await renderPdf(app, { ...invoice, locale: ['de-DE', 'en', 'fr'][index % 3]! })
      writeFileSync(join(directory, `${index}.pdf`), pdf)
      // France's rules are for invoices between two French companies.
      for (const folder of invoice.sellerCountry === 'FR' && invoice.buyer?.country === 'FR'
        ? [all, french]
        : [all])
        writeFileSync(join(folder, `${index}.xml`), readAttachedXml(pdf)!)
    }
    const rules = unpackRules()
    const files = readdirSync(all).map((name) => join(all, name))
    execFileSync('xmllint', ['--noout', '--schema', join(rules, 'Factur-X_EN16931.xsd'), ...files], {
      stdio: 'pipe',
    })
    expect([
      ...validate(all, join(rules, 'EN16931-CII-validation.xslt')),
      ...validate(all, join(rules, 'FACTUR-X_EN16931.xslt')),
      ...validate(french, join(rules, 'BR-FR-Flux2-Schematron-CII.xslt')),
    ]).toEqual([])
  },
)
