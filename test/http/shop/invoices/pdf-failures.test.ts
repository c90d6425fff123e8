/** Any text renders in bounded time and memory, and a PDF that fails all the same stops nothing else. */

import * as fc from 'fast-check'
import PDFDocument from 'pdfkit'
import { expect, onTestFinished, test, vi } from 'vitest'
import { fonts } from '#http/shop/invoices/pdf/fonts.ts'
import { drawSheet } from '#http/shop/invoices/pdf/layout.ts'
import { PdfThread, type PdfRequest } from '#http/shop/invoices/pdf/thread.ts'
import { lacksLetters, lineLengthMax, Typesetter } from '#http/shop/invoices/pdf/typesetter.ts'
import { mailSetting } from '#node/shop/mail/mail.ts'
import { longText } from '#test/fixtures/failed-items.ts'
import { buyLamps, configure, returnLamp } from '#test/fixtures/invoices.ts'
import { fetchFrom, stockedShop } from '#test/fixtures/shop.ts'
import { cases } from '#test/harness/settings.ts'
import { AdminClient } from '#test/http/admin-client.ts'
import { Thread } from '#util/thread.ts'
import { company, issueInvoice, seller, toPdfRequest, transfer } from './documents.ts'

const style = { font: 'regular', size: 8, color: 'black' } as const
const createPdf = () => new PDFDocument({ font: fonts.regular as never, margin: 0, bufferPages: true })

/** Returns the request for an invoice whose texts all have their greatest length. */
function fillFields(text: (length: number) => string): PdfRequest {
  const place = { address: text(1_000), postalCode: text(20), city: text(200), region: text(200) }
  const recipient = { ...company, ...place, name: text(200) }
  return toPdfRequest({
    buyer: { ...recipient, company: text(200), vatId: text(30), recipient },
    seller: { ...seller, ...place, name: text(200), taxId: text(100), note: text(2_000) },
    lines: issueInvoice().lines.map((line) => ({ ...line, title: text(600), sku: text(255) })),
    exemption: { reason: 'other', note: text(500) },
    payment: { ...transfer, method: 'bank-transfer', instructions: text(2_000) },
    amountDue: 1,
  })
}

test.for(['a', 'i ', 'ب', 'א '])(
  'one call to the font library gets at most a line of the text “%s…”',
  (unit) => {
    using regular = vi.spyOn(fonts.regular, 'layout')
    using bold = vi.spyOn(fonts.bold, 'layout')
    drawSheet(
      createPdf(),
      fillFields((length) => unit.repeat(length).slice(0, length)),
    )
    new Typesetter(createPdf()).measure(unit.repeat(1_000), style)
    const lengths = [...regular.mock.calls, ...bold.mock.calls].map(([text]) => text.length)
    expect(lengths.length).toBeGreaterThan(0)
    expect(lengths.filter((length) => length > lineLengthMax)).toEqual([])
  },
)

test('a text is broken into lines of bounded length even if it fits the width, and loses no letter', () => {
  const text = 'a'.repeat(2 * lineLengthMax + 1)
  const lines = new Typesetter(createPdf()).wrap(text, style, Infinity).map((line) => line.text)
  expect(lines).toHaveLength(3)
  expect(lines.join('')).toBe(text)
})

test('a letter keeps eight combining marks, and further ones count as unprintable', () => {
  const typesetter = new Typesetter(createPdf())
  const print = (count: number) => typesetter.wrap(`q${'\u0301'.repeat(count)}`, style, 100)[0]!.text
  expect(print(8)).toHaveLength(9)
  expect(typesetter.hasOmitted).toBe(false)
  expect(print(10)).toBe(print(8))
  expect(typesetter.hasOmitted).toBe(true)
})

test(
  'the thread renders an invoice whose fields are all filled with generated text',
  { timeout: 900_000 },
  async () => {
    const thread = new PdfThread()
    onTestFinished(() => thread.stop())
    const property = fc.property(longText, async (text) => {
      const bytes = await thread.render(fillFields(text), 'staff')
      // No PDF is made of a text with a letter that a font lacks.
      expect(Buffer.from(bytes).toString('latin1')).toMatch(lacksLetters(text(2_000)) ? /^$/ : /%%EOF\s*$/)
    })
    await fc.assert(property, { numRuns: cases(150, 5), endOnFailure: true })
  },
)

/** Starts a shop whose thread fails on the documents whose title matches `bad`, each time that `turn` ends. */
async function startFailingShop(bad: RegExp, turn: () => Promise<unknown> = async () => {}) {
  const shop = await stockedShop()
  shop.cluster.mayLog = /an item has failed/
  await configure(shop.app)
  const titles: string[] = []
  const call = vi.spyOn(Thread.prototype, 'call').mockImplementation(async (request) => {
    const { title } = (request as PdfRequest).sheet
    titles.push(title)
    if (!bad.test(title)) return new Uint8Array(1) as never
    await turn()
    throw new Error('out of memory')
  })
  onTestFinished(() => call.mockRestore())
  return { ...shop, titles }
}

