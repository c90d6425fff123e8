import type { Product } from '../../../../node/shop/catalog/product.ts'
import { msg, t } from '../../../core/ui/i18n/admin.ts'

const labels = {
  active: msg('product|active'),
  draft: msg('product|draft'),
  archived: msg('product|archived'),
}

/** Returns a product's status as a badge shows it. */
export function formatProductStatus(status: Product['status']): string {
  return t(labels[status])
}
