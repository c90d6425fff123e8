/** Describes a tax rate in lists. */

import type { AppContext } from '#http/core/context.ts'
import { smallText, withDetail } from '#http/core/ui/components.ts'
import { msg, t } from '#http/core/ui/i18n/admin.ts'
import type { Html } from '#http/core/ui/layouts/layout.ts'
import type { TaxRate } from '#node/shop/quotes/tax-rate.ts'
import { formatPhrases, regionName } from './places.ts'
import { exemptionLabels } from './tax-form.ts'

/** The labels of the ways in which shipping is taxed. */
export const shippingLabels = {
  goods: msg('Like the goods'),
  taxed: msg('At this rate'),
  untaxed: msg('Not taxed'),
} as const

/** Renders a rate's percentage with the names of its taxes, or its reason for no tax. */
export function rateHtml({ i18n }: AppContext, { rate, parts = [], exemption }: TaxRate): Html {
  if (exemption !== undefined) return withDetail(t('No tax'), t(exemptionLabels[exemption.reason]))
  const names = parts.map((part) =>
    parts.length === 1 ? part.name : `${part.name} ${i18n.percent(part.rate)}`,
  )
  return withDetail(i18n.percent(rate), names.join(' + '))
}

/** Returns a rate's place within its country, which is empty for the whole country. */
export function describePlace({ country, region, postalPrefix, city }: TaxRate): string {
  return formatPhrases([
    region && regionName(country, region),
    postalPrefix && t('postal codes {prefix}…', { prefix: postalPrefix }),
    city,
  ])
}

/** Renders the day on which a scheduled rate begins, and nothing for any other rate. */
export function startHtml({ branding }: AppContext, { startsAt }: TaxRate): Html | '' {
  return startsAt ? smallText(t('from {day} on', { day: branding.admin.day(startsAt) })) : ''
}
