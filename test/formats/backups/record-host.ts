/** Lets a real node of a release live for a while, and records its data directory and its bucket. */

import assert from 'node:assert/strict'
import { randomUUID } from 'node:crypto'
import { globSync } from 'node:fs'
import { join } from 'node:path'
import { isDeepStrictEqual } from 'node:util'
import sharp from 'sharp'
import { buyerContact } from '#test/fixtures/invoices.ts'
import { until } from '#test/fixtures/real-cluster.ts'
import type { Json } from '#test/fixtures/shop.ts'
import { listStableReads, omitReview, readRecording, type ApiRequest, type Exchange } from './exchanges.ts'
import { adminToken, Host, type HostNode } from './host.ts'

const usd = (amount: number) => ({ amount, currency: 'USD' })

/** Sends a request below /api/, and asserts that it succeeds. Bytes are sent as a PNG image. */
async function call({ url }: HostNode, route: string, body?: object, token = adminToken): Promise<Json> {
  const [method = '', path = ''] = route.split(' ')
  const isImage = body instanceof Buffer
  const response = await fetch(`${url}/api/${path}`, {
    method,
    headers: {
      ...(token && { authorization: `Bearer ${token}` }),
      'content-type': isImage ? 'image/png' : 'application/json',
      'idempotency-key': randomUUID(),
    },
    body: isImage ? new Uint8Array(body) : body && JSON.stringify(body),
  } as RequestInit)
  const text = await response.text()
  assert(response.ok, `${route}: ${text}`)
  return JSON.parse(text || '{}') as Json
}

/** Fills the cart of a new guest, and returns the guest's token. */
async function fillCart(node: HostNode, sku: string): Promise<string> {
  const token = String((await call(node, 'POST guests', undefined, ''))['token'])
  await call(node, 'POST cart/items', { sku, quantity: 2 }, token)
  return token
}

/** Places, pays, ships and partly refunds an order, and returns its guest's token. */
async function sell(node: HostNode, sku: string, email: string): Promise<string> {
  const token = await fillCart(node, sku)
  const contact = { ...buyerContact, email }
  const order = { hash: '*', contact, shippingMethod: 'DHL', paymentMethod: 'bank-transfer' }
  const path = `admin/orders/${(await call(node, 'POST orders', order, token))['id']}`
  await call(node, `PATCH ${path}`, { status: 'paid', reference: 'bank' })
  await call(node, `PATCH ${path}`, { status: 'shipped' })
  await call(node, `POST ${path}/refunds`, { reference: 'dent', lines: [{ line: 0, quantity: 1 }] })
  return token
}

/** Adds a product with a new image, and returns the requests that show both. */
async function addProduct(node: HostNode, handle: string, background: string): Promise<ApiRequest[]> {
  const png = await sharp({ create: { width: 32, height: 32, channels: 3, background } })
    .png()
    .toBuffer()
  const { src } = await call(node, 'POST admin/images', png)
  const variants = [{ sku: handle.toUpperCase(), price: usd(1_250) }]
  await call(node, `PUT admin/products/${handle}`, { title: handle, images: [{ src, alt: '' }], variants })
  return [{ route: `GET /api/admin/products/${handle}` }, { route: `GET ${src}` }]
}

/** Makes one more change, and waits until the bucket has that change. */
async function waitForBucket(node: HostNode): Promise<void> {
  await call(node, 'POST admin/redirects', { path: `/${randomUUID()}`, target: '/' })
  await until('the bucket has every change', async () => {
    const { copiedAt, lagMs } = (await call(node, 'GET cluster'))['backup']!
    return copiedAt !== null && Number(lagMs) === 0
  })
}

/** Returns the number of full backups in the host's bucket. */
function countBackups(host: Host): number {
  return globSync('bucket/shops/*/*/full/*', { cwd: host.directory }).length
}