test.for([
  ['one order, from many IP addresses', 1, (index: number) => `192.0.2.${index + 1}`],
  ['many orders, from one IP address', 10, () => '192.0.2.1'],
] as const)('ten downloads of failing PDFs take one place in the queue: %s', async ([, count, toAddress]) => {
  const release = Promise.withResolvers<void>()
  const { app, titles } = await startFailingShop(/INV-(?!000001)/, () => release.promise)
  using render = vi.spyOn(PdfThread.prototype, 'render')
  const orders = await Array.fromAsync({ length: count + 1 }, () => buyLamps(app))
  const get = async (index: number, from: string) => {
    const { id, token } = orders[index]!
    const number = `INV-${String(index + 1).padStart(6, '0')}`
    return await fetchFrom(app, `/api/orders/${id}/invoices/${number}/pdf`, { token, from })
  }
  const countRequests = () => render.mock.calls.filter(([, , owners]) => owners?.length === 2).length
  const failing = Array.from({ length: 10 }, (_, index) => get(1 + (index % count), toAddress(index)))
  await expect.poll(countRequests).toBe(10)
  const other = get(0, '198.51.100.1')
  await expect.poll(countRequests).toBe(11)
  release.resolve()
  expect((await other).status).toBe(200)
  expect(titles.indexOf('Invoice INV-000001')).toBe(1)
  for (const { status } of await Promise.all(failing)) expect(status).toBe(500)
})

test('the dashboard names a PDF that has failed', async () => {
  const { app } = await startFailingShop(/INV-000001/)
  await buyLamps(app)
  const clerk = await AdminClient.at(app)
  expect((await clerk.get('/admin/invoices/INV-000001/pdf')).status).toBe(500)
  await expect.poll(async () => (await clerk.get('/admin')).text).toContain('an error: INV-000001.pdf')
})

test('the download of a PDF that fails says so, and shows a shopper the document’s page instead', async () => {
  const { app } = await startFailingShop(/INV-000001/)
  const { id, token } = await buyLamps(app)
  const path = `/orders/${id}/invoices/INV-000001/pdf`
  const detail = expect.stringContaining('PDF of INV-000001 could not be created')
  expect(await fetchFrom(app, `/api${path}`, { token })).toMatchObject({ status: 500, json: { detail } })
  const clerk = await AdminClient.at(app)
  expect(await clerk.get('/admin/invoices/INV-000001/pdf')).toMatchObject({ status: 500, text: detail })
  const page = await fetchFrom(app, path, { token })
  expect(page.status).toBe(500)
  expect(page.text).toMatch(/couldn’t create the PDF[^]*Brass Lamp/)
})

/** Starts a shop that sends emails, and whose PDFs with the title `bad` fail. */
async function startMailingShop(bad: RegExp) {
  const { app, cluster } = await startFailingShop(bad)
  cluster.network.hasSmtp = () => true
  await app.node.settings.update(mailSetting, () => ({
    senderAddress: 'shop@example.org',
    merchantAddress: null,
  }))
  await expect.poll(() => app.node.mail.isConfigured()).toBe(true)
  const { mails } = cluster.network.mailServer
  const listAttached = () => mails.flatMap(({ attachments }) => attachments.map(({ filename }) => filename))
  return { app, mails, listAttached }
}

test('the email about a refund is sent without a credit note whose PDF fails, and later emails follow', async () => {
  const { app, mails } = await startMailingShop(/CN-000001/)
  const { id } = await buyLamps(app)
  await returnLamp(app, id)
  await app.node.orders.change(id, { to: 'shipped' })
  await expect.poll(() => mails).toHaveLength(5)
  const refund = mails.find(({ subject }) => /refund/i.test(subject))!
  expect(refund.attachments).toEqual([])
  expect(refund.text).not.toContain('attached')
})

test('a PDF that was left out of an email stays reported after the PDF works again', async () => {
  const { app, mails } = await startMailingShop(/CN-000001/)
  await returnLamp(app, (await buyLamps(app)).id)
  await expect.poll(() => mails).toHaveLength(4)
  app.node.failedItems.clear('CN-000001.pdf')
  const clerk = await AdminClient.at(app)
  await expect.poll(async () => (await clerk.get('/admin')).text).toContain('email attachment: CN-000001.pdf')
})

test('the email of an invoice whose PDF fails delays no other invoice', async () => {
  const { app, listAttached } = await startMailingShop(/INV-000001/)
  await buyLamps(app)
  await buyLamps(app)
  await expect.poll(listAttached).toEqual(['INV-000002.pdf'])
})

test('an invoice that is issued anew is emailed although the credit note that withdraws the old invoice fails', async () => {
  const { app, listAttached } = await startMailingShop(/INV-000001|CN-000001/)
  await buyLamps(app)
  await (await AdminClient.at(app)).post('/admin/invoices/INV-000001/reissue', {})
  await expect.poll(listAttached).toEqual(['INV-000002.pdf'])
})
