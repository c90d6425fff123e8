/** Changes one part of the checkout settings. An edit conflicts only with another edit of the same part. */

import { hash } from 'node:crypto'
import { html } from 'hono/html'
import type { CheckoutSettings } from '../../../../node/shop/quotes/checkout-settings.ts'
import { SoukError } from '../../../../node/util/errors.ts'
import type { AppContext } from '../../../core/context.ts'
import type { AdminVisit } from '../../../core/routes/admin-page.ts'
import { alert } from '../../../core/ui/components.ts'
import type { Html } from '../../../core/ui/layouts/layout.ts'
import { prepareSettings } from '../../addresses/tax-places.ts'

type RateList = 'shippingRates' | 'taxRates'
type Rate<List extends RateList> = CheckoutSettings[List][number]

/** Identifies a part of the settings by its content. Unlike a position, it can never mean another rate. */
export function fingerprint(part: object): string {
  return hash('sha256', JSON.stringify(part)).slice(0, 16)
}

/** @throws `precondition-failed` unless `part` has the fingerprint that its form was rendered with */
export function requireUnchanged(part: object, seen: string | undefined): void {
  if (fingerprint(part) !== seen)
    throw new SoukError('precondition-failed', 'somebody else has changed this since you read it')
}

/** Returns the rate whose fingerprint is in the path. @throws `not-found` */
export function requireRate<List extends RateList>({ shop, context }: AdminVisit, list: List): Rate<List> {
  const rates: readonly Rate<List>[] = shop.node.quotes.settings().value[list]
  const id = context.req.param('id')
  const rate = rates.find((one) => fingerprint(one) === id)
  if (rate === undefined) throw new SoukError('not-found', 'this rate was changed or deleted')
  return rate
}

/**
 * Adds a rate, or replaces the one with the fingerprint `id`.
 * @throws `invalid-request`, or `precondition-failed` if that rate was changed or deleted
 */
export async function putRate<List extends RateList>(
  { node }: AppContext,
  list: List,
  id: string | undefined,
  rate: Rate<List>,
): Promise<void> {
  await node.quotes.update((settings) => {
    const rates: readonly Rate<List>[] = settings[list]
    const at = id === undefined ? -1 : rates.findIndex((one) => fingerprint(one) === id)
    if (id !== undefined && at < 0)
      throw new SoukError('precondition-failed', 'somebody else has changed or deleted this rate')
    // Of two overlapping rates, the later one gets the error.
    const next = prepareSettings({ ...settings, [list]: [...rates.filter((_, index) => index !== at), rate] })
    const prepared: readonly Rate<List>[] = next[list]
    return at < 0 ? next : { ...next, [list]: rates.with(at, prepared.at(-1)!) }
  })
}

/** Deletes the rate with the fingerprint `id`. @throws `precondition-failed` if it was changed or deleted */
export async function deleteRate(
  { node }: AppContext,
  list: RateList,
  id: string | undefined,
): Promise<void> {
  await node.quotes.update((settings) => {
    const rates: readonly object[] = settings[list]
    const others = rates.filter((one) => fingerprint(one) !== id)
    if (others.length === rates.length)
      throw new SoukError('precondition-failed', 'this rate was already changed or deleted')
    return { ...settings, [list]: others }
  })
}

/** Renders the message of a form whose rate is gone. */
export function staleRateAlert(listPath: string): Html | '' {
  return alert(
    html`Not saved. Someone else changed or deleted this rate while you were editing.
      <a href="${listPath}" target="_blank">View the rates</a>, or save again to add yours as a new rate.`,
  )
}

/** Renders the request for the shop's country, without which no rate can be saved. Renders nothing once it is set. */
export function countryReminder({ country }: CheckoutSettings): Html | '' {
  if (country !== null) return ''
  return html`<p class="notice warning">
    <a href="/admin/checkout">Choose your shop’s country</a> before you add shipping or tax rates.
  </p>`
}
