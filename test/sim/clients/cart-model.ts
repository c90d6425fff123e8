/**
 * A model of one shopper's cart. From the responses so far it derives lower (P5) and upper (P6) bounds on
 * what any later read may return. Requests with an unknown outcome only widen the bounds.
 */

import { sumByVariant, type LineKey } from '#crdt/lines.ts'
import type { NodeName, OrderId, VariantId } from '#util/ids.ts'

/** Returns the name by which the model knows a line: its variant's id, followed by its metadata. */
export function nameLine({ variant, metadata }: LineKey): VariantId {
  return metadata === undefined ? variant : (`${variant} ${JSON.stringify(metadata)}` as VariantId)
}

/**
 * Returns whether an entry adds to any line of a variant. An erased order no longer tells its lines apart.
 */
export function isOfVariant(entry: Pick<Entry, 'variant'>, variant: VariantId): boolean {
  return entry.variant === variant || entry.variant.startsWith(`${variant} {`)
}

/** The home server and epoch that served a request. */
export type HomeEpoch = { epoch: number; node: NodeName }
/** Where and when a change was acknowledged. */
export type Stamp = HomeEpoch & {
  atMs: number
  /** Whether enough replicas acknowledged the change to survive the loss of the home server. */
  strong: boolean
}

type Removal = {
  /** Null while the outcome is unknown. */
  stamp: Stamp | null
  /** Whether the home server had certainly observed the cart entry when it removed it. */
  observed: boolean
  order: OrderId | null
  /** Whether an order certainly contains the cart entry. */
  sold: boolean
  /** Whether the removal is known not to have happened. */
  undone: boolean
}

/** One addition to the cart, with the removals that may have affected it. */
export type Entry = {
  variant: VariantId
  quantity: number
  key: string
  /** Null while the outcome is unknown. */
  stamp: Stamp | null
  removals: Removal[]
  /** Whether the addition was definitely rejected. */
  refused: boolean
  /** Whether a refused order had reserved the entry. Some replicas may not have seen its release yet. */
  wasReserved: boolean
}

/** A removal with an unknown outcome that may still be in flight. */
type InFlightRemoval = { variants: VariantId | 'all'; ending: Removal; ended: () => boolean }

/** The smallest and largest quantity that a read may return. */
export type Bounds = { least: number; most: number }
/** A read of the cart. It need not reflect changes acknowledged after `requestedAtMs`. */
export type CartRead = HomeEpoch & { complete: boolean; requestedAtMs: number }

type AssignmentTimeLookup = (epoch: number, node: NodeName) => number | null

/** Computes the quantities that a read of the cart may return. */
export class CartModel {
  readonly entries: Entry[] = []
  readonly #assignedAtMs: AssignmentTimeLookup
  #inFlight: InFlightRemoval[] = []

  constructor(assignedAtMs: AssignmentTimeLookup) {
    this.#assignedAtMs = assignedAtMs
  }

  /** Records an addition. Call it before sending the request. */
  beginAddition(variant: VariantId, quantity: number, key: string): Entry {
    this.#inFlight = this.#inFlight.filter(({ ended }) => !ended())
    const removals = this.#inFlight
      .filter(({ variants }) => variants === 'all' || variants === variant)
      .map(({ ending }) => ending)
    const entry: Entry = {
      variant,
      quantity,
      key,
      stamp: null,
      removals,
      refused: false,
      wasReserved: false,
    }
    this.entries.push(entry)
    return entry
  }

  /**
   * Records a remove, set or order, which may remove every existing entry of `variants`. Call it before
   * sending the request.
   */
  beginRemoval(
    variants: VariantId | 'all',
    order: OrderId | null = null,
  ): { entries: Entry[]; ending: Removal } {
    const ending: Removal = { stamp: null, observed: false, order, sold: false, undone: false }
    const entries = this.entries.filter((entry) => variants === 'all' || entry.variant === variants)
    for (const entry of entries) entry.removals.push(ending)
    return { entries, ending }
  }

