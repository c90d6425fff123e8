/** Pure. The caller passes a fresh random 32-bit `clientId` whenever it opens a document, and a `lineage` to begin one. */
import * as Y from 'yjs'
import { Fault, assert } from '../node/kit/faults.ts'
import type { OrderId, Tag, UserId } from '../node/kit/ids.ts'
import { decisionFacts, editFacts, soldFacts } from './changes.ts'
import { claimedLineage, decodeFrame, encodeFrame } from './encoding.ts'
import type { Frame } from './encoding.ts'
import { forwardedFact, intentFact } from './facts.ts'
import type { Entry, Fact } from './facts.ts'
import { hashAfter, linesOf } from './knowledge.ts'
import { absorbFacts, isFolded, rebaseFacts } from './lineages.ts'
import { addedSizeBytes, emptyState, encodeFull, openState, record, tooLarge, winsOver } from './state.ts'
import type { State } from './state.ts'
import {
  append,
  applyToScratch,
  checkPresent,
  checkUpdate,
  hasAll,
  isAppending,
  keptClientId,
} from './updates.ts'
import type { CheckedUpdate } from './updates.ts'
import {
  cartDocumentSizeBytesMax,
  cartEditSizeBytesMax,
  rebaseGrowthFactor,
  rebaseSizeBytesMin,
} from './types.ts'
import type {
  CartContents,
  CartEdit,
  CartLine,
  Checkout,
  MergeResult,
  OrderIntent,
  OrderOutcome,
  RequestKey,
} from './types.ts'

export type {
  CartContents,
  CartEdit,
  CartLine,
  Checkout,
  IntentContact,
  IntentLine,
  MergeResult,
  OrderIntent,
  OrderOutcome,
  RequestKey,
} from './types.ts'
export { cartDocumentSizeBytesMax, cartEntriesMax, quantityMax } from './types.ts'
export { titleLengthMax } from './intents.ts'
export { newLineage, requestKey, writerId } from './hash.ts'

const nothingNew: MergeResult = { kind: 'merged', changed: false, lineageChanged: false, additions: [] }

/**
 * The content hash after a shopper's edit of content `before`, without the document. Null when the delta is something else,
 * such as an intent, that whoever keeps the cart must see. Faults: `invalid-request`, `too-large`.
 */
export function editedHash(before: string, delta: Uint8Array): string | null {
  const frame = decodeFrame(delta)
  const { facts, hasDeletions } = checkUpdate(frame.update)
  const isEdit =
    frame.kind === 'delta' && !hasDeletions && facts.every(({ map }) => map === 'e' || map === 'x')
  return isEdit ? hashAfter(before, facts) : null
}

/** Whether a full state is as it was encoded, without opening it. */
export function isIntact(state: Uint8Array): boolean {
  try {
    return decodeFrame(state).kind === 'full'
  } catch {
    return false
  }
}

/** One user's cart on one node. Not shared between openings: load it again with a fresh `clientId`. */
export class CartDocument {
  private state: State
  /** Deltas since the last `takeDelta`; null when something came that no delta of this document tells. */
  private deltas: Uint8Array[] | null = []

  private constructor(state: State) {
    this.state = state
  }

  /** A new, empty cart of generation 0. */
  static create(options: { clientId: number; lineage: string }): CartDocument {
    return new CartDocument(emptyState(options, 0))
  }

  /**
   * Opens a full state, from disk or a peer. `edits`: deltas that continued its content, in their order. Faults:
   * `invalid-request` (malformed, or a delta), `too-large`.
   */
  static load(
    state: Uint8Array,
    { clientId, edits = [] }: { clientId: number; edits?: readonly Uint8Array[] },
  ): CartDocument {
    const frame = decodeFrame(state)
    if (frame.kind !== 'full') throw new Fault('invalid-request', 'not a full cart document')
    const document = new CartDocument(openState(frame, state.byteLength, clientId))
    for (const edit of edits) document.replay(edit)
    document.deltas = []
    return document
  }

  /** The content was the same where the edit was made, but the structs of Yjs before it may be other ones. */
  private replay(edit: Uint8Array): void {
    const { lineage, update } = decodeFrame(edit)
    const checked = checkUpdate(update)
    const isNext = lineage === this.state.lineage && isAppending(this.state.doc, checked)
    if (isNext) this.mergeAppended(checked, this.state.sizeBytes + update.byteLength)
    else record(this.state, checked.facts)
  }

  get generation(): number {
    return this.state.generation
  }

  get lineage(): string {
    return this.state.lineage
  }

  /** The full state with its header: what is stored, and what answers `need-full`. */
  encode(): Uint8Array {
    return encodeFull(this.state)
  }

  /** Encoded size; between an edit and the next `encode` an upper estimate. */
  sizeBytes(): number {
    return this.state.sizeBytes
  }

  private delta(facts: readonly Fact[]): Uint8Array | null {
    const update = record(this.state, facts)
    if (update === null) return null
    const delta = this.frameOf(update)
    this.deltas?.push(delta)
    return delta
  }

