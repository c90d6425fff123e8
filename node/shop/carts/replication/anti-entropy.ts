import type { CartContext } from '#node/shop/carts/carts-table.ts'
import { cartBatches, type CartTransfer } from '#node/shop/carts/messages.ts'
import { inPages, prefetch } from '#node/shop/carts/scans.ts'
import type { MemberId, UserId } from '#util/ids.ts'
import { repeatingTask } from '#util/timing.ts'
import type { CartBacklog } from './backlog.ts'
import type { CartCursors } from './cursors.ts'
import { CartRelay, lastHopOptions } from './relay.ts'
import type { CartReplicator } from './replicator.ts'

const cartsPerRoundMax = 1_000

/**
 * Anti-entropy for carts. It periodically sends the changes that the regular replication stream failed to
 * deliver to the members that lack them, by way of the primary.
 */
export class CartAntiEntropy {
  readonly #context: CartContext
  readonly #replicator: CartReplicator
  readonly #backlog: CartBacklog
  readonly #cursors: CartCursors
  readonly #relay: CartRelay
  /** True if a member's liveness, the primary or the server sets may have changed since the last round. */
  #hasClusterChanged = false

  constructor(context: CartContext, replicator: CartReplicator, backlog: CartBacklog, cursors: CartCursors) {
    this.#context = context
    this.#replicator = replicator
    this.#backlog = backlog
    this.#cursors = cursors
    this.#relay = new CartRelay(context, replicator)
  }

  start(): void {
    const { failureDetector, homes, log, nodeConfig } = this.#context
    failureDetector.changed.on(() => (this.#hasClusterChanged = true))
    log.changed.on(() => (this.#hasClusterChanged = true))
    homes.setsChanged.on(() => (this.#hasClusterChanged = true))
    const errorMessage = 'cart anti-entropy failed; retrying'
    repeatingTask(this.#context, nodeConfig.cartSyncIntervalMs, () => this.#runRound(), errorMessage)
  }

  async #runRound(): Promise<void> {
    const { clock, homes } = this.#context
    const snapshot = this.#cursors.snapshot()
    const isReevaluating = this.#hasClusterChanged
    this.#hasClusterChanged = false
    const { due, oldest } = await this.#backlog.sweep(cartsPerRoundMax, isReevaluating)
    this.#cursors.save(snapshot, oldest)
    for await (const users of inPages(clock, due)) {
      await prefetch(this.#context, users)
      const members = new Set(users.flatMap((user) => this.#backlog.get(user)?.set ?? []))
      await Promise.all([...members].map((member) => this.#sync(member, users)))
      // Finish all carts in parallel, so that their deletions share one fsync.
      await Promise.all(users.map((user) => this.#finishAttempt(user)))
    }
    homes.handOff.tick()
  }

  /**
   * Brings one member up to date on these carts, in three steps. It first sends only their hashes, because
   * most replicas are already current. It then sends the carts that differ through the primary, and finally
   * sends directly whatever is still missing.
   */
  async #sync(member: MemberId, users: readonly UserId[]): Promise<void> {
    const replicator = this.#replicator
    if (this.#context.homes.lookup.isKnownDead(member)) return
    // Build the batches lazily. That keeps only one batch in memory, and lets each step below skip the carts
    // that the previous step delivered.
    const lacking = (createItem: (user: UserId) => CartTransfer | null): Iterable<CartTransfer[]> =>
      cartBatches(
        users
          .values()
          .filter((user) => this.#isLacking(member, user))
          .map(createItem)
          .filter((item) => item !== null),
      )
    const createFull = (user: UserId): CartTransfer | null => replicator.createItem(user, null)
    for (const probes of lacking((user) => replicator.createProbe(user)))
      await replicator.send(member, probes)
    const primary = this.#relay.findPrimary(member)
    if (primary !== null)
      for (const items of lacking(createFull)) await this.#relay.send(primary, member, items)
    for (const items of lacking(createFull)) await replicator.send(member, items, lastHopOptions)
  }

  #isLacking(member: MemberId, user: UserId): boolean {
    const entry = this.#backlog.get(user)
    return entry !== undefined && entry.set.includes(member) && !entry.holders.includes(member)
  }

  async #finishAttempt(user: UserId): Promise<void> {
    this.#backlog.backOff(user)
    const entry = this.#backlog.get(user)
    if (entry !== undefined)
      await this.#replicator.dropIfHandedOff({ user, hash: entry.hash }, entry.set, entry.holders)
  }
}
