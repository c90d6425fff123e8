/**
 * Simulates replicas of an account's cart and a guest's cart, an order log, and a network that retains every
 * message, so that random delivery covers loss, duplication and reordering. Each step is checked against the
 * model.
 */

import { strict as assert } from 'node:assert'
import { CartDocument, requestKey, writerId } from '#crdt/cart.ts'
import type { CartEdit, OrderIntent, OrderOutcome } from '#crdt/types.ts'
import { isSoukError } from '#util/errors.ts'
import type { OrderId, VariantId, Tag, UserId } from '#util/ids.ts'
import { CartModel, type ModelOperation } from './model.ts'
import { toEdit, toVariant, type Step } from './steps.ts'

type Replica = {
  user: UserId
  doc: CartDocument
  model: CartModel
  writer: string
  index: number
  /** Recent content hashes, as `StoredCart` tracks them for compaction. */
  earlier: string[]
}
type Message = { user: UserId; bytes: Uint8Array; operations: readonly ModelOperation[] }
type Request = { user: UserId; key: string; edit: CartEdit }

const account = `a${'0'.repeat(32)}` as UserId
const guest = `g1-${'0'.repeat(24)}` as UserId
const hour = 490_000

/** Runs steps on the replicas and checks them against the model. */
export class CartSimulation {
  readonly replicas: Replica[]
  private readonly messages: Message[] = []
  private readonly requests: Request[] = []
  private readonly backups: Message[] = []
  private readonly outcomes = new Map<OrderId, OrderOutcome>()
  readonly soldTo = new Map<Tag, OrderId>()
  private incarnations = 0
  private random: number

  constructor(seed: number, accountReplicas: number) {
    this.random = seed >>> 0
    const users = [...Array.from({ length: accountReplicas }, () => account), guest, guest]
    // Usually all replicas start from one document id; sometimes each creates its own.
    const isOneDocument = seed % 4 > 0
    const documentId = this.drawDocumentId()
    this.replicas = users.map((user, index) => {
      const options = {
        clientId: this.draw(),
        documentId: isOneDocument ? `${user.slice(0, 1)}${documentId}` : this.drawDocumentId(),
      }
      return {
        user,
        index,
        doc: CartDocument.create(options),
        model: new CartModel(),
        writer: this.newWriter(user),
        earlier: [],
      }
    })
  }

  /** Mulberry32. Random client ids cover both orders of any two. */
  private draw(): number {
    this.random = (this.random + 0x6d2b79f5) >>> 0
    let mixed = this.random
    mixed = Math.imul(mixed ^ (mixed >>> 15), mixed | 1)
    mixed ^= mixed + Math.imul(mixed ^ (mixed >>> 7), mixed | 61)
    return (mixed ^ (mixed >>> 14)) >>> 0
  }

  private drawDocumentId(): string {
    return `${this.draw().toString(16).padStart(8, '0')}${this.draw().toString(16).padStart(8, '0')}`
  }

  private newWriter(user: UserId): string {
    this.incarnations += 1
    return writerId(user, `life ${this.incarnations}`, 0)
  }

  run(step: Step): void {
    const replica = this.at(step.replica)
    this.take(step, replica)
    this.deliverOutcomes(replica)
    this.compare(replica)
    this.remember(replica)
  }

  private remember(replica: Replica): void {
    const hash = replica.doc.contentHash()
    if (replica.earlier[0] !== hash) replica.earlier = [hash, ...replica.earlier].slice(0, 8)
  }

  private at(index: number): Replica {
    return this.replicas[index % this.replicas.length] as Replica
  }

  private take(step: Step, replica: Replica): void {
    switch (step.kind) {
      case 'deliver':
        return this.deliver(replica, this.messages.at(-1 - (step.pick % Math.max(1, this.messages.length))))
      case 'sync':
        return this.deliver(replica, this.full(this.at(step.other)))
      case 'push':
        return void this.messages.push(this.full(replica))
      case 'checkout':
        return this.checkout(replica, step)
      case 'submit':
        return this.submit(replica)
      case 'learn':
        return
      case 'mark-sold':
        return this.markAnySold(replica, step.pick)
      case 'restart':
        return this.open(replica, this.full(replica))
      case 'reopen': // evicted and reloaded: the same writer id with a new Yjs client
        replica.doc = CartDocument.load(replica.doc.encode(), { clientId: this.draw() })
        replica.earlier = []
        return
      case 'backup':
        return void this.backups.push(this.full(replica))
      case 'restore':
        return this.open(replica, this.backups[step.pick % Math.max(1, this.backups.length)])
      case 'compact':
        replica.doc = replica.doc.compact({
          clientId: this.draw(),
          documentId: this.drawDocumentId(),
          hour,
          earlier: replica.earlier,
        })
        return
      case 'merge-guest':
        return this.mergeGuest(replica, this.at(step.other))
      case 'add':
      case 'keyed-add':
      case 'set':
      case 'keyed-set':
      case 'remove':
      case 'keyed-remove':
      case 'clear':
      case 'retry':
      case 'misuse':
        return this.shop(step, replica)
    }
  }

