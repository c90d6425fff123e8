import { sumBy } from 'es-toolkit/math'
import { RunningDigest } from '#util/digest.ts'
import type { Digest, OrderId, Tag, UserId } from '#util/ids.ts'
import type { RecordedOutcome } from './intents.ts'
import { compareLines, toLineId, withMetadata } from './lines.ts'
import { isKeyedTag, splitDot, splitKeyedTag } from './names.ts'
import { mapNames, type CartEntry, type Operation, type OperationValue, type MapName } from './operations.ts'
import { isRemovedInSummary, type Summary } from './summaries.ts'
import type { CartContents, CartLine, Checkout, OrderIntent } from './types.ts'

/**
 * Decides which outcome counts if one order has several, which only a bug could cause. The lowest rank wins,
 * so a sale is never undone.
 */
const outcomeRank = { placed: 0, refused: 1, cancelled: 2 }

function ascendingBy<Item>(key: (item: Item) => string): (a: Item, b: Item) => number {
  return (a, b) => (key(a) < key(b) ? -1 : key(a) > key(b) ? 1 : 0)
}

const noOperations: ReadonlyMap<string, Operation> = new Map()
const byDot = ascendingBy((entry: CartEntry) => entry.dot)

/**
 * Adds `value` to the list under `key`, unless it is there. Nearly all lists have one value, for which a Set
 * is wasteful.
 */
function addToList<Key, Value>(lists: Map<Key, readonly Value[]>, key: Key, value: Value): void {
  const list = lists.get(key)
  if (list === undefined) lists.set(key, [value])
  else if (!list.includes(value)) lists.set(key, [...list, value])
}

/** The grow-only set of a replica's operations, with the indexes and cart contents derived from it. */
export class OperationSet {
  readonly entries = new Map<string, CartEntry>()
  readonly removed = new Set<string>()
  readonly sold = new Map<Tag, readonly OrderId[]>()
  readonly summaries = new Map<string, Summary>()
  readonly forwarded = new Set<UserId>()
  hasMetadata = false
  /**
   * The operations by root map and key. A map is created on first use, because even an empty `Map` takes 200
   * bytes.
   */
  private readonly byMap: { [Name in MapName]?: Map<string, Operation> } = {}
  private readonly intentsByOrder = new Map<OrderId, OrderIntent[]>()
  private readonly outcomes = new Map<OrderId, RecordedOutcome[]>()
  /** Idempotency key hash → hashes of the edits seen with that key. */
  private readonly editsByKey = new Map<string, readonly string[]>()
  private readonly counters = new Map<string, number>()
  private liveCache: readonly CartEntry[] | null = null
  private checkoutCache: Checkout | null = null
  private hashCache: string | null = null
  private readonly digest = new RunningDigest()

  /**
   * Adds an operation; returns false for a duplicate. The caller must have checked that a known key has the
   * same value.
   */
  add(operation: Operation): boolean {
    const map = (this.byMap[operation.map] ??= new Map())
    if (map.has(operation.key)) return false
    map.set(operation.key, operation)
    this.digest.add(toDigestInput(operation))
    this.index(operation)
    this.updateCaches(operation)
    return true
  }

  private updateCaches(added: Operation): void {
    this.checkoutCache = null
    this.hashCache = null
    // Adding a cart entry never removes another entry, so the cached list of live entries can be updated in
    // place. Any other kind of operation invalidates the cache.
    if (added.map !== 'e' || this.liveCache === null) this.liveCache = null
    else if (!this.isRemoved(added.entry)) {
      const place = this.liveCache.findLastIndex((entry) => byDot(entry, added.entry) < 0) + 1
      this.liveCache = this.liveCache.toSpliced(place, 0, added.entry)
    }
  }

  private getMap(name: MapName): ReadonlyMap<string, Operation> {
    return this.byMap[name] ?? noOperations
  }

