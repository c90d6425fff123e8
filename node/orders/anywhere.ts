import type { Members } from '../cluster/members.ts'
import type { HomeClient } from '../homes/home-client.ts'
import type { HomeService } from '../homes/home-service.ts'
import type { UserId } from '../kit/ids.ts'
import { lowestLevel } from '../log/commands.ts'
import type { OrderContext } from './context.ts'
import { contactLevel, inOneText } from './order.ts'
import type { OrderAnswer, OrderRequest } from './order.ts'
import type { OrderService } from './orders.ts'

/** Placing an order at any node: it is done at the home. */
export class OrdersAnywhere {
  readonly #home: HomeClient
  readonly #members: Pick<Members, 'list'>
  readonly #waitMs: number

  constructor(
    { peers, settings, members }: Pick<OrderContext, 'peers' | 'settings' | 'members'>,
    home: HomeClient,
    service: HomeService,
    orders: Pick<OrderService, 'place'>,
  ) {
    this.#home = home
    this.#members = members
    this.#waitMs = settings.orderWaitMs
    peers.answer({
      'order-place': (from, asked) =>
        service.serve(from, asked, true, () => orders.place(asked.user, asked.request)),
    })
  }

  /**
   * Once for each key. Faults `key-reused` for another body under the same key, `no-home`, `no-primary`,
   * `outcome-unknown`.
   */
  async place(user: UserId, asked: OrderRequest): Promise<OrderAnswer> {
    const isKnown = lowestLevel(this.#members.list()) >= contactLevel
    const { contact } = asked
    const request = isKnown || contact === undefined ? asked : { ...asked, contact: inOneText(contact) }
    // The shopper's own key makes it one order, however often it is sent.
    const { order, cart } = await this.#home.ask<'order-place'>(
      { kind: 'order-place', user, request },
      { kind: 'keyed', workMs: this.#waitMs },
    )
    return { order, ...(cart === undefined ? {} : { cart }) }
  }
}
