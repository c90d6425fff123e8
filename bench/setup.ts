/**
 * Sets up the one shop that every scenario measures. It has all that a merchant in Germany would give it,
 * because a logo, photos, legal texts and e-invoices make an order cost about 1.6 times as much.
 */

import sharp from 'sharp'
import { unpaidLimitMax } from '#node/shop/quotes/checkout-settings.ts'
import { until } from '#test/fixtures/real-cluster.ts'
import { seededRandom } from '#test/sim/machines/random.ts'
import { Cluster, runLoad, type Build, type ClusterOptions } from './cluster.ts'
import { startReceivers, type Receivers } from './receivers.ts'
import { callAdmin, cycle, skus, writeLamp } from './shop.ts'

/** A cluster, and the servers that get its emails and webhook requests. */
export type Shop = Receivers & { readonly cluster: Cluster }

const photosCount = 20
/** This covers the whole sample. The other products of the large shop keep the URLs of their images. */
const productsWithPhotosMax = 500
const supply = 1_000_000

const checkoutSettings = {
  country: 'DE',
  pricesIncludeTax: true,
  seller: {
    name: 'Kiln',
    address: 'Marktstraße 2',
    postalCode: '10115',
    city: 'Berlin',
    vatId: 'DE123456788',
  },
  taxRates: [{ country: 'DE', rate: '19' }],
  shippingRates: [{ name: 'Parcel', countries: ['DE'], price: { amount: 595, currency: 'USD' } }],
  // The large shop has unpaid orders from a whole year, which would otherwise all expire at once.
  payWithinHours: null,
  // All guests have one IP address, and most scenarios leave their orders unpaid.
  unpaidUnitsMax: unpaidLimitMax,
}

/** Returns a PNG of the size that the admin makes of an SVG logo. */
function createLogo(): Promise<Buffer> {
  const toRing = (_: unknown, at: number): string =>
    `<circle cx="${90 + 90 * at}" cy="120" r="${70 - 4 * at}" stroke="#${at + 1}c5d57"/>`
  const rings = Array.from({ length: 7 }, toRing).join('')
  const svg = `<svg width="720" height="240" fill="none" stroke-width="14">${rings}</svg>`
  return sharp(Buffer.from(svg)).png().toBuffer()
}

/** Returns an image that compresses as a photo does: to about 7, 18 and 40 kB at 160, 320 and 640 pixels. */
function createPhoto(number: number): Promise<Buffer> {
  const raw = { width: 100, height: 100, channels: 3 } as const
  const random = seededRandom(number)
  const shade = (_: unknown, at: number): number => 90 + 40 * Math.sin(at / 900 + number) + 70 * random.next()
  const pixels = Uint8Array.from({ length: raw.width * raw.height * raw.channels }, shade)
  return sharp(pixels, { raw }).resize(640).jpeg().toBuffer()
}

/** Returns a legal page with about 500 bytes for each clause. */
function createLegalPage(name: string, clauses: number) {
  const text = 'Für diese erfundene Töpferei gilt, was hier steht, und zwar für jede Vase einzeln. '.repeat(6)
  const sections = Array.from({ length: clauses }, (_, at) => `<h2>§ ${at + 1}</h2><p>${text}</p>`)
  return { name, title: name, text: sections.join('') }
}

/** Changes some fields of a resource below `/api/admin/` that has a revision. */
export async function update(cluster: Cluster, path: string, fields: object): Promise<void> {
  await callAdmin(cluster, 'PUT', path, { ...(await callAdmin<object>(cluster, 'GET', path)), ...fields })
}

/** Returns the handles and statuses of the products that get photos. */
export async function listProducts(cluster: Cluster) {
  type Page = { items: { handle: string; status: string }[]; next?: string | null }
  const products: Page['items'] = []
  let page: Page = { items: [], next: '' }
  while (typeof page.next === 'string' && products.length < productsWithPhotosMax) {
    const cursor = page.next && `&cursor=${encodeURIComponent(page.next)}`
    page = await callAdmin<Page>(cluster, 'GET', `products?limit=100${cursor}`)
    products.push(...page.items)
  }
  return products
}

