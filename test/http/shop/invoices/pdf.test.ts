import sharp from 'sharp'
import { expect, test } from 'vitest'
import { PdfThread } from '../../../../http/shop/invoices/pdf/thread.ts'
import { mailSetting } from '../../../../node/shop/mail/mail.ts'
import { buyerContact, buyLamps, configure, returnLamp, setBrand } from '../../../fixtures/invoices.ts'
import { fetchFrom, stockedShop } from '../../../fixtures/shop.ts'
import { download, toPdfRequest } from './documents.ts'

const scale = { tags: 'scale' } as const
const staffPath = '/api/admin/invoices/INV-000001/pdf'

async function createLogo(background: string) {
  const png = await sharp({ create: { width: 40, height: 20, channels: 4, background } })
    .png()
    .toBuffer()
  return { type: 'image/png', base64: png.toString('base64') } as const
}

test('a PDF has the same bytes on every node and for everybody, whatever changes later', scale, async () => {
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

test('only the order’s shopper gets its PDF, and only so often', scale, async () => {
  const budgets = { documents: { address: { perSecond: 0.001, burst: 1 } } }
  const { app } = await stockedShop({ http: { budgets } })
  await configure(app)
  await setBrand(app, { logo: { type: 'image/png', base64: 'AAAA' } })
  const [own, other] = [await buyLamps(app), await buyLamps(app)]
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

test(
  'each document reaches the buyer once as an attachment, beyond the limits on unverified addresses',
  scale,
  async () => {
    const { app, cluster } = await stockedShop()
    cluster.network.hasSmtp = () => true
    const settings = { senderAddress: 'shop@example.org', merchantAddress: null, unverifiedPerHourMax: 1 }
    await app.node.settings.update(mailSetting, () => settings)
    await expect.poll(() => app.node.mail.isConfigured()).toBe(true)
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
  },
)

test('the thread bounds its queue, outlives a document that fails, and ends when idle', scale, async () => {
  const thread = new PdfThread({ renderMs: 60_000, idleMs: 10 })
  const good = toPdfRequest()
  const results = await Promise.allSettled(
    [{ ...good, issuedAt: 'never' }, good, good].map((one) => thread.render(one, 1)),
  )
  expect(results).toMatchObject([
    { status: 'rejected' },
    { status: 'fulfilled' },
    { reason: { code: 'overloaded' } },
  ])
  await expect.poll(() => thread.isRunning).toBe(false)
})

test('a PDF says so if, and only if, its font lacks a character', scale, async () => {
  const thread = new PdfThread()
  const hasNotice = async (name: string): Promise<boolean> => {
    const request = toPdfRequest({ buyer: { name } })
    const without = await thread.render({ ...request, unprintableNotice: '' }, 9)
    return !Buffer.from(without).equals(await thread.render(request, 9))
  }
  expect([await hasNotice('Żółć Nguyễn Ελλάς Україна שלום محمد'), await hasNotice('山田')]).toEqual([
    false,
    true,
  ])
  await thread.stop()
})
