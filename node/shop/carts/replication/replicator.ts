import { isHigher } from '../../../core/homes/selection.ts'
import type { RequestOf, ResponseOf } from '../../../core/network/messages.ts'
import type { Lane } from '../../../core/network/port.ts'
import { Emitter } from '../../../util/emitter.ts'
import { SoukError, isSoukError } from '../../../util/errors.ts'
import type { MemberId, UserId } from '../../../util/ids.ts'
import { yieldToEventLoop } from '../../../util/timing.ts'
import type { CartContext } from '../carts-table.ts'
import { isOverdueGuest } from '../guest-expiry.ts'
import { cartBatches, cartPullRpc, cartPushRpc, type CartAck, type CartTransfer } from '../messages.ts'
import type { CartStore, Change } from '../store.ts'

/** How long a cart change waits for replicas' acks. After that, the response reports how many acks arrived. */
const pushTimeoutMs = 1_000

/** Replicates carts to the other members of their server sets, and merges the replicas that they send. */
export class CartReplicator {
  readonly #context: CartContext
  readonly #store: CartStore
  /** Emitted after this node has updated its record of which members have a user's cart. */
  readonly acknowledged = new Emitter<[user: UserId]>()
  /** Per member, the cart deltas queued during the current event loop tick, which are sent as one batch. */
  readonly #outgoing = new Map<
    MemberId,
    { readonly items: CartTransfer[]; readonly acks: Promise<CartAck[]> }
  >()

