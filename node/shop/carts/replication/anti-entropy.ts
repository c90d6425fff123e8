import type { RequestOf, ResponseOf } from '../../../core/network/messages.ts'
import { batches } from '../../../util/batches.ts'
import { SoukError, isSoukError } from '../../../util/errors.ts'
import type { MemberId, UserId } from '../../../util/ids.ts'
import { backoffMs, repeatingTask, pause } from '../../../util/timing.ts'
import type { CartContext } from '../carts-table.ts'
import { cartBatches, cartSyncRpc, type CartAck, type CartTransfer } from '../messages.ts'
import type { CartStore } from '../store.ts'
import type { StoredCart } from '../stored-cart.ts'
import { SyncBacklog, type BacklogCounts } from '../sync-backlog.ts'
import type { CartReplicator } from './replicator.ts'
import { planSync, countReplicas, findStaleMembers, computeSyncRank, type ReplicaState } from './sync-plan.ts'

const cartsPerRoundMax = 1_000
/** Timeout for one batch to one member. */
const sendTimeoutMs = 2_000
/** Timeout for sending a batch of carts through the primary. Exceeds `sendTimeoutMs`, which relaying may take. */
const syncTimeoutMs = 5_000
/** Longest delay between attempts to sync a cart. Retries never stop, because a member that seems dead may be alive. */
const retryDelayMaxMs = 60_000
/** Carts checked per page of a background scan. With the pause below, a scan uses at most a quarter of one core. */
const scanPageMax = 100
const scanDelayMs = 10
/** After an order has been pending for this many `--cart-sync-interval`s, any replica of its cart proposes it. */
const pendingIntentIntervals = 2
/** Cart replication counts as lagging once a replica has been stale for this many `--cart-sync-interval`s. */
const deliveredWithinIntervals = 5

type AntiEntropyHooks = {
  /** Called when anti-entropy checks a cart that is in memory and that this node is responsible for. */
  checked(cart: StoredCart): void
  /** Reports the pending order intents in the user's cart to the orders module. */
  reportPendingIntents(user: UserId): void
}

/** Anti-entropy for carts: periodically compares content hashes across each server set and repairs stale replicas. */
export class CartAntiEntropy {
  readonly #context: CartContext
  readonly #store: CartStore
  readonly #replicator: CartReplicator
  readonly #hooks: AntiEntropyHooks
  readonly backlog: SyncBacklog
  /** User whose cart has a pending order intent → monotonic time at which this node first saw one there. */
  readonly #pendingIntents = new Map<UserId, number>()
  readonly #isDead = (member: MemberId): boolean => this.#context.homes.lookup.isKnownDead(member)
  #scans = 0
  /** When the last full scan ended; null while one is running. */
  #scannedAtMs: number | null = null
  /** The next retry pass resets the backoff of carts whose server sets include these members (null: of all carts). */
  readonly #retryMembers = new Set<MemberId | null>()
  #isRetrying = false