  private shop(step: Step, replica: Replica): void {
    const isKeyed = step.kind.startsWith('keyed-')
    if (step.kind === 'retry' || step.kind === 'misuse') {
      const request = this.requests[step.pick % Math.max(1, this.requests.length)]
      if (request === undefined || request.user !== replica.user) return
      if (step.kind === 'retry') return this.edit(replica, request.edit, request.key)
      return this.edit(replica, { kind: 'add', variant: toVariant(step), quantity: 500 }, request.key)
    }
    const edit = toEdit(step)
    const key = isKeyed ? `key ${this.requests.length}` : undefined
    if (key !== undefined) this.requests.push({ user: replica.user, key, edit })
    this.edit(replica, edit, key)
  }

  private edit(replica: Replica, edit: CartEdit, key: string | undefined): void {
    const made = key === undefined ? undefined : requestKey(replica.user, key, edit)
    const tag = made === undefined ? null : `k:${made.keyHash}${made.operationHash}`
    const original = this.requests.find((request) => request.key === key && request.user === replica.user)
    if (original !== undefined && JSON.stringify(original.edit) !== JSON.stringify(edit)) {
      const first = requestKey(replica.user, original.key, original.edit)
      const isKnown = replica.model.knowsTag(`k:${first.keyHash}${first.operationHash}`)
      // A replica can't detect the reuse of a key that it has not seen, so skip the step.
      if (!isKnown) return
      assert.throws(
        () => replica.doc.edit(edit, replica.writer, made),
        (error) => isSoukError(error) && error.code === 'key-reused',
      )
      return
    }
    const { update } = replica.doc.edit(edit, replica.writer, made)
    const plain = { variant: '' as VariantId, quantity: 0, ...edit }
    const operations = replica.model.edit(plain, replica.writer, tag)
    assert.equal(
      update === null,
      operations.length === 0,
      'the document takes an edit for a retry, or the other way round',
    )
    this.publish(replica, update, operations)
  }

  private publish(replica: Replica, update: Uint8Array | null, operations: readonly ModelOperation[]): void {
    if (update !== null) this.messages.push({ user: replica.user, bytes: update, operations })
  }

  private full(replica: Replica): Message {
    return { user: replica.user, bytes: replica.doc.encode(), operations: replica.model.all() }
  }

  private deliver(replica: Replica, message: Message | undefined): void {
    if (message === undefined || message.user !== replica.user) return
    const result = replica.doc.merge(message.bytes)
    if (result.kind === 'merged') replica.model.learn(message.operations)
  }

  private open(replica: Replica, message: Message | undefined): void {
    if (message === undefined || message.user !== replica.user) return
    replica.doc = CartDocument.load(message.bytes, { clientId: this.draw() })
    replica.model = new CartModel(message.operations)
    replica.writer = this.newWriter(replica.user)
    replica.earlier = []
  }

  private mergeGuest(into: Replica, from: Replica): void {
    if (into.user !== account || from.user !== guest) return
    const operations = from.model.all()
    into.model.learn(operations)
    this.publish(into, into.doc.mergeGuest(from.doc), operations)
    const forwarded = from.doc.setForwardedTo(account)
    this.publish(from, forwarded, [])
    assert.equal(from.doc.forwardedTo, account)
    assert.equal(into.doc.forwardedTo, null, 'an account forwards nowhere')
  }

  private checkout(replica: Replica, step: Step): void {
    const { lines, tags, dots } = replica.doc.checkout()
    // Few order keys, so that two home servers create different intents for one order id.
    const order = `o${replica.user.slice(0, 1)}${String(step.pick % 6).padStart(31, '0')}`.replace(
      'og',
      'ob',
    ) as OrderId
    const verdict: OrderIntent['verdict'] =
      lines.length === 0 ? 'empty-cart' : step.quantity % 8 === 0 ? 'cart-changed' : 'agreed'
    if (this.outcomes.has(order)) return
    const intent: OrderIntent = {
      id: order,
      user: replica.user,
      bodyHash: 'b',
      cartHash: 'c',
      currency: 'USD',
      lines: lines.map((line) => ({ ...line, sku: null, title: '', unitPrice: 100 })),
      lineMetadata: lines.map(({ metadata }) => metadata ?? null),
      tags,
      dots,
      catalogVersion: 1,
      verdict,
      terms: { availabilityIndex: 0 },
      createdAtMs: step.pick,
    }
    const operation: ModelOperation = { is: 'intent', order, holds: verdict === 'agreed', tags, lines }
    const update = replica.doc.addIntent(intent)
    replica.model.learn([operation])
    this.publish(replica, update, [operation])
  }

  /** The log: the first intent applied for an order id is final, and no tag is sold twice (guarantee P4). */
  private submit(replica: Replica): void {
    for (const intent of replica.doc.pendingIntents()) {
      if (this.outcomes.has(intent.id)) continue
      const sold = intent.tags.filter((tag) => this.soldTo.has(tag))
      if (intent.verdict !== 'agreed') {
        this.outcomes.set(intent.id, { status: 'refused', reason: intent.verdict })
      } else if (sold.length > 0) {
        const soldTags = Object.fromEntries(sold.map((tag) => [tag, this.soldTo.get(tag) as OrderId]))
        this.outcomes.set(intent.id, { status: 'refused', reason: 'already-sold', soldTags })
      } else if (intent.createdAtMs % 5 === 0) {
        this.outcomes.set(intent.id, { status: 'cancelled' })
      } else {
        for (const tag of intent.tags) this.soldTo.set(tag, intent.id)
        this.outcomes.set(intent.id, { status: 'placed', tags: intent.tags })
      }
    }
  }

