/**
 * Decides which rows of a draft get a percentage of the order's customer group. Unlike other promotions, those
 * apply to the items that staff add, at today's terms.
 */

import { sum } from 'es-toolkit/math'
import { formatInstant } from '#node/core/log/outcome.ts'
import type { AppliedDiscount, AppliedPromotion, Discount } from '#node/shop/discounts/discount.ts'
import type { OrderRows } from '#node/shop/orders/orders-table.ts'
import { findMemberOffers } from '#node/shop/quotes/member-offers.ts'
import { computeSaving } from '#node/shop/quotes/promotions.ts'
import { toAppliedPromotion } from '#node/shop/quotes/quote.ts'
import type { TotalsLine } from '#node/shop/quotes/totals.ts'
import { isCovered, limitCode } from './discount.ts'
import type { Subject } from './draft.ts'
import type { Part, RowPromotions } from './parts.ts'

/** Returns the highest percentage that covers each row. A row with a typed price gets none. */
export function listCandidates(
  tables: OrderRows,
  { draft, group, conversion: currency }: Subject,
): RowPromotions {
  if (group === undefined) return new Map()
  const lines = draft.lines.flatMap(({ variant, unitPrice }, row) =>
    unitPrice === undefined
      ? { row, variant, quantity: 1, unitPrice: tables.pricing.priceRegular(variant, { currency }) }
      : [],
  )
  const terms = { group, currency, at: formatInstant(tables.calendarMs()), step: undefined }
  return new Map(
    Array.from(findMemberOffers(tables, lines, terms), ([{ row }, offer]) => [row, offer.promotion]),
  )
}

/**
 * Returns the candidates that apply: those that save something, unless the code saves more. A percentage is
 * compared on each row. An amount takes no row from the group if the order has it already. An amount that staff
 * enter now takes all of its rows, if that lowers the total, as at the checkout.
 * @param parts The draft's parts with all candidates. `lines` is their quote.
 */
export function chooseCandidates(
  tables: OrderRows,
  subject: Subject,
  { parts, lines }: { readonly parts: readonly Part[]; readonly lines: readonly TotalsLine[] },
  code: AppliedDiscount | undefined,
): RowPromotions {
  const plain = parts.map((part) => ({ ...part, promotion: undefined }))
  const limited = code && limitCode(tables, subject, plain, code)
  const covered = [...parts.keys()].filter((at) => limited && isCovered(subject, limited, plain[at]!))
  const saveByGroup = (at: number): number => (parts[at]!.promotion && lines[at]!.reduction) ?? 0
  const saveByCode = (indexes: readonly number[]): number =>
    computeSaving(
      code!.value,
      indexes.map((at) => ({ quantity: 1, unitPrice: lines[at]!.amount })),
    )
  const { discountCode, inheritedCode } = subject.base?.quote ?? {}
  const isNewAmount = code?.value.type === 'amount' && code.id !== (discountCode ?? inheritedCode)?.id
  const goesFirst =
    isNewAmount &&
    saveByCode(covered) >
      sum(covered.map(saveByGroup)) + saveByCode(covered.filter((at) => saveByGroup(at) === 0))
  const losesToCode = (at: number): boolean =>
    covered.includes(at) && (code?.value.type === 'percent' ? saveByCode([at]) > saveByGroup(at) : goesFirst)
  return new Map(
    parts.flatMap(({ row, promotion }, at): [number, Discount][] =>
      saveByGroup(at) > 0 && !losesToCode(at) ? [[row, promotion!]] : [],
    ),
  )
}

/** Returns an order's `promotions`, followed by those that only the draft's parts have. `lines` are their amounts. */
export function addPromotions(
  promotions: readonly AppliedPromotion[],
  parts: readonly Part[],
  lines: TotalsLine[],
): AppliedPromotion[] {
  const added = new Set(parts.flatMap(({ promotion }) => promotion ?? []))
  return [
    ...promotions,
    ...[...added]
      .filter(({ code }) => promotions.every((known) => known.code !== code))
      .map((promotion) => toAppliedPromotion(promotion, { lines })),
  ]
}
