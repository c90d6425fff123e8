/** A German shop that sells gift cards, for tests through HTTP. Shipping costs 6.90, and is free from 100.00. */

import { randomUUID } from 'node:crypto'
import { expect } from 'vitest'
import { giftCardSetting } from '#node/shop/catalog/gift-cards.ts'
import { mailSetting } from '#node/shop/mail/mail.ts'
import { paymentSetting } from '#node/shop/orders/payment-methods.ts'
import { exportingSettings } from '#test/fixtures/invoices.ts'
import {
  asAdmin,
  fetchFrom,
  guest,
  startShop,
  type ShopOptions,
  type TestNode,
  type TestShop,
} from '#test/fixtures/shop.ts'
import { Shopper } from '#test/fixtures/shopper.ts'

export const euros = (amount: number) => ({ amount, currency: 'EUR' })
export const contact = {
  name: 'Ada Lovelace',
  email: 'ada@example.org',
  address: 'Marktstraße 2',
  postalCode: '10115',
  city: 'Berlin',
  country: 'DE',
}

/** Calls the admin's API. `path` follows `/api/admin/`. */
export function callAdmin(app: TestNode, path: string, json?: object, method?: string) {
  return fetchFrom(app, `/api/admin/${path}`, {
    headers: asAdmin,
    ...(json && { json }),
    ...(method && { method }),
  })
}

/** Starts the shop, which takes bank transfers. The SKUs are CARD (50.00), SOCK, MUG, BOOK and JACKET. */
export async function startCardShop(options: ShopOptions = {}) {
  const shop = await startShop({
    ...options,
    nodeConfig: { currency: 'EUR', ...options.nodeConfig },
    http: { publicUrl: 'https://shop.example', ...options.http },
  })
  const { app } = shop
  const { quotes, settings } = app.node
  const shippingRates = [{ ...exportingSettings.shippingRates[0]!, price: 690, freeFrom: 10_000 }]
  await quotes.configure({ ...exportingSettings, shippingRates }, quotes.settings().revision)
  await settings.write(giftCardSetting, { isMultiPurpose: true }, 0)
  await settings.write(mailSetting, { senderAddress: 'shop@shop.example', merchantAddress: null }, 0)
  const bankTransfer = { enabled: true, instructions: 'Pay to Loom Bank' }
  await settings.write(paymentSetting, { bankTransfer, onDelivery: { enabled: false, instructions: '' } }, 0)
  for (const [handle, amount] of Object.entries({
    card: 5_000,
    sock: 1_000,
    mug: 1_200,
    book: 2_000,
    jacket: 15_000,
  })) {
    const variants = [
      { sku: handle.toUpperCase(), price: euros(amount), taxClass: handle === 'book' ? 'reduced' : null },
    ]
    const product = {
      title: handle,
      status: 'active',
      variants,
      ...(handle === 'card' && { isGiftCard: true }),
    }
    const { status, text } = await callAdmin(app, `products/${handle}`, product, 'PUT')
    if (status !== 200) throw new Error(text)
  }
  return shop
}

/** Gives the shop a mail server, and returns the emails that it gets. */
export async function switchMailOn({ app, cluster }: TestShop) {
  cluster.network.hasSmtp = () => true
  await expect.poll(() => app.node.mail.isConfigured()).toBe(true)
  return cluster.network.mailServer.mails
}

/** Issues a card as a till does. */
export async function issue(app: TestNode, amount: number, more: object = {}) {
  const { json, text } = await callAdmin(app, 'gift-cards', {
    reference: randomUUID(),
    amount: euros(amount),
    ...more,
  })
  if (json['id'] === undefined) throw new Error(text)
  return { id: String(json['id']), code: String(json['code']) }
}

export async function readBalance(app: TestNode, id: string): Promise<number> {
  return Number((await callAdmin(app, `gift-cards/${id}`)).json['balance']?.['amount'])
}

/** Returns a browser on the checkout page, with these quantities by SKU in its cart. */
export async function openCheckout(app: TestNode, items: Record<string, number>): Promise<Shopper> {
  const shopper = new Shopper(app)
  for (const [sku, quantity] of Object.entries(items))
    await shopper.post('/cart/items', { sku, quantity: String(quantity) })
  await shopper.open('/checkout')
  return shopper
}

/** Orders items through the API, with what the quote says that each of `codes` pays. */
export async function order(
  app: TestNode,
  items: Record<string, number>,
  codes: string[] = [],
  more: object = {},
) {
  const { token } = await guest(app)
  for (const [sku, quantity] of Object.entries(items))
    await fetchFrom(app, '/api/cart/items', { token, json: { sku, quantity } })
  const { json: quote } = await fetchFrom(app, '/api/cart/quote', {
    token,
    json: { contact, ...(codes.length > 0 && { giftCards: codes }) },
  })
  const giftCards = codes.map((code, index) => ({ code, amount: quote['giftCards']![index]!['amount'] }))
  const json = { hash: quote['hash'], contact, giftCards, ...more }
  const place = () => fetchFrom(app, '/api/orders', { token, json, headers: { 'idempotency-key': 'key' } })
  const placed = await place()
  return { id: String(placed.json['id']), quote, placed, place, token }
}

/** Returns the words of a page, without its markup. */
export function toWords({ text }: { readonly text: string }): string {
  return text.replaceAll(/<[^>]*>/g, ' ').replaceAll(/\s+/g, ' ')
}
