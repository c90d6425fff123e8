import type { HomeClient } from '../homes/home-client.ts'
import type { HomeService } from '../homes/home-service.ts'
import type { MemberId, UserId } from '../kit/ids.ts'
import { Signal } from '../kit/signal.ts'
import type { CartChange, CartChangeResult, CartView } from './cart.ts'
import type { CartService } from './carts.ts'
import type { CartContext } from './context.ts'
import type { ViewPurpose } from './messages.ts'

/** Carts as any node shows and changes them: what is asked here is done at the home. */
export class CartsAnywhere {
  readonly #home: HomeClient
  /** Another node follows a cart whose home is here. */
  readonly followed = new Signal<[user: UserId, follower: MemberId]>()

  constructor(
    { peers }: Pick<CartContext, 'peers'>,
    home: HomeClient,
    service: HomeService,
    carts: Pick<CartService, 'change' | 'view'>,
  ) {
    this.#home = home
    peers.answer({
      'cart-view': (from, request) =>
        service.serve(from, request, request.purpose === 'visit', async () => {
          if (request.purpose === 'follow') this.followed.tell(request.user, from)
          return { cart: await carts.view(request.user, request.purpose === 'visit') }
        }),
      'cart-change': (from, request) =>
        service.serve(from, request, true, () => carts.change(request.user, request.change, request.key)),
    })
  }

  /** `look`: somebody else than the shopper looks, who stays as idle as before. Faults `no-home`, `overloaded`. */
  async view(user: UserId, purpose: ViewPurpose = 'visit'): Promise<CartView> {
    return (await this.#home.ask<'cart-view'>({ kind: 'cart-view', user, purpose }, { kind: 'read' })).cart
  }

  /** Done once for each key. Also Fault `outcome-unknown`: only the same request with the same key can tell. */
  async change(user: UserId, change: CartChange, key?: string): Promise<CartChangeResult> {
    const keyed = key === undefined ? {} : { key }
    const kind = key === undefined ? 'unkeyed' : 'keyed'
    return await this.#home.ask<'cart-change'>({ kind: 'cart-change', user, change, ...keyed }, { kind })
  }
}
