import { isOverdueGuest } from '../guest-rules.ts'
import { isHigher } from '../../homes/decide.ts'
import { cartBatches } from '../messages.ts'
import type { CartAck, CartItem } from '../messages.ts'
import type { PeerRequestOf, PeerResponseOf } from '../../network/messages.ts'
import type { Lane } from '../../network/port.ts'
import type { CartContext } from '../context.ts'
import type { CartLine } from '../../../crdt/cart.ts'
import { Fault, isFault } from '../../kit/faults.ts'
import type { LogIndex, MemberId, UserId } from '../../kit/ids.ts'
import type { CartShelf, Change } from '../shelf.ts'
import type { Homes } from '../../homes/homes.ts'

/** A shopper waits at most this long for other disks. Then the answer says on how many the change is. */
const pushTimeoutMs = 1_000

const nothingNew = { kind: 'merged', additions: [] } as const

/** Events that peers cause. */
type CopyHooks = {
  /** A peer brought another content, with `additions` to what is in view. */
  merged(user: UserId, additions: readonly CartLine[]): void
  /** More is known of who has the cart. */
  delivered(user: UserId): void
}

/** Sends carts to other members of their sets, and takes theirs. */
export class CartCopies {
  readonly #context: CartContext
  readonly #homes: Homes
  readonly #shelf: CartShelf
  readonly #hooks: CopyHooks
  /** Edits that were written together leave together. */
  readonly #leaving = new Map<MemberId, { readonly items: CartItem[]; readonly acks: Promise<CartAck[]> }>()

  constructor(context: CartContext, homes: Homes, shelf: CartShelf, hooks: CopyHooks) {
    this.#context = context
    this.#homes = homes
    this.#shelf = shelf
    this.#hooks = hooks
    context.peers.answer({
      'cart-push': (from, request) => this.#answerPush(from, request),
      'cart-pull': (from, request) => this.#answerPull(from, request),
    })
  }

  // ---------------------------------------------------------------- sending

  /** The question whether somebody has this cart as it is here; null when none is held. */
  question(user: UserId): CartItem | null {
    const cart = this.#shelf.get(user)
    return cart === null ? null : this.#item(user, { hash: cart.hash, bytes: null, before: null })
  }

  /** The whole cart as it is on disk; null when none is held. */
  whole(user: UserId): CartItem | null {
    const stored = this.#shelf.stored(user)
    return stored === null ? null : this.#item(user, { ...stored, before: null })
  }

