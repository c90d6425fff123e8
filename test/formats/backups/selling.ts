/** The promotions, attributes, costs, gift cards and currencies of the recorded shop. */

import assert from 'node:assert/strict'
import { buyerContact } from '#test/fixtures/invoices.ts'
import { call, privateReads } from './client.ts'
import { one, order, usd } from './orders.ts'

/** Gives products attributes and a cost, gives a vendor attributes, and chooses the filters. */
export async function describeProducts(): Promise<void> {
  await call('PATCH admin/products/tea', {
    vendor: 'Leaf & Co',
    attributes: [{ name: 'Origin', values: ['Japan', 'Korea'] }],
    variants: [{ sku: 'TEA', cost: usd(310) }],
  })
  const attributes = [{ name: 'Manufacturer', values: ['Leaf & Co', 'Teeweg 1, Hamburg'] }]
  await call('PUT admin/vendors/Leaf%20%26%20Co', { name: 'Leaf & Co', attributes })
  await call('PUT admin/attributes', { filters: ['Origin', 'Size'] }, { headers: { 'if-match': '*' } })
  await call('PUT admin/feed/audience', { female: ['Damen'] }, { headers: { 'if-match': '*' } })
  privateReads.push({ route: 'GET /api/products?option=Origin:Japan&facets=true', token: '' })
  for (const path of ['vendors', 'attributes']) privateReads.push({ route: `GET /api/admin/${path}` })
}

/**
 * Sells with each kind of promotion and a code, in French. Then refunds and edits that order, and
 * replaces the cost at which it was sold.
 */
export async function runPromotions(): Promise<void> {
  const variant = (await call('GET admin/products/lamp'))['variants']![0]!['id']
  const conditions = { automatic: true, collections: ['gifts'], quantityMin: 6 }
  for (const promotion of [
    { code: 'THREE', title: '3 for 2', value: { type: 'multi-buy', buy: 3, pay: 2 } },
    { code: 'PRESENT', title: 'A free lamp', value: { type: 'gift', variant } },
    { code: 'POSTAGE', title: 'Free shipping from 6', value: { type: 'free-shipping' } },
  ])
    await call('POST admin/discounts', { ...conditions, ...promotion })
  const items = [{ source: '3 for 2', context: 'promotion', translation: '3 pour 2' }]
  await call('PATCH admin/languages/fr/texts', { items })
  const { placed, staff, pay, edit } = await order(
    { LAMP: 1, TEA: 6 },
    { discountCode: 'FIVE' },
    undefined,
    'fr',
  )
  assert.equal(placed['promotions']!.length, 3)
  await pay()
  await staff('POST /refunds', { reference: 'a', lines: one })
  await edit([
    { sku: 'TEA', quantity: 7 },
    { sku: 'LAMP', quantity: 1 },
  ])
  await call('PATCH admin/products/tea', { variants: [{ sku: 'TEA', cost: usd(340) }] })
  for (const path of ['orders?discount=THREE', 'earlier-costs'])
    privateReads.push({ route: `GET /api/admin/${path}` })
  for (const by of ['variant', 'discount'])
    privateReads.push({ route: `GET /api/admin/reports/sales?from=2026-01-01&to=2026-03-01&by=${by}` })
}

/** Sells a gift card, pays a part of an order with a till's card, and refunds that order as store credit. */
export async function sellGiftCards(): Promise<void> {
  await call('PUT admin/gift-card-settings', { isMultiPurpose: true }, { headers: { 'if-match': '*' } })
  const variants = [{ sku: 'CARD', price: usd(5_000) }]
  await call('PUT admin/products/card', { title: 'Gift card', isGiftCard: true, variants })
  await (await order({ CARD: 1 }, { shippingMethod: undefined })).pay()
  const { id, code } = await call('POST admin/gift-cards', { reference: 'till-1', amount: usd(900) })
  await call(`POST admin/gift-cards/${id}/debits`, { reference: 'till-2', amount: usd(100) })
  const { staff, pay } = await order({ LAMP: 1 }, { giftCards: [{ code, amount: usd(500) }] })
  await pay()
  await staff('POST /refunds', { reference: 'credit', lines: one, isStoreCredit: true })
  for (const path of ['gift-cards', `gift-cards/${id}/movements`])
    privateReads.push({ route: `GET /api/admin/${path}` })
}

/**
 * Sells in złoty with a code. After a change of both rates, it refunds and exchanges parts of that order, and
 * reduces a price. Another order stays unpaid.
 */
export async function sellInZloty(): Promise<void> {
  await call('PATCH admin/currencies/PLN', { rate: '4.4', bookRate: '4.25', step: 100, less: 1 })
  const create = (more: object) =>
    call('POST admin/orders', { currency: 'PLN', contact: buyerContact, shippingMethod: 'DHL', ...more })
  const { id, total } = await create({ lines: [{ sku: 'LAMP', quantity: 2 }], discountCode: 'FIVE' })
  assert.equal(total!['currency'], 'PLN')
  await call(`PATCH admin/orders/${id}`, { status: 'paid', reference: 'bank' })
  await call(`PATCH admin/orders/${id}`, { status: 'shipped' })
  await call('PATCH admin/currencies/PLN', { rate: '4.5', bookRate: '4.4' })
  await call(`POST admin/orders/${id}/refunds`, { reference: 'a', lines: one })
  await call(`POST admin/orders/${id}/exchanges`, { returns: one, lines: [{ sku: 'TEA', quantity: 1 }] })
  await create({ lines: [{ sku: 'TEA', quantity: 1 }] })
  const { price } = (await call('GET admin/products/lamp'))['variants']![0]!
  await call('PATCH admin/products/lamp', {
    variants: [{ sku: 'LAMP', price: usd(9_900), compareAtPrice: price }],
  })
  privateReads.push(
    { route: 'GET /api/admin/currencies' },
    { route: 'GET /api/products/lamp?currency=PLN', token: '' },
  )
}
