/** The pickups, pre-orders, customs data and returns of the recorded shop. */

import assert from 'node:assert/strict'
import { call, privateReads } from './client.ts'
import { one, order, usd } from './orders.ts'

/**
 * Sells a pre-order with customs data. One pickup is collected, and another stays ready. Of the collected
 * units, one return is refunded, one is declined, and one for another size stays open.
 */
export async function deliverAndTakeBack(): Promise<void> {
  const variants = ['S', 'M'].map((size) => ({
    sku: `CAP-${size}`,
    options: { Size: size },
    price: usd(1_500),
    customsCode: '650500',
    originCountry: 'PT',
    releaseDate: size === 'M' ? '2099-03-01' : null,
  }))
  const cap = await call('PUT admin/products/cap', { title: 'Cap', variants })
  const preorder = await order({ 'CAP-M': 1 })
  assert.equal(preorder.placed['lines']![0]!['releaseDate'], '2099-03-01')
  await preorder.pay()

  const makeReady = async () => {
    const pickup = await order({ 'CAP-S': 3 }, { shippingMethod: 'Pickup' })
    await pickup.pay()
    await pickup.staff('POST /shipments', { reference: 'shelf' })
    return pickup
  }
  await makeReady()
  const { placed, shopper, staff } = await makeReady()
  await staff('POST /collect')

  await call(
    'PUT admin/returns',
    { days: 30, address: 'Teeweg 1, Hamburg' },
    { headers: { 'if-match': '*' } },
  )
  const ask = (more: object) =>
    call(`POST orders/${placed['id']}/returns`, { items: [{ ...one[0], ...more }] }, shopper)
  await ask({ reason: 'damaged' })
  await staff('POST /refunds', { reference: 'return', lines: one })
  await call(`POST admin/withdrawals/${(await ask({ reason: 'other' }))['id']}/decline`, {
    message: 'It is worn.',
  })
  await ask({ reason: 'too-small', exchangeFor: cap['variants']![1]!['id'] })
  for (const path of ['returns', 'orders?pickup=ready'])
    privateReads.push({ route: `GET /api/admin/${path}` })
}
