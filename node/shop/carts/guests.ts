import { chunk } from 'es-toolkit/array'
import type { CartDocument } from '#crdt/cart.ts'
import type { CartLine } from '#crdt/types.ts'
import { noHome } from '#node/core/homes/retry-policy.ts'
import type { RequestOf, ResponseOf } from '#node/core/network/messages.ts'
import { isSoukError, rethrowUnexpected } from '#util/errors.ts'
import { invalidRequest } from '#util/field-errors.ts'
import { isGuest, type MemberId, type UserId } from '#util/ids.ts'
import { TimeSlice, repeatingTask } from '#util/timing.ts'
import type { CartContext } from './carts-table.ts'
import { firstRetainedDay } from './guest-expiry.ts'
import { createMergeMarks, type MergeMarks, type MergeMark } from './merge-marks.ts'
import { cartsPerMessageMax, guestMergeRpc } from './messages.ts'
import { deletesPerCommitMax, pace, prefetch } from './scans.ts'
import type { CartStore } from './store.ts'
import type { StoredCart } from './stored-cart.ts'

const mergeTimeoutMs = 3_000
/**
 * Interval at which changes that reach a guest's cart after the login are merged into the account's cart.
 * Such changes are rare, and are stored safely until then.
 */
const lateIntervalMs = 2_000
/**
 * Most guest carts that are queued to be merged again because they changed after the login. Carts that don't
 * fit are found later by a scan of the table.
 */
const lateGuestsMax = 10_000
/** Unfinished carts examined per interval after the queue has overflowed. */
const refillCountMax = 200
/** Most accounts that wait for a guest's cart that was unreachable at login. */
const awaitingAccountsMax = 10_000
/** How long an account's cart is reported as incomplete while it waits for an unreachable guest cart. */
const awaitTimeoutMs = 600_000
/** Attempts to fetch a guest's cart while its home server keeps changing. */
const fetchRoundsMax = 3
const sweepIntervalMs = 10_000

type MergeRequest = RequestOf<typeof guestMergeRpc>
type MergeResponse = ResponseOf<typeof guestMergeRpc>

/**
 * The result of an edit, and whether `--cart-acks` replicas, or all of a smaller server set, have the cart
 * after it.
 */
export type Mutation<T> = { readonly value: T; readonly isReplicated: boolean }

type GuestCarts = {
  mutate<T>(user: UserId, work: (document: CartDocument) => T): Promise<Mutation<T>>
  activate(user: UserId): Promise<void>
  /** Returns the local replica, with its sold entries marked. */
  peek(user: UserId): CartDocument | null
  /** Tells the shopper about lines that have joined the cart which they had filled. */
  announce(user: UserId, lines: readonly CartLine[]): void
}

/** Merges guests' carts into their accounts' carts at login, and deletes expired guests. */
export class GuestMerger {
  readonly #context: CartContext
  readonly #store: CartStore
  readonly #carts: GuestCarts
  /** Guests whose carts changed after they were merged into an account. */
  readonly #late = new Set<UserId>()
  #hasOverflowed = false
  /**
   * The remaining part of a table scan that finds the guests that did not fit into `#late`. Null if no scan
   * is running.
   */
  #overflow: Generator<UserId, void> | null = null
  readonly #marks: MergeMarks
  /**
   * For each account whose home server is this node: the guests whose carts were unreachable at login, and
   * when to stop waiting for each.
   */
  readonly #awaited = new Map<UserId, Map<UserId, number>>()