  #item(
    user: UserId,
    { hash, bytes, before }: { hash: string; bytes: Uint8Array | null; before: string | null },
  ): CartItem {
    const delivered = Object.entries(this.#shelf.get(user)?.delivered ?? {})
    const holders = delivered.filter(([, content]) => content === hash).map(([member]) => member as MemberId)
    return {
      user,
      record: this.#homes.record(user),
      hash,
      bytes: bytes?.toBase64() ?? null,
      before,
      holders: [...new Set([this.#context.selfId, ...holders])],
    }
  }

  /**
   * Sends a change to all other members of the set at once. Resolves with the number of disks that have it, this one
   * included, as soon as `wanted` do, every live member has answered or failed, or `pushTimeoutMs` has passed. Of several
   * disks one is in another zone, if one can be: so a zone that is lost takes no acknowledged change with it.
   */
  async push(user: UserId, change: Change | null, wanted: number): Promise<number> {
    const { selfId, clock, members } = this.#context
    const isElsewhere = (member: MemberId): boolean => members.get(member)?.zone !== members.get(selfId)?.zone
    const waiting = new Set(
      this.#homes.serverSet(user).filter((member) => !this.#homes.asker.isKnownDead(member)),
    )
    waiting.delete(selfId)
    return await new Promise((resolve, reject) => {
      const disks = [selfId]
      const cancel = clock.timer(pushTimeoutMs, () => resolve(disks.length))
      const look = (): void => {
        const mayGetElsewhere = wanted > 1 && !disks.some(isElsewhere) && [...waiting].some(isElsewhere)
        if (waiting.size > 0 && (disks.length < wanted || mayGetElsewhere)) return
        cancel()
        resolve(disks.length)
      }
      look()
      for (const member of waiting) {
        this.sendTo(user, member, change).then((taken) => {
          waiting.delete(member)
          if (taken) disks.push(member)
          look()
        }, reject)
      }
    })
  }

  /** Sends the change, or the whole cart if the member needs it. True once it is on the member's disk. */
  async sendTo(user: UserId, member: MemberId, change: Change | null): Promise<boolean> {
    const known = this.#shelf.get(user)?.delivered[member]
    if (change !== null && change.delta !== null && known === change.before) {
      const edit = { hash: change.after, bytes: change.delta, before: change.before }
      const ack = await this.#sendEdit(member, this.#item(user, edit))
      if (ack?.needFull !== true) return ack !== undefined
    }
    const whole = this.whole(user)
    if (whole === null) return false
    const [ack] = await this.send(member, [whole])
    return ack?.needFull === false
  }

  async #sendEdit(member: MemberId, item: CartItem): Promise<CartAck | undefined> {
    let leaving = this.#leaving.get(member)
    if (leaving === undefined) {
      const items: CartItem[] = []
      const turn = new Promise<void>((resolve) => this.#context.clock.defer(resolve))
      const acks = turn.then(async () => {
        this.#leaving.delete(member)
        const sent = Array.from(cartBatches(items), (batch) => this.send(member, batch))
        return (await Promise.all(sent)).flat()
      })
      leaving = { items, acks }
      this.#leaving.set(member, leaving)
    }
    leaving.items.push(item)
    return (await leaving.acks).find(({ user }) => user === item.user)
  }

  /** Sends carts to a member of their sets, which may be this node. It acknowledges only those that it took. */
  async send(
    member: MemberId,
    items: readonly CartItem[],
    { timeoutMs = pushTimeoutMs, lane = 'main' }: { timeoutMs?: number; lane?: Lane } = {},
  ): Promise<CartAck[]> {
    const { selfId, members, peers } = this.#context
    const asked = { items: [...items], membersVersion: members.version() }
    try {
      if (member === selfId) return (await this.#answerPush(selfId, asked)).acks
      const answer = await peers.ask(member, { kind: 'cart-push', ...asked }, { timeoutMs, lane })
      await Promise.all(answer.records.map(({ user, record }) => this.#homes.take(user, record)))
      this.noteAcks(items, answer.acks)
      await members.learn(answer.membersVersion, member)
      return answer.acks
    } catch (error) {
      if (!isFault(error)) throw error
      this.#homes.asker.noteFailure('cart-push', member, error)
      return []
    }
  }

  /** A member that needs nothing has at least what was named. If it has more, it sends that itself. */
  noteAcks(items: readonly CartItem[], acks: readonly CartAck[]): void {
    const hashes = new Map(items.map(({ user, hash }) => [user, hash]))
    for (const { user, member, needFull } of acks) {
      const hash = hashes.get(user)
      if (hash === undefined || member === this.#context.selfId) continue
      if (needFull) this.#shelf.noteLacking(user, member, hash)
      else this.#shelf.noteDelivered(user, [member], hash)
      this.#hooks.delivered(user)
    }
  }

  // ---------------------------------------------------------------- receiving

  async #answerPush(
    from: MemberId,
    { items, membersVersion }: { items: readonly CartItem[]; membersVersion: LogIndex },
  ): Promise<PeerResponseOf<'cart-push'>> {
    const isMine = ({ user }: CartItem): boolean => this.#homes.isInSet(user)
    if (!items.every(isMine)) await this.#context.members.learn(membersVersion, from)
    const acks = await Promise.all(items.filter(isMine).map((item) => this.#take(from, item)))
    const records = items.flatMap(({ user, record }) => {
      const own = this.#homes.record(user)
      return own !== null && isHigher(own, record) ? [{ user, record: own }] : []
    })
    const { members } = this.#context
    return { acks: acks.filter((ack) => ack !== null), records, membersVersion: members.version() }
  }

  /**
   * Takes a peer's cart. The acknowledgement says that it is on this disk. Null when the cart is refused; the others of its
   * message are taken all the same.
   */
  async #take(from: MemberId, item: CartItem): Promise<CartAck | null> {
    const { counters, logger, selfId } = this.#context
    const { user, hash, record, holders } = item
    try {
      this.#checkMayExist(user)
      const [, needFull] = await Promise.all([this.#homes.take(user, record), this.#store(item)])
      const others = holders.filter((member) => member !== selfId)
      this.#shelf.noteDelivered(user, others, hash)
      // Its disk may have lost what it once had.
      const [sender] = holders
      const own = this.#shelf.get(user)?.hash
      if (sender !== undefined && own !== undefined && own !== hash)
        this.#shelf.noteLacking(user, sender, own)
      this.#hooks.delivered(user)
      return { user, member: selfId, needFull }
    } catch (error) {
      if (!isFault(error)) throw error
      counters.add('cart_updates_refused_total')
      logger.debug({ from, code: error.code, reason: error.message }, 'a cart was refused')
      return null
    }
  }

  #checkMayExist(user: UserId): void {
    const { settings, logTime, stores } = this.#context
    if (isOverdueGuest(user, logTime.nowMs(), settings.guestCartDays))
      throw new Fault('forbidden', 'this guest’s cart has expired')
    // A cart that is here was not erased.
    if (this.#shelf.get(user) !== null) return
    if (stores.local.endedSessions.isErased(user)) throw new Fault('forbidden', 'this account was erased')
  }

  /** True when something is missing here, and only the whole document helps. */
  async #store({ user, hash, bytes, before }: CartItem): Promise<boolean> {
    if (bytes === null) return this.#shelf.get(user)?.hash !== hash
    const update = Buffer.from(bytes, 'base64')
    // A home tells its shopper of what others added, so it looks into each cart.
    if (before !== null && !this.#homes.isHome(user)) {
      const change = { before, after: hash, delta: update }
      if (await this.#shelf.append(user, change)) {
        this.#hooks.merged(user, [])
        return false
      }
    }
    const { value: merge, changed } = await this.#shelf.update(user, ({ document }) =>
      document.hasAlready(hash, update) ? nothingNew : document.merge(update),
    )
    if (merge.kind === 'need-full') return true
    if (changed) this.#hooks.merged(user, merge.additions)
    return false
  }

  /** A member answers only for what the asker may hold. */
  async #answerPull(
    from: MemberId,
    { user, membersVersion }: PeerRequestOf<'cart-pull'>,
  ): Promise<PeerResponseOf<'cart-pull'>> {
    const mayAsk = (): boolean =>
      this.#homes.serverSet(user).includes(from) || this.#homes.record(user)?.home === from
    if (!mayAsk()) await this.#context.members.learn(membersVersion, from)
    if (!mayAsk()) {
      throw new Fault('conflict', 'the asker is not in the user’s server set', {
        membersVersion: this.#context.members.version(),
      })
    }
    const stored = this.#shelf.stored(user)
    return {
      record: this.#homes.record(user),
      bytes: stored?.bytes.toBase64() ?? null,
      hash: stored?.hash ?? null,
      membersVersion: this.#context.members.version(),
    }
  }

  /** Fetches a cart from a member and merges it; false when it gave no (valid) answer. */
  async pullFrom(user: UserId, member: MemberId, timeoutMs: number): Promise<boolean> {
    const { members, peers } = this.#context
    try {
      const request = { kind: 'cart-pull', user, membersVersion: members.version() } as const
      const { record, bytes, hash, membersVersion } = await peers.ask(member, request, { timeoutMs })
      // By a newer list, the latest changes may be at members that this node would not ask.
      await members.learn(membersVersion, member)
      const isCurrent = members.version() >= membersVersion
      if (bytes === null || hash === null) {
        await this.#homes.take(user, record)
        return isCurrent
      }
      const item = { user, record, bytes, hash, before: null, holders: [member] }
      return (await this.#take(member, item))?.needFull === false && isCurrent
    } catch (error) {
      if (!isFault(error)) throw error
      this.#homes.asker.noteFailure('cart-pull', member, error)
      const version = error.data['membersVersion']
      if (typeof version === 'number') await members.learn(version, member)
      return false
    }
  }
}