  /** Delivers the log's outcomes for the replica's pending intents. */
  private deliverOutcomes(replica: Replica): void {
    for (const { id } of replica.doc.pendingIntents()) {
      const outcome = this.outcomes.get(id)
      if (outcome === undefined) continue
      const update = this.recordOutcome(replica, (doc) => doc.recordOutcome(id, outcome))
      const sold: [string, OrderId][] =
        outcome.status === 'placed'
          ? outcome.tags.map((tag) => [tag, id])
          : outcome.status === 'refused'
            ? Object.entries(outcome.soldTags ?? {})
            : []
      const operations: ModelOperation[] = [
        { is: 'decided', order: id },
        ...sold.map(([tag, order]): ModelOperation => ({ is: 'sold', tag, order })),
      ]
      replica.model.learn(operations)
      this.publish(replica, update, operations)
    }
  }

  /**
   * Checks that equal replicas stay equal when each records the outcome, which is why outcomes are not
   * replicated.
   */
  private recordOutcome(
    { doc }: Replica,
    record: (doc: CartDocument) => Uint8Array | null,
  ): Uint8Array | null {
    const twins = this.replicas.filter((one) => one.doc.contentHash() === doc.contentHash())
    const copies = twins.map((twin) => CartDocument.load(twin.doc.encode(), { clientId: this.draw() }))
    const update = record(doc)
    for (const copy of copies) record(copy)
    assert.ok(copies.every((copy) => copy.contentHash() === doc.contentHash()))
    return update
  }

  private markAnySold(replica: Replica, pick: number): void {
    const orders = [...new Set(this.soldTo.values())]
    const order = orders[pick % Math.max(1, orders.length)]
    if (order !== undefined) this.markSold(replica, order)
  }

  private markSold(replica: Replica, order: OrderId): void {
    const tags = [...this.soldTo].filter(([, by]) => by === order).map(([tag]) => tag)
    const operations = tags.map((tag): ModelOperation => ({ is: 'sold', tag, order }))
    const update = this.recordOutcome(replica, (doc) => doc.markSold(order, tags))
    replica.model.learn(operations)
    this.publish(replica, update, operations)
  }

  private compare(replica: Replica): void {
    const { doc, model, index } = replica
    const checkout = doc.checkout()
    assert.deepEqual(checkout.lines, model.lines(), `replica ${index}: lines`)
    assert.deepEqual(doc.contents().lines, model.lines(), `replica ${index}: contents`)
    assert.deepEqual(checkout.tags, model.tags(), `replica ${index}: tags`)
    assert.deepEqual([...checkout.dots].sort(), model.dots(), `replica ${index}: dots`)
    const ordering = [
      ...new Set(model.undecided().flatMap((intent) => (intent.holds ? [intent.order] : []))),
    ].sort()
    assert.deepEqual(
      doc.contents().ordering.map(({ order }) => order),
      ordering,
      `replica ${index}: ordering`,
    )
    for (const name of [...checkout.tags, ...checkout.dots]) {
      assert.ok(!model.isGone(name), `replica ${index}: ${name} came back`)
    }
  }

  private exchangeAll(): void {
    for (const to of this.replicas) {
      for (const from of this.replicas) {
        if (from !== to) this.deliver(to, this.full(from))
        this.deliverOutcomes(to)
        this.compare(to)
      }
    }
  }

  /** Exchanges all states until no intent is pending, then asserts convergence. */
  settle(): void {
    this.exchangeAll()
    for (const replica of this.replicas) this.submit(replica)
    for (const replica of this.replicas) {
      this.deliverOutcomes(replica)
      if (replica.user === account)
        for (const order of new Set(this.soldTo.values())) this.markSold(replica, order)
    }
    this.exchangeAll()
    this.exchangeAll()
    for (const user of [account, guest]) {
      const group = this.replicas.filter((replica) => replica.user === user)
      const [first] = group
      assert.ok(first)
      const everything = new CartModel(group.flatMap((replica) => replica.model.all()))
      for (const { doc } of group) {
        assert.deepEqual(doc.contents(), { lines: everything.lines(), ordering: [] })
        assert.equal(doc.contentHash(), first.doc.contentHash(), 'content hashes differ')
        assert.equal(doc.documentId, first.doc.documentId)
        const again = CartDocument.load(doc.encode(), { clientId: this.draw() })
        assert.equal(again.contentHash(), doc.contentHash(), 'loading changes the content')
        // A forwarded guest cart is no longer served, and does not learn what the account ordered.
        if (user === guest) continue
        for (const tag of doc.checkout().tags) assert.ok(!this.soldTo.has(tag), 'a sold entry is in the cart')
      }
    }
  }
}
