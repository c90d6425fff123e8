import type { Unsubscribe, UserEvent } from '#node/core/cluster/user-events.ts'
import { ignoreExpected, isSoukError } from '#util/errors.ts'
import type { MemberId, UserId } from '#util/ids.ts'
import { every } from '#util/timing.ts'
import { cartEvent, type CartView } from './cart.ts'
import type { CartContext } from './carts-table.ts'
import type { CartService } from './carts.ts'
import { cartUpdateRpc } from './messages.ts'

/** Interval for checking whether a subscribed cart has a new home server. */
const pollIntervalMs = 1_000
const renewIntervalMs = 10_000
/**
 * How long a subscription lasts unless renewed. Over two renewal intervals, so it survives one lost renewal.
 */
const subscriptionTtlMs = 25_000
/** Maximum carts for which this home server accepts subscriptions from other nodes. */
const subscribedCartsMax = 20_000
/** Maximum subscriptions renewed per poll, which limits the burst of requests after a home server fails. */
const renewalsPerPollMax = 500
const notifyTimeoutMs = 1_000

type Subscription = {
  home: MemberId | null
  isRenewing: boolean
  renewAtMs: number
  lastFingerprint: string | null
}

/** Returns a string that changes whenever the cart that the shopper sees changes. */
function fingerprint({ hash, complete, ordering }: CartView): string {
  return [hash, complete, ...ordering.map(({ order }) => order)].join(' ')
}

/** Subscribes to carts at their home servers, to push live updates to the shoppers connected to this node. */
export class CartSubscriptions {
  readonly #context: CartContext
  readonly #carts: CartService
  /** Carts that have a listener on this node. */
  readonly #subscriptions = new Map<UserId, Subscription>()
  /**
   * The other nodes that subscribe to carts whose home server is this node. Maps the cart's user to each
   * subscribed member and the time at which its subscription expires.
   */
  readonly #subscribers = new Map<UserId, Map<MemberId, number>>()

  constructor(context: CartContext, carts: CartService) {
    this.#context = context
    this.#carts = carts
    carts.changed.on((user, view) => this.#onCartChanged(user, view))
    carts.subscribed.on((user, subscriber) => this.#addSubscriber(user, subscriber))
    context.rpc.handle(cartUpdateRpc, async (_from, { user, cart }) => {
      const subscription = this.#subscriptions.get(user)
      if (cart !== null) this.#publish(cart)
      else if (subscription !== undefined) subscription.renewAtMs = 0
      return {}
    })
  }

  start(): void {
    every(this.#context.clock, pollIntervalMs, () => this.#poll())
  }

  /**
   * Calls `listener` when the user's cart or one of their orders changes.
   * @throws `overloaded` beyond the listener limit
   */
  listen(user: UserId, listener: (event: UserEvent) => void): Unsubscribe {
    const end = this.#context.userEvents.subscribe(user, listener)
    if (!this.#subscriptions.has(user))
      this.#subscribe(user, { home: null, isRenewing: false, renewAtMs: 0, lastFingerprint: null })
    return () => {
      end()
      if (!this.#context.userEvents.hasListener(user)) this.#subscriptions.delete(user)
    }
  }

  #poll(): void {
    const { clock, failureDetector, homes } = this.#context
    const nowMs = clock.monotonicMs()
    const due = [...this.#subscriptions].filter(([user, { home, isRenewing, renewAtMs }]) => {
      // Skip a subscription whose renewal is still in flight: a request to a failed home server can outlast a
      // poll.
      if (isRenewing) return false
      const isSame = home === homes.knownHome(user) && home !== null && failureDetector.alive(home)
      return !isSame || renewAtMs <= nowMs
    })
    for (const [user, subscription] of due.slice(0, renewalsPerPollMax)) this.#subscribe(user, subscription)
    for (const [user, subscribers] of this.#subscribers) {
      for (const [member, untilMs] of subscribers) {
        const isHome = homes.isHome(user)
        if (!isHome) this.#send(member, user, null)
        if (!isHome || untilMs <= nowMs) subscribers.delete(member)
      }
      if (subscribers.size === 0) this.#subscribers.delete(user)
    }
  }

  #subscribe(user: UserId, subscription: Subscription): void {
    this.#subscriptions.set(user, subscription)
    subscription.isRenewing = true
    subscription.home = this.#context.homes.knownHome(user)
    subscription.renewAtMs = this.#context.clock.monotonicMs() + renewIntervalMs
    this.#carts.view(user, 'subscribe').then(
      (cart) => {
        subscription.isRenewing = false
        subscription.home = this.#context.homes.knownHome(user)
        if (subscription.lastFingerprint !== fingerprint(cart)) this.#publish(cart)
      },
      (error: unknown) => {
        const { logger } = this.#context
        if (isSoukError(error))
          logger.debug({ reason: error.code }, 'cart subscription unavailable; retrying')
        else logger.error({ reason: String(error) }, 'failed to subscribe to a cart; retrying')
        subscription.home = null
        subscription.isRenewing = false
      },
    )
  }

  #publish(cart: CartView): void {
    const subscription = this.#subscriptions.get(cart.user)
    if (subscription === undefined) return
    subscription.lastFingerprint = fingerprint(cart)
    this.#context.userEvents.emit(cart.user, cartEvent(cart))
  }

  #addSubscriber(user: UserId, subscriber: MemberId): void {
    if (subscriber === this.#context.selfId) return
    const subscribers = this.#subscribers.get(user) ?? new Map<MemberId, number>()
    if (subscribers.size === 0 && this.#subscribers.size >= subscribedCartsMax) return
    subscribers.set(subscriber, this.#context.clock.monotonicMs() + subscriptionTtlMs)
    this.#subscribers.set(user, subscribers)
  }

  #onCartChanged(user: UserId, view: () => CartView): void {
    const subscribers = this.#subscribers.get(user)
    if (subscribers === undefined && !this.#subscriptions.has(user)) return
    const cart = view()
    this.#publish(cart)
    for (const member of subscribers?.keys() ?? []) this.#send(member, user, cart)
  }

  #send(member: MemberId, user: UserId, cart: CartView | null): void {
    // Ignore a failed notification: the subscriber gets the current cart when it renews its subscription.
    this.#context.rpc
      .request(member, cartUpdateRpc, { user, cart }, { timeoutMs: notifyTimeoutMs })
      .catch(ignoreExpected)
  }
}
