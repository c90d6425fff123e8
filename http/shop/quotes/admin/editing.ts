/** Changes one part of the checkout settings. An edit conflicts only with another edit of the same part. */

import { hash } from 'node:crypto'
import { hasPermission } from '#http/core/auth/roles.ts'
import type { AdminVisit } from '#http/core/routes/admin-page.ts'
import { requireFreshLogin } from '#http/core/routes/fresh-login.ts'
import { warningNotice } from '#http/core/ui/components.ts'
import { linkTo, t, tHtml } from '#http/core/ui/i18n/admin.ts'
import type { Html } from '#http/core/ui/layouts/layout.ts'
import { prepareSettings } from '#http/shop/addresses/tax-places.ts'
import type { CheckoutSettings } from '#node/shop/quotes/checkout-settings.ts'
import { onlyOwners } from '#node/shop/theme/schema/payment-texts.ts'
import { SoukError } from '#util/errors.ts'
import { requireRevision } from '#util/revisions.ts'

type RateList = 'shippingRates' | 'taxRates'
type Rate<List extends RateList> = CheckoutSettings[List][number]

/**
 * Returns a hash of a rate's content, which serves as its id in URLs. Unlike a position in the list, it can
 * never refer to another rate after the list has changed.
 */
export function fingerprint(rate: object): string {
  return hash('sha256', JSON.stringify(rate)).slice(0, 16)
}

/**
 * Returns `load`, `save` and `remove` for the form of the rate whose fingerprint is in the path.
 * `findPosition` places a new rate; -1 is the end.
 */
export function storeRate<List extends RateList>(
  list: List,
  findPosition: (rates: readonly Rate<List>[], added: Rate<List>) => number = () => -1,
) {
  const getRates = (settings: CheckoutSettings): readonly Rate<List>[] => settings[list]
  const findRate = (settings: CheckoutSettings, { context }: AdminVisit) =>
    getRates(settings).find((rate) => fingerprint(rate) === context.req.param('id'))
  const listOthers = (settings: CheckoutSettings, visit: AdminVisit) => {
    const old = findRate(settings, visit)
    if (old === undefined && visit.context.req.param('id') !== undefined)
      throw new SoukError('precondition-failed', t('this rate was already changed or deleted'))
    return getRates(settings).filter((rate) => rate !== old)
  }
  return {
    load: (visit: AdminVisit) => {
      const value = findRate(visit.shop.node.quotes.settings().value, visit)
      return value === undefined ? null : { value }
    },
    save: (rate: Rate<List>, visit: AdminVisit) =>
      visit.shop.node.quotes.update((settings) => {
        // Validate with the edited rate at the end of the list. If two rates overlap, the later one gets the
        // error, so it is reported for the rate in this form. The rate is moved to its real position below.
        const next = prepareSettings({ ...settings, [list]: [...listOthers(settings, visit), rate] })
        const old = findRate(settings, visit)
        const prepared = getRates(next).at(-1)!
        const rates = getRates(settings)
        const position = old ? rates.indexOf(old) : findPosition(rates, prepared)
        return position < 0 ? next : { ...next, [list]: rates.toSpliced(position, old ? 1 : 0, prepared) }
      }),
    remove: (visit: AdminVisit) =>
      visit.shop.node.quotes.update((settings) => ({ ...settings, [list]: listOthers(settings, visit) })),
  }
}

/**
 * Checks that only an owner writes the note at the foot of invoices, where sellers give their bank details.
 * @throws `forbidden`, and like `requireFreshLogin`
 */
export function allowSellerNote(visit: AdminVisit, before: CheckoutSettings, after: CheckoutSettings): void {
  const note = after.seller?.note ?? ''
  if (note === '' || note === before.seller?.note) return
  if (!hasPermission(visit.staff, 'system')) throw onlyOwners(['seller.note'])
  requireFreshLogin(visit)
}

/**
 * Replaces the part of the settings that `pick` returns.
 * @throws `invalid-request`, `precondition-failed`, `forbidden`
 */
export async function replacePart<Part extends object>(
  { shop, context, staff, revision }: AdminVisit & { readonly revision: number },
  pick: (settings: CheckoutSettings) => Part,
  part: NoInfer<Part>,
): Promise<void> {
  await shop.node.quotes.update((settings) => {
    const next = prepareSettings({ ...settings, ...part })
    requireRevision(pick(settings), pick(next), revision)
    allowSellerNote({ shop, context, staff }, settings, next)
    return next
  })
}

/**
 * Renders the request for the shop's country, without which no rate can be saved. Renders nothing once it is
 * set.
 */
export function countryReminder({ country }: CheckoutSettings): Html | '' {
  if (country !== null) return ''
  const text = tHtml('<a>Choose your shop’s country</a> before you add shipping or tax rates.', {
    a: linkTo('/admin/checkout'),
  })
  return warningNotice(text)
}
