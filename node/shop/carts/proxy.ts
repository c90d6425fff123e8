import type { HomeClient } from '../../core/homes/home-client.ts'
import type { HomeService } from '../../core/homes/home-service.ts'
import type { MemberId, UserId } from '../../util/ids.ts'
import { Emitter } from '../../util/emitter.ts'
import type { CartChange, CartChangeResult, CartView } from './cart.ts'
import type { CartService } from './carts.ts'
import type { CartContext } from './context.ts'
import type { ViewPurpose } from './messages.ts'
import { cartChangeRpc, cartViewRpc } from './messages.ts'

/** Forwards cart reads and changes from any node to the user's home server, and handles them there. */
export class CartProxy {
  readonly #home: HomeClient
  /** Emitted when another node subscribes to a cart whose home server is this node. */
  readonly followed = new Emitter<[user: UserId, follower: MemberId]>()

  constructor(
    { rpc }: Pick<CartContext, 'rpc'>,
    home: HomeClient,
    service: HomeService,
    carts: Pick<CartService, 'change' | 'view'>,
  ) {
    this.#home = home
    rpc.handle(cartViewRpc, (from, request) =>
      service.serve(cartViewRpc, from, request, request.purpose === 'visit', async () => {
        if (request.purpose === 'follow') this.followed.emit(request.user, from)
        return { cart: await carts.view(request.user, request.purpose === 'visit') }
      }),
    )
    rpc.handle(cartChangeRpc, (from, request) =>
      service.serve(cartChangeRpc, from, request, true, () =>
        carts.change(request.user, request.change, request.key),
      ),
    )
  }

  /**
   * Reads the cart from its home server. Only the purpose `visit` counts as activity of the shopper.
   * @throws `no-home`, `overloaded`
   */
  async view(user: UserId, purpose: ViewPurpose = 'visit'): Promise<CartView> {
    return (await this.#home.request(cartViewRpc, { user, purpose }, { kind: 'read' })).cart
  }

  /**
   * Changes the cart on its home server. Idempotent per `key`.
   * @throws `no-home`, `overloaded`, or `outcome-unknown`, after which only a retry with the same key is safe
   */
  async change(user: UserId, change: CartChange, key?: string): Promise<CartChangeResult> {
    const keyed = key === undefined ? {} : { key }
    const kind = key === undefined ? 'unkeyed' : 'keyed'
    return await this.#home.request(cartChangeRpc, { user, change, ...keyed }, { kind })
  }
}
