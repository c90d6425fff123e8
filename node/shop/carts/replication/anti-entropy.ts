import type { RequestOf, ResponseOf } from '../../../core/network/messages.ts'
import { SoukError, isSoukError } from '../../../util/errors.ts'
import type { MemberId, UserId } from '../../../util/ids.ts'
import { repeatingTask } from '../../../util/timing.ts'
import type { CartContext } from '../carts-table.ts'
import { cartBatches, cartSyncRpc, type CartAck, type CartTransfer } from '../messages.ts'
import { inPages } from '../scans.ts'
import type { CartStore } from '../store.ts'
import type { CartBacklog } from './backlog.ts'
import type { CartReplicator } from './replicator.ts'
import { StoredWatermark } from './stored-watermark.ts'

const cartsPerRoundMax = 1_000
/** Timeout for one batch to one member. */
const sendTimeoutMs = 2_000
/** Timeout for sending a batch of carts through the primary. Exceeds `sendTimeoutMs`, which relaying may take. */
const syncTimeoutMs = 5_000

/** Anti-entropy for carts: periodically sends what the stream did not deliver through the primary to the server set. */
export class CartAntiEntropy {
  readonly #context: CartContext
  readonly #store: CartStore
  readonly #replicator: CartReplicator
  readonly #backlog: CartBacklog
  readonly #watermark: StoredWatermark
  /** True if a member or the primary has come or gone since the last round. */
  #hasClusterChanged = false

  constructor(context: CartContext, store: CartStore, replicator: CartReplicator, backlog: CartBacklog) {
    this.#context = context
    this.#store = store
    this.#replicator = replicator
    this.#backlog = backlog
    this.#watermark = new StoredWatermark(context, store, backlog)
    context.rpc.handle(cartSyncRpc, (from, request) => this.#handleSync(from, request))
  }

  start(): void {
    const { failureDetector, log, nodeConfig } = this.#context
    failureDetector.changed.on(() => (this.#hasClusterChanged = true))
    log.changed.on(() => (this.#hasClusterChanged = true))
    this.#watermark.start()
    const errorMessage = 'cart anti-entropy failed; retrying'
    repeatingTask(this.#context, nodeConfig.cartSyncIntervalMs, () => this.#runRound(), errorMessage)
  }

  async #runRound(): Promise<void> {
    const { clock, homes } = this.#context
    const { placement } = this.#watermark
    const stored = this.#store.storedSequence()
    const isReevaluating = this.#hasClusterChanged
    this.#hasClusterChanged = false
    const { due, sequence } = await this.#backlog.sweep(cartsPerRoundMax, isReevaluating)
    if (placement !== null) this.#watermark.save(placement, Math.min(stored, sequence - 1))
    for await (const users of inPages(clock, due)) {
      // Send hashes first, since most replicas are current, then full states to the members that differ.
      await this.#sendAll(users, (user) => this.#replicator.createProbe(user))
      await this.#sendAll(users, (user) => this.#replicator.createItem(user, null))
      // Finish all carts in parallel, so that their deletions share one fsync.
      await Promise.all(users.map((user) => this.#finishAttempt(user)))
    }
    homes.handOff.tick()
  }

  #isOnLiveMembers(user: UserId): boolean {
    const { set = [], holders = [] } = this.#backlog.get(user) ?? {}
    return set.every((member) => holders.includes(member) || this.#context.homes.lookup.isKnownDead(member))
  }

  /** Delays the next attempt. Outside the server set, deletes the cart once `--cart-acks` members and all live ones have it. */
  async #finishAttempt(user: UserId): Promise<void> {
    const { homes, nodeConfig, selfId } = this.#context
    this.#backlog.backOff(user)
    const entry = this.#backlog.get(user)
    if (entry === undefined || entry.set.includes(selfId) || !this.#isOnLiveMembers(user)) return
    const replicas = entry.set.filter((member) => entry.holders.includes(member)).length
    if (replicas < Math.max(1, Math.min(nodeConfig.cartAcks, entry.set.length))) return
    if (await this.#store.discard(user, entry.hash)) await homes.assignments.forget(user)
  }

  async #sendAll(users: readonly UserId[], createItem: (user: UserId) => CartTransfer | null): Promise<void> {
    // A lazy iterator, so that only one batch is in memory.
    const items = users
      .values()
      .filter((user) => !this.#isOnLiveMembers(user))
      .map(createItem)
      .filter((item) => item !== null)
    for (const batch of cartBatches(items)) await this.#send(batch)
  }

  /** Sends carts through the primary, then directly to the members it did not reach (to all, if there is no primary). */
  async #send(items: CartTransfer[]): Promise<void> {
    const { log, selfId } = this.#context
    const primary = log.primary()?.id ?? selfId
    const acks = primary === selfId ? [] : await this.#sendViaPrimary(primary, items)
    const acked = new Set(acks.map(({ user, member }) => `${user} ${member}`))
    await this.#distribute(items, (user, member) => !acked.has(`${user} ${member}`))
  }

  async #sendViaPrimary(primary: MemberId, items: CartTransfer[]): Promise<readonly CartAck[]> {
    const { members, metrics, rpc } = this.#context
    metrics.add('cart_syncs_total')
    const request = { items, membersVersion: members.version() }
    const options = { timeoutMs: syncTimeoutMs, lane: 'bulk' } as const
    try {
      const { acks } = await rpc.request(primary, cartSyncRpc, request, options)
      this.#replicator.recordAcks(items, acks)
      return acks
    } catch (error) {
      if (!isSoukError(error)) throw error
      this.#context.homes.lookup.recordFailure('cart-sync', primary, error)
      return []
    }
  }

  /** On the primary: relays carts to the other members, which the sender may be unable to reach. */
  async #handleSync(
    from: MemberId,
    { items, membersVersion }: RequestOf<typeof cartSyncRpc>,
  ): Promise<ResponseOf<typeof cartSyncRpc>> {
    const { log } = this.#context
    if (!log.isPrimary()) {
      const primary = log.primary()?.id ?? null
      throw new SoukError('no-primary', 'this node is not the primary', { primary }, { retryAfterSeconds: 1 })
    }
    await this.#context.members.learn(membersVersion, from)
    return { acks: await this.#distribute(items, (_user, member) => member !== from) }
  }

  async #distribute(
    items: readonly CartTransfer[],
    isDue: (user: UserId, member: MemberId) => boolean,
  ): Promise<CartAck[]> {
    const { homes } = this.#context
    const byMember = new Map<MemberId, CartTransfer[]>()
    for (const item of items)
      for (const member of homes.serverSet(item.user)) {
        if (item.holders.includes(member) || homes.lookup.isKnownDead(member)) continue
        if (isDue(item.user, member)) byMember.getOrInsert(member, []).push(item)
      }
    const options = { timeoutMs: sendTimeoutMs, lane: 'bulk' } as const
    const acks = [...byMember].map(([member, own]) => this.#replicator.send(member, own, options))
    return (await Promise.all(acks)).flat()
  }
}
