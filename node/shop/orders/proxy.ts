import type { Members } from '../../core/cluster/members.ts'
import type { HomeClient } from '../../core/homes/home-client.ts'
import type { HomeService } from '../../core/homes/home-service.ts'
import type { UserId } from '../../util/ids.ts'
import { commonFeatureLevel } from '../../core/log/commands.ts'
import type { OrderContext } from './context.ts'
import { contactLevel, toLegacyContact } from './order.ts'
import type { PlaceOrderResult, OrderRequest } from './order.ts'
import type { OrderService } from './orders.ts'

/** Forwards checkout requests from any node to the user's home server, and handles them there. */
export class OrderProxy {
  readonly #home: HomeClient
  readonly #members: Pick<Members, 'list'>
  readonly #waitMs: number

  constructor(
    { rpc, nodeConfig, members }: Pick<OrderContext, 'rpc' | 'nodeConfig' | 'members'>,
    home: HomeClient,
    service: HomeService,
    orders: Pick<OrderService, 'place'>,
  ) {
    this.#home = home
    this.#members = members
    this.#waitMs = nodeConfig.orderWaitMs
    rpc.handle({
      'order-place': (from, message) =>
        service.serve(from, message, true, () => orders.place(message.user, message.request)),
    })
  }

  /**
   * Places an order. Idempotent per key.
   * @throws `key-reused` for another body with the same key, `no-home`, `no-primary`, `outcome-unknown`
   */
  async place(user: UserId, input: OrderRequest): Promise<PlaceOrderResult> {
    const supportsFields = commonFeatureLevel(this.#members.list()) >= contactLevel
    const { contact } = input
    const request =
      supportsFields || contact === undefined ? input : { ...input, contact: toLegacyContact(contact) }
    // Safe to retry, because the order id derives from the idempotency key.
    const { order, cart } = await this.#home.request<'order-place'>(
      { kind: 'order-place', user, request },
      { kind: 'keyed', workMs: this.#waitMs },
    )
    return { order, ...(cart === undefined ? {} : { cart }) }
  }
}
