/** What the shop owes to the holders of its gift cards, and how that has changed in a period. */

import { sumBy } from 'es-toolkit/math'
import { mapValues } from 'es-toolkit/object'
import { reasonLabels } from '#features/gift-cards/actions.ts'
import type { MovementSum } from '#features/gift-cards/node/gift-card.ts'
import { giftCardsOf } from '#features/gift-cards/service.ts'
import type { AppContext } from '#http/core/context.ts'
import { msg } from '#http/core/ui/i18n/admin.ts'

/** The amounts of a debt, with their labels. Each but the last is signed, and the last is their sum. */
export const debtLabels = {
  opening: msg('card|Opening'),
  ...reasonLabels,
  closing: msg('card|Closing'),
}

/** The names of those amounts, in the sequence of a table. */
export const debtNames = Object.keys(debtLabels) as (keyof typeof debtLabels)[]

/** The amounts to which the rare reasons of a movement count. */
const countedAs: Partial<Record<MovementSum['reason'], keyof typeof debtLabels>> = {
  revoked: 'closed',
  voided: 'corrected',
}

/** The debt in one currency, in its minor units. */
export type CardDebt = {
  readonly currency: string
  readonly amounts: Record<keyof typeof debtLabels, number>
}

/**
 * Returns the debt in each currency that had a card by the period's end.
 * @throws `no-primary`, `overloaded`
 */
export async function loadCardDebts(
  shop: AppContext,
  { from, to }: { from: string; to: string },
): Promise<CardDebt[]> {
  const giftCards = giftCardsOf(shop)
  const sums = giftCards.hasAny() ? await giftCards.sum({ from, to }) : []
  return Array.from(
    Map.groupBy(sums, ({ currency }) => currency),
    ([currency, rows]) => ({
      currency,
      amounts: mapValues(debtLabels, (_, name) =>
        sumBy(rows, ({ reason, amount }) =>
          name === 'closing' || name === (countedAs[reason] ?? reason) ? amount : 0,
        ),
      ),
    }),
  )
}
