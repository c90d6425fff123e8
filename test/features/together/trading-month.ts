/**
 * A month of a shop in Berlin that uses stores, shipping classes, a customer group, złoty, gift cards and returns
 * in the same orders. It sends only HTTP requests, as a merchant and the shoppers would.
 */

import { randomUUID } from 'node:crypto'
import { contact, euros } from '#test/features/gift-cards/card-shop.ts'
import { warsaw } from '#test/fixtures/currency-shop.ts'
import { asAdmin, fetchFrom, guest, type Json, type TestNode } from '#test/fixtures/shop.ts'
import { AdminClient } from '#test/http/admin-client.ts'

type Items = Record<string, number>
type Choices = {
  contact: object
  shippingMethod?: string
  isOnInvoice?: true
  currency?: string
  card?: string
}
/** Waits for an email to this address, and returns the first group of the pattern in its text. */
type ReadMail = (to: string, pattern: RegExp) => Promise<string>

const dealer = { email: 'tina@example.org', password: 'correct horse battery' }
export const zlotys = (amount: number) => ({ amount, currency: 'PLN' })
const prices = { mug: 1_190, jacket: 11_900, paddle: 23_800, gas: 595, card: 5_000 }
const classes: Partial<Record<string, string>> = { paddle: 'bulky', gas: 'gas' }
const toPerson = (name: string, place = contact) => ({
  ...place,
  name,
  email: `${name.toLowerCase()}@example.org`,
})
const toPickup = (name: string) => ({
  name: `${name} today`,
  countries: ['DE'],
  price: euros(0),
  pickup: { instructions: `At the counter in ${name}`, store: name.toLowerCase() },
})

const checkoutSettings = {
  country: 'DE',
  timeZone: 'Europe/Berlin',
  pricesIncludeTax: true,
  euVat: 'destination',
  seller: {
    name: 'Basar GmbH',
    address: 'Marktstraße 1',
    postalCode: '10115',
    city: 'Berlin',
    vatId: 'DE136695976',
  },
  shippingRates: [
    { name: 'Standard', countries: ['DE'], price: euros(595) },
    { name: 'Standard', countries: ['PL'], price: euros(990) },
    toPickup('Hamburg'),
    toPickup('Munich'),
  ],
  taxRates: [
    { country: 'DE', rate: '19' },
    { country: 'PL', rate: '23' },
  ],
}
const bulkyRoutes = [
  { method: 'Standard', countries: ['DE'], surcharge: euros(2_380) },
  { method: 'Standard', countries: ['PL'], surcharge: euros(3_000) },
]

/** The steps of the month. Each goes to the node `app`, which a test may change between two steps. */
export class TradingMonth {
  app: TestNode
  readonly #readMail: ReadMail
  #dealerToken = ''
  #cardCode = ''

  constructor(app: TestNode, readMail: ReadMail) {
    this.app = app
    this.#readMail = readMail
  }

  /** Sends a request such as `PUT admin/stores`, as the administrator unless it has a `token`. */
  async call(request: string, json?: object, token?: string): Promise<Json> {
    const [method = '', path = ''] = request.split(' ')
    const headers = { ...asAdmin, 'idempotency-key': randomUUID() }
    const response = await fetchFrom(this.app, `/api/${path}`, {
      method,
      headers,
      json,
      ...(token && { token }),
    })
    if (response.status >= 300) throw new Error(`${request}: ${response.text}`)
    return response.json
  }

  /** Fills the cart, and orders what its quote says. Without a `token`, the shopper is a new guest. */
  async order(items: Items, { currency = 'EUR', card, isOnInvoice, ...choices }: Choices, given?: string) {
    const token = given ?? (await guest(this.app)).token
    for (const [sku, quantity] of Object.entries(items))
      await this.call('POST cart/items', { sku, quantity }, token)
    const asked = { ...choices, ...(card && { giftCards: [card] }) }
    const quote = await this.call(`POST cart/quote?currency=${currency}`, asked, token)
    const giftCards = card ? [{ code: card, amount: quote['giftCards']![0]!['amount'] }] : []
    const json = { ...choices, hash: quote['hash'], giftCards, isOnInvoice, paymentMethod: 'bank-transfer' }
    const placed = await this.call(`POST orders?currency=${currency}`, json, token)
    return { id: String(placed['id']), token }
  }

