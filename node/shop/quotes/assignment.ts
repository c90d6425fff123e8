/**
 * Decides which discount each line of a cart gets. The discounts take turns, and each takes all of its lines
 * that are still free. This file searches for the sequence of turns that saves most.
 */

import { sumBy } from 'es-toolkit/math'
import { sumValue } from '#node/shop/carts/pricing.ts'
import type { Discount } from '#node/shop/discounts/discount.ts'
import { descending } from '#util/comparators.ts'
import { computeSaving, type CartLine } from './promotions.ts'

/** A promotion or a code, with the lines that it covers. */
export type Rival = {
  readonly discount: Pick<Discount, 'value' | 'group'>
  readonly covered: readonly CartLine[]
  /** For a group's percentage: what it saves on each covered line, whichever other lines it takes. */
  readonly savings?: ReadonlyMap<CartLine, number>
}

/** A rival with the lines that it takes as `covered`, and what it saves on those, in minor units. */
type Claim = Rival & { readonly saving: number }

/** The discounts that take lines, and what they save together. */
export type Assignment = { readonly claims: readonly Claim[]; readonly saving: number }

/** The most rivals of which every sequence is tried. That reads the lines of each rival up to 2⁶ times. */
const exhaustiveRivalsMax = 6

const noClaims: Assignment = { claims: [], saving: 0 }

/** Returns what each rival would save on the lines that `claims` leave, unless that is nothing. */
function listClaims<One extends Rival>(rivals: readonly One[], claims: readonly Claim[]) {
  const taken = new Set(claims.flatMap(({ covered }) => covered))
  return rivals
    .map((rival) => {
      const covered = rival.covered.filter((line) => !taken.has(line))
      const { discount, savings } = rival
      const saving = savings
        ? sumBy(covered, (line) => savings.get(line)!)
        : computeSaving(discount.value, covered)
      return { ...rival, covered, saving, share: saving / sumValue(covered) }
    })
    .filter(({ saving }) => saving > 0)
}

/**
 * Returns the assignment that saves most. On a tie, the rival that saves the greater share of its lines'
 * value has the earlier turn, and then the one that is listed first.
 *
 * The work doubles with each rival. So while more than `exhaustiveRivalsMax` rivals are left, the turn goes
 * to the greatest share. The first turn is also tried with the greatest saving, so that the result never
 * saves less than any one rival alone.
 */
export function assignLines(rivals: readonly Rival[]): Assignment {
  // The free lines depend only on which rivals have had their turn, and not on their sequence. So one result
  // serves for each set of rivals, which has a bit for each.
  const known = new Map<number, Assignment>()
  const search = (open: readonly (Claim & { bit: number; share: number })[], done: number): Assignment => {
    const byShare = open.toSorted(descending(({ share }) => share))
    const greatest = done === 0 ? byShare.toSorted(descending(({ saving }) => saving)).slice(0, 1) : []
    let best = noClaims
    for (const first of open.length <= exhaustiveRivalsMax ? byShare : [byShare[0]!, ...greatest]) {
      const rest = known.getOrInsertComputed(done | first.bit, (next) =>
        search(listClaims(open.toSpliced(open.indexOf(first), 1), [first]), next),
      )
      const saving = first.saving + rest.saving
      if (saving > best.saving) best = { claims: [first, ...rest.claims], saving }
    }
    return best
  }
  const numbered = rivals.map((rival, index) => ({ ...rival, bit: 1 << index }))
  return search(listClaims(numbered, []), 0)
}

/** Returns the assignment with a last turn for one more rival. */
export function assignRest({ claims, saving }: Assignment, rival: Rival): Assignment {
  const [last] = listClaims([rival], claims)
  return last === undefined ? { claims, saving } : { claims: [...claims, last], saving: saving + last.saving }
}
