import type { CartLine } from '../../../crdt/cart.ts'
import type { Clock } from '../../util/clock.ts'
import type { Sku, UserId } from '../../util/ids.ts'
import { LruMap } from '../../util/lru.ts'

const cartsMax = 10_000
/**
 * How long the notice that a merge added items to a cart is repeated after it was first shown, in case that response was
 * lost.
 */
const shownForMs = 10_000

type Notice = { readonly lines: Map<Sku, number>; firstShownAtMs: number | null }

/** Remembers the items that a merge added to a cart until the shopper has seen them. In memory only. */
export class MergedNotices {
  readonly #clock: Clock
  readonly #notices = new LruMap<UserId, Notice>(cartsMax)

  constructor(clock: Clock) {
    this.#clock = clock
  }

  add(user: UserId, additions: readonly CartLine[]): void {
    if (additions.length === 0) return
    const { lines } = this.#current(user) ?? { lines: new Map<Sku, number>() }
    for (const { sku, quantity } of additions) lines.set(sku, (lines.get(sku) ?? 0) + quantity)
    this.#notices.set(user, { lines, firstShownAtMs: null })
  }

  /** Returns the merged items. `isShown` means that the shopper sees them, which starts their expiry. */
  read(user: UserId, isShown: boolean): { sku: Sku; quantity: number }[] {
    const notice = this.#current(user)
    if (notice === null) return []
    if (isShown) notice.firstShownAtMs ??= this.#clock.monotonicMs()
    return [...notice.lines].map(([sku, quantity]) => ({ sku, quantity }))
  }

  delete(user: UserId): void {
    this.#notices.delete(user)
  }

  #current(user: UserId): Notice | null {
    const notice = this.#notices.peek(user)
    if (notice === undefined) return null
    const { firstShownAtMs } = notice
    if (firstShownAtMs === null || this.#clock.monotonicMs() - firstShownAtMs < shownForMs) return notice
    this.#notices.delete(user)
    return null
  }
}
