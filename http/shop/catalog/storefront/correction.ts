import type { I18n } from '#http/core/ui/i18n/messages.ts'
import type { SearchFallback } from '#node/shop/search/product-query.ts'

/**
 * Returns a notice that the search results are partial or for a corrected query, and otherwise an empty
 * string.
 */
export function describeCorrection(i18n: I18n, q: string, nearest: SearchFallback | null): string {
  if (nearest === null) return ''
  if (nearest.fits === 'partial') return i18n.t('catalog.partial')
  return i18n.t(nearest.fits === 'all' ? 'catalog.spelled' : 'catalog.some', { q, other: nearest.q })
}
