import { execFileSync } from 'node:child_process'
import { mkdirSync, readdirSync, readFileSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { expect, test } from 'vitest'
import { I18n } from '../../../../http/core/ui/i18n/messages.ts'
import { findEInvoiceProblem, toEInvoice } from '../../../../http/shop/invoices/e-invoice.ts'
import { toSheet } from '../../../../http/shop/invoices/sheet.ts'
import type { Invoice } from '../../../../node/shop/invoices/invoice.ts'
import { sum } from '../../../../node/shop/quotes/rounding.ts'
import { startShop } from '../../../fixtures/shop.ts'
import { temporaryDirectory } from '../../../fixtures/stores.ts'
import { company, issueRandomDocuments, readAttachedXml, renderPdf, seller } from './documents.ts'

const i18n = new I18n('en', () => 2)
const [base] = issueRandomDocuments(1, 1) as [Invoice]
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

test('the lines at each rate sum to its net amount, and each is its quantity times its price', () => {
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

test('a document that can’t be valid is no e-invoice, and says why', () => {
  const { vatId: _vatId, ...rest } = seller
  const withoutIds = { ...base, seller: { ...rest, taxId: '' } }
  expect(findEInvoiceProblem(withoutIds, 2)).toMatch(/neither a VAT ID/)
  expect(findEInvoiceProblem({ ...base, buyer: { ...company, vatId: '123' } }, 2)).toMatch(/country code/)
  expect(findEInvoiceProblem(base, 3)).toMatch(/three decimals/)
  expect(toEInvoice(i18n, withoutIds, toSheet(i18n, withoutIds), 2)).toBeNull()
})

test('a buyer with a VAT ID gets Factur-X, in which no name is markup', { tags: ['scale'] }, async () => {
  const { app } = await startShop()
  const pdf = await renderPdf(app, base)
  expect(pdf.toString('latin1')).toMatch(/<fx:ConformanceLevel>EN 16931<[^]*<pdfaid:part>3</)
  for (const part of ['>DE811569869<', 'Müller &amp; Söhne &lt;Basar&gt;', 'Żółć &amp;nbsp; "Ελλάς"'])
    expect(readAttachedXml(pdf)).toContain(part)
  expect(readAttachedXml(await renderPdf(app, { ...base, buyer: { name: 'Erika' } }))).toBeUndefined()
})

/** A checkout of github.com/ConnectingEurope/eInvoicing-EN16931. See `node/shop/invoices/README.md`. */
const rules = process.env['SOUK_CEN_RULES']

test.runIf(rules)('100 random documents pass CEN’s rules', async () => {
  const { app } = await startShop()
  const directory = process.env['SOUK_CEN_OUT'] ?? temporaryDirectory()
  const [xml, reports] = [join(directory, 'xml'), join(directory, 'reports')]
  for (const folder of [xml, reports]) mkdirSync(folder, { recursive: true })
  const documents = [reassignment, ...issueRandomDocuments(100, Number(process.env['SOUK_CEN_SEED'] ?? 1))]
  for (const [index, invoice] of documents.entries()) {
    const pdf = await renderPdf(app, { ...invoice, locale: index % 2 === 0 ? 'de-DE' : 'en' })
    writeFileSync(join(directory, `${index}.pdf`), pdf)
    writeFileSync(join(xml, `${index}.xml`), readAttachedXml(pdf)!)
  }
  const stylesheet = join(rules!, 'cii/xslt/EN16931-CII-validation.xslt')
  execFileSync(
    'java',
    ['-jar', '/usr/share/java/Saxon-HE.jar', `-s:${xml}`, `-xsl:${stylesheet}`, `-o:${reports}`],
    { stdio: 'pipe' },
  )
  const results = readdirSync(reports).map(
    (name) => [name, readFileSync(join(reports, name), 'utf8')] as const,
  )
  expect(results.filter(([, text]) => text.includes('<svrl:fired-rule'))).toHaveLength(documents.length)
  const failures = results.flatMap(([name, text]) =>
    Array.from(
      text.matchAll(/<svrl:failed-assert[^]*?<svrl:text>([^<]*)/g),
      ([, rule]) => `${name}: ${rule}`,
    ),
  )
  expect(failures).toEqual([])
})