  constructor(context: CartContext, store: CartStore, carts: GuestCarts) {
    this.#context = context
    this.#store = store
    this.#carts = carts
    this.#marks = createMergeMarks(context)
    context.rpc.handle(guestMergeRpc, (_from, request) => this.#handleMerge(request))
  }

  start(): void {
    const errorMessage = 'failed to merge or expire guest carts; retrying'
    const retryMerges = async (): Promise<void> => {
      await this.#refill()
      await this.#mergeLateChanges()
      await this.#fetchAwaited()
    }
    repeatingTask(this.#context, lateIntervalMs, retryMerges, errorMessage)
    repeatingTask(this.#context, sweepIntervalMs, () => this.#sweep(), errorMessage)
  }

  /**
   * The number of guest carts to merge again, plus the number of accounts that still wait for a guest's cart.
   */
  get pendingCount(): number {
    return this.#late.size + this.#awaited.size
  }

  /** Returns whether the account's cart still waits for a guest's cart. */
  isAwaited(account: UserId): boolean {
    return this.#awaited.has(account)
  }

  /**
   * Merges the guest's cart into the account's. Idempotent.
   *
   * If the merge fails, the account's id is recorded in the guest's cart. The replicas of that cart then
   * complete the merge later, even if this node crashes.
   *
   * @throws `no-home` if either home server is unreachable
   */
  async merge(guest: UserId, account: UserId): Promise<void> {
    try {
      await this.#mergeAtHome(guest, account)
    } catch (error) {
      if (isSoukError(error)) await this.#store.update(guest, (cart) => cart.document.setForwardedTo(account))
      throw error
    }
  }

  async #mergeAtHome(guest: UserId, account: UserId): Promise<void> {
    const { home } = await this.#context.homes.find(account, { mustConfirm: true })
    if (home !== this.#context.selfId) {
      await this.#requestMerge(home, { guest, account })
      return
    }
    this.#startWaiting(guest, account)
    const bytes = await this.#fetch(guest, account)
    if (bytes !== null) await this.#mergeState(account, bytes, true)
    this.#stopWaiting(guest, account)
  }

  /**
   * Merges an encoded guest cart, and returns whether the result is replicated. Runs on the account's home
   * server. At a login, the shopper knows only the guest's cart, and is told about the account's own lines.
   */
  async #mergeState(account: UserId, bytes: Uint8Array, isLogin = false): Promise<boolean> {
    const document = this.#store.load(bytes)
    const { value: unseen, isReplicated } = await this.#carts.mutate(account, (cart) => {
      const own = isLogin && document.contents().lines.length > 0 ? cart.contents().lines : []
      return cart.mergeGuest(document) === null ? [] : own
    })
    this.#carts.announce(account, unseen)
    return isReplicated
  }

  /**
   * Sends this node's replica of a guest's cart to the account's home server, to be merged there. The replica
   * may have changes that the guest's own home server lacks. Returns whether enough replicas of the account's
   * cart have the result.
   */
  async #pushReplica(guest: UserId, account: UserId, copy: Uint8Array): Promise<boolean> {
    const { home } = await this.#context.homes.find(account, { mustConfirm: true })
    if (home === this.#context.selfId) return await this.#mergeState(account, copy)
    const { bytes, isReplicated } = await this.#requestMerge(home, { guest, account, copy: copy.toBase64() })
    if (bytes !== null) throw noHome('the account’s home server is changing')
    return isReplicated === true
  }

  #startWaiting(guest: UserId, account: UserId): void {
    if (!this.#awaited.has(account) && this.#awaited.size >= awaitingAccountsMax) return
    const guests = this.#awaited.getOrInsert(account, new Map())
    guests.getOrInsert(guest, this.#context.clock.monotonicMs() + awaitTimeoutMs)
  }

  #stopWaiting(guest: UserId, account: UserId): void {
    const guests = this.#awaited.get(account)
    guests?.delete(guest)
    if (guests?.size === 0) this.#awaited.delete(account)
  }

  /** Retries fetching the guest carts that were unreachable at login. */
  async #fetchAwaited(): Promise<void> {
    const nowMs = this.#context.clock.monotonicMs()
    const pairs = [...this.#awaited].flatMap(([account, guests]) =>
      [...guests].map(([guest, untilMs]) => ({ account, guest, untilMs })),
    )
    for (const { account, guest, untilMs } of pairs) {
      if (this.#context.clock.isStopped) return
      if (untilMs < nowMs || !this.#context.homes.isHome(account)) this.#stopWaiting(guest, account)
      else await this.#attempt(() => this.#mergeAtHome(guest, account))
    }
  }

  /** Returns the result of `merge`, or null if it failed. */
  async #attempt<T>(merge: () => Promise<T>): Promise<T | null> {
    try {
      return await merge()
    } catch (error) {
      rethrowUnexpected(error)
      this.#context.logger.debug({ code: error.code }, 'failed to merge a guest cart; retrying')
      return null
    }
  }

  #requestMerge(member: MemberId, request: MergeRequest): Promise<MergeResponse> {
    return this.#context.rpc.request(member, guestMergeRpc, request, { timeoutMs: mergeTimeoutMs })
  }

  async #fetch(guest: UserId, account: UserId): Promise<Uint8Array | null> {
    for (let round = 0; round < fetchRoundsMax; round += 1) {
      const { home } = await this.#context.homes.find(guest, { mustConfirm: true })
      if (home !== this.#context.selfId) {
        const { bytes } = await this.#requestMerge(home, { guest, account })
        return bytes === null ? null : Buffer.from(bytes, 'base64')
      }
      await this.#carts.activate(guest)
      // Check again, because the quorum read of the guest's cart may have discovered a newer home server.
      if (this.#context.homes.isHome(guest)) return await this.#forwardCart(guest, account)
    }
    throw noHome('the guest’s home server is changing')
  }

  /**
   * Handles `guest-merge`. The account's home server performs the merge. The guest's home server marks the
   * cart as forwarded and returns it.
   */
  async #handleMerge({ guest, account, copy }: MergeRequest): Promise<MergeResponse> {
    if (!isGuest(guest) || isGuest(account))
      throw invalidRequest('only a guest’s cart merges into an account’s')
    if (this.#context.homes.isHome(account)) {
      if (copy !== undefined)
        return { bytes: null, isReplicated: await this.#mergeState(account, Buffer.from(copy, 'base64')) }
      await this.#mergeAtHome(guest, account)
      return { bytes: null }
    }
    if (copy !== undefined || !this.#context.homes.isHome(guest))
      throw noHome('this node is the home server of neither the guest nor the account')
    return { bytes: (await this.#forwardCart(guest, account)).toBase64() }
  }

  /**
   * Marks the guest's cart as merged into `account`, and returns it encoded. An empty cart is marked too,
   * because another replica may have entries that have not arrived yet.
   */
  async #forwardCart(guest: UserId, account: UserId): Promise<Uint8Array> {
    const { value } = await this.#carts.mutate(guest, (cart) => {
      cart.setForwardedTo(account)
      return cart.encode()
    })
    return value
  }

  /**
   * Queues a guest's cart to be merged into the account's cart again, if the guest has logged in. The caller
   * passes only carts whose current content is not yet marked as merged.
   */
  check({ user, document }: StoredCart): void {
    if (!isGuest(user) || document.forwardedTo === null || this.#late.has(user)) return
    if (this.#late.size < lateGuestsMax) this.#late.add(user)
    else this.#hasOverflowed = true
  }

  async #refill(): Promise<void> {
    const { clock, homes, stores } = this.#context
    const slice = new TimeSlice(clock)
    if (this.#overflow === null && this.#hasOverflowed) {
      this.#overflow = stores.local.carts.unfinished()
      this.#hasOverflowed = false
    }
    for (let count = 0; count < refillCountMax && this.#late.size < lateGuestsMax; count += 1) {
      const user = this.#overflow?.next().value
      if (user === undefined) return void (this.#overflow = null)
      if (isGuest(user) && homes.isResponsibleFor(user)) this.#late.add(user)
      await slice.step()
    }
  }

  async #mergeLateChanges(): Promise<void> {
    const slice = new TimeSlice(this.#context.clock)
    for (const guests of chunk(Array.from(this.#late), cartsPerMessageMax)) {
      const marks: MergeMark[] = []
      for (const guest of guests) {
        await slice.step()
        if (this.#context.clock.isStopped) return
        const mark = await this.#mergeAgain(guest)
        if (mark !== null) marks.push(mark)
      }
      if (marks.length > 0) await this.#marks.publish(marks)
    }
  }

  /**
   * Merges the local replica of a guest's cart into the account's cart again. Returns the mark to store if
   * the cart needs no more work. Otherwise returns null, and the cart is merged again after its next change
   * or the next scan.
   */
  async #mergeAgain(guest: UserId): Promise<MergeMark | null> {
    const { homes, stores } = this.#context
    // Lock the cart, so that the document has no uncommitted changes and `hash` below describes exactly the
    // copy that is sent.
    using lock = await this.#store.lock(guest)
    this.#late.delete(guest)
    const cart = this.#store.get(guest)
    const account = cart?.document.forwardedTo ?? null
    if (cart === null || account === null || !homes.isResponsibleFor(guest)) return null
    if (stores.local.isErased(account)) return null
    const document = this.#carts.peek(guest) ?? cart.document
    const { hash } = cart
    const copy = document.encode()
    // Don't mark a cart as merged while it contains order intents (snapshots taken at checkout), because
    // background scans skip marked carts. An intent may still have to be proposed to the primary, or have its
    // contact data removed.
    const hasIntents = document.intents().length > 0
    lock.release()
    const isReplicated = await this.#attempt(() => this.#pushReplica(guest, account, copy))
    if (isReplicated === null) this.#late.add(guest)
    else if (this.#store.get(guest)?.hash === hash) this.#late.delete(guest)
    return isReplicated && !hasIntents ? { user: guest, hash } : null
  }

  /** Deletes the carts and home assignments of guests past the grace period. */
  async #sweep(): Promise<void> {
    const { clock, clusterTime, metrics, nodeConfig, stores } = this.#context
    const day = firstRetainedDay(clusterTime.persistedMs(), nodeConfig.guestCartDays)
    for (;;) {
      const startedMs = clock.monotonicMs()
      const guests = stores.local.carts.guestsBefore(day, deletesPerCommitMax)
      await prefetch(this.#context, guests, 'delete')
      await Promise.all(guests.map((guest) => this.#store.discard(guest)))
      metrics.add('guests_deleted_total', guests.length)
      if (guests.length < deletesPerCommitMax) return
      await pace(clock, startedMs)
    }
  }
}