/** Runs the shop until a graceful stop, and returns the requests that show what it has added. */
async function runFirst(host: Host): Promise<ApiRequest[]> {
  await using node = await host.start()
  await until('there is a full backup', () => countBackups(host) > 0)
  await call(node, 'POST admin/staff-settings/finish-review')
  await call(node, 'POST admin/review/finish', { issueDocuments: true })
  const reads = await addProduct(node, 'bowl', 'navy')
  await sell(node, 'BOWL', 'erased@example.org')
  await call(node, 'POST admin/erasures', { email: 'erased@example.org' })
  const buyer = await sell(node, 'BOWL', 'first@example.org')
  const browser = await fillCart(node, 'BOWL')
  const login = { email: 'member@example.org', password: 'a made-up password' }
  await call(node, 'POST accounts', login, await fillCart(node, 'BOWL'))
  await waitForBucket(node)
  await node.stop('SIGTERM')
  return [
    ...reads,
    { route: 'GET /api/cart', login },
    { route: 'GET /api/orders', token: buyer },
    { route: 'GET /api/cart', token: browser },
  ]
}

/** Runs the node until it has taken another backup, which has the carts of the first run. */
async function takeBackup(host: Host): Promise<void> {
  const before = countBackups(host)
  await using node = await host.start('--backup-every', '1s')
  await until('there is another full backup', () => countBackups(host) > before)
  await node.stop('SIGTERM')
}

async function sendAll(node: HostNode, requests: readonly ApiRequest[]): Promise<Exchange[]> {
  const exchanges: Exchange[] = []
  for (const request of requests) exchanges.push(await node.exchange(request))
  return exchanges
}

/**
 * Records the host of the release in the directory `tree`, and writes `STEM.host.tar.zst`. Its shop begins as
 * a restore of `STEM.backup`, which has used every feature.
 */
export async function recordHost(tree: string, stem: string): Promise<void> {
  using host = new Host(join(tree, 'scripts/souk'))
  const { path, exchanges: recorded } = readRecording(stem)
  await host.restore(path)
  const added = await runFirst(host)
  await takeBackup(host)

  // The changes of the last run are only in log segments of the bucket. The kill leaves the WALs.
  await using node = await host.start()
  added.push(...(await addProduct(node, 'vessel', 'olive')))
  added.push({ route: 'GET /api/orders', token: await sell(node, 'VESSEL', 'second@example.org') })
  await waitForBucket(node)
  // The backup's tokens and passwords work only in the simulator. The pick list marks its orders as packed.
  const isUsable = ({ route, token, login }: ApiRequest) => !token && !login && !route.includes('pick-list')
  const reads = [...listStableReads(recorded).filter(isUsable), ...added]
  const live = await sendAll(node, reads)
  await node.stop('SIGKILL')
  const killedAtMs = Date.now()

  const trial = join(host.directory, 'trial')
  host.save(trial, { killedAtMs, exchanges: [] })
  const readCopy = async (isRestore: boolean): Promise<Exchange[]> => {
    using copy = new Host(join(tree, 'scripts/souk'))
    copy.load(trial)
    if (isRestore) await copy.restore('bucket')
    await using copied = await copy.start()
    return await sendAll(copied, reads)
  }
  for (const { route, status } of live) assert.equal(status, 200, route)
  const restarted = await readCopy(false)
  const restored = await readCopy(true)
  for (const [index, one] of live.entries())
    assert.deepEqual(restarted[index], one, `the release's restart changes ${one.route}`)
  const exchanges = live.map((one, index) => ({
    ...one,
    isRestored: isDeepStrictEqual(omitReview(one), omitReview(restored[index]!)),
  }))
  for (const { route, isRestored } of exchanges) if (!isRestored) console.log(`a restore changes ${route}`)
  const books = exchanges.filter(({ route }) =>
    /\/(orders|invoices|month-end|products)\b(?!.*on-hold)/.test(route),
  )
  for (const { route, isRestored } of [...books, ...exchanges.slice(-added.length)])
    assert(isRestored, `the release's restore of its bucket changes ${route}`)
  host.save(`${stem}.host.tar.zst`, { killedAtMs, exchanges })
}
