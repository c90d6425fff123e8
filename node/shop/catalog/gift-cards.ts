/** The rules of products that are gift cards. Their variants are the amounts. */

import { z } from 'zod'
import type { Setting } from '#node/shop/settings/setting.ts'
import type { ProductFields } from './product.ts'
import type { CatalogRows } from './rows.ts'
import type { Rejection } from './validation.ts'

/**
 * Whether the merchant has confirmed that the shop's cards are multi-purpose vouchers (Directive 2006/112,
 * article 30a). Only those are taxed when they are spent, and Souk can't tax a card when it is sold.
 */
export const giftCardSetting: Setting<{ isMultiPurpose: boolean }> = {
  name: 'gift-cards',
  schema: z.object({ isMultiPurpose: z.boolean() }),
  initial: { isMultiPurpose: false },
}

/** Returns why a product can't be a gift card, or null. A product that is one stays editable. */
export function checkGiftCard(
  { settings }: CatalogRows,
  before: ProductFields | undefined,
  { isGiftCard, variants }: ProductFields,
): Rejection | null {
  if (!isGiftCard) return null
  if (!before?.isGiftCard && settings.get(giftCardSetting.name)?.json !== '{"isMultiPurpose":true}')
    return {
      code: 'conflict',
      reason: 'to sell gift cards, first confirm in their settings how they are taxed',
    }
  return variants.some((one) => one.price.amount === 0 || one.compareAtPrice || one.scheduledSale)
    ? { code: 'invalid-request', reason: 'a gift card holds its price, so it can’t be free or reduced' }
    : null
}
