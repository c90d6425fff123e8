/** Links to a parcel's tracking page, and the carrier with which forms start. */

import { readFileSync } from 'node:fs'
import { expect, test } from 'vitest'
import { findCarrier, splitTracking, trackingUrl } from '#http/shop/orders/carriers.ts'
import { asAdmin, fetchFrom, type TestNode } from '#test/fixtures/shop.ts'
import { AdminClient, readFormFields } from '#test/http/admin-client.ts'
import { mailingShop, order, readMails } from '#test/http/shop/mail/mailbox.ts'

const onDelivery = { paymentMethod: 'on-delivery' } as const
const link = `https://parcels.example/track?ids=1,2&key=${'k'.repeat(100)}`

async function upload(app: TestNode, body: string, query = '') {
  const path = `/api/admin/shipments/tracking${query}`
  return await fetchFrom(app, path, { headers: asAdmin, type: 'text/csv', body })
}

async function listLinks(app: TestNode): Promise<(string | undefined)[]> {
  const mails = (await readMails(app)).filter(({ subject }) => subject.includes('on the way'))
  return mails.map(({ html }) => /href="(https:\/\/(?!shop)[^"]*)/.exec(html)?.[1]?.replaceAll('&amp;', '&'))
}

test.each([
  ['DHL Paket', 'DHL'],
  ['Deutsche Post DHL', 'DHL'],
  ['UPS® Ground', 'UPS'],
  ['fedex_2day', 'FedEx'],
  ['Fed Ex', 'FedEx'],
  ['RoyalMail Tracked 48', 'Royal Mail'],
  ['Oesterreichische Post AG', 'Österreichische Post'],
  ['dhlpaket', 'DHL'],
  ['United States Postal Service', 'USPS'],
  ['La Poste Colissimo', 'La Poste'],
  ['DPD Classic', 'DPD'],
  ['USPS via UPS', undefined],
  ['DPD Group UK', undefined],
  ['DPD Poland', undefined],
  ['GLS Italy', undefined],
  ['La Poste Tunisienne', undefined],
  ['Pick-ups', undefined],
  ['Local pickups', undefined],
  ['DPD UK', undefined],
])('the text %s is recognized as the carrier %s', (text, expected) => {
  expect(findCarrier(text)).toBe(expected)
})

test('only an HTTP URL without credentials counts as a tracking link, and a link is not split at its commas', () => {
  expect(splitTracking(`A 1, ${link}, www.b.example/2;C`)).toEqual(['A 1', link, 'www.b.example/2', 'C'])
  expect(trackingUrl({ tracking: 'www.b.example/2' })).toBe('https://www.b.example/2')
  for (const tracking of ['mailto:a@b.example', 'https://a:b@c.example/'])
    expect(trackingUrl({ tracking })).toBeNull()
})

test('the shipping email links to a known carrier’s tracking page, or to the link that staff entered', async () => {
  const app = await mailingShop()
  const ship = async (json: object) => {
    const { id } = await order(app, onDelivery)
    const path = `/api/admin/orders/${id}/shipments`
    return await fetchFrom(app, path, { headers: asAdmin, json: { reference: 'a', ...json } })
  }
  await ship({ carrier: 'DHL Paket', tracking: '0034' })
  await ship({ carrier: 'Hermes', tracking: link })
  await ship({ carrier: 'DHL', tracking: 'H1', url: link })
  expect(await listLinks(app)).toEqual([expect.stringMatching(/dhl\.com.*0034$/), link, link])
  expect((await ship({ url: 'mailto:a@b.example' })).json).toMatchObject({ errors: [{ path: 'url' }] })
})

test('a tracking file’s carrier and link columns are found by their usual titles, or can be chosen explicitly', async () => {
  const app = await mailingShop()
  for (let count = 0; count < 2; count += 1) await order(app, onDelivery)
  const file = readFileSync(new URL('../../../cases/import/tracking-provider.csv', import.meta.url), 'utf8')
  expect((await upload(app, file)).json['rows']).toMatchObject([{ carrier: 'UPS', outcome: 'shipped' }])
  const dutch = `Bestelnummer;Zending;Volgen\n2;3S1;"${link}"\n`
  for (const query of ['', '?columns=order=Nope', '?columns=nope=1', '?columns=order=4'])
    expect((await upload(app, dutch, query)).status).toBe(400)
  await upload(app, dutch, '?columns=order=Bestelnummer,tracking=2,url=volgen')
  expect(await listLinks(app)).toEqual([expect.stringContaining('ups.com'), link])
})

test('the preview of a tracking file lets staff choose the columns, without uploading the file again', async () => {
  const app = await mailingShop()
  await order(app, onDelivery)
  const clerk = await AdminClient.at(app)
  const send = async (fields: { [name: string]: string | File }): Promise<string> => {
    const body = new FormData()
    for (const [name, value] of Object.entries(fields)) body.set(name, value)
    const init = { method: 'POST', headers: clerk.headers(), body }
    return await (await app.app.fetch(new Request(`${app.url}/admin/orders/carrier`, init))).text()
  }
  const first = await send({ carrier: 'UPS', file: new File(['Barcode;Bestelnummer\n3S1;1\n'], 'a.csv') })
  const choices = readFormFields(first, 'columns-form')
  expect(choices).toMatchObject({ 'column.order': '', 'column.tracking': '1' })
  const second = await send({ ...choices, 'column.order': '2' })
  await clerk.post('/admin/orders/carrier/confirm', readFormFields(second, 'tracking-import'))
  expect(await listLinks(app)).toEqual(['https://www.ups.com/track?tracknum=3S1'])
})

test('the shipping forms are prefilled with the carrier of the last parcel', async () => {
  const app = await mailingShop()
  const first = await order(app, onDelivery)
  const second = await order(app, onDelivery)
  await app.node.orders.change(first.id, { to: 'shipped', shipment: { carrier: 'Hermes' } })
  const clerk = await AdminClient.at(app)
  for (const { text } of [
    await clerk.get(`/admin/orders/${second.id}`),
    await clerk.post('/admin/orders/parcels', { [`pick.${second.id}`]: 'on' }),
  ])
    expect(text).toContain('name="carrier" value="Hermes"')
})

test.each([
  ['DHL', 'fr-CH', 'dhl.com/fr-fr/'],
  ['DHL', 'sv', 'dhl.com/se-sv/'],
  ['DHL', 'cs', 'dhl.com/global-en/'],
  ['Canada Post', 'fr-CA', 'track-reperage/fr#'],
  ['DPD', 'de', '/de_DE/'],
])('the tracking page of %s for a shopper in %s has %s in its URL', (carrier, locale, part) => {
  expect(trackingUrl({ carrier, tracking: '123' }, locale)).toContain(part)
})
