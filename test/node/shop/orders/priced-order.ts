import type { OrderChange } from '#node/shop/orders/changes/order-change.ts'
import { withEntry } from '#node/shop/orders/ledger/state-machine.ts'
import type { OrderRecord } from '#node/shop/orders/order.ts'
import { insert } from '#node/shop/orders/placing/insert.ts'
import { computeTotals, type TotalsInput } from '#node/shop/quotes/totals.ts'
import { intentLine, orderId, user, type TestOutcome, type TestStateMachine } from '#test/fixtures/stores.ts'
import type { OrderId } from '#util/ids.ts'

/**
 * A placed order with any tax rates, in a state machine. Each line has its own variant, whose stock starts at
 * 0.
 */
export class PricedOrder {
  readonly id: OrderId
  readonly #voter: TestStateMachine

  constructor(voter: TestStateMachine, input: TotalsInput) {
    voter.index += 1
    const { index } = voter
    this.#voter = voter
    this.id = orderId(index)
    const at = '2026-01-01T00:00:00.000Z'
    const quote = { ...computeTotals(input), discountCode: null, shippingMethod: null }
    const order: OrderRecord = {
      id: this.id,
      number: `S-${index}`,
      user,
      status: 'placed',
      bodyHash: '',
      currency: 'USD',
      lines: input.lines.map(({ quantity, unitPrice }, line) => {
        return { ...intentLine(`${index}-${line}`, quantity, unitPrice), title: `Item ${line}` }
      }),
      total: quote.total,
      quote,
      catalogVersion: 1,
      createdAt: at,
      history: [],
      contact: { name: 'Ada', country: 'DE' },
    }
    voter.shop.transaction((tables) => {
      insert(
        tables,
        withEntry(order, { kind: 'pending', at, by: 'user' }, { kind: 'placed', at, by: 'system' }),
        index,
        [],
      )
      for (const line of order.lines)
        tables.stock.set(
          line.variant,
          { quantity: 0, allowsOversell: false },
          { reason: 'adjustment' },
          index,
        )
    })
  }

  get record(): OrderRecord {
    return this.#voter.shop.orders.get(this.id)!
  }

  /** The units of each line that have gone back into stock. */
  get restocked(): number[] {
    return this.record.lines.map((line) => this.#voter.shop.stock.get(line.variant)!.quantity)
  }

  /** Applies a transition, by default with a new reference. */
  change(change: OrderChange): TestOutcome {
    const body = { order: this.id, reference: `r${this.#voter.index}`, ...change }
    return this.#voter.run({ kind: 'order.transition', ...body })
  }

  /** Returns the types of the order's events after `order.placed`, without their prefix. */
  listEvents(): string[] {
    const rows = this.#voter.shop.events.after(0, 1_000).filter(({ subject }) => subject === this.id)
    return rows.slice(1).map(({ type }) => type.replace('order.', ''))
  }
}
