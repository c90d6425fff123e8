import { clamp } from 'es-toolkit/math'
import type { CartContext } from '#node/shop/carts/carts-table.ts'
import {
  cartBatches,
  type CartAck,
  type CartTransfer,
  type CartWatermark,
} from '#node/shop/carts/messages.ts'
import type { Change } from '#node/shop/carts/store.ts'
import type { MemberId, UserId } from '#util/ids.ts'
import { batchDelayMs, type CartBacklog } from './backlog.ts'
import { pushTimeoutMs, type CartReplicator } from './replicator.ts'

/**
 * How long a response waits for the acks of the preferred members, which get each edit at once, before the
 * other members get the edit too (a hedged request: Dean and Barroso, 2013, "The tail at scale"). Within these
 * bounds, it waits twice as long as the next member's latest ack took. If all members are busy, a further
 * message would only make them busier.
 */
const hedgeDelay = { minMs: 25, maxMs: 250 }
/** A queue with this many edits is sent at once. Storing them blocks the member for a few milliseconds. */
const batchSizeMax = 32

/** The edits that wait to be sent to one member, at most one per cart. */
type Queue = {
  readonly items: Map<UserId, CartTransfer>
  readonly acks: PromiseWithResolvers<Map<UserId, CartAck>>
  isUrgent: boolean
}

/**
 * Sends this node's cart edits to their server sets as they happen, as one numbered stream. It also tracks
 * the watermark: the range of edit numbers that all replicas have stored. This node's heartbeat announces
 * that range.
 */
export class CartStream {
  readonly #context: CartContext
  readonly #replicator: CartReplicator
  readonly #backlog: CartBacklog
  readonly #queues = new Map<MemberId, Queue>()
  /** The sequence numbers of the edits that some member has yet to respond to, in ascending order. */
  readonly #inFlight = new Set<number>()
  /** How long each member took to acknowledge the latest message that it did acknowledge. */
  readonly #ackTimesMs = new Map<MemberId, number>()
  #lastSent = 0
  #lastFailed = 0

