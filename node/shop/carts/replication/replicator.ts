import { isHigher } from '#node/core/homes/selection.ts'
import type { RequestOf, ResponseOf } from '#node/core/network/messages.ts'
import type { Lane } from '#node/core/network/port.ts'
import type { CartContext, CartVersion } from '#node/shop/carts/carts-table.ts'
import { isOverdueGuest } from '#node/shop/carts/guest-expiry.ts'
import { cartPullRpc, cartPushRpc, type CartAck, type CartTransfer } from '#node/shop/carts/messages.ts'
import { prefetch } from '#node/shop/carts/scans.ts'
import type { CartStore, Change } from '#node/shop/carts/store.ts'
import { logFailure } from '#util/clock.ts'
import { Semaphore } from '#util/concurrency.ts'
import { Emitter } from '#util/emitter.ts'
import { conflict, forbidden, rethrowUnexpected } from '#util/errors.ts'
import type { MemberId, UserId } from '#util/ids.ts'
import { yieldToEventLoop } from '#util/timing.ts'
import type { CartBacklog } from './backlog.ts'
import type { CartCursors } from './cursors.ts'

/**
 * How long a cart change waits for replicas' acks. After that, the response reports how many acks arrived.
 */
export const pushTimeoutMs = 1_000

type PushRequest = RequestOf<typeof cartPushRpc>
type PushResponse = ResponseOf<typeof cartPushRpc>

/**
 * Exchanges carts with the other members of their server sets, and records in the backlog which members have
 * which content.
 */
export class CartReplicator {
  readonly #context: CartContext
  readonly #store: CartStore
  readonly #backlog: CartBacklog
  readonly #cursors: CartCursors
  readonly #turns = new Semaphore(1)
  /** Emitted when a peer has brought a newer home assignment. */
  readonly reassigned = new Emitter<[user: UserId]>()

  constructor(context: CartContext, store: CartStore, backlog: CartBacklog, cursors: CartCursors) {
    this.#context = context
    this.#store = store
    this.#backlog = backlog
    this.#cursors = cursors
    context.rpc.handle(cartPushRpc, (from, request) => this.handlePush(from, request))
    context.rpc.handle(cartPullRpc, (from, request) => this.#handlePull(from, request))
  }

  /**
   * Returns a hash-only item that asks whether a member has this content, or null if there is no local
   * replica.
   */
  createProbe(user: UserId): CartTransfer | null {
    const cart = this.#store.get(user)
    return cart && this.#toItem(user, cart.hash, null, null)
  }

  /**
   * Returns an item with the change's delta, or else the full stored state. Null if there is no local
   * replica.
   */
  createItem(user: UserId, change: Change | null): CartTransfer | null {
    if (change?.delta) return this.#toItem(user, change.after, change.delta, change.before || null)
    const stored = this.#store.readFullState(user)
    return stored && this.#toItem(user, stored.hash, stored.bytes, null)
  }

  #toItem(user: UserId, hash: string, bytes: Uint8Array | null, before: string | null): CartTransfer {
    const { homes, selfId } = this.#context
    const holders = this.#store.get(user)?.hash === hash ? [...this.#backlog.getHolders(user)] : [selfId]
    return {
      user,
      assignment: homes.assignment(user),
      hash,
      bytes: bytes?.toBase64() ?? null,
      before,
      holders,
    }
  }

  /**
   * Sends items to a member, which may be this node. Returns acks for the items it accepted; none if the RPC
   * fails.
   */
  send(
    member: MemberId,
    items: readonly CartTransfer[],
    { timeoutMs = pushTimeoutMs, lane = 'main' }: { timeoutMs?: number; lane?: Lane } = {},
  ): Promise<CartAck[]> {
    return this.sendWith(member, items, (request) =>
      this.#context.rpc.request(member, cartPushRpc, request, { timeoutMs, lane }),
    )
  }

