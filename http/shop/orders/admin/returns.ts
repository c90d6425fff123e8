/** The parts of the admin's pages that are about items that come back from a customer. */

import { html } from 'hono/html'
import type { AppContext } from '#http/core/context.ts'
import type { AdminVisit } from '#http/core/routes/admin-page.ts'
import { hidden, submitButton, table, withDetail, valueButton } from '#http/core/ui/components.ts'
import { blankForm, field, section, type FormState, type FormValues } from '#http/core/ui/forms/fields.ts'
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

/** Stands for the main stock in a form. No store can have this id. */
const mainStock = '_main'

/**
 * Returns whether staff have to say where an order's returned goods are. Uncollected goods are in the order's
 * stock.
 */
function asksForStock({ node }: AppContext, order: OrderRecord): boolean {
  const { withCustomer, awaited } = countPlaces(order)
  return node.stock.listStores().length > 0 && [...withCustomer, ...awaited].some(Boolean)
}

/** Renders the question of where returned goods are, in a shop with stores. It preselects nothing. */
export function stockChoice(
  shop: AppContext,
  order: OrderRecord,
  state: FormState,
  name = 'store',
): Html | '' {
  if (!asksForStock(shop, order)) return ''
  const stores = shop.node.stock.listStores().map((store) => [store.id, store.name] as const)
  const choices = [['', t('Choose a stock')], [mainStock, t('Main stock')], ...stores] as const
  return field(state, {
    name,
    label: t('Where are the returned items?'),
    hint: t('Only for items that you restock now.'),
    choices,
    isOptional: true,
    marker: '',
  })
}

/**
 * Reads the answer to `stockChoice` for the `restocked` units, and returns the field of the change. It adds
 * an error if the answer is missing, although some of those units come from the customer, or if staff
 * have named a stock and still wait for the items.
 */
export function readStock(
  shop: AppContext,
  order: OrderRecord,
  { typed, errors }: { readonly typed: FormValues; readonly errors: Record<string, string> },
  restocked: readonly LineUnits[],
  name = 'store',
): { readonly store?: string | null } {
  const answer = typed[name]
  const lines = restocked.filter(({ quantity }) => quantity > 0).map(({ line }) => line)
  if (lines.length === 0) {
    if (answer && typed['restock'] === '')
      errors[name] = t(
        'You chose a stock, but also to wait for the items. Say that they are here, or choose no stock.',
      )
    return {}
  }
  if (answer) return { store: answer === mainStock ? null : answer }
  const { withCustomer, awaited } = countPlaces(order)
  const isReturned = (line: number): boolean =>
    order.lines[line]?.requiresShipping !== false && withCustomer[line]! + awaited[line]! > 0
  if (asksForStock(shop, order) && lines.some(isReturned))
    errors[name] = t('Choose where the returned items are.')
  return {}
}

/** Renders a card for each return that an order awaits, with the form that records what has arrived. */
export function returnCards({ shop, staff }: AdminVisit, order: OrderRecord, sent: FormState): Html[] {
  return listAwaitedReturns(order).map(({ entry, lines, exchange }) => {
    const isSent = sent.typed['status'] === 'return-received' && sent.typed['entry'] === String(entry)
    const state = isSent ? sent : blankForm
    const rows = lines.map(({ line, quantity }) => {
      const { title, sku } = order.lines[line]!
      const name = `returned-${line}`
      const typed = { [name]: state.typed[name] ?? String(quantity) }
      return [withDetail(title, sku), unitsInput({ typed }, name, title, quantity)]
    })
    const items = table('list lines returns', [], rows)
    // The second button overrides the form's hidden `status`, because the last value of a field counts.
    const buttons = html`<p class="toolbar">
      ${submitButton(t('Mark as arrived'))}
      ${valueButton('status', 'return-waived', t('Stop waiting'), 'secondary outline')}
    </p>`
    const fields = [
      hidden({ entry: String(entry) }),
      items,
      restockCheckbox({}),
      stockChoice(shop, order, state, `store-${entry}`),
      buttons,
    ]
    return section(
      exchange ? t('Awaiting return for {number}', exchange) : t('Awaiting return'),
      canChange(staff, 'return-received') ? stepForm(shop, order, 'return-received', ...fields) : items,
    )
  })
}
