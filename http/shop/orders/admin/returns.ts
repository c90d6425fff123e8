/** The parts of the admin's pages that are about items that come back from a customer. */

import { html } from 'hono/html'
import type { AdminVisit } from '#http/core/routes/admin-page.ts'
import { hidden, submitButton, table, withDetail, valueButton } from '#http/core/ui/components.ts'
import { field, section, type FormValues } from '#http/core/ui/forms/fields.ts'
import { t } from '#http/core/ui/i18n/admin.ts'
import type { Html } from '#http/core/ui/layouts/layout.ts'
import { canChange } from '#http/shop/orders/permissions.ts'
import { countPlaces } from '#node/shop/orders/ledger/places.ts'
import type { OrderRecord } from '#node/shop/orders/order.ts'
import { isPartlyCollected } from '#node/shop/orders/shipments/fulfillment.ts'
import { listAwaitedReturns } from '#node/shop/orders/shipments/returns.ts'
import type { LineUnits } from '#node/shop/orders/shipments/shipments.ts'
import { restockCheckbox, stepForm, unitsInput } from './components.ts'

/**
 * Renders the question of what has become of the shipped items in a refund or an exchange. The default is
 * that the customer still has them, so that no unit is for sale before staff have seen it. A pickup that
 * nobody has collected is still in the store, so it is restocked like an order that has not shipped.
 * @param offersCounter Whether staff can say that the items are those which still wait for their pickup.
 */
export function restockChoice(typed: FormValues, order: OrderRecord, offersCounter = false): Html {
  const isMixed = isPartlyCollected(order)
  if (countPlaces(order).atCounter.some(Boolean) && !isMixed) return restockCheckbox(typed)
  const choices = [
    ['', isMixed ? t('Wait if any were collected, or else restock') : t('Wait for them to come back')],
    ...(isMixed && offersCounter
      ? [['uncollected', t('They were not collected. Restock them')] as const]
      : []),
    ['true', t('They are here. Restock them now')],
    ['false', t('Don’t wait, and don’t restock')],
  ] as const
  return field({ typed }, { name: 'restock', label: t('Shipped items'), choices, isOptional: true })
}

/** Reads the answer to `restockChoice` for the selected units. Returns undefined if they are to come back. */
export function readRestock(
  { restock }: FormValues,
  order: OrderRecord,
  selected: readonly LineUnits[],
): boolean | undefined {
  if (restock) return restock === 'true' || restock === 'uncollected'
  if (!isPartlyCollected(order)) return undefined
  const { withCustomer } = countPlaces(order)
  return selected.every(({ line }) => withCustomer[line] === 0) || undefined
}

/** Renders a card for each return that an order awaits, with the form that records what has arrived. */
export function returnCards({ shop, staff }: AdminVisit, order: OrderRecord): Html[] {
  return listAwaitedReturns(order).map(({ entry, lines, exchange }) => {
    const rows = lines.map(({ line, quantity }) => {
      const { title, sku } = order.lines[line]!
      const name = `returned-${line}`
      const state = { typed: { [name]: String(quantity) } }
      return [withDetail(title, sku), unitsInput(state, name, title, quantity)]
    })
    const items = table('list lines returns', [], rows)
    // The second button overrides the form's hidden `status`, because the last value of a field counts.
    const buttons = html`<p class="toolbar">
      ${submitButton(t('Mark as arrived'))}
      ${valueButton('status', 'return-waived', t('Stop waiting'), 'secondary outline')}
    </p>`
    const fields = [hidden({ entry: String(entry) }), items, restockCheckbox({}), buttons]
    return section(
      exchange ? t('Awaiting return for {number}', exchange) : t('Awaiting return'),
      canChange(staff, 'return-received') ? stepForm(shop, order, 'return-received', ...fields) : items,
    )
  })
}
