import { capitalize } from '#http/core/ui/admin-components.ts'
import type { Choice } from '#http/core/ui/forms/fields.ts'
import { msg, t } from '#http/core/ui/i18n/admin.ts'
import { type Product, productStatusSchema } from '#node/shop/catalog/product.ts'

const labels = {
  active: msg('product|active'),
  draft: msg('product|draft'),
  archived: msg('product|archived'),
}

/** Returns a product's status as a badge shows it. */
export function formatProductStatus(status: Product['status']): string {
  return t(labels[status])
}

/** Returns each status of products with its label, for a select or for tabs. */
export function listStatusChoices(): Choice[] {
  return productStatusSchema.options.map((status) => [status, capitalize(formatProductStatus(status))])
}