  private frameOf(update: Uint8Array): Uint8Array {
    const { generation, lineage } = this.state
    return encodeFrame({ kind: 'delta', generation, lineage, restSizeBytes: 0, update })
  }

  /** One delta with all that changed since the last call or the opening; null when only the whole document tells it. */
  takeDelta(): Uint8Array | null {
    const deltas = this.deltas
    this.deltas = []
    if (deltas === null || deltas.length <= 1) return deltas?.[0] ?? null
    return this.frameOf(Y.mergeUpdates(deltas.map((delta) => decodeFrame(delta).update)))
  }

  /**
   * Applies a shopper's edit. The update is a delta to persist and send; null when nothing changed (a
   * retry, or a removal of nothing). Faults: `key-reused`, `invalid-request`, `too-large` (cart is full).
   * A fault changes nothing. After a failed write the caller throws this document away, loads it again and
   * uses a fresh writer.
   */
  edit(edit: CartEdit, writer: string, key?: RequestKey): { update: Uint8Array | null } {
    const facts = editFacts(this.state.knowledge, edit, writer, key)
    const isAddition = facts.some((fact) => fact.map === 'e')
    if (isAddition && this.state.sizeBytes + addedSizeBytes(facts) > cartEditSizeBytesMax) {
      throw new Fault('too-large', 'the cart is full')
    }
    return { update: this.delta(facts) }
  }

  contents(): CartContents {
    return this.state.knowledge.contents()
  }

  checkout(): Checkout {
    return this.state.knowledge.checkout()
  }

  /** The carts that orders took from this one, until a rebase forgets them. */
  ordered(): Checkout[] {
    return this.state.knowledge.ordered()
  }

  /** Records an intent; it holds its tags until decided. The delta is null when it was there already. */
  freeze(intent: OrderIntent): Uint8Array | null {
    return this.delta([intentFact(intent)])
  }

  intents(): OrderIntent[] {
    return this.state.knowledge.intents()
  }

  /** Intents whose order the log has not decided, as far as this document knows. */
  undecidedIntents(): OrderIntent[] {
    return this.state.knowledge.undecidedIntents()
  }

  /** The decision while this document records it; a rebase forgets it, because the log answers again. */
  outcomeOf(id: OrderId): OrderOutcome | null {
    const outcome = this.state.knowledge.outcomeOf(id)
    if (outcome?.status !== 'placed') return outcome
    return { status: 'placed', tags: this.state.knowledge.tagsSoldTo(id) }
  }

  /** The order took entries of this cart. One that was decided at once leaves no other trace, and a rebase forgets this one. */
  hasSoldTo(id: OrderId): boolean {
    return this.state.knowledge.tagsSoldTo(id).length > 0
  }

  /**
   * Records the log's decision; null when it was there already. Copies of one content that do the same have one content again.
   * The same holds for `markSold`.
   */
  decide(id: OrderId, outcome: OrderOutcome): Uint8Array | null {
    return this.delta(decisionFacts(this.state.knowledge, id, outcome))
  }

  /** A sold notice from the orders table; tags may be of entries that are not here yet. */
  markSold(order: OrderId, tags: readonly Tag[]): Uint8Array | null {
    return this.delta(soldFacts(this.state.knowledge, order, tags))
  }

  /**
   * Checks a peer's delta or full state, then takes it. Faults: `invalid-request`, `too-large`. A fault and
   * the answer `need-full` leave this document unchanged.
   */
  merge(incoming: Uint8Array): MergeResult {
    const frame = decodeFrame(incoming)
    const result = this.mergeFrame(frame, incoming.byteLength)
    if (result.kind === 'merged' && result.changed) this.deltas = null
    return result
  }

  private mergeFrame(frame: Frame, sizeBytes: number): MergeResult {
    if (frame.lineage === this.state.lineage) return this.mergeSameLineage(frame)
    if (frame.kind === 'delta') return { kind: 'need-full' }
    return this.mergeOtherLineage(openState(frame, sizeBytes, this.state.doc.clientID))
  }

  /** True when an update that leads to content `hash` brings nothing new, so that it needs no check. */
  hasAlready(hash: string, incoming: Uint8Array): boolean {
    return this.contentHash() === hash && claimedLineage(incoming) === this.state.lineage
  }