  constructor(context: CartContext, store: CartStore) {
    this.#context = context
    this.#store = store
    context.rpc.handle(cartPushRpc, (from, request) => this.#handlePush(from, request))
    context.rpc.handle(cartPullRpc, (from, request) => this.#handlePull(from, request))
  }

  /** Returns a hash-only item that asks whether a member has this content, or null if there is no local replica. */
  createProbe(user: UserId): CartTransfer | null {
    const cart = this.#store.get(user)
    return cart === null ? null : this.#createItem(user, { hash: cart.hash, bytes: null, before: null })
  }

  /** Returns an item with the full stored state, or null if there is no local replica. */
  createFullItem(user: UserId): CartTransfer | null {
    const stored = this.#store.readFullState(user)
    return stored === null ? null : this.#createItem(user, { ...stored, before: null })
  }

  #createItem(
    user: UserId,
    { hash, bytes, before }: { hash: string; bytes: Uint8Array | null; before: string | null },
  ): CartTransfer {
    const delivered = Object.entries(this.#store.get(user)?.delivered ?? {})
    const holders = delivered.filter(([, content]) => content === hash).map(([member]) => member as MemberId)
    return {
      user,
      record: this.#context.homes.record(user),
      hash,
      bytes: bytes?.toBase64() ?? null,
      before,
      holders: [...new Set([this.#context.selfId, ...holders])],
    }
  }

  /**
   * Sends a change to the server set in parallel and returns the number of acks, counting this node. Resolves at `wanted`
   * acks, when all live members have responded, or on timeout. If `wanted` > 1, it also waits for an ack from another zone
   * where possible, so that an acknowledged change survives the loss of a zone.
   */
  async push(user: UserId, change: Change | null, wanted: number): Promise<number> {
    const { selfId, clock, homes, members } = this.#context
    const isInOtherZone = (member: MemberId): boolean =>
      members.get(member)?.zone !== members.get(selfId)?.zone
    const waiting = new Set(homes.serverSet(user).filter((member) => !homes.lookup.isKnownDead(member)))
    waiting.delete(selfId)
    return await new Promise((resolve, reject) => {
      const acked = [selfId]
      const cancel = clock.timer(pushTimeoutMs, () => resolve(acked.length))
      const resolveIfDone = (): void => {
        const awaitsOtherZone = wanted > 1 && !acked.some(isInOtherZone) && [...waiting].some(isInOtherZone)
        if (waiting.size > 0 && (acked.length < wanted || awaitsOtherZone)) return
        cancel()
        resolve(acked.length)
      }
      resolveIfDone()
      for (const member of waiting) {
        this.sendTo(user, member, change).then((isStored) => {
          waiting.delete(member)
          if (isStored) acked.push(member)
          resolveIfDone()
        }, reject)
      }
    })
  }

  /** Sends the delta, or the full state if the member is not up to date. Returns whether the member stored it durably. */
  async sendTo(user: UserId, member: MemberId, change: Change | null): Promise<boolean> {
    const known = this.#store.get(user)?.delivered[member]
    if (change !== null && change.delta !== null && known === change.before) {
      const edit = { hash: change.after, bytes: change.delta, before: change.before }
      const ack = await this.#sendEdit(member, this.#createItem(user, edit))
      if (ack?.needFull !== true) return ack !== undefined
    }
    const fullItem = this.createFullItem(user)
    if (fullItem === null) return false
    const [ack] = await this.send(member, [fullItem])
    return ack?.needFull === false
  }

  async #sendEdit(member: MemberId, item: CartTransfer): Promise<CartAck | undefined> {
    const outgoing = this.#outgoing.getOrInsertComputed(member, () => {
      const items: CartTransfer[] = []
      const acks = yieldToEventLoop(this.#context.clock).then(async () => {
        this.#outgoing.delete(member)
        const sent = Array.from(cartBatches(items), (batch) => this.send(member, batch))
        return (await Promise.all(sent)).flat()
      })
      return { items, acks }
    })
    outgoing.items.push(item)
    return (await outgoing.acks).find(({ user }) => user === item.user)
  }

  /** Sends items to a member, which may be this node. Returns acks for the items it accepted; none if the RPC fails. */
  async send(
    member: MemberId,
    items: readonly CartTransfer[],
    { timeoutMs = pushTimeoutMs, lane = 'main' }: { timeoutMs?: number; lane?: Lane } = {},
  ): Promise<CartAck[]> {
    const { selfId, members, rpc } = this.#context
    const request = { items: [...items], membersVersion: members.version() }
    try {
      if (member === selfId) return (await this.#handlePush(selfId, request)).acks
      const response = await rpc.request(member, cartPushRpc, request, { timeoutMs, lane })
      await Promise.all(response.records.map(({ user, record }) => this.#context.homes.adopt(user, record)))
      this.recordAcks(items, response.acks)
      await members.learn(response.membersVersion, member)
      return response.acks
    } catch (error) {
      if (!isSoukError(error)) throw error
      this.#context.homes.lookup.recordFailure('cart-push', member, error)
      return []
    }
  }

  /**
   * Records which members acknowledged the content sent in `items`, and withdraws the ack of a member that needs the full
   * state.
   */
  recordAcks(items: readonly CartTransfer[], acks: readonly CartAck[]): void {
    const hashes = new Map(items.map(({ user, hash }) => [user, hash]))
    for (const { user, member, needFull } of acks) {
      const hash = hashes.get(user)
      if (hash === undefined || member === this.#context.selfId) continue
      if (needFull) this.#store.revokeAck(user, member, hash)
      else this.#store.recordAck(user, [member], hash)
      this.acknowledged.emit(user)
    }
  }

  async #handlePush(
    from: MemberId,
    { items, membersVersion }: RequestOf<typeof cartPushRpc>,
  ): Promise<ResponseOf<typeof cartPushRpc>> {
    const isMine = ({ user }: CartTransfer): boolean => this.#context.homes.isInSet(user)
    if (!items.every(isMine)) await this.#context.members.learn(membersVersion, from)
    const acks = await Promise.all(items.filter(isMine).map((item) => this.#receive(from, item)))
    const records = items.flatMap(({ user, record }) => {
      const own = this.#context.homes.record(user)
      return own !== null && isHigher(own, record) ? [{ user, record: own }] : []
    })
    const { members } = this.#context
    return { acks: acks.filter((ack) => ack !== null), records, membersVersion: members.version() }
  }

  /** Merges a peer's item durably. Returns its ack, or null if it is rejected, so that the rest of the batch proceeds. */
  async #receive(from: MemberId, item: CartTransfer): Promise<CartAck | null> {
    const { metrics, logger, selfId } = this.#context
    const { user, hash, record, holders } = item
    try {
      this.#checkMayExist(user)
      const [, needFull] = await Promise.all([this.#context.homes.adopt(user, record), this.#mergeItem(item)])
      const others = holders.filter((member) => member !== selfId)
      this.#store.recordAck(user, others, hash)
      // If the sender's cart differs from this node's, withdraw its earlier ack: it may have lost data since then.
      const [sender] = holders
      const own = this.#store.get(user)?.hash
      if (sender !== undefined && own !== undefined && own !== hash) this.#store.revokeAck(user, sender, own)
      this.acknowledged.emit(user)
      return { user, member: selfId, needFull }
    } catch (error) {
      if (!isSoukError(error)) throw error
      metrics.add('cart_updates_refused_total')
      logger.debug({ from, code: error.code, reason: error.message }, 'rejected a cart from a peer')
      return null
    }
  }

  #checkMayExist(user: UserId): void {
    const { nodeConfig, clusterTime, stores } = this.#context
    if (isOverdueGuest(user, clusterTime.nowMs(), nodeConfig.guestCartDays))
      throw new SoukError('forbidden', 'this guest’s cart has expired')
    // Skip the erasure lookup if the cart is stored here, because an erased user has no stored cart.
    if (this.#store.get(user) !== null) return
    if (stores.local.isErased(user)) throw new SoukError('forbidden', 'this account was erased')
  }

  /** Merges a peer's cart item into the local replica. Returns true if the peer must still send the full state. */
  async #mergeItem({ user, hash, bytes, before }: CartTransfer): Promise<boolean> {
    if (bytes === null) return this.#store.get(user)?.hash !== hash
    const update = Buffer.from(bytes, 'base64')
    // The home server merges into the loaded document, because it must report the added items. Other members try to append
    // the delta without loading it.
    const mayAppend = before !== null && !this.#context.homes.isHome(user)
    if (mayAppend && (await this.#store.append(user, { before, after: hash, delta: update }))) return false
    using _lock = await this.#store.lock(user)
    using transaction = this.#store.begin(user)
    const { document } = transaction.cart
    const result = document.isUpToDate(hash, update) ? null : document.merge(update)
    await transaction.commit({ merged: result?.kind === 'merged' ? result.additions : [] })
    return result?.kind === 'need-full'
  }

  /** Returns the local replica, but only to the user's home server or a member of the server set. */
  async #handlePull(
    from: MemberId,
    { user, membersVersion }: RequestOf<typeof cartPullRpc>,
  ): Promise<ResponseOf<typeof cartPullRpc>> {
    const { homes, members } = this.#context
    const isAllowed = (): boolean => homes.serverSet(user).includes(from) || homes.record(user)?.home === from
    if (!isAllowed()) await members.learn(membersVersion, from)
    const own = { membersVersion: members.version() }
    if (!isAllowed()) throw new SoukError('conflict', 'the caller is not in the user’s server set', own)
    const stored = this.#store.readFullState(user)
    return {
      record: homes.record(user),
      bytes: stored?.bytes.toBase64() ?? null,
      hash: stored?.hash ?? null,
      ...own,
    }
  }

  /** Fetches and merges a member's replica. Returns whether the response counts toward the read quorum. */
  async pullFrom(user: UserId, member: MemberId, timeoutMs: number): Promise<boolean> {
    const { members, rpc } = this.#context
    try {
      const request = { user, membersVersion: members.version() }
      const response = await rpc.request(member, cartPullRpc, request, { timeoutMs })
      const { record, bytes, hash, membersVersion } = response
      // If the responder has a newer member list, fetch it: the cart's server set may have changed, and its new members may
      // have the latest changes.
      await members.learn(membersVersion, member)
      const isCurrent = members.version() >= membersVersion
      if (bytes === null || hash === null) {
        await this.#context.homes.adopt(user, record)
        return isCurrent
      }
      const item = { user, record, bytes, hash, before: null, holders: [member] }
      return (await this.#receive(member, item))?.needFull === false && isCurrent
    } catch (error) {
      if (!isSoukError(error)) throw error
      this.#context.homes.lookup.recordFailure('cart-pull', member, error)
      const version = error.data['membersVersion']
      if (typeof version === 'number') await members.learn(version, member)
      return false
    }
  }
}
