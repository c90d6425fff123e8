/** Runs a year of the large shop as commands, so that they leave all rows that a real shop has. */

import { cycle } from '#bench/shop.ts'
import { runCommand } from '#node/core/state/apply.ts'
import type { ShopStores } from '#node/modules.ts'
import type { OrderRecord } from '#node/shop/orders/order.ts'
import { initialCheckoutSettings } from '#node/shop/quotes/checkout-settings.ts'
import { application } from '#server/modules.ts'
import { shippingRate, taxRate } from '#test/fixtures/checkout.ts'
import type { Actor } from '#util/actor.ts'
import { dayMs } from '#util/durations.ts'
import type { CommandId } from '#util/ids.ts'
import { createAccount, createIntent, createProduct, toHex, toVariantId, type Size } from './rows.ts'

/** The log indexes below this one are left to the cluster that gets the shop. */
const firstIndex = 10_000
const productsPerCommand = 100
const staff = { kind: 'key', name: 'warehouse' }

/** What staff do with each 50 consecutive orders. Most are paid and shipped. */
const paths = [
  [],
  ['paid'],
  ['cancelled'],
  ['paid', 'cancelled'],
  ['paid', 'shipped', 'refunded'],
  ...Array.from({ length: 45 }, () => ['paid', 'shipped']),
]

const checkout = {
  country: 'US',
  // Otherwise the unpaid orders of the whole year would expire at the first start.
  payWithinHours: null,
  seller: { name: 'Large Inc.', address: '1 Main Street', taxId: '', note: '' },
  taxRates: [taxRate('US', '8', { region: 'NY' })],
  shippingRates: [shippingRate('Parcel', 595)],
}

/** Writes the shop's past into `shop.db`. Call its methods in a transaction, in the order given here. */
export class History {
  /** The log index of the last command. */
  index = firstIndex
  readonly #shop: ShopStores['shop']
  readonly #size: Size
  readonly #nowMs: number
  #atMs: number

  constructor({ shop }: ShopStores, size: Size, nowMs: number) {
    this.#shop = shop
    this.#size = size
    this.#nowMs = nowMs
    this.#atMs = nowMs - 366 * dayMs
  }

  /** Sets up the checkout, and adds the products with their stock. Every tenth has a sold-out variant. */
  addProducts(): void {
    const { products } = this.#size
    this.#shop.currency.set({ code: 'USD', digits: 2 })
    const settings = { ...initialCheckoutSettings, ...checkout }
    this.#run({ kind: 'checkout.configure', settings }, staff)
    for (let first = 0; first < products; first += productsPerCommand) {
      const length = Math.min(productsPerCommand, products - first)
      const numbers = Array.from({ length }, (_, position) => first + position)
      this.#run({ kind: 'catalog.write', changes: numbers.map(createProduct), by: staff.name }, staff)
      const changes = numbers.flatMap((number) => [
        { variant: toVariantId(number), quantity: 100_000 },
        { variant: toVariantId(number, 'L'), quantity: 20 * (number % 10) },
      ])
      this.#run({ kind: 'stock.update', changes }, staff)
    }
  }

  addAccounts(): void {
    const createdAt = new Date(this.#atMs).toISOString()
    for (let number = 0; number < this.#size.accounts; number += 1)
      this.#run({ kind: 'account.create', account: createAccount(number, createdAt) })
  }

  addOrders(): void {
    for (let number = 0; number < this.#size.orders; number += 1) {
      const intent = {
        ...createIntent(number, this.#size, this.#nowMs),
        terms: { availabilityIndex: this.index },
      }
      this.#atMs = intent.createdAtMs
      const { reason } = this.#run({ kind: 'order.place', intent }) as OrderRecord
      if (reason === intent.verdict) continue
      if (reason !== undefined) throw new Error(`order ${number} is refused: ${reason}`)
      for (const to of cycle(paths, number)) {
        const details = {
          ...(['paid', 'refunded'].includes(to) && { reference: `${to}-${number}` }),
          ...(to === 'shipped' && { shipment: { carrier: 'UPS', tracking: `1Z${number}` } }),
        }
        this.#run({ kind: 'order.transition', order: intent.id, to, by: staff.name, ...details }, staff)
      }
    }
    while (this.#shop.orders.index.isDue()) this.#run({ kind: 'orders.index' })
    while (this.#shop.audit.isRangeDue()) this.#run({ kind: 'audit.index' })
    this.#shop.setClusterTimeMs(this.#nowMs)
  }

  #run(given: object, actor?: Actor): unknown {
    const { commands } = application
    this.index += 1
    const id = `c:${toHex('command', this.index)}` as CommandId
    const body = commands.parseBody(given)
    const command = { id, atMs: this.#atMs, clusterTimeMs: this.#atMs, actor, body }
    const { result } = runCommand(commands, this.#shop, command, this.index)
    if (!result.ok) throw new Error(`${body.kind} failed: ${JSON.stringify(result).slice(0, 500)}`)
    return result.value
  }
}
