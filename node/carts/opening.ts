import type { UserId } from '../kit/ids.ts'
import { LruMap } from '../kit/lru.ts'
import type { CartContext } from './context.ts'
import type { Homes } from '../homes/homes.ts'

/** Carts remembered as opened. A forgotten one is fetched once more. */
const openedMax = 20_000
/** Incomplete carts pulled again in one turn. */
const incompletePerTurnMax = 20
/** The home may change so often while a cart is being opened. After that the cart is served as incomplete. */
const openRoundsMax = 3

/** The carts that this node serves as home. It opens each once per record, by fetching it from the others. */
export class ServedCarts {
  readonly #context: CartContext
  readonly #homes: Homes
  readonly #fetch: (user: UserId) => Promise<boolean>
  readonly #afterOpening: (user: UserId) => void
  readonly #opened = new LruMap<UserId, { complete: boolean; epoch: number | null }>(openedMax)
  readonly #opening = new Map<UserId, Promise<void>>()
  readonly #incomplete = new Set<UserId>()

  /** `fetch` brings the local cart up to date, and resolves with whether it is complete. */
  constructor(
    context: CartContext,
    homes: Homes,
    fetch: (user: UserId) => Promise<boolean>,
    afterOpening: (user: UserId) => void,
  ) {
    this.#context = context
    this.#homes = homes
    this.#fetch = fetch
    this.#afterOpening = afterOpening
  }

  isComplete(user: UserId): boolean {
    const opened = this.#opened.peek(user)
    return opened === undefined || (opened.complete && opened.epoch === this.#epoch(user))
  }

  #epoch(user: UserId): number | null {
    return this.#homes.record(user)?.epoch ?? null
  }

  isOpen(user: UserId): boolean {
    return this.#opened.peek(user) !== undefined
  }

  /** The user is new, so there is nothing to fetch. */
  begin(user: UserId): void {
    const record = this.#homes.record(user)
    if (record?.epoch === 1 && this.#homes.isHome(user)) this.#opened.set(user, { complete: true, epoch: 1 })
  }

  /** This disk lost some of the cart. It is served as incomplete until the others were asked again. */
  damaged(user: UserId): void {
    const opened = this.#opened.peek(user)
    if (opened === undefined) return
    this.#opened.set(user, { ...opened, complete: false })
    this.#incomplete.add(user)
  }

  close(user: UserId): void {
    this.#opened.delete(user)
    this.#incomplete.delete(user)
  }

  closeAll(): void {
    this.#opened.clear()
    this.#incomplete.clear()
  }

  async open(user: UserId): Promise<void> {
    for (let round = 0; round < openRoundsMax; round += 1) {
      const opened = this.#opened.get(user)
      if (opened !== undefined && opened.epoch === this.#epoch(user)) return
      await this.#openOnce(user)
      if (!this.#homes.isHome(user)) return
    }
  }

  async #openOnce(user: UserId): Promise<void> {
    const running = this.#opening.get(user)
    if (running !== undefined) return await running
    const opening = this.#pull(user).finally(() => this.#opening.delete(user))
    this.#opening.set(user, opening)
    return await opening
  }

  async #pull(user: UserId): Promise<void> {
    const epoch = this.#epoch(user)
    const complete = await this.#fetch(user)
    // While the others were asked, one of them may have been heard to be home.
    if (!this.#homes.isHome(user)) return
    this.#opened.set(user, { complete, epoch })
    if (complete) this.#incomplete.delete(user)
    else {
      if (!this.#incomplete.has(user)) this.#context.counters.add('takeovers_incomplete_total')
      this.#incomplete.add(user)
    }
    this.#afterOpening(user)
  }

  /** Fetches some of the incomplete carts again. */
  async completeSome(): Promise<void> {
    for (const user of this.#incomplete.values().take(incompletePerTurnMax).toArray()) {
      this.#incomplete.delete(user)
      // This node may become home again by another list of members, at the same epoch.
      if (!this.#homes.isHome(user) || !this.isOpen(user)) this.close(user)
      else {
        this.#incomplete.add(user)
        await this.#pull(user)
      }
    }
  }
}
