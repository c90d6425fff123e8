import type { CartContents, CartEdit } from '../../../crdt/cart.ts'

/** Returns whether the cart reflects the edit. A retried removal may have missed entries on its first attempt. */
export function hasEffect({ lines }: Pick<CartContents, 'lines'>, edit: CartEdit): boolean {
  if (edit.kind === 'add') return true
  if (edit.kind === 'clear') return lines.length === 0
  const quantity = lines.find(({ sku }) => sku === edit.sku)?.quantity ?? 0
  return quantity === (edit.kind === 'set' ? edit.quantity : 0)
}
