/**
 * Slots are extension points. A page defines a slot, and other features fill it with parts, so the page does
 * not have to know the features that extend it. Source: the widget zones of Medusa, and the page blocks of
 * Vendure.
 */

import { ascending } from '#util/comparators.ts'

/** One feature's contribution to a slot. List it in the feature's `fills`. */
export type Fill = { readonly slot: object; readonly position: number; readonly part: object }

/** Where a part goes. Lower positions come first, and a part without one comes last. */
type Placement = { readonly position?: number }

/** An object that holds the parts of all features, grouped by slot and sorted by position. */
export type Filled = { readonly fills: ReadonlyMap<object, readonly object[]> }

/**
 * An extension point that takes any number of parts. `fill` declares a part, and `list` returns all parts.
 */
export type Slot<Part> = {
  readonly fill: (part: Part & Placement) => Fill
  readonly list: (shop: Filled) => readonly Part[]
}

/** Defines a slot whose page decides how to use the parts. For HTML, see `ui/html-slots.ts`. */
export function defineSlot<Part extends object>(): Slot<Part> {
  const slot: Slot<Part> = {
    fill: (part) => ({ slot, position: part.position ?? Number.MAX_SAFE_INTEGER, part }),
    list: ({ fills }) => (fills.get(slot) ?? []) as readonly Part[],
  }
  return slot
}

/** Returns the parts of each slot. Those with equal positions keep their order. */
export function combineFills(fills: readonly Fill[]): Filled['fills'] {
  const sorted = fills.toSorted(ascending(({ position }) => position))
  const bySlot = Map.groupBy(sorted, ({ slot }) => slot)
  return new Map([...bySlot].map(([slot, own]) => [slot, own.map((fill) => fill.part)]))
}
