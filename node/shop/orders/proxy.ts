import type { HomeClient } from '../../core/homes/home-client.ts'
import type { HomeService } from '../../core/homes/home-service.ts'
import type { UserId } from '../../util/ids.ts'
import type { OrderContext } from './context.ts'
import type { PlaceOrderResult, OrderRequest } from './order.ts'
import type { OrderService } from './orders.ts'
import { orderPlaceRpc } from './messages.ts'

/** Forwards checkout requests from any node to the user's home server, and handles them there. */
export class OrderProxy {
  readonly #home: HomeClient
  readonly #waitMs: number

  constructor(
    { rpc, nodeConfig }: Pick<OrderContext, 'rpc' | 'nodeConfig'>,
    home: HomeClient,
    service: HomeService,
    orders: Pick<OrderService, 'place'>,
  ) {
    this.#home = home
    this.#waitMs = nodeConfig.orderWaitMs
    rpc.handle(orderPlaceRpc, (from, message) =>
      service.serve(orderPlaceRpc, from, message, true, () => orders.place(message.user, message.request)),
    )
  }

  /**
   * Places an order. Idempotent per key.
   * @throws `key-reused` for another body with the same key, `no-home`, `no-primary`, `outcome-unknown`
   */
  async place(user: UserId, request: OrderRequest): Promise<PlaceOrderResult> {
    // Safe to retry, because the order id derives from the idempotency key.
    const { order, cart } = await this.#home.request(
      orderPlaceRpc,
      { user, request },
      { kind: 'keyed', workMs: this.#waitMs },
    )
    return { order, ...(cart === undefined ? {} : { cart }) }
  }
}
