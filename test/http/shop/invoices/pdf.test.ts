import { hash } from 'node:crypto'
import { inflateSync } from 'node:zlib'
import PDFDocument from 'pdfkit'
import sharp from 'sharp'
import { describe, expect, onTestFinished, test, vi } from 'vitest'
import { computeBudgets } from '#http/core/server/rate-limits/budgets.ts'
import { drawSheet } from '#http/shop/invoices/pdf/layout.ts'
import { PdfThread } from '#http/shop/invoices/pdf/thread.ts'
import { Typesetter } from '#http/shop/invoices/pdf/typesetter.ts'
import { controlAddress } from '#node/shop/mail/classify.ts'
import { mailSetting } from '#node/shop/mail/mail.ts'
import { buyerContact, buyLamps, configure, returnLamp, setBrand } from '#test/fixtures/invoices.ts'
import { toSvg, toSvgLogo } from '#test/fixtures/logos.ts'
import { asAdmin, fetchFrom, stockedShop, type TestNode } from '#test/fixtures/shop.ts'
import type { SimulatedCluster } from '#test/fixtures/simulated-cluster.ts'
import { AdminClient } from '#test/http/admin-client.ts'
import { SoukError } from '#util/errors.ts'
import { download, stubPdfs, toPdfRequest } from './documents.ts'

const staffPath = '/api/admin/invoices/INV-000001/pdf'

async function createLogo(background: string) {
  const png = await sharp({ create: { width: 40, height: 20, channels: 4, background } })
    .png()
    .toBuffer()
  return { type: 'image/png', base64: png.toString('base64') } as const
}

async function switchMailOn({ node }: TestNode, cluster: SimulatedCluster, unverifiedPerHourMax: number) {
  cluster.network.hasSmtp = () => true
  const settings = { senderAddress: 'shop@example.org', merchantAddress: null, unverifiedPerHourMax }
  await node.settings.update(mailSetting, () => settings)
  await expect.poll(() => node.mail.isConfigured()).toBe(true)
}

test('an invoice whose SVG logo was stored by an earlier release is rendered without the logo', async () => {
  const { app } = await stockedShop()
  await configure(app)
  await setBrand(app, { logo: toSvgLogo(toSvg('red')) })
  await buyLamps(app)
  const pdf = (await download(app, staffPath)).toString('latin1')
  expect(pdf).toMatch(/^%PDF/)
  expect(pdf).not.toContain('/Subtype /Image')
})

describe('the logo', () => {
  async function startShopWithLogo() {
    const { app } = await stockedShop()
    await configure(app)
    await setBrand(app, { logo: await createLogo('red') })
    await buyLamps(app)
    const compress = vi.spyOn(PdfThread.prototype, 'compress')
    onTestFinished(() => compress.mockRestore())
    return { app, compress }
  }

  /** Returns the pixels of the image in a PDF. */
  function readPixels(pdf: Buffer): Buffer {
    const [, stream] = /\/Subtype \/Image[^]*?stream\n([^]*?)\nendstream/.exec(pdf.toString('latin1'))!
    return inflateSync(Buffer.from(stream!, 'latin1'))
  }
  const redPixels = Buffer.alloc(40 * 20 * 3, Buffer.from([255, 0, 0]))

  test('is encoded once for all invoices, even if they are rendered at the same time', async () => {
    const { app, compress } = await startShopWithLogo()
    await buyLamps(app)
    const pdfs = await Promise.all([1, 2, 3].map(() => download(app, staffPath)))
    pdfs.push(await download(app, '/api/admin/invoices/INV-000002/pdf'))
    expect(compress).toHaveBeenCalledTimes(1)
    for (const pdf of pdfs) expect(readPixels(pdf)).toEqual(redPixels)
  })

  test('is encoded again after the thread has failed, and is not left out', async () => {
    const { app, compress } = await startShopWithLogo()
    compress.mockRejectedValueOnce(new SoukError('internal', 'a worker thread has stopped'))
    await expect(download(app, staffPath)).rejects.toThrow('internal')
    expect(readPixels(await download(app, staffPath))).toEqual(redPixels)
  })
})

