/** Changes one part of the checkout settings. An edit conflicts only with another edit of the same part. */

import { hash } from 'node:crypto'
import { hasPermission } from '#http/core/auth/roles.ts'
import type { AdminVisit } from '#http/core/routes/admin-page.ts'
import { requireFreshLogin } from '#http/core/routes/fresh-login.ts'
import { warningNotice } from '#http/core/ui/components.ts'
import { t, tLink } from '#http/core/ui/i18n/admin.ts'
import type { Html } from '#http/core/ui/layouts/layout.ts'
import { prepareSettings } from '#http/shop/addresses/tax-places.ts'
import type { CheckoutSettings } from '#node/shop/quotes/checkout-settings.ts'
import { requireRevision } from '#node/shop/records/revisions.ts'
import { onlyOwners } from '#node/shop/theme/schema/payment-texts.ts'
import { SoukError } from '#util/errors.ts'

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
 * Returns the `load`, `save` and `remove` callbacks for the form of a shipping or tax rate. The rate is
 * identified by its `fingerprint` in the URL path. `findPosition` returns the list position for a new rate,
 * or -1 for the end.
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
      const value = findRate(visit.shop.node.quotes.checkoutSettings, visit)
      return value === undefined ? null : { value }
    },
    save: (rate: Rate<List>, visit: AdminVisit) =>
      visit.shop.node.quotes.update((settings) => {
        // Validate the settings with the edited rate at the end of the list. If two rates overlap, validation
        // reports the error for the later rate, which is then the one in this form. The rate is moved to its
        // real position below.
        const next = prepareSettings(
          { ...settings, [list]: [...listOthers(settings, visit), rate] },
          settings,
        )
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
 * If the seller's note at the foot of invoices is changed, checks that the staff member has the `system`
 * permission and has logged in recently. The note is protected because sellers put their bank details there.
 * Removing the note needs no check.
 * @throws `forbidden`, and like `requireFreshLogin`
 */
export function allowSellerNote(visit: AdminVisit, before: CheckoutSettings, after: CheckoutSettings): void {
  const note = after.seller?.note ?? ''
  if (note === '' || note === before.seller?.note) return
  if (!hasPermission(visit.staff, 'system')) throw onlyOwners(['seller.note'])
  requireFreshLogin(visit)
}

/**
 * Saves `part` of the checkout settings, and leaves the other settings unchanged. `pick` extracts that part
 * from the whole settings, to check that nobody has changed it since the form's `revision`.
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
 * Renders a warning that asks the merchant to choose the shop's country, without which no rate can be saved.
 * Renders nothing once the country is set.
 */
export function countryReminder({ country }: CheckoutSettings): Html | '' {
  if (country !== null) return ''
  const text = tLink(
    '<a>Choose your shop’s country</a> before you add shipping or tax rates.',
    '/admin/checkout',
  )
  return warningNotice(text)
}