  constructor(context: CartContext, replicator: CartReplicator, backlog: CartBacklog) {
    this.#context = context
    this.#replicator = replicator
    this.#backlog = backlog
    // When the server sets change, exclude all earlier edits from the watermark. They were sent to the old
    // sets, so new members may lack them.
    context.homes.setsChanged.on(() => (this.#lastFailed = this.#lastSent))
  }

  /**
   * Returns the range of edits that every member of their server sets has. A failed edit is left to
   * anti-entropy.
   */
  watermark(): CartWatermark {
    const [first = this.#lastSent + 1] = this.#inFlight
    return { incarnation: this.#context.incarnationId, after: this.#lastFailed, through: first - 1 }
  }

  /**
   * Sends a change (null: the whole cart) to the server set, and returns the number of acks, counting this
   * node. Resolves at `wanted` acks, when all live members have responded, or on timeout. If `wanted` > 1, it
   * also waits for an ack from another zone where possible, so that an acknowledged change survives the loss
   * of a zone.
   */
  push(user: UserId, change: Change | null, wanted: number): Promise<number> {
    const { clock, homes, selfId } = this.#context
    const item = this.#replicator.createItem(user, change)
    const others = homes.serverSet(user).filter((member) => member !== selfId)
    const live = this.#rank(others.filter((member) => !homes.lookup.isKnownDead(member)))
    if (item === null || live.length === 0) return Promise.resolve(1)
    // Track the edit in the watermark (the range of edits that all replicas have) only if every member of the
    // set is alive. An edit that skips a dead member would count as failed. The range restarts after each
    // failed edit, so it would no longer confirm the earlier edits of other carts.
    if (change !== null && change.sequence > this.#lastSent && live.length === others.length) {
      item.sequence = this.#lastSent = change.sequence
      this.#inFlight.add(change.sequence)
    }
    const { promise, resolve, reject } = Promise.withResolvers<number>()
    const waiting = new Set(live)
    let acks = 1
    let needsOtherZone = wanted > 1
    // Send the edit to one member at once even if the response waits for none, so that it soon has a second copy.
    const urgentCount = Math.max(1, wanted - 1)
    const nextAckMs = this.#ackTimesMs.get(live[urgentCount] ?? selfId) ?? 0
    const hedgeDelayMs = clamp(2 * nextAckMs, hedgeDelay.minMs, hedgeDelay.maxMs)
    const hedge = (): void => waiting.forEach((member) => this.#hurry(member))
    const timers = [clock.timer(hedgeDelayMs, hedge), clock.timer(pushTimeoutMs, () => resolve(acks))]
    const onResponse = (member: MemberId, isStored: boolean): void => {
      waiting.delete(member)
      if (isStored) acks += 1
      else hedge()
      if (isStored && this.#isInOtherZone(member)) needsOtherZone = false
      if (waiting.size === 0) this.#finish(item, acks > others.length)
      const awaitsZone = needsOtherZone && waiting.values().some((other) => this.#isPreferred(other))
      if (waiting.size > 0 && (acks < wanted || awaitsZone)) return
      for (const cancel of timers) cancel()
      resolve(acks)
    }
    live.forEach((member, rank) => {
      this.#deliver(member, item, rank < urgentCount).then((isStored) => onResponse(member, isStored), reject)
    })
    if (wanted <= 1) resolve(acks)
    return promise
  }

  #finish({ user, sequence }: CartTransfer, isEverywhere: boolean): void {
    if (isEverywhere) this.#backlog.renew(user)
    if (sequence === undefined) return
    this.#inFlight.delete(sequence)
    if (!isEverywhere) this.#lastFailed = Math.max(this.#lastFailed, sequence)
  }

  #isInOtherZone(member: MemberId): boolean {
    const { members, selfId } = this.#context
    return members.get(member)?.zone !== members.get(selfId)?.zone
  }

  /**
   * Returns whether a response should wait for this member's ack to get a copy in another zone. A slow member
   * is not waited for, even if it is in another zone.
   */
  #isPreferred(member: MemberId): boolean {
    return this.#isInOtherZone(member) && !this.#context.failureDetector.isSlow(member)
  }

  /**
   * Sorts members by whose ack a shopper's response should wait for. Members in other zones come first, and
   * slow members last. Ties are broken by round-trip time, and then by id, starting with the next id above
   * this node's and wrapping around.
   *
   * With this order, each node has the same partner for most carts, which makes batches larger and spreads
   * the load evenly.
   */
  #rank(members: MemberId[]): MemberId[] {
    const { failureDetector, roundTrips, selfId } = this.#context
    const group = (member: MemberId): number =>
      failureDetector.isSlow(member) ? 2 : Number(!this.#isInOtherZone(member))
    return members.sort(
      (one, other) =>
        group(one) - group(other) ||
        roundTrips.distanceMs(one) - roundTrips.distanceMs(other) ||
        Number(one < selfId) - Number(other < selfId) ||
        (one < other ? -1 : 1),
    )
  }

  /**
   * Sends an item, and then the full state if the member lacks earlier edits. Returns whether it stored the
   * content.
   */
  async #deliver(member: MemberId, item: CartTransfer, isUrgent: boolean): Promise<boolean> {
    const ack = (await this.#enqueue(member, item, isUrgent)).get(item.user)
    const full = ack?.needFull ? this.#replicator.createItem(item.user, null) : null
    const last = full === null ? ack : (await this.#enqueue(member, full, true)).get(item.user)
    return last?.needFull === false
  }

  #enqueue(member: MemberId, item: CartTransfer, isUrgent: boolean): Promise<Map<UserId, CartAck>> {
    const { clock } = this.#context
    const earlier = this.#queues.get(member)
    // If the queue already has an edit of this cart, send the queue first. An ack identifies only the user,
    // so one message must not hold two edits of the same cart.
    if (earlier?.items.has(item.user)) this.#flush(member, earlier)
    const queue = this.#queues.getOrInsertComputed(member, createQueue)
    queue.items.set(item.user, item)
    if (isUrgent || queue.items.size >= batchSizeMax) this.#hurry(member)
    else if (queue.items.size === 1) clock.timer(batchDelayMs, () => this.#flush(member, queue))
    return queue.acks.promise
  }

  /** Sends the member's queue, if it has one, in the next iteration of the event loop. */
  #hurry(member: MemberId): void {
    const queue = this.#queues.get(member)
    if (queue === undefined || queue.isUrgent) return
    queue.isUrgent = true
    this.#context.clock.defer(() => this.#flush(member, queue))
  }

  #flush(member: MemberId, queue: Queue): void {
    if (this.#queues.get(member) !== queue) return
    this.#queues.delete(member)
    const sent = Array.from(cartBatches(queue.items.values()), (batch) => this.#send(member, batch))
    queue.acks.resolve(Promise.all(sent).then((acks) => new Map(acks.flat().map((ack) => [ack.user, ack]))))
  }

  async #send(member: MemberId, items: readonly CartTransfer[]): Promise<CartAck[]> {
    const { clock } = this.#context
    const beganMs = clock.monotonicMs()
    const acks = await this.#replicator.send(member, items)
    if (acks.length > 0) this.#ackTimesMs.set(member, clock.monotonicMs() - beganMs)
    return acks
  }
}

function createQueue(): Queue {
  return { items: new Map(), acks: Promise.withResolvers(), isUrgent: false }
}
