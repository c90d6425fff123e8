/** Lets staff see, enter and correct the custom checkout fields of an order, such as a gift message. */

import { html } from 'hono/html'
import { hasPermission } from '#http/core/auth/roles.ts'
import type { AppContext } from '#http/core/context.ts'
import type { AdminVisit } from '#http/core/routes/admin-page.ts'
import { smallText, textLink } from '#http/core/ui/components.ts'
import { editPages } from '#http/core/ui/forms/editor.ts'
import { section } from '#http/core/ui/forms/fields.ts'
import { readTrimmed } from '#http/core/ui/forms/form-input.ts'
import { Input, Invalid } from '#http/core/ui/forms/input.ts'
import { msg, t } from '#http/core/ui/i18n/admin.ts'
import type { Html } from '#http/core/ui/layouts/layout.ts'
import { describeField, listDeclaredKeys, listFields, toControlName } from '#http/shop/carts/fields.ts'
import { loadPathOrder } from '#http/shop/orders/actions.ts'
import { getStaffMetadata } from '#node/shop/orders/metadata.ts'
import type { OrderRecord } from '#node/shop/orders/order.ts'
import { nameOrder, orderHref } from './components.ts'
import { packingNotice } from './holds.ts'

const noun = msg('checkout fields')

/**
 * Returns an input for each custom checkout field, by its metadata key. An empty input has the value '',
 * because staff may leave out a field that shoppers must fill in.
 */
export function createFieldInputs(shop: AppContext): Record<string, Input<string>> {
  const { admin } = shop.branding
  const inputs = listFields(shop, 'checkout').map(({ key, check, render }) => {
    const input = new Input<string>({
      name: toControlName(key),
      format: (value, name) => ({ [name]: value }),
      parse(typed, name) {
        const value = readTrimmed(typed, name)
        const problem = value && check(admin, value)
        return problem ? new Invalid(problem) : value
      },
      render: (form) => render(admin, form),
    })
    return [key, input] as const
  })
  return Object.fromEntries(inputs)
}

/**
 * Renders the card with an order's own metadata. Staff who may edit the custom checkout fields also see the
 * empty ones, and a link to their form.
 */
export function orderMetadataCard({ shop, staff }: AdminVisit, order: OrderRecord): Html | '' {
  // Offer no form for an order whose contact is erased, because no erasure would delete the new values.
  const editable = order.contact && hasPermission(staff, 'orders:write') ? listFields(shop, 'checkout') : []
  const empty = Object.fromEntries(editable.map((field) => field.key).map((key) => [key, '']))
  const rows = Object.entries({ ...empty, ...getStaffMetadata(order) })
    .map(([key, value]) => describeField(shop, 'checkout', key, value))
    .map(
      ({ label, value }) =>
        html`<p class="breakable metadata">${smallText(label, 'subline')}${value || '–'}</p>`,
    )
  const link = textLink(`${orderHref(order.id)}/fields`, t('Edit {noun}', { noun: t(noun) }))
  return rows.length === 0 ? '' : section(t('Metadata'), html`${rows}${editable.length > 0 && link}`)
}

/** The page on which staff edit the custom checkout fields of an order. */
export const orderFieldPages = editPages({
  route: {
    path: '/admin/orders/:id/fields',
    listPath: '/admin/orders/:id',
    donePath: '/admin/orders/:id',
    read: 'orders:write',
    write: 'orders:write',
  },
  noun,
  load: async (visit) => {
    const order = await loadPathOrder(visit)
    return { order, value: getStaffMetadata(order) ?? {} }
  },
  inputs: (_input, { shop }) => createFieldInputs(shop),
  save: (metadata, { shop, stored }) =>
    shop.node.orders.updateMetadata({
      order: stored.order.id,
      metadata,
      personalKeys: listDeclaredKeys(shop, metadata),
    }),
  layout: (fields, { shop, stored: { order } }) => ({
    listLabel: nameOrder(order),
    formClass: 'box',
    // Turn off the browser's validation, which would demand the fields that shoppers must fill in.
    fields: html`${packingNotice(shop, order)} ${Object.values(fields)}
      <button formnovalidate>${t('Save')}</button>`,
    buttons: '',
  }),
})
