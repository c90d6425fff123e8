import { expect, test } from 'vitest'
import { I18n } from '#http/core/ui/i18n/messages.ts'
import { formatInvoiceTotal } from '#http/shop/invoices/document.ts'
import { toSheet } from '#http/shop/invoices/sheet.ts'
import type { Invoice } from '#node/shop/invoices/invoice.ts'
import { buyer } from '#test/fixtures/invoices.ts'
import { company, issueInvoice, transfer } from './documents.ts'

const { exemption: _exemption, ...base } = issueInvoice()
const read = (changes: Partial<Invoice>) => toSheet(new I18n('en', () => 2), { ...base, ...changes })

test('an invoice shows the seller’s tax IDs, the buyer’s company and VAT ID, and the recipient', () => {
  const { seller, parties } = read({
    buyer: { ...company, recipient: { ...buyer, name: 'Max', country: 'AT' } },
  })
  expect(seller.lines.join('|')).toMatch(/^Marktstraße 1\|10115 Berlin\|shop@.*Tax ID: 30\/123/)
  expect(parties.map(({ lines }) => [lines[0], lines.at(-1)])).toEqual([
    [company.company, 'VAT ID: DE811569869'],
    ['Max', 'Austria'],
  ])
})

test('a named tax such as GST is summed in one row, even if it is part of two tax rates', () => {
  const gst = (tax: number) => ({ name: 'GST', rate: '5', tax })
  const taxes = [
    { rate: '12', net: 10_000, tax: 1_200, parts: [gst(500), { name: 'RST', rate: '7', tax: 700 }] },
    { rate: '5', net: 2_000, tax: 100, parts: [gst(100)] },
  ]
  const sheet = read({ taxes, pricesIncludeTax: false })
  expect(sheet.sums.slice(-3, -1).map(({ label, value }) => `${label} ${value}`)).toEqual([
    'GST 5% €6.00',
    'RST 7% €7.00',
  ])
  expect(sheet.taxes.rows).toEqual([
    ['GST 5%', '€120.00', '€6.00'],
    ['RST 7%', '€100.00', '€7.00'],
  ])
})

test('an invoice without tax gives the merchant’s note as the reason, or else a standard text', () => {
  const reasons = ['', '§ 6 UStG'].map((note) => read({ exemption: { reason: 'export', note } }).remarks[0])
  expect(reasons).toEqual(['Tax-exempt export.', '§ 6 UStG'])
  const service = read({ exemption: { reason: 'export', note: '' }, requiresShipping: false })
  expect(service.remarks[0]).toBe('Exempt from tax.')
})

test('a sale to a company in the EU always has the sentence that the law prescribes, and then the note', () => {
  const remark = (euSale: 'intra-community' | 'reverse-charge', note: string) =>
    read({ exemption: { reason: 'other', note, euSale } }).remarks[0]
  expect(remark('intra-community', '')).toMatch(/^Tax-exempt intra-community supply.*138.*\.$/)
  expect(remark('reverse-charge', '§ 13b UStG')).toMatch(/^Reverse charge.* § 13b UStG$/)
})

test('a credit note shows a price reduction as a line with its amount, and not as a discount', () => {
  const lines = [{ title: 'Lamp', sku: null, quantity: 0, unitPrice: 11_900, amount: 3_000, rate: '19' }]
  const taxes = [{ rate: '19', net: 2_521, tax: 479 }]
  const { goods, sums } = read({
    kind: 'credit-note',
    lines,
    taxes,
    shipping: null,
    pricesIncludeTax: true,
    total: 3_000,
  })
  expect(goods.rows).toMatchObject([{ title: 'Price reduction: Lamp', cells: ['', '', '19%', '€30.00'] }])
  expect(sums).toEqual([{ label: 'Total credit', value: '€30.00' }])
})

test('an invoice shows the bank account only while money is due, and a QR code only for euros', () => {
  const shown = [{}, { currency: 'CHF' }, { amountDue: 0 }].map((changes) => {
    const { account, qrCode } = read({ payment: transfer, amountDue: 100, ...changes })
    return [account[1]?.value, qrCode !== null]
  })
  const iban = 'DE02 1203 0000 0000 2020 51'
  expect(shown).toEqual([
    [iban, true],
    [iban, false],
    [undefined, false],
  ])
})

test('a credit note’s total is shown with a minus sign, unless it is zero', () => {
  const format = (total: number) =>
    formatInvoiceTotal(new I18n('en', () => 2), { ...base, kind: 'credit-note', total }, 'EUR')
  expect(format(100)).toBe('−€1.00')
  expect(format(0)).toBe('€0.00')
})

test('a French document has a space before each colon', () => {
  const { seller, parties } = toSheet(new I18n('fr', () => 2), { ...base, buyer: company })
  const lines = [seller, ...parties].flatMap((party) => party.lines).join('\n')
  expect(new Set(lines.match(/.:/g))).toEqual(new Set(['\u00a0:']))
})

test.each([
  [5_000, /^Prepaid by gift card: €50.00. Amount due/],
  [7_000, /^Already paid: €70.00. Of that, by gift card: €50.00. Amount due/],
])('an invoice with %i paid counts a gift card’s part once', (amountPaid, terms) => {
  const total = 10_380
  const { remarks } = read({
    formatVersion: 3,
    total,
    paidAt: null,
    amountPaid,
    paidByGiftCard: 5_000,
    amountDue: total - amountPaid,
  })
  expect(remarks).toContainEqual(expect.stringMatching(terms))
})

test.each([
  ['DE', 3, true],
  ['US', 3, false],
  ['US', 2, true],
] as const)(
  'whether a gift card’s invoice from %s in format %i cites the EU’s directive: %s',
  (sellerCountry, formatVersion, cites) => {
    const exemption = { reason: 'other', note: '', isVoucher: true } as const
    const text = read({ sellerCountry, formatVersion, exemption }).remarks.join(' ')
    expect(text).toMatch(/gift card/i)
    expect(text.includes('Directive')).toBe(cites)
  },
)
