import { msg, t } from '#http/core/ui/i18n/admin.ts'
import type { Product } from '#node/shop/catalog/product.ts'

const labels = {
  active: msg('product|active'),
  draft: msg('product|draft'),
  archived: msg('product|archived'),
}

/** Returns a product's status as a badge shows it. */
export function formatProductStatus(status: Product['status']): string {
  return t(labels[status])
}