  /**
   * Records the acknowledgment of a removal. If `sawAll`, the entries that the home server had to know are
   * gone.
   */
  confirmRemoval(
    { entries, ending }: { entries: Entry[]; ending: Removal },
    stamp: Stamp,
    sawAll: boolean,
  ): void {
    ending.stamp = stamp
    if (!sawAll) return
    for (const entry of entries) {
      if (entry.stamp === null || !this.#mustKnow(stamp, entry.stamp)) continue
      const index = entry.removals.indexOf(ending)
      entry.removals[index] = { ...ending, observed: true }
    }
  }

  /** Keeps a removal with an unknown outcome applicable to later additions until `ended` returns true. */
  trackInFlight(variants: VariantId | 'all', ending: Removal, ended: () => boolean): void {
    this.#inFlight.push({ variants, ending, ended })
  }

  /** Records that the order was placed with these quantities. */
  orderPlaced(
    order: OrderId,
    lines: readonly { variant: VariantId; quantity: number }[],
    stamp: Stamp,
  ): void {
    for (const { variant, quantity } of sumByVariant(lines)) {
      const held = this.entries.filter(
        (entry) =>
          isOfVariant(entry, variant) &&
          !entry.refused &&
          entry.removals.some((ending) => ending.order === order),
      )
      // Includes entries removed earlier: the home server may not have seen that removal at checkout.
      const open = held.filter((entry) => !entry.removals.some((ending) => ending.sold))
      const isAll = sum(open) === quantity
      for (const entry of held)
        entry.removals = entry.removals.map((ending) =>
          ending.order === order
            ? {
                ...ending,
                stamp,
                observed: isAll && open.includes(entry),
                sold: isAll && open.includes(entry),
              }
            : ending,
        )
    }
  }

  /** Records that the order was refused or canceled before placement, which releases its cart entries. */
  orderUndone(order: OrderId, heldEntries: boolean): void {
    for (const entry of this.entries) {
      const mine = entry.removals.filter((ending) => ending.order === order)
      for (const ending of mine) ending.undone = true
      if (mine.length === 0) continue
      entry.removals = entry.removals.filter((ending) => ending.order !== order)
      entry.wasReserved ||= heldEntries
    }
  }

  /** Merges a guest's model. Its entries are guaranteed to be visible only after convergence. */
  mergeGuest(guest: CartModel): void {
    const elsewhere = (stamp: Stamp | null): Stamp | null =>
      stamp === null
        ? null
        : { epoch: Number.POSITIVE_INFINITY, node: stamp.node, atMs: stamp.atMs, strong: false }
    for (const entry of guest.entries) {
      entry.stamp = elsewhere(entry.stamp)
      entry.removals = entry.removals.map((ending) => ({ ...ending, stamp: elsewhere(ending.stamp) }))
      this.entries.push(entry)
    }
  }

  /** Marks changes with a single replica as possibly lost. Guarantee P5 covers only changes with two. */
  forgetUnderReplicated(): void {
    for (const entry of this.entries) {
      if (entry.stamp?.strong === false) entry.stamp = null
      entry.removals = entry.removals.map((ending) =>
        ending.stamp?.strong === false && !ending.sold ? { ...ending, observed: false } : ending,
      )
    }
  }

  variants(): VariantId[] {
    return [...new Set(this.entries.map(({ variant }) => variant))]
  }

  /**
   * Returns the quantities of `variant` that a read may return. A null `view` is a read after convergence,
   * which must reflect every acknowledged change.
   */
  limits(variant: VariantId, view: CartRead | null): Bounds {
    const known = (stamp: Stamp | null): boolean =>
      stamp !== null &&
      (view === null || (view.complete && stamp.atMs <= view.requestedAtMs && this.#mustKnow(view, stamp)))
    const limits: Bounds = { least: 0, most: 0 }
    for (const entry of this.entries) {
      if (entry.variant !== variant || entry.refused) continue
      const isGone = entry.removals.some(({ observed, undone, stamp }) => observed && !undone && known(stamp))
      if (isGone) continue
      limits.most += entry.quantity
      const mayBeGone = entry.removals.some(({ undone }) => !undone)
      if (mayBeGone || (entry.wasReserved && view !== null)) continue
      if (known(entry.stamp)) limits.least += entry.quantity
    }
    return limits
  }

  /**
   * Whether `view` must reflect the change: same home server and epoch, or assigned after the change was
   * replicated.
   */
  #mustKnow(view: HomeEpoch, stamp: Stamp): boolean {
    if (view.epoch === stamp.epoch && view.node === stamp.node) return true
    if (!stamp.strong || view.epoch <= stamp.epoch) return false
    const beganMs = this.#assignedAtMs(view.epoch, view.node)
    return beganMs !== null && beganMs > stamp.atMs
  }
}

function sum(entries: readonly Entry[]): number {
  return entries.reduce((total, { quantity }) => total + quantity, 0)
}
