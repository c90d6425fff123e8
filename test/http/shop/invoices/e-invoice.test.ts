import { execFileSync } from 'node:child_process'
import { mkdirSync, readdirSync, readFileSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { describe, expect, test } from 'vitest'
import { I18n } from '#http/core/ui/i18n/messages.ts'
import { findEInvoiceProblem, toEInvoice } from '#http/shop/invoices/e-invoice.ts'
import { attachEInvoice } from '#http/shop/invoices/pdf/factur-x.ts'
import { toSheet } from '#http/shop/invoices/sheet.ts'
import type { Invoice } from '#node/shop/invoices/invoice.ts'
import { buyLamps, configure } from '#test/fixtures/invoices.ts'
import { asAdmin, fetchFrom, startShop, stockedShop } from '#test/fixtures/shop.ts'
import { temporaryDirectory } from '#test/fixtures/stores.ts'
import { needs } from '#test/harness/requirements.ts'
import { sum } from '#util/lists.ts'
import {
  company,
  issueInvoice,
  issueRandomDocuments,
  readAttachedXml,
  renderPdf,
  seller,
} from './documents.ts'

const i18n = new I18n('en', () => 2)
const base = issueInvoice()
const toCents = (amount: string): number => Math.round(Number(amount) * 100)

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

test('an e-invoice’s lines add up to each tax rate’s net amount, and each line’s amount is its quantity times its price', () => {
  for (const invoice of [reassignment, ...issueRandomDocuments(60, 1)]) {
    const lines = toEInvoice(i18n, invoice, toSheet(i18n, invoice), 2)!['ubl:Invoice']['cac:InvoiceLine']
    for (const { rate, net } of invoice.taxes) {
      const own = lines.filter(
        (line) => line['cac:Item']['cac:ClassifiedTaxCategory']['cbc:Percent'] === rate,
      )
      expect(sum(own.map((line) => toCents(line['cbc:LineExtensionAmount'])))).toBe(net)
    }
    for (const line of lines) {
      const price = Number(line['cac:Price']['cbc:PriceAmount']) * Number(line['cbc:InvoicedQuantity'])
      const discount = Number(line['cac:AllowanceCharge']?.[0]?.['cbc:Amount'] ?? 0)
      expect(price - discount).toBeCloseTo(Number(line['cbc:LineExtensionAmount']), 2)
    }
  }
})

test('an invoice that cannot meet EN 16931 gets no e-invoice, and the reason is reported', () => {
  const { vatId: _vatId, ...rest } = seller
  const withoutIds = { ...base, seller: { ...rest, taxId: '' } }
  expect(findEInvoiceProblem(withoutIds, 2)).toMatch(/neither a VAT ID/)
  expect(findEInvoiceProblem({ ...base, buyer: { ...company, vatId: '123' } }, 2)).toMatch(/country code/)
  expect(findEInvoiceProblem(base, 3)).toMatch(/three decimals/)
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

describe('the XML', () => {
  const unshipped: Invoice = {
    ...base,
    orderedAt: '2026-01-01T10:00:00.000Z',
    issuedAt: '2026-01-02T10:00:00.000Z',
    paidAt: '2026-01-02T10:00:00.000Z',
    shippedAt: null,
    amountDue: 0,
  }
  async function toXml(changes: Partial<Invoice>): Promise<string> {
    const invoice = { ...unshipped, ...changes }
    let xml = ''
    const pdf = { file: (bytes: Buffer) => (xml = String(bytes)), appendXML: () => undefined }
    await attachEInvoice(pdf as never, toEInvoice(i18n, invoice, toSheet(i18n, invoice), 2)!, new Date(0))
    expect(xml).not.toContain('/>')
    return xml.replaceAll(/>\s+</g, '><').replaceAll(/\b(?:ram|udt):/g, '')
  }

  test('names the country of delivery, and has a delivery date only if the order was delivered', async () => {
    const invoice = await toXml({})
    expect(invoice).toContain('<ShipToTradeParty><PostalTradeAddress><CountryID>DE<')
    expect(invoice).toContain('<TypeCode>386<')
    expect(invoice).not.toMatch(/ActualDelivery|BillingSpecifiedPeriod/)
    expect(await toXml({ kind: 'credit-note' })).toMatch(
      />381<.*<BillingSpecifiedPeriod>.*20260101.*20260102/s,
    )
    expect(await toXml({ requiresShipping: false })).toMatch(/>380<.*<OccurrenceDateTime><[^>]*>20260102/s)
    expect(await toXml({ shippedAt: '2026-01-01T23:30:00.000Z' })).toMatch(
      />380<.*<OccurrenceDateTime><[^>]*>20260102/s,
    )
  })

  test('has the due date, and writes Kosovo as 1A', async () => {
    const buyer = { ...company, country: 'XK', vatId: 'XK330012345' }
    const xml = await toXml({
      buyer,
      destinationCountry: 'XK',
      amountDue: 1,
      due: { from: unshipped.issuedAt, days: 14 },
    })
    expect(xml).toMatch(/<DueDateDateTime><[^>]*>20260116</)
    expect(xml.match(/>(?:1A|XK)\d*</g)).toEqual(['>1A<', '>1A330012345<', '>1A<'])
  })

  test('of a French seller has the terms, the billing mode, and each SIREN', async () => {
    const buyer = { ...company, country: 'FR', vatId: 'FR83404833048' }
    const xml = await toXml({ sellerCountry: 'FR', seller: { ...seller, vatId: 'FR40303265045' }, buyer })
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

/** A checkout of github.com/fnfempe/France_RFE. See `node/shop/invoices/README.md`. */
const rules = process.env['SOUK_E_INVOICE_RULES']
/** The requirement has no remedy, so that CI skips the test too: no script installs the rules. */
const rulesRequirement = {
  name: 'SOUK_E_INVOICE_RULES (see node/shop/invoices/README.md)',
  isMet: Boolean(rules),
  remedy: null,
}

/** Applies a Schematron stylesheet to each file of a directory, and returns all errors and warnings. */
function validate(directory: string, stylesheet: string): string[] {
  const reports = temporaryDirectory()
  const paths = [`-s:${directory}`, `-xsl:${join(rules!, 'FNFE_RFE_INVOICE', stylesheet)}`, `-o:${reports}`]
  execFileSync('java', ['-jar', '/usr/share/java/Saxon-HE.jar', ...paths], { stdio: 'pipe' })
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
  '100 random invoices and credit notes pass the validation rules of EN 16931, Factur-X and France',
  { timeout: 600_000, ...needs(rulesRequirement) },
  async () => {
    const { app } = await startShop()
    const directory = process.env['SOUK_E_INVOICE_OUT'] ?? temporaryDirectory()
    const all = join(directory, 'all')
    const french = join(directory, 'french')
    for (const folder of [all, french]) mkdirSync(folder, { recursive: true })
    const seed = Number(process.env['SOUK_E_INVOICE_SEED'] ?? 1)
    for (const [index, invoice] of [reassignment, ...issueRandomDocuments(100, seed)].entries()) {
      const pdf = await renderPdf(app, { ...invoice, locale: ['de-DE', 'en', 'fr'][index % 3]! })
      writeFileSync(join(directory, `${index}.pdf`), pdf)
      for (const folder of invoice.sellerCountry === 'FR' ? [all, french] : [all])
        writeFileSync(join(folder, `${index}.xml`), readAttachedXml(pdf)!)
    }
    expect([
      ...validate(all, 'CII/EN16931/2xslt/EN16931-CII-validation.xslt'),
      ...validate(all, 'Factur-X/EN16931/2xslt/FACTUR-X_EN16931.xslt'),
      ...validate(french, 'Factur-X/EN16931/2xslt/BR-FR-Flux2-Schematron-CII.xslt'),
    ]).toEqual([])
  },
)
