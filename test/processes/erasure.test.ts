/**
 * An erased email disappears from every file of every member, even in an idle shop and on a member that was
 * down.
 */

import { copyFileSync, globSync, readFileSync } from 'node:fs'
import { join } from 'node:path'
import Database from 'better-sqlite3'
import { expect, test } from 'vitest'
import { batchLengthMin } from '#node/shop/orders/search/order-index.ts'
import { until, withCluster } from '#test/fixtures/real-cluster.ts'
import { lamp } from '#test/fixtures/shop.ts'
import { closing } from '#util/closing.ts'
import { ApiClient } from './api-client.ts'

const email = 'ada.erased@example.test'

/** Returns the files that contain the email, ignoring case. */
function findAddress(directory: string): string[] {
  return globSync('**', { cwd: directory }).filter((name) => {
    try {
      return readFileSync(join(directory, name), 'latin1').toLowerCase().includes(email)
    } catch (error) {
      if (['EISDIR', 'ENOENT'].includes((error as { code: string }).code)) return false
      throw error
    }
  })
}

function hasSearchKey(directory: string): boolean {
  using database = closing(new Database(join(directory, 'shop.db'), { readonly: true }))
  return database.prepare('SELECT 1 FROM order_keys WHERE word = ?').get(email) !== undefined
}

test('after a customer’s data is erased, their email address remains in no file of any node', async () => {
  await withCluster({ nodes: 3 }, async (cluster, { primary }) => {
    const nodes = ['n1', 'n2', 'n3']
    const away = nodes.find((node) => node !== primary) ?? ''
    const api = new ApiClient(cluster, [primary ?? ''])
    const send = async (method: string, path: string, token: string, json: object, key = path) => {
      const response = await api.requestWithRetry(path, {
        method,
        json,
        key,
        ...(token === '' ? {} : { token }),
      })
      expect(`${response.status} ${response.text}`).toMatch(/^20[01] /)
      return response.json
    }
    await send('PUT', '/api/admin/products/lamp', api.admin, lamp)
    const token = String(
      (await send('POST', '/api/accounts', '', { email, password: 'correct horse' }))['token'],
    )
    await send('POST', '/api/cart/items', token, { sku: 'LAMP', quantity: 1, metadata: { name: email } })
    const contact = { name: 'Ada', email: email.toUpperCase() }
    const { id } = await send('POST', '/api/orders', token, { hash: '*', contact, note: email.repeat(80) })
    const own = `/api/admin/orders/${String(id)}`
    await send('POST', `${own}/notes`, api.admin, { text: email })
    await send('POST', `/api/admin/customers/${String(id)}/notes`, api.admin, { text: email })
    const lines = [{ sku: 'LAMP', quantity: 1, metadata: { name: email } }]
    const created = await send('POST', '/api/admin/orders', api.admin, { lines, contact })
    const byStaff = `/api/admin/orders/${String(created['id'])}`
    await send('POST', `${byStaff}/shipments`, api.admin, { reference: 'a', tracking: email })
    const exchange = await send('POST', `${byStaff}/exchanges`, api.admin, {
      returns: [{ line: 0, quantity: 1 }],
      lines,
      restock: true,
    })
    await send('POST', `/api/admin/orders/${String(exchange['id'])}/shipments`, api.admin, { reference: 'a' })
    const other = { lines: [{ sku: 'LAMP', quantity: 1 }], contact: { email: 'eve@example.test' } }
    for (let count = 0; count < batchLengthMin; count += 1)
      await send('POST', '/api/admin/orders', api.admin, other, `other-${count}`)
    await until('the orders are indexed', () =>
      nodes.every((node) => hasSearchKey(join(cluster.directory, node))),
    )
    const has = (name: string): boolean => findAddress(cluster.directory).some((one) => one.startsWith(name))
    await until('every node has the address', () =>
      nodes.every((node) => has(`${node}/log.db`) && has(`${node}/shop.db`)),
    )
    await cluster.crash(away)
    const file = join(cluster.directory, away, 'shop.db')
    for (const leftover of ['damaged-1-wal', 'rescued-new'])
      copyFileSync(`${file}-wal`, `${file}.${leftover}`)
    await send('POST', '/api/admin/erasures', api.admin, { email })
    await send('PATCH', own, api.admin, { status: 'cancelled' })
    await cluster.launch(away)
    await until('all have purged', () =>
      nodes.every((node) => cluster.log(node).includes('purged erased data')),
    )
    await until('no file has the address', () => findAddress(cluster.directory).length === 0)
  })
})
