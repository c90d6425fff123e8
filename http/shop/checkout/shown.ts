/**
 * What a checkout form showed, besides the cart and the total that its `hash` covers. The form sends it back
 * in the hidden field `shown`, so that the next request can tell what has changed since.
 */

import { z } from 'zod'
import type { FormValues } from '#http/core/ui/forms/fields.ts'
import type { PlannedCard } from '#http/shop/carts/gift-cards.ts'
import { giftsSchema } from '#node/shop/discounts/discount.ts'
import { cardPaymentsMax } from '#node/shop/orders/order.ts'
import { tryParseJson } from '#util/json.ts'

const shownSchema = z.object({
  /**
   * The variant of each gift. A gift that is gone stays listed until the shopper was asked to confirm that.
   */
  gifts: giftsSchema,
  /** The code in the shopper's cookie. It differs in a later request if another tab has changed the code. */
  savedCode: z.string().optional(),
  /** The currency of the form's amounts. */
  currency: z.string(),
  /** The id of each gift card that pays something, and its amount. */
  cards: z
    .array(z.tuple([z.string(), z.int()]))
    .max(cardPaymentsMax)
    .optional(),
  /** Set if the order button was labeled for a shopper whom the consumer law of the EU does not concern. */
  isOutsideEuLaw: z.literal(true).optional(),
  /** When the form was priced, in Unix milliseconds. */
  atMs: z.number(),
})

/** What a checkout form showed. */
export type Shown = z.output<typeof shownSchema>

/** Returns what the submitted form showed, or undefined for a form without that field. */
export function readShown({ shown = '' }: FormValues): Shown | undefined {
  return shownSchema.safeParse(tryParseJson(shown)).data
}

/** Returns the `cards` of a form that shows these cards. */
export function toShownCards(cards: readonly PlannedCard[]): Shown['cards'] {
  const paying = cards.filter(({ amount }) => amount > 0)
  return paying.length === 0 ? undefined : paying.map(({ id, amount }) => [id, amount])
}
