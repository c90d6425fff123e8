import type { CartItemView, CartView, VariantSelector } from '../../../node/shop/carts/cart.ts'
import { isIdSku, type Variant } from '../../../node/shop/catalog/variant.ts'
import type { I18n } from '../../i18n/messages.ts'

/** Returns the form fields that name a variant. They include `sku` if it is the id, because release 0.9 reads only that. */
export function variantFormFields({ id, sku }: Pick<Variant, 'id' | 'sku'>): {
  variant: string
  sku?: string
} {
  return isIdSku({ id, sku }) ? { variant: id, sku: id } : { variant: id }
}

/** Returns the cart item that a form has named. */
export function findItem({ items }: CartView, selector: VariantSelector): CartItemView | undefined {
  if ('variant' in selector) return items.find(({ variant }) => variant === selector.variant)
  const named = items.filter(({ sku }) => sku === selector.sku)
  return named.find(({ forSale }) => forSale) ?? named[0]
}

/** Returns an item's title, or a placeholder if its variant was deleted so long ago that the title is lost. */
export function itemTitle(i18n: I18n, item: { readonly title: string } | undefined): string {
  return item?.title || i18n.t('cart.unknownItem')
}