  private mergeSameLineage(frame: Frame): MergeResult {
    const { doc, knowledge, generation } = this.state
    if (frame.generation !== generation) throw new Fault('invalid-request', 'a lineage has one generation')
    const checked = checkUpdate(frame.update)
    const isKnown = hasAll(doc, checked)
    if (isKnown && !checked.hasDeletions) {
      checkPresent(doc, checked.facts)
      return nothingNew
    }
    const estimate = this.state.sizeBytes + frame.update.byteLength
    const fits = frame.kind === 'delta' && estimate <= cartDocumentSizeBytesMax
    const isNew = checked.facts.every(({ map, key }) => knowledge.valueOf(map, key) === undefined)
    // Nearly every change of a shopper is of this kind, and a copy of the whole cart costs ten times as much.
    if (fits && isNew && isAppending(doc, checked)) return this.mergeAppended(checked, estimate)
    const scratch = applyToScratch(doc, checked)
    if (scratch === null) {
      if (frame.kind === 'full')
        throw new Fault('invalid-request', 'not a full cart document: something is missing')
      return { kind: 'need-full' }
    }
    checkPresent(scratch, checked.facts)
    checkPresent(scratch, knowledge.everything())
    if (isKnown) return nothingNew
    // A full state repeats what is here, so only for a delta is the sum near enough to spare an encoding.
    const isExact = frame.kind === 'full' || estimate > cartDocumentSizeBytesMax
    const sizeBytes = isExact ? encodeFull({ ...this.state, doc: scratch }).byteLength : estimate
    if (sizeBytes > cartDocumentSizeBytesMax) throw tooLarge()
    const before = knowledge.known()
    scratch.clientID = keptClientId(scratch, doc)
    for (const fact of checked.facts) knowledge.add(fact)
    this.state = { ...this.state, doc: scratch, sizeBytes }
    return { kind: 'merged', changed: true, lineageChanged: false, additions: this.additionsSince(before) }
  }

  private mergeAppended(checked: CheckedUpdate, sizeBytes: number): MergeResult {
    const { doc, knowledge } = this.state
    const before = knowledge.known()
    append(doc, checked)
    for (const fact of checked.facts) knowledge.add(fact)
    this.state.sizeBytes = sizeBytes
    return { kind: 'merged', changed: true, lineageChanged: false, additions: this.additionsSince(before) }
  }

  private mergeOtherLineage(other: State): MergeResult {
    const ours = this.state
    const before = ours.knowledge.known()
    if (winsOver(other, ours)) {
      if (!isFolded(other.knowledge, other.lineage, ours.knowledge))
        record(other, absorbFacts(other.knowledge, ours.knowledge, { forwarded: true }))
      this.state = other
      return { kind: 'merged', changed: true, lineageChanged: true, additions: this.additionsSince(before) }
    }
    if (isFolded(ours.knowledge, ours.lineage, other.knowledge)) return nothingNew
    const update = record(ours, absorbFacts(ours.knowledge, other.knowledge, { forwarded: true }))
    const additions = this.additionsSince(before)
    return { kind: 'merged', changed: update !== null, lineageChanged: false, additions }
  }

  /** Visible entries whose dot and tag were not known before. */
  private additionsSince(known: ReadonlySet<string>): readonly CartLine[] {
    const isNew = (entry: Entry): boolean => !known.has(entry.dot) && !known.has(entry.tag)
    return linesOf(this.state.knowledge.visible().filter(isNew))
  }

  /** Merges a guest's cart into this account's at log-on, tags unchanged. Repeat it when the guest's cart has grown. */
  absorb(guest: CartDocument): Uint8Array | null {
    return this.delta(absorbFacts(this.state.knowledge, guest.state.knowledge, { forwarded: false }))
  }

  /** The account that this guest's cart went to; the smallest id if, by concurrent log-ons, there are several. */
  get forwardedTo(): UserId | null {
    return [...this.state.knowledge.forwarded].sort()[0] ?? null
  }

  setForwardedTo(account: UserId): Uint8Array | null {
    return this.delta([forwardedFact(account)])
  }

  needsRebase(): boolean {
    const { sizeBytes, restSizeBytes } = this.state
    // A large cart must become small again before it counts as full.
    const roomSizeBytes = Math.max(rebaseSizeBytesMin, (cartEditSizeBytesMax - restSizeBytes) / 2)
    const grownSizeBytes = Math.min(rebaseGrowthFactor * restSizeBytes, restSizeBytes + roomSizeBytes)
    return sizeBytes > Math.max(rebaseSizeBytesMin, grownSizeBytes)
  }

  /**
   * A small document of the next generation with the same contents. `hour`: hours since 1970. `earlier`: content hashes
   * that this document had before; replicas that still have such a content take the rebased one as it is.
   */
  rebase(options: {
    clientId: number
    lineage: string
    hour: number
    earlier?: readonly string[]
  }): CartDocument {
    assert(options.lineage !== this.state.lineage, 'a rebase begins a lineage of its own')
    const state = emptyState(options, this.state.generation + 1)
    const { knowledge, lineage: before } = this.state
    const { lineage, hour, earlier = [] } = options
    record(state, rebaseFacts(knowledge, { before, lineage, hour, earlier }))
    encodeFull(state)
    state.restSizeBytes = state.sizeBytes
    return new CartDocument(state)
  }

  /** Order-independent hash of the facts, 64 hex digits; equal on converged replicas. */
  contentHash(): string {
    return this.state.knowledge.contentHash()
  }
}
