/**
 * Random drafts of orders that staff create, edit and exchange. They ignore the shop's state, so some must be
 * refused.
 */

import type { Draft } from '#features/staff-orders/node/draft.ts'
import type { SeededRandom } from '#test/sim/machines/random.ts'
import type { OrderId, VariantId } from '#util/ids.ts'

/** What a draft chooses from. */
export type Range = { readonly variants: readonly VariantId[]; readonly codes: readonly string[] }
type Base = { readonly id: OrderId; readonly lines: readonly { variant: VariantId; quantity: number }[] }

/** Returns up to three lines, which may repeat a variant, with prices, shipping and a code. */
export function drawDraft(random: SeededRandom, { variants, codes }: Range): Draft {
  const lines = Array.from({ length: random.pick([1, 1, 2, 3]) }, () => ({
    variant: random.pick(variants),
    quantity: random.pick([1, 1, 2, 3]),
    ...(random.chance(0.5) && { unitPrice: random.pick([0, 1, 999, random.below(5_000)]) }),
  }))
  return {
    lines,
    ...(random.chance(0.3) && { shippingMethod: 'Courier', shippingPrice: random.pick([0, 0, 595]) }),
    ...(codes.length > 0 && random.chance(0.2) && { discountCode: random.pick(codes) }),
  }
}

/** Returns items that keep some of an order's, in other quantities and places. */
export function drawEdit(random: SeededRandom, range: Range, order: Base): Draft {
  const draft = drawDraft(random, range)
  const kept = order.lines
    .filter(() => random.chance(0.5))
    .map(({ variant, quantity }) => ({ variant, quantity: 1 + random.below(quantity + 1) }))
  return {
    ...draft,
    lines: [...draft.lines.slice(kept.length), ...kept],
    ...(random.chance(0.15) && { discountCode: null }),
  }
}

/** Returns an exchange of one unit of an order, or of all. */
export function drawExchange(random: SeededRandom, range: Range, { id, lines: ordered }: Base): Draft {
  const all = ordered.map(({ quantity }, line) => ({ line, quantity }))
  const lines = random.chance(0.3) ? all : [{ line: random.below(all.length), quantity: 1 }]
  const restock = random.pick([{}, { restock: true }, { restock: false }])
  return { ...drawDraft(random, range), exchange: { order: id, lines, ...restock } }
}