/** Uploads the photos, and gives each product three. */
async function addPhotos(cluster: Cluster): Promise<void> {
  const sources: string[] = []
  const headers = { ...cluster.adminHeaders, 'content-type': 'image/jpeg' }
  while (sources.length < photosCount) {
    const request = { method: 'POST', headers, body: await createPhoto(sources.length) }
    const { body } = await cluster.http.expect(201, cycle(cluster.urls, 0), '/api/admin/images', request)
    sources.push((JSON.parse(body) as { src: string }).src)
  }
  const handles = ['lamp', ...(await listProducts(cluster)).map(({ handle }) => handle)]
  await runLoad({ count: handles.length, connections: 8 }, (number) => {
    const images = [0, 7, 13].map((offset) => ({ src: cycle(sources, number + offset), alt: '' }))
    return callAdmin(cluster, 'PATCH', `products/${cycle(handles, number)}`, { images })
  })
}

/** Gives a running shop the lamp with its stock, photos, a logo, legal texts, rates, email and a webhook. */
export async function setUpShop({ cluster, webhookUrl }: Shop): Promise<void> {
  await writeLamp(cluster, 'PUT')
  const changes = skus.map((sku) => ({ sku, quantity: supply, expectedQuantity: '*' }))
  await callAdmin(cluster, 'POST', 'stock', { changes })
  await addPhotos(cluster)
  const logo = { type: 'image/png', base64: (await createLogo()).toString('base64') }
  await callAdmin(cluster, 'PUT', 'shop', { name: 'Kiln', logo })
  await update(cluster, 'pages', { pages: [createLegalPage('terms', 24), createLegalPage('withdrawal', 8)] })
  await update(cluster, 'legal', { pages: { terms: 'terms', withdrawal: 'withdrawal' } })
  await callAdmin(cluster, 'PUT', 'checkout-settings', checkoutSettings)
  await update(cluster, 'mail/settings', {
    senderAddress: 'shop@example.org',
    merchantAddress: 'owner@example.org',
    unverifiedPerHourMax: 100_000,
  })
  await callAdmin(cluster, 'PUT', 'webhooks/books', { url: webhookUrl, events: ['order'] })
  const isMailOn = async () => (await callAdmin<{ enabled: boolean }>(cluster, 'GET', 'mail')).enabled
  await until('email is on', isMailOn)
}

/** Starts the receivers, and prepares a cluster that sends to them. `cleanup` stops and deletes all of it. */
export async function prepareShop(
  build: Build,
  options: ClusterOptions,
  cleanup: AsyncDisposableStack,
): Promise<Shop> {
  const receivers = await startReceivers(cleanup)
  const env = {
    SOUK_SMTP_URL: receivers.smtpUrl,
    SOUK_WEBHOOKS_TO_PRIVATE_ADDRESSES: 'true',
    // Cold nodes on few cores would leave orders pending, which can't be paid.
    SOUK_ORDER_WAIT: '20s',
    ...options.env,
  }
  return { ...receivers, cluster: cleanup.use(await Cluster.prepare(build, { ...options, env })) }
}

/** Starts the nodes of a prepared shop with the sample catalog, and sets the shop up. */
export async function openShop(shop: Shop, nodes: number): Promise<Shop> {
  const { cluster } = shop
  await cluster.launch('up', String(nodes))
  cluster.checkRuntime()
  // The sample of a release with further currencies has one. Other releases respond with 404.
  const deletion = { method: 'DELETE', headers: cluster.adminHeaders }
  await cluster.http.send(cycle(cluster.urls, 0), '/api/admin/currencies/EUR', deletion)
  await setUpShop(shop)
  await until('every node has the photos', async () =>
    (await cluster.views()).every(({ settled }) => settled),
  )
  return shop
}