test('an invoice’s PDF has the same bytes on every node and for every reader, whatever changes later', async () => {
  const { app, apps } = await stockedShop({ nodes: 2 })
  await configure(app)
  await setBrand(app, { locale: 'de-DE', logo: await createLogo('red') })
  const { id, token } = await buyLamps(app)
  const first = await download(app, staffPath)
  expect(first.toString('latin1')).toMatch(/\/Subtype \/Image[^]*\/FontFile2/)

  await setBrand(app, { locale: 'en', texts: { 'sheet.total': 'Sum' }, logo: await createLogo('blue') })
  await configure(app, {
    timeZone: 'Asia/Tokyo',
    seller: { name: 'Other', address: '', taxId: '', note: '' },
  })
  await returnLamp(app, id)
  const asShopper = { authorization: `Bearer ${token}` }
  for (const later of [
    await download(apps[1]!, staffPath),
    await download(app, `/api/orders/${id}/invoices/INV-000001/pdf`, asShopper),
    await download(app, `/orders/${id}/invoices/INV-000001/pdf`, asShopper),
  ])
    expect(later.equals(first)).toBe(true)
})

test('other shoppers cannot download an invoice’s PDF, and its own shopper is rate limited', async () => {
  const budgets = { documents: { address: { perSecond: 0.001, burst: 1 } } }
  const { app } = await stockedShop({ http: { budgets } })
  await configure(app)
  await setBrand(app, { logo: { type: 'image/png', base64: 'AAAA' } })
  const own = await buyLamps(app)
  const other = await buyLamps(app)
  for (const prefix of ['', '/api'])
    for (const id of [own.id, other.id])
      expect((await fetchFrom(app, `${prefix}/orders/${id}/invoices/INV-000001/pdf`, other)).status).toBe(404)
  const fields = { number: own.number, email: buyerContact.email, invoice: 'INV-000001', format: 'pdf' }
  const lookUp = (proof: string) => {
    const body = new URLSearchParams({ ...fields, proof }).toString()
    return fetchFrom(app, '/find-order', { type: 'application/x-www-form-urlencoded', body })
  }
  expect((await lookUp('12345')).status).toBe(404)
  expect((await lookUp(buyerContact.postalCode)).text).toMatch(/^%PDF/)
  expect((await fetchFrom(app, `/api/orders/${own.id}/invoices/INV-000001/pdf`, own)).status).toBe(429)
  await download(app, staffPath)
})

test('PDF downloads are rate limited per order, even from many IP addresses', async () => {
  stubPdfs()
  const { app } = await stockedShop({ http: { budgets: { documents: computeBudgets(1e6).documents } } })
  await configure(app)
  const own = await buyLamps(app)
  const other = await buyLamps(app)
  const get = async ({ id, token }: typeof own, number: string) =>
    (await fetchFrom(app, `/api/orders/${id}/invoices/${number}/pdf`, { token })).status
  for (let count = 0; count < 10; count += 1) expect(await get(own, 'INV-000001')).toBe(200)
  expect(await get(own, 'INV-000001')).toBe(429)
  expect(await get(other, 'INV-000002')).toBe(200)
})