  async #change(id: string, path: string, json: object = {}): Promise<void> {
    await this.call(`POST admin/orders/${id}/${path}`, { reference: randomUUID(), ...json })
  }

  /** Lets the customer ask to return one unit, and then refunds or credits it, and restocks it in `store`. */
  async #takeBack(order: { id: string; token: string }, sku: string, path: string, store: string | null) {
    const { lines } = await this.call(`GET admin/orders/${order.id}`)
    const unit = { line: lines!.findIndex((line) => line['sku'] === sku), quantity: 1 }
    await this.call(`POST orders/${order.id}/returns`, { items: [{ ...unit, reason: 'other' }] }, order.token)
    await this.#change(order.id, path, { lines: [unit], restock: true, store })
  }

  /** Enters the settings. A paddle is bulky, gas is for pickup only, and the trade gets 20% off. */
  async configure(): Promise<void> {
    const put = async (path: string, json: object) => {
      const headers = { ...asAdmin, 'if-match': '*' }
      const { status, text } = await fetchFrom(this.app, `/api/admin/${path}`, {
        method: 'PUT',
        headers,
        json,
      })
      if (status !== 200) throw new Error(`${path}: ${text}`)
    }
    const account = { holder: 'Basar GmbH', iban: 'DE02120300000000202051', bic: '', bank: '' }
    await put('stores', { stores: ['Hamburg', 'Munich'].map((name) => ({ id: name.toLowerCase(), name })) })
    await put('checkout-settings', checkoutSettings)
    await put('shipping-classes', {
      classes: [
        { id: 'bulky', name: 'Bulky', routes: bulkyRoutes },
        { id: 'gas', name: 'Gas', routes: [] },
      ],
    })
    await put('payment-methods', { bankTransfer: { enabled: true, account } })
    await put('mail/settings', { senderAddress: 'shop@shop.example', merchantAddress: null })
    await put('gift-card-settings', { isMultiPurpose: true })
    await put('returns', { days: 30, address: 'Marktstraße 1, 10115 Berlin' })
    const zloty = { code: 'PLN', isEnabled: 'on', rate: '4.40', bookRate: '4.25', ending: '100-1' }
    const admin = await AdminClient.at(this.app)
    await admin.post('/admin/currencies/new', { ...zloty, ...account, iban: 'PL61109010140000071219812874' })
    await this.call('PUT admin/customer-groups/trade', { name: 'Trade', creditLimit: euros(100_000) })
    await this.call('POST admin/customer-groups/trade/members', { emails: [dealer.email] })
    const value = { type: 'percent', percent: '20' }
    await this.call('POST admin/discounts', { code: 'TRADE', automatic: true, group: 'trade', value })
  }

  /** Adds the products, moves some of their stock to Hamburg, and counts Munich. */
  async stock(): Promise<void> {
    for (const [handle, price] of Object.entries(prices)) {
      const variants = [{ sku: handle.toUpperCase(), price: euros(price), shippingClass: classes[handle] }]
      await this.call(`PUT admin/products/${handle}`, {
        title: handle,
        variants,
        isGiftCard: handle === 'card',
      })
    }
    const toRows = (items: Items) => Object.entries(items).map(([sku, quantity]) => ({ sku, quantity }))
    const rows = toRows({ MUG: 20, JACKET: 10, PADDLE: 5, GAS: 10 })
    await this.call('POST admin/stock', { changes: rows.map((row) => ({ ...row, expectedQuantity: '*' })) })
    const moved = toRows({ MUG: 5, JACKET: 3, PADDLE: 2, GAS: 4 })
    await this.call('POST admin/stock-moves', { reference: 'Van 1', from: null, to: 'hamburg', rows: moved })
    await this.count('munich', { JACKET: 2 })
  }

  async count(store: string, items: Items): Promise<void> {
    const rows = Object.entries(items).map(([sku, onHand]) => ({ sku, onHand, expectedOnHand: '*' }))
    await this.call('POST admin/stock-counts', { store, rows })
  }

  /** Gus buys a card of €50, with which Erika pays a part of a parcel. She returns the paddle and a mug. */
  async sellWithCard(): Promise<void> {
    const bought = await this.order({ CARD: 1 }, { contact: toPerson('Gus') })
    await this.#change(bought.id, 'payments', { amount: euros(5_000) })
    this.#cardCode = await this.#readMail('gus@example.org', /\b((?:[0-9A-Z]{4}-){3}[0-9A-Z]{4})\b/)
    const choices = { contact: toPerson('Erika'), shippingMethod: 'Standard', card: this.#cardCode }
    const order = await this.order({ PADDLE: 1, MUG: 2 }, choices)
    await this.#change(order.id, 'payments', { amount: euros(24_155) })
    await this.#change(order.id, 'shipments')
    await this.#takeBack(order, 'PADDLE', 'refunds', 'hamburg')
    await this.#takeBack(order, 'MUG', 'refunds', null)
  }

  /** Tina collects an order on invoice in Hamburg, pays €200, and returns a jacket in Munich. */
  async sellOnInvoice(): Promise<void> {
    this.#dealerToken = String((await fetchFrom(this.app, '/api/accounts', { json: dealer })).json['token'])
    const token = await this.#readMail(dealer.email, /verify-email\?token=(\S+)/)
    await this.call('POST account/verifications/finish', { token }, this.#dealerToken)
    const choices = { contact: toPerson('Tina'), shippingMethod: 'Hamburg today', isOnInvoice: true } as const
    const order = await this.order({ JACKET: 2, GAS: 2, PADDLE: 1 }, choices, this.#dealerToken)
    await this.#change(order.id, 'shipments')
    await this.call(`POST admin/orders/${order.id}/collect`)
    await this.#change(order.id, 'payments', { amount: euros(20_000) })
    await this.#takeBack(order, 'JACKET', 'credits', 'munich')
  }

  /** Tina orders to Warsaw on invoice, with a till's card of PLN 200. She pays PLN 500, and returns the mug. */
  async sellInZloty(): Promise<void> {
    const { code } = await this.call('POST admin/gift-cards', {
      reference: 'Receipt 1',
      amount: zlotys(20_000),
    })
    const choices = {
      contact: toPerson('Tina', warsaw),
      shippingMethod: 'Standard',
      isOnInvoice: true,
    } as const
    const inZloty = { ...choices, currency: 'PLN', card: String(code) }
    const order = await this.order({ PADDLE: 1, MUG: 1 }, inZloty, this.#dealerToken)
    await this.#change(order.id, 'shipments')
    await this.#change(order.id, 'payments', { amount: zlotys(50_000) })
    await this.#takeBack(order, 'MUG', 'credits', null)
  }

  /** Paul pays for a pickup that is not ready yet. Olga's pickup takes the rest of the card, and is canceled. */
  async sellPickups(): Promise<void> {
    const paid = await this.order(
      { JACKET: 1, MUG: 1 },
      { contact: toPerson('Paul'), shippingMethod: 'Hamburg today' },
    )
    await this.#change(paid.id, 'payments', { amount: euros(13_090) })
    const choices = { contact: toPerson('Olga'), shippingMethod: 'Munich today', card: this.#cardCode }
    const { id } = await this.order({ JACKET: 1 }, choices)
    await this.call(`PATCH admin/orders/${id}`, { status: 'cancelled' })
  }
}