  private index(operation: Operation): void {
    switch (operation.map) {
      case 'e':
        this.entries.set(operation.entry.dot, operation.entry)
        this.hasMetadata ||= operation.entry.metadata !== undefined
        this.observe(operation.entry.dot)
        this.observe(operation.entry.tag)
        return
      case 'x':
        this.removed.add(operation.name)
        this.observe(operation.name)
        return
      case 's':
        addToList(this.sold, operation.tag, operation.order)
        this.observe(operation.tag)
        return
      case 'i': {
        const intents = [...this.getIntents(operation.intent.id), operation.intent]
        this.intentsByOrder.set(operation.intent.id, intents.sort(ascendingBy(JSON.stringify)))
        return
      }
      case 'd':
        this.outcomes.getOrInsert(operation.order, []).push(operation.outcome)
        return
      case 'b': {
        const { seen, live, removedDots, removedTags } = operation.summary
        this.summaries.set(operation.documentId, operation.summary)
        for (const name of [...live, ...removedDots, ...removedTags.keys()]) this.observe(name)
        for (const [writer, n] of seen) this.observe(`${writer}.${n}`)
        return
      }
      case 'f':
        this.forwarded.add(operation.account)
    }
  }

  /**
   * Indexes an id. For `writer.counter` it tracks the highest counter; for a `k:…` request id, the edit's
   * hash.
   */
  private observe(name: string): void {
    if (isKeyedTag(name)) {
      const { keyHash, operationHash } = splitKeyedTag(name)
      addToList(this.editsByKey, keyHash, operationHash)
      return
    }
    const { writer, n } = splitDot(name)
    if (n > (this.counters.get(writer) ?? 0)) this.counters.set(writer, n)
  }

  get size(): number {
    return sumBy(mapNames, (name) => this.getMap(name).size)
  }

  inMap(name: MapName): Iterable<Operation> {
    return this.getMap(name).values()
  }

  *values(): Iterable<Operation> {
    for (const name of mapNames) yield* this.getMap(name).values()
  }

  /** Returns the entry ids (dots) and request ids (tags) of all cart entries, including removed ones. */
  dotsAndTags(): Set<string> {
    return new Set([...this.entries.values()].flatMap((entry) => [entry.dot, entry.tag]))
  }

  getValue(name: MapName, key: string): OperationValue | undefined {
    return this.getMap(name).get(key)?.value
  }

  getEditHashes(keyHash: string): readonly string[] {
    return this.editsByKey.get(keyHash) ?? []
  }

  nextDot(writer: string): string {
    return `${writer}.${(this.counters.get(writer) ?? 0) + 1}`
  }

  /**
   * Returns each writer (one run of a node that edited this cart) with the highest entry number seen from it.
   */
  writers(): Iterable<[string, number]> {
    return this.counters
  }

  isDotRemoved(dot: string): boolean {
    if (this.removed.has(dot) || this.sold.has(dot as Tag)) return true
    for (const summary of this.summaries.values()) if (isRemovedInSummary(summary, dot)) return true
    return false
  }

  isTagRemoved(tag: Tag): boolean {
    if (this.removed.has(tag) || this.sold.has(tag)) return true
    for (const summary of this.summaries.values()) if (summary.removedTags.has(tag)) return true
    return false
  }

  isRemoved(entry: CartEntry): boolean {
    return this.isDotRemoved(entry.dot) || (entry.tag !== entry.dot && this.isTagRemoved(entry.tag))
  }

  /**
   * Returns the entries that are neither removed nor sold, sorted by id. Includes those reserved by a pending
   * order.
   */
  live(): readonly CartEntry[] {
    this.liveCache ??= [...this.entries.values()].filter((entry) => !this.isRemoved(entry)).sort(byDot)
    return this.liveCache
  }

  intents(): OrderIntent[] {
    if (this.intentsByOrder.size === 0) return []
    return [...this.intentsByOrder].sort(ascendingBy(([order]) => order)).flatMap(([, intents]) => intents)
  }

  pendingIntents(): OrderIntent[] {
    return this.intents().filter((intent) => !this.outcomes.has(intent.id))
  }

  getIntents(order: OrderId): readonly OrderIntent[] {
    return this.intentsByOrder.get(order) ?? []
  }