  /** Like `send`, but uses `call` to deliver the request, for example through a relay. */
  async sendWith(
    member: MemberId,
    items: readonly CartTransfer[],
    call: (request: PushRequest) => Promise<PushResponse>,
  ): Promise<CartAck[]> {
    const { incarnationId, selfId, members, homes } = this.#context
    const request = { items: [...items], membersVersion: members.version(), incarnation: incarnationId }
    try {
      const response = await call(request)
      if (member === selfId) return response.acks
      await Promise.all(response.assignments.map(({ user, assignment }) => this.#adopt(user, assignment)))
      this.#recordAcks(items, response.acks)
      await members.learn(response.membersVersion, member)
      return response.acks
    } catch (error) {
      rethrowUnexpected(error)
      homes.lookup.recordFailure('cart-push', member, error)
      return []
    }
  }

  /** Records which members acknowledged the content sent in `items`. */
  #recordAcks(items: readonly CartTransfer[], acks: readonly CartAck[]): void {
    const hashes = new Map(items.map(({ user, hash }) => [user, hash]))
    for (const { user, member, needFull } of acks)
      if (!needFull) this.#backlog.acknowledge(user, hashes.get(user) ?? '', [member])
  }

  /**
   * Deletes this node's replica of a cart whose server set no longer includes this node. `holders` are the
   * members known to have the cart. They must include at least `--cart-acks` members of the set, and every
   * live member of the set.
   *
   * A node that was removed from the cluster deletes nothing, because its whole data directory is deleted
   * next.
   */
  async dropIfHandedOff(
    { user, hash }: Pick<CartVersion, 'user' | 'hash'>,
    set: readonly MemberId[],
    holders: readonly MemberId[],
  ): Promise<void> {
    const { homes, members, selfId } = this.#context
    if (members.isRemoved(selfId)) return
    if (set.length === 0 || set.includes(selfId) || this.#backlog.isUnderReplicated(set, holders)) return
    if (set.some((member) => !holders.includes(member) && !homes.lookup.isKnownDead(member))) return
    const { placement } = this.#cursors
    const isUnchanged = (): boolean =>
      this.#cursors.placement === placement && this.#store.peekHash(user) === hash
    await this.#store.discard(user, isUnchanged)
  }

  async #adopt(user: UserId, assignment: CartTransfer['assignment']): Promise<void> {
    if (await this.#context.homes.adopt(user, assignment)) this.reassigned.emit(user)
  }

  /**
   * Handles a `cart-push`: stores those carts whose server set includes this node. `from` is the member that
   * delivered the request, and from which a newer member list can be fetched.
   */
  async handlePush(from: MemberId, request: PushRequest): Promise<PushResponse> {
    const { clock, homes, members, selfId } = this.#context
    if (request.items[0]?.bytes === null) {
      // The request consists of probes (hashes without content). Many senders' probes may arrive at once, so
      // handle only one such request per event loop tick.
      const users = request.items.map(({ user }) => user)
      await this.#turns.run(async () => {
        await prefetch(this.#context, users)
        await yieldToEventLoop(clock)
      })
    }
    // For a probe, compute the server set without the shared cache. Probes are about idle carts, and must not
    // evict the cached server sets of active users.
    const isMine = ({ user, bytes }: CartTransfer): boolean =>
      bytes === null ? this.#cursors.getSets(user)().includes(selfId) : homes.isInSet(user)
    let mine = request.items.filter(isMine)
    if (mine.length < request.items.length) {
      await members.learn(request.membersVersion, from)
      mine = request.items.filter(isMine)
    }
    const acks = await Promise.all(mine.map((item) => this.#receive(from, item, request)))
    const assignments = request.items.flatMap(({ user, assignment }) => {
      const own = homes.assignments.peek(user)
      return own !== null && isHigher(own, assignment) ? [{ user, assignment: own }] : []
    })
    return { acks: acks.filter((ack) => ack !== null), assignments, membersVersion: members.version() }
  }

  /**
   * Merges a peer's item durably. Returns its ack, or null if it is rejected, so that the rest of the batch
   * proceeds.
   */
  async #receive(from: MemberId, item: CartTransfer, request?: PushRequest): Promise<CartAck | null> {
    const { members, metrics, logger, selfId } = this.#context
    const { user, hash, assignment, holders, sequence } = item
    try {
      const ownHash = this.#store.peekHash(user)
      this.#checkMayExist(user, ownHash !== null)
      if (item.bytes === null && (ownHash === null || this.#confirm(item, ownHash)))
        return { user, member: selfId, needFull: ownHash === null }
      const [, needFull] = await Promise.all([this.#adopt(user, assignment), this.#mergeItem(item)])
      // If this node's cart still differs from the sender's after the merge, mark the sender as lacking this
      // node's content, even if it has acknowledged that content before.
      if (this.#store.get(user)?.hash !== hash) {
        this.#backlog.revoke(user, holders[0] ?? from)
        return { user, member: selfId, needFull }
      }
      this.#backlog.acknowledge(user, hash, holders)
      // Rely on the sender's heartbeat to confirm that all replicas have this edit, but only if both nodes
      // have the same member list. Otherwise the sender may have a different server set in mind.
      const incarnation = request?.membersVersion === members.version() ? request.incarnation : undefined
      if (sequence !== undefined && incarnation !== undefined)
        this.#backlog.renew(user, { member: from, incarnation, sequence })
      return { user, member: selfId, needFull }
    } catch (error) {
      rethrowUnexpected(error)
      metrics.add('cart_updates_refused_total')
      logger.debug({ from, code: error.code, reason: error.message }, 'rejected a cart from a peer')
      return null
    }
  }

  /**
   * If the item has the same content as this node's cart and no newer home assignment, there is nothing to
   * merge: records which members have that content, and returns true. Otherwise returns false.
   */
  #confirm({ user, hash, assignment, holders }: CartTransfer, ownHash: string): boolean {
    if (hash !== ownHash || isHigher(assignment, this.#context.homes.assignments.peek(user))) return false
    this.#backlog.acknowledge(user, hash, holders)
    return true
  }

  #checkMayExist(user: UserId, isStored: boolean): void {
    const { nodeConfig, clusterTime, stores } = this.#context
    if (isOverdueGuest(user, clusterTime.nowMs(), nodeConfig.guestCartDays))
      throw forbidden('this guest’s cart has expired')
    // Skip the erasure lookup if the cart is stored here, because an erased user has no stored cart.
    if (!isStored && stores.local.isErased(user)) throw forbidden('this account was erased')
  }

  /**
   * Merges a peer's cart item into the local replica. Returns true if the peer must still send the full
   * state.
   */
  async #mergeItem({ user, hash, bytes, before }: CartTransfer): Promise<boolean> {
    if (bytes === null) return this.#store.get(user)?.hash !== hash
    const update = Buffer.from(bytes, 'base64')
    using _lock = await this.#store.lock(user)
    const own = this.#store.get(user)
    // Apply a delta only to the exact content that it was made from; otherwise ask for the full state, unless
    // this node already has the result. Yjs would accept the delta despite missing earlier edits, and the ack
    // would then falsely cover those edits.
    if (before !== null && own?.hash !== before) return own?.hash !== hash
    // The home server merges into the loaded document, because it must report the added items. Other members
    // try to append a delta, or to store a new cart, without loading it.
    const mayAppend = (before !== null || own === null) && !this.#context.homes.isHome(user)
    if (mayAppend && (await this.#store.append(user, own, update, hash))) return false
    using transaction = this.#store.begin(user)
    const { document } = transaction.cart
    const result = document.isUpToDate(hash, update) ? null : document.merge(update)
    await transaction.commit({ merged: result?.kind === 'merged' ? result.additions : [] })
    return result?.kind === 'need-full'
  }

  /** Returns the local replica, but only to the user's home server or a member of the server set. */
  async #handlePull(
    from: MemberId,
    { user, membersVersion, assignment }: RequestOf<typeof cartPullRpc>,
  ): Promise<ResponseOf<typeof cartPullRpc>> {
    const { homes, logger, members } = this.#context
    const isAllowed = (): boolean =>
      homes.serverSet(user).includes(from) || homes.assignment(user)?.home === from
    if (!isAllowed()) await members.learn(membersVersion, from)
    const own = { membersVersion: members.version() }
    if (!isAllowed()) throw conflict('the caller is not in the user’s server set', own)
    // If this node is the home server, adopt the caller's newer assignment, so that it stops serving the cart
    // before the caller starts to. Don't wait for the disk: after a restart, this node would learn the
    // assignment from its quorum read anyway.
    if (homes.isHome(user))
      this.#adopt(user, assignment).catch(logFailure(logger, 'warn', 'failed to store a home assignment'))
    const stored = this.#store.readFullState(user)
    return {
      assignment: homes.assignment(user),
      bytes: stored?.bytes.toBase64() ?? null,
      hash: stored?.hash ?? null,
      ...own,
    }
  }

  /** Fetches and merges a member's replica. Returns whether the response counts toward the read quorum. */
  async pullFrom(user: UserId, member: MemberId, timeoutMs: number): Promise<boolean> {
    const { homes, members, rpc } = this.#context
    try {
      const request = { user, membersVersion: members.version(), assignment: homes.assignment(user) }
      const response = await rpc.request(member, cartPullRpc, request, { timeoutMs })
      const { assignment, bytes, hash, membersVersion } = response
      // If the responder has a newer member list, fetch it: the cart's server set may have changed, and its
      // new members may have the latest changes.
      await members.learn(membersVersion, member)
      const isCurrent = members.version() >= membersVersion
      if (bytes === null || hash === null) {
        await this.#adopt(user, assignment)
        return isCurrent
      }
      const item = { user, assignment, bytes, hash, before: null, holders: [member] }
      return (await this.#receive(member, item))?.needFull === false && isCurrent
    } catch (error) {
      rethrowUnexpected(error)
      homes.lookup.recordFailure('cart-pull', member, error)
      const version = error.data['membersVersion']
      if (typeof version === 'number') await members.learn(version, member)
      return false
    }
  }
}
