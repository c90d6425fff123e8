/** This tree reads the data directory and the backup of every release, and the API shows what that release showed. */

import assert from 'node:assert/strict'
import { randomUUID } from 'node:crypto'
import { rmSync } from 'node:fs'
import { join } from 'node:path'
import { expect, test } from 'vitest'
import { withCluster, type TestCluster } from '../../fixtures/real-cluster.ts'
import { souk } from '../../fixtures/souk.ts'
import { temporaryDirectory } from '../../fixtures/stores.ts'
import { frozenReleases, history, installRelease } from '../../formats/releases.ts'
import { needs } from '../../harness/requirements.ts'
import { runProgram } from '../../harness/run-program.ts'
import { root } from '../../repository/sources.ts'
import { ApiClient } from '../api-client.ts'

const account = { email: 'ada@example.test', password: 'correct horse battery' }
const address = {
  name: 'Ada',
  address: '1 Main St',
  city: 'Springfield',
  region: 'IL',
  postalCode: '62701',
  country: 'US',
}
const item = { sku: 'LMP-TBL-COP-S', quantity: 2 }

/** What staff do besides the sample. The HTTP API only grows, so every release takes these requests. */
const staffRequests: readonly (readonly [route: string, json?: object])[] = [
  ['POST orders/ORDER/shipments', { reference: 'parcel', lines: [{ line: 0, quantity: 1 }], tracking: '1Z' }],
  ['POST orders/ORDER/refunds', { reference: 'refund', amount: { amount: 100, currency: 'USD' } }],
  ['POST orders/ORDER/notes', { text: 'Called back.' }],
  ['POST orders', { lines: [item], contact: { ...address, email: 'bob@example.test' } }],
  ['PUT synonyms', { groups: [['sofa', 'couch']] }],
  ['PUT pages', { pages: [{ name: 'about', title: 'About', text: 'We sell lamps.' }] }],
  ['PUT legal', { pages: { imprint: 'about' }, withdrawalFunction: 'on', withdrawalDays: 30 }],
  ['PUT mail/settings', { senderAddress: 'shop@example.test', merchantAddress: null }],
  ['PUT keys/books', { role: 'reader' }],
  ['POST staff', { name: 'Eve', email: 'eve@example.test', role: 'packer', sendEmail: false }],
  ['PATCH theme/draft', { css: 'h1 { color: teal }', accent: '#004466' }],
  ['POST theme/publish'],
  ['PUT snippets', { snippets: [{ name: 'Badge', placement: 'footer', html: '<b>Fair</b>' }] }],
  ['POST redirects', { path: '/old', target: '/pages/about' }],
]
const staffReads =
  `products collections stock discounts orders orders/ORDER orders/ORDER/notes invoices withdrawals
  customers synonyms pages legal mail/settings keys staff shop theme snippets redirects checkout-settings
  payment-methods`.split(/\s+/)

/** Calls the API of the only node, and asserts success. */
async function call(cluster: TestCluster, route: string, token: string, json?: object) {
  const [method = '', path = ''] = route.split(' ')
  const headers =
    method === 'PUT' && /synonyms|pages|legal|mail|snippets/.test(path) ? { 'if-match': '*' } : {}
  const options = { method, token, json, headers, key: randomUUID() }
  const response = await new ApiClient(cluster, ['n1']).request('n1', `/api/${path}`, options)
  assert(response.status < 300, `${route}: ${response.text}`)
  return response.json
}

async function logIn(cluster: TestCluster, route = 'POST session'): Promise<string> {
  const { token } = await call(cluster, route, (await new ApiClient(cluster, []).guest('n1')).token, account)
  return String(token)
}

/** Adds data of every kind to the sample shop, and returns the id of a shopper's order. */
async function fill(cluster: TestCluster): Promise<string> {
  const token = await logIn(cluster, 'POST accounts')
  await call(cluster, 'PUT account/addresses/home', token, address)
  await call(cluster, 'POST cart/items', token, item)
  const checkout = { hash: '*', contact: { ...address, email: account.email }, discountCode: 'WELCOME10' }
  const { id, number } = await call(cluster, 'POST orders', token, checkout)
  const order = String(id)
  await call(cluster, 'POST cart/items', token, item)
  await call(cluster, `PATCH admin/orders/${order}`, cluster.adminToken(), {
    status: 'paid',
    reference: 'bank',
  })
  for (const [route, json] of staffRequests)
    await call(cluster, route.replace(' ', ' admin/').replace('ORDER', order), cluster.adminToken(), json)
  await call(cluster, 'POST withdrawals', token, { name: 'Ada', email: account.email, order: number })
  return order
}

/** Returns what staff and the shopper see, by path. */
async function readAll(cluster: TestCluster, order: string): Promise<Record<string, unknown>> {
  const token = await logIn(cluster)
  const seen: Record<string, unknown> = {
    cart: (await call(cluster, 'GET cart', token))['items'],
    addresses: await call(cluster, 'GET account/addresses', token),
  }
  for (const path of staffReads)
    seen[path] = await call(cluster, `GET admin/${path.replace('ORDER', order)}`, cluster.adminToken())
  return seen
}

/** Leaves out what a restore changes: it skips catalog versions, and holds orders for review, without a deadline. */
function omitRestored(seen: object): object {
  const fields = new Set(['catalogVersion', 'holds', 'payBy'])
  return JSON.parse(
    JSON.stringify(seen, (key, value: unknown) => (fields.has(key) ? undefined : value)),
  ) as object
}

test.skipIf(frozenReleases.length > 0)('no release has frozen its data directory yet', () => {})

test.for(frozenReleases)(
  'the data of $version is read from its directory and its backup',
  needs(history),
  async (release) => {
    const old = installRelease(release)
    const backup = join(temporaryDirectory(), 'shop.backup')
    await withCluster({ nodes: 1, sample: true, release: old }, async (cluster) => {
      const order = await fill(cluster)
      const seen = await readAll(cluster, order)
      expect(JSON.stringify(seen)).not.toContain('{"items":[]')
      const env = {
        ...process.env,
        SOUK_URL: cluster.url('n1'),
        SOUK_ADMIN_TOKEN_FILE: join(cluster.directory, 'admin-token'),
      }
      expect(await runProgram(join(old, 'scripts/souk'), ['backup', backup], { env })).toMatchObject({
        code: 0,
      })
      // A killed node leaves its write-ahead logs, and entries that the next release applies again.
      await cluster.crash('n1')

      cluster.release = root
      await cluster.command('up', '1')
      expect(await readAll(cluster, order)).toMatchObject(seen)

      await cluster.crash('n1')
      const directory = join(cluster.directory, 'n1')
      rmSync(directory, { recursive: true })
      expect(await souk('restore', backup, '--data', directory)).toMatchObject({ code: 0, stderr: '' })
      await cluster.command('up', '1')
      expect(omitRestored(await readAll(cluster, order))).toMatchObject(omitRestored(seen))
      expect(cluster.log('n1')).not.toMatch(/is invalid here|diverged|is damaged/)
    })
  },
)