  constructor(context: CartContext, store: CartStore, replicator: CartReplicator, hooks: AntiEntropyHooks) {
    this.#context = context
    this.#store = store
    this.#replicator = replicator
    this.#hooks = hooks
    this.backlog = new SyncBacklog(context.clock)
    context.rpc.handle(cartSyncRpc, (from, request) => this.#handleSync(from, request))
  }

  start(): void {
    const { failureDetector, log, nodeConfig } = this.#context
    failureDetector.changed.on((member, alive) => {
      this.#retrySoon(member)
      // Pick up the pending orders and guest merges of a failed home server.
      if (!alive) this.#scan('unfinished')
    })
    this.#context.homes.setsChanged.on(() => this.#scan('all'))
    log.changed.on(() => this.#retrySoon(null))
    this.#scan('all')
    const errorMessage = 'cart anti-entropy failed; retrying'
    repeatingTask(this.#context, nodeConfig.cartSyncIntervalMs, () => this.#runRound(), errorMessage)
  }

  /**
   * Returns whether cart replication is lagging: a scan of all carts is still running, a cart that it found is not yet
   * replicated, or a change has waited too long.
   */
  isBehind({ undelivered, oldestUndeliveredMs }: BacklogCounts): boolean {
    const { clock, nodeConfig } = this.#context
    if (this.#scannedAtMs === null) return true
    const sinceScanMs = Math.floor(clock.monotonicMs() - this.#scannedAtMs)
    const toleratedMs = Math.min(sinceScanMs, deliveredWithinIntervals * nodeConfig.cartSyncIntervalMs)
    return undelivered > 0 && oldestUndeliveredMs >= toleratedMs
  }

  /**
   * Updates a cart's entry in the sync backlog. `event` is `change` for new content or a new home server, `reachable` if a
   * member may have become reachable, and `ack` after an acknowledgment.
   */
  check(user: UserId, event: 'change' | 'reachable' | 'ack'): void {
    const cart = this.#store.get(user)
    const known = this.backlog.get(user)
    const needsProbe = event === 'change' ? this.#context.homes.isHome(user) : known?.needsProbe === true
    const isOurs = cart !== null && this.#context.homes.isResponsibleFor(user)
    if (cart !== null) this.#store.pruneAcks(user, this.#context.homes.serverSet(user))
    this.#checkPendingWork(user, cart, isOurs)
    const isDone = cart === null || (this.#plan(cart) === 'nothing' && !needsProbe)
    if (isDone) return this.backlog.delete(user)
    const { clock, nodeConfig } = this.#context
    const nowMs = clock.monotonicMs()
    const replica = this.#toReplicaState(cart)
    const stale = findStaleMembers(replica)
    const isUnderReplicated = countReplicas(replica) < Math.min(nodeConfig.cartAcks, replica.set.length)
    // A replica outside the server set, or one that is ahead of the home server, may be the only one with this content.
    const mayBeOnlyReplica =
      !replica.set.includes(replica.self) || stale.some((member) => member === replica.home)
    const resetsBackoff = known === undefined || event !== 'ack'
    const dueMs = nowMs + computeSyncRank(replica) * nodeConfig.cartSyncIntervalMs
    this.backlog.set(user, {
      needsProbe,
      isOwned: isOurs || mayBeOnlyReplica,
      staleSinceMs: stale.length > 0 ? (known?.staleSinceMs ?? nowMs) : null,
      underReplicatedSinceMs: isUnderReplicated ? (known?.underReplicatedSinceMs ?? nowMs) : null,
      attempts: resetsBackoff ? 0 : known.attempts,
      // Keep the earlier deadline, so that frequent changes can't postpone the sync forever.
      nextAtMs: resetsBackoff ? Math.min(known?.nextAtMs ?? Infinity, dueMs) : known.nextAtMs,
    })
  }

  /**
   * Tracks the cart's pending order intents and calls the `checked` hook. Skips a cart that is not in memory, unless it has
   * a pending order or is a guest's cart that was merged into an account.
   */
  #checkPendingWork(user: UserId, cart: StoredCart | null, isOurs: boolean): void {
    if (cart === null || !(cart.isLoaded || cart.isUnfinished)) return void this.#pendingIntents.delete(user)
    if (cart.document.pendingIntents().length === 0) this.#pendingIntents.delete(user)
    else if (!this.#pendingIntents.has(user))
      this.#pendingIntents.set(user, this.#context.clock.monotonicMs())
    if (isOurs) this.#hooks.checked(cart)
  }

  #toReplicaState({ user, hash, delivered }: StoredCart): ReplicaState {
    const home = this.#context.homes.record(user)?.home ?? null
    return { self: this.#context.selfId, set: this.#context.homes.serverSet(user), home, hash, delivered }
  }

  #plan(cart: StoredCart): ReturnType<typeof planSync> {
    return planSync(this.#toReplicaState(cart), this.#context.nodeConfig.cartAcks, this.#isDead)
  }

  /** Resets the backoff of unsynced carts whose server set includes `member` (null: of all). Coalesces calls. */
  #retrySoon(member: MemberId | null): void {
    this.#retryMembers.add(member)
    if (!this.#isRetrying) this.#inBackground(this.#runRetryPasses())
  }

  async #runRetryPasses(): Promise<void> {
    this.#isRetrying = true
    try {
      while (this.#retryMembers.size > 0) {
        const members = new Set(this.#retryMembers)
        this.#retryMembers.clear()
        const isAffected = (user: UserId): boolean =>
          members.has(null) || this.#context.homes.serverSet(user).some((member) => members.has(member))
        await this.#inPages(this.backlog.users(), (users) => {
          for (const user of users) if (isAffected(user)) this.#checkOrLog(user, 'reachable')
        })
      }
    } finally {
      this.#isRetrying = false
    }
  }

  /** Calls `work` with one page of users at a time, and pauses between pages. */
  async #inPages(users: Iterable<UserId>, work: (page: UserId[]) => Promise<void> | void): Promise<void> {
    let isFirst = true
    for (const page of batches(users, { countMax: scanPageMax, sizeBytesMax: Infinity }, () => 0)) {
      if (!isFirst) await pause(this.#context.clock, scanDelayMs)
      isFirst = false
      await work(page)
    }
  }

  /** Checks stored carts in the background. `unfinished`: only merged guest carts and those with orders to process. */
  #scan(which: 'all' | 'unfinished'): void {
    this.#scans += which === 'all' ? 1 : 0
    if (which === 'all') this.#scannedAtMs = null
    const scanId = this.#scans
    const version = this.#context.members.version()
    const { clock, stores } = this.#context
    const scan = async (): Promise<void> => {
      for (let after: UserId | null = null; ; await pause(clock, scanDelayMs)) {
        const users = stores.local.carts.users(after, scanPageMax, which)
        for (const user of users) this.#checkOrLog(user, 'ack')
        after = users.at(-1) ?? null
        // A newer full scan supersedes this one.
        if (this.#scans !== scanId) return
        if (users.length < scanPageMax) break
      }
      if (which !== 'all') return
      this.#scannedAtMs = clock.monotonicMs()
      this.#context.homes.handOff.scanned(version)
    }
    this.#inBackground(scan())
  }

  #inBackground(work: Promise<void>): void {
    const { clock, logger } = this.#context
    work.catch((error: unknown) => {
      if (!clock.isStopped) logger.error({ reason: String(error) }, 'failed to scan the stored carts')
    })
  }

  #checkOrLog(user: UserId, event: 'reachable' | 'ack'): void {
    try {
      this.check(user, event)
    } catch (error) {
      if (!isSoukError(error)) throw error
      this.#context.logger.error({ code: error.code, reason: error.message }, 'failed to read a stored cart')
    }
  }

  /** Runs one anti-entropy round: reports overdue intents, syncs the carts that are due, and stores the acks. */
  async #runRound(): Promise<void> {
    const { clock, nodeConfig } = this.#context
    const overdueMs = clock.monotonicMs() - pendingIntentIntervals * nodeConfig.cartSyncIntervalMs
    await this.#inPages(this.#pendingIntents.keys(), (users) => {
      for (const user of users)
        if ((this.#pendingIntents.get(user) ?? Infinity) <= overdueMs) this.#hooks.reportPendingIntents(user)
    })
    await this.#inPages(await this.backlog.takeDue(cartsPerRoundMax), (users) => this.#syncCarts(users))
    await this.#store.flushAcks()
    await this.backlog.updateAges()
    this.#context.homes.handOff.tick()
  }

  /** Sends hashes first, since most replicas are current, then full states to the members that differ. */
  async #syncCarts(users: readonly UserId[]): Promise<void> {
    const hasStaleReplica = (user: UserId): boolean => {
      const cart = this.#store.get(user)
      return cart !== null && !findStaleMembers(this.#toReplicaState(cart)).every(this.#isDead)
    }
    const toProbe = users.filter(
      (user) => this.backlog.get(user)?.needsProbe === true || hasStaleReplica(user),
    )
    await this.#sendAll(toProbe, (user) => this.#replicator.createProbe(user))
    await this.#sendAll(users.filter(hasStaleReplica), (user) => this.#replicator.createFullItem(user))
    // Finish all carts in parallel, so that the deletions of replicas that are no longer needed share one fsync.
    await Promise.all(users.map((user) => this.#finishAttempt(user)))
  }

  /**
   * Ends a cart's sync attempt: deletes this node's replica if it is no longer needed here, or delays the next attempt if
   * members still lack the cart.
   */
  async #finishAttempt(user: UserId): Promise<void> {
    const before = this.backlog.get(user)
    if (before !== undefined) before.needsProbe = false
    this.check(user, 'ack')
    const cart = this.#store.get(user)
    const waiting = this.backlog.get(user)
    if (cart === null || waiting === undefined) return
    if (this.#plan(cart) === 'forget') {
      if (await this.#store.discard(user, cart.hash)) await this.#context.homes.assignments.forget(user)
      this.check(user, 'ack')
      return
    }
    const { nodeConfig, random, clock } = this.#context
    waiting.attempts += 1
    const limits = { minMs: nodeConfig.cartSyncIntervalMs, maxMs: retryDelayMaxMs }
    waiting.nextAtMs = clock.monotonicMs() + backoffMs(waiting.attempts, random.next(), limits)
  }

  async #sendAll(users: readonly UserId[], createItem: (user: UserId) => CartTransfer | null): Promise<void> {
    // A lazy iterator, so that only one batch is in memory.
    const items = users.values().flatMap((user) => [createItem(user)].filter((item) => item !== null))
    for (const batch of cartBatches(items)) await this.#send(batch)
  }

  /** Sends carts through the primary, then directly to the members it did not reach (to all, if there is no primary). */
  async #send(items: CartTransfer[]): Promise<void> {
    const { log, selfId } = this.#context
    const primary = log.primary()?.id ?? selfId
    const acks = primary === selfId ? [] : await this.#sendViaPrimary(primary, items)
    const acked = new Set(acks.map(({ user, member }) => `${user} ${member}`))
    await this.#distribute(items, (user, member) => member !== selfId && !acked.has(`${user} ${member}`))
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
    const byMember = new Map<MemberId, CartTransfer[]>()
    for (const item of items) {
      for (const member of this.#context.homes.serverSet(item.user)) {
        const hasIt = item.bytes !== null && item.holders.includes(member)
        if (hasIt || this.#isDead(member) || !isDue(item.user, member)) continue
        byMember.getOrInsert(member, []).push(item)
      }
    }
    const options = { timeoutMs: sendTimeoutMs, lane: 'bulk' } as const
    const acks = [...byMember].map(([member, own]) => this.#replicator.send(member, own, options))
    return (await Promise.all(acks)).flat()
  }
}