  getOutcome(order: OrderId): RecordedOutcome | null {
    const ranked = (this.outcomes.get(order) ?? []).toSorted(
      (a, b) => outcomeRank[a.status] - outcomeRank[b.status] || ascendingBy(JSON.stringify)(a, b),
    )
    return ranked[0] ?? null
  }

  tagsSoldTo(order: OrderId): Tag[] {
    return [...this.sold]
      .filter(([, orders]) => orders.includes(order))
      .map(([tag]) => tag)
      .sort()
  }

  /**
   * Returns the request ids (tags) of the cart entries that pending orders reserve. Only orders with the
   * verdict `agreed` count. Any other verdict means that the cart was empty or differed from what the shopper
   * saw, so the order will be refused.
   */
  private reservedTags(): Set<Tag> {
    const agreed = this.pendingIntents().filter((intent) => intent.verdict === 'agreed')
    return new Set(agreed.flatMap((intent) => intent.tags))
  }

  /**
   * Returns the live entries that no pending order reserves. A request that was retried on another node can
   * appear as two entries with the same tag.
   */
  visible(): readonly CartEntry[] {
    if (this.intentsByOrder.size === 0) return this.live()
    const reserved = this.reservedTags()
    return this.live().filter((entry) => !reserved.has(entry.tag))
  }

  checkout(): Checkout {
    return (this.checkoutCache ??= toCheckout(this.visible()))
  }

  /** Returns whether any entry was sold or reserved, or may have been before a compaction. */
  mayHaveOrders(): boolean {
    return this.sold.size + this.intentsByOrder.size + this.outcomes.size + this.summaries.size > 0
  }

  /** Returns the cart entries that each order bought, since the last compaction. */
  ordered(): Checkout[] {
    const taken = new Map<OrderId, CartEntry[]>()
    for (const entry of this.entries.values())
      for (const order of this.sold.get(entry.tag) ?? []) taken.getOrInsert(order, []).push(entry)
    return [...taken.values()].map(toCheckout)
  }

  contents(): CartContents {
    const { lines: visibleLines } = this.checkout()
    if (this.intentsByOrder.size === 0) return { lines: visibleLines, ordering: [] }
    const ordering = new Map<OrderId, CartLine[]>()
    for (const intent of this.pendingIntents()) {
      if (intent.verdict !== 'agreed' || ordering.has(intent.id)) continue
      const lines = intent.lines.map(({ variant, quantity }) => ({ variant, quantity }))
      ordering.set(intent.id, lines.sort(compareLines))
    }
    return {
      lines: visibleLines,
      ordering: [...ordering].map(([order, lines]) => ({ order, lines })),
    }
  }

  contentHash(): string {
    return (this.hashCache ??= this.digest.toDigest())
  }
}

function toDigestInput({ map, key, value }: Operation): string {
  return JSON.stringify([map, key, value])
}

/**
 * Returns the content hash after adding operations, which must all be new, to the content with hash `before`.
 */
export function hashAfter(before: string, operations: readonly Operation[]): string {
  const digest = new RunningDigest(before as Digest)
  for (const operation of operations) digest.add(toDigestInput(operation))
  return digest.toDigest()
}

/**
 * Groups cart entries into lines, and returns the lines with the ids of the entries. A line's quantity is its
 * largest `set` entry plus all of its `add` entries. Entries with the same request id (tag) are retries, and
 * count once.
 */
export function toCheckout(entries: readonly CartEntry[]): Checkout {
  const tags = new Set<Tag>()
  const sums = new Map<string, { entry: CartEntry; largestSet: number; added: number }>()
  for (const entry of entries) {
    if (tags.has(entry.tag)) continue
    tags.add(entry.tag)
    const sum = sums.getOrInsert(toLineId(entry), { entry, largestSet: 0, added: 0 })
    if (entry.kind === 'a') sum.added += entry.quantity
    else sum.largestSet = Math.max(sum.largestSet, entry.quantity)
  }
  const lines: CartLine[] = []
  for (const { entry, largestSet, added } of sums.values())
    lines.push(withMetadata({ variant: entry.variant, quantity: largestSet + added }, entry.metadata))
  return { lines: lines.sort(compareLines), tags: [...tags].sort(), dots: entries.map((entry) => entry.dot) }
}