test('each invoice and credit note is emailed to the buyer once as an attachment, regardless of the limits on email to unverified addresses', async () => {
  const { app, cluster } = await stockedShop()
  await switchMailOn(app, cluster, 1)
  await configure(app)
  const { id } = await buyLamps(app, { isPaid: false })
  await app.node.orders.issueInvoice(id, 'Souk')
  await app.node.orders.change(id, { to: 'paid', reference: 'payment' })
  await app.node.orders.reissueInvoice(id, 'INV-000001')
  await returnLamp(app, id)
  const listFiles = () =>
    cluster.network.mailServer.mails.flatMap(({ to, attachments }) =>
      attachments.map((file) => ({ to, ...file })),
    )
  await expect
    .poll(() =>
      listFiles()
        .map(({ to, filename }) => `${filename} ${to}`)
        .toSorted(),
    )
    .toEqual(
      ['CN-000001', 'CN-000002', 'INV-000001', 'INV-000002'].map(
        (name) => `${name}.pdf ${buyerContact.email}`,
      ),
    )
  const { content } = listFiles().find(({ filename }) => filename === 'INV-000001.pdf')!
  expect((await download(app, staffPath)).equals(content)).toBe(true)
})

test('an email with a credit note is sent by the next primary if the primary fails before sending it', async () => {
  const { app, cluster } = await stockedShop({ nodes: 3 })
  const { mails } = cluster.network.mailServer
  const pdf = Promise.withResolvers<Uint8Array>()
  const render = stubPdfs().mockReturnValue(pdf.promise)
  await switchMailOn(app, cluster, 100)
  await configure(app)
  const { id } = await buyLamps(app)
  await app.node.orders.change(id, { to: 'refunded', amount: 100, reference: 'goodwill' })
  await expect.poll(() => render.mock.calls).toHaveLength(2)
  cluster.primary!.kill()
  pdf.resolve(new Uint8Array(1))
  const listFiles = () => mails.flatMap(({ attachments }) => attachments.map(({ filename }) => filename))
  await expect
    .poll(() => new Set(listFiles()), { timeout: 20_000 })
    .toEqual(new Set(['INV-000001.pdf', 'CN-000001.pdf']))
  expect(new Set(mails.map(({ messageId }) => messageId)).size).toBe(4)
})

test('a backlog of invoice emails delays no other email, and is reported in the queue of emails to customers', async () => {
  const { app, cluster } = await stockedShop()
  const { mails } = cluster.network.mailServer
  const pdf = Promise.withResolvers<Uint8Array>()
  stubPdfs().mockReturnValue(pdf.promise)
  await switchMailOn(app, cluster, 100)
  await configure(app)
  // More than can be in flight at once.
  for (let count = 0; count < 24; count += 1)
    await buyLamps(app, { contact: { ...buyerContact, email: `${count}@example.org` } })
  await buyLamps(app, { isPaid: false })
  await expect.poll(() => mails.some(({ to }) => to === buyerContact.email)).toBe(true)
  const { queues } = await app.node.mail.status()
  expect(queues.map(({ audience }) => audience)).toEqual(['customer', 'merchant'])
  expect(queues[0]!.state.waiting).toBeGreaterThanOrEqual(6)
  pdf.resolve(new Uint8Array(1))
  await expect.poll(() => mails.filter(({ attachments }) => attachments.length > 0).length).toBe(24)
})

test('an undeliverable invoice is listed, and can be sent again', async () => {
  const { app, cluster } = await stockedShop()
  const { mailServer } = cluster.network
  stubPdfs()
  mailServer.refuse = ({ to, attachments }) =>
    attachments.length > 0 && to !== controlAddress
      ? { failedAt: 'recipient', status: 550, text: '550 5.1.1 unknown' }
      : null
  await switchMailOn(app, cluster, 100)
  await configure(app)
  await buyLamps(app)
  const listFailed = async () => (await app.node.mail.status()).queues[0]?.state.givenUp ?? []
  await expect.poll(listFailed).toHaveLength(1)
  mailServer.refuse = () => null
  await app.node.mail.resend((await listFailed())[0]!.event, 'customer')
  await expect.poll(() => mailServer.mails.at(-1)?.attachments.length).toBe(1)
  expect(await listFailed()).toEqual([])
})

test('the PDF thread serves its callers’ queues in turn, rejects requests beyond a full queue, recovers from a failure, and ends when idle', async () => {
  const thread = new PdfThread({ renderMs: 60_000, idleMs: 10 })
  const good = { ...toPdfRequest(), eInvoice: null }
  const ended: string[] = []
  const render = (caller: 'shopper' | 'mail', request = good) =>
    thread.render(request, caller).then(
      () => ended.push(caller),
      (error: { code?: string }) => ended.push(error.code ?? 'failed'),
    )
  await Promise.all([
    render('shopper', { ...good, issuedAt: 'never' }),
    ...Array.from({ length: 9 }, () => render('shopper')),
    render('mail'),
  ])
  expect(ended).toEqual(['overloaded', 'failed', 'mail', ...Array<string>(8).fill('shopper')])
  await expect.poll(() => thread.isRunning).toBe(false)
})

test('the bytes of a PDF do not depend on those that the thread rendered before', async () => {
  // Each pair reaches one glyph from other characters, or as a part of another glyph.
  const names = [
    '\uFB01 \uFB02',
    'fi fl',
    'É é Å',
    'E e A \u00B4',
    '\uFEE3\uFEA4\uFEE4\uFEAA',
    'محمد',
    'й ї',
    'и ı',
  ]
  const requests = names.map((name) => ({ ...toPdfRequest({ buyer: { name } }), eInvoice: null }))
  const renderAll = async (sequence: typeof requests) => {
    const thread = new PdfThread()
    const files = await Array.fromAsync(sequence, (request) => thread.render(request, 'staff'))
    await thread.stop()
    return files.map((bytes) => hash('sha256', bytes))
  }
  expect((await renderAll(requests.toReversed())).toReversed()).toEqual(await renderAll(requests))
})

test('the thread’s heap has room for 200 lines whose SKUs must be broken', { timeout: 90_000 }, async () => {
  const { sheet, ...request } = toPdfRequest()
  const rows = Array.from({ length: 200 }, (_, line) => ({
    ...sheet.goods.rows[0]!,
    sku: hash('sha512', String(line)),
  }))
  const thread = new PdfThread({ renderMs: 80_000, idleMs: 10 })
  const large = { ...request, sheet: { ...sheet, goods: { ...sheet.goods, rows } } }
  expect(Buffer.from(await thread.render(large, 'staff')).toString('latin1')).toMatch(/%%EOF\s*$/)
})

test('a text keeps its color on a new page', () => {
  const pdf = new PDFDocument()
  const fillColor = vi.spyOn(pdf, 'fillColor')
  const typesetter = new Typesetter(pdf)
  const draw = (color: string) =>
    typesetter.draw({ text: 'Lamp', style: { font: 'regular', size: 8, color } }, 0, 0, 'start')
  for (const color of ['red', 'red', 'blue']) draw(color)
  pdf.addPage()
  draw('blue')
  expect(fillColor.mock.calls.flat()).toEqual(['red', 'blue', 'blue'])
})

test('in a PDF with very wide amounts, the tax rate still fits into its column', () => {
  const request = toPdfRequest()
  const rows = [['11%', 'IDR 118,000,000.00', 'IDR 12,980,000.00', 'IDR 130,980,000.00']]
  const taxes = { caption: '', heads: ['Tax rate', 'Net', 'Tax', 'Gross'], rows }
  const pdf = new PDFDocument({ size: 'A4', margin: 0, bufferPages: true })
  const text = vi.spyOn(pdf, 'text')
  drawSheet(pdf, { ...request, sheet: { ...request.sheet, taxes } })
  expect(text.mock.calls.map(([line]) => line)).toEqual(expect.arrayContaining(rows[0]!))
})

test('a PDF has a notice about unprintable characters if, and only if, its font lacks one', async () => {
  const thread = new PdfThread()
  const hasNotice = async (name: string): Promise<boolean> => {
    const request = toPdfRequest({ buyer: { name } })
    const without = await thread.render({ ...request, unprintableNotice: '' }, 'staff')
    return !Buffer.from(without).equals(await thread.render(request, 'staff'))
  }
  expect(await hasNotice('Żółć Nguyễn Ελλάς Україна שלום محمد ５㎏')).toBe(false)
  expect(await hasNotice('ĄĆĘŁŃÓŚŹŻ ąćęłńóśźż ÅÄÖ åäö zł kr Kč Ft lei лв € £ ¥ ₴ ₺ ₹ ₩ ₪ ₽')).toBe(false)
  expect(await hasNotice('Erika 🦊')).toBe(true)
  await thread.stop()
})

test('a document with letters that the font lacks is sent and downloaded as its printable page', async () => {
  const { app, cluster } = await stockedShop()
  await configure(app)
  await switchMailOn(app, cluster, 100)
  const contact = { ...buyerContact, name: '山田 <太郎>' }
  const { id, token } = await buyLamps(app, { contact })
  const business = { ...contact, company: '山田商店', vatId: 'DE811569869' }
  await buyLamps(app, { contact: business })
  await buyLamps(app, { contact: { ...buyerContact, name: 'Erika 🦊' } })
  const listFiles = () => cluster.network.mailServer.mails.flatMap(({ attachments }) => attachments)
  await expect
    .poll(() =>
      listFiles()
        .map(({ filename }) => filename)
        .toSorted(),
    )
    .toEqual(['INV-000001.html', 'INV-000002.html', 'INV-000002.xml', 'INV-000003.pdf'])
  const { content } = listFiles().find(({ filename }) => filename === 'INV-000001.html')!
  const page = { status: 200, text: expect.stringContaining('山田 &lt;太郎&gt;') }
  expect(Buffer.from(content).toString()).toEqual(page.text)
  expect(await fetchFrom(app, `/orders/${id}/invoices/INV-000001/pdf`, { token })).toMatchObject(page)
  const clerk = await AdminClient.at(app)
  expect(await clerk.get('/admin/invoices/INV-000001/pdf')).toMatchObject(page)

  const asShopper = { authorization: `Bearer ${token}` }
  for (const [path, headers] of [
    [staffPath, asAdmin],
    [`/api/orders/${id}/invoices/INV-000001/pdf`, asShopper],
  ] as const) {
    expect(await fetchFrom(app, path, { headers })).toMatchObject({ status: 409 })
    expect(await fetchFrom(app, `${path}?fallback=true`, { headers })).toMatchObject(page)
  }
  const eInvoicePath = '/api/admin/invoices/INV-000002/pdf'
  expect(await fetchFrom(app, eInvoicePath, { headers: asAdmin })).toMatchObject({ status: 409 })
  const archive = /^PK[^]*INV-000002\.html[^]*INV-000002\.xml[^]*<ram:Name>山田商店/
  expect((await fetchFrom(app, `${eInvoicePath}?fallback=true`, { headers: asAdmin })).text).toMatch(archive)
  expect((await clerk.get('/admin/invoices/INV-000002/pdf')).text).toMatch(archive)
})

test('a PDF falls back to English only if the font lacks characters of its locale', async () => {
  const { app } = await stockedShop()
  await configure(app)
  await buyLamps(app)
  const stored = (await app.node.invoices.get('INV-000001'))!
  const buyer = { ...stored.buyer!, name: 'Erika 🦊' }
  const render = async (locale: string, currency: string) => {
    vi.spyOn(app.node.invoices, 'get').mockResolvedValue({ ...stored, buyer, locale, currency })
    return hash('sha256', await download(app, staffPath))
  }
  expect(await render('az-AZ', 'AZN')).toBe(await render('en', 'AZN'))
  const english = await render('en', 'EUR')
  expect(await render('th-TH', 'EUR')).toBe(english)
  expect(await render('az-AZ', 'EUR')).not.toBe(english)
})
