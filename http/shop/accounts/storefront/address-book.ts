/** Storefront pages for an account's address book. */

import { randomUUID } from 'node:crypto'
import { html } from 'hono/html'
import { pathParameter } from '#http/core/routes/input.ts'
import { readForm, seeOther } from '#http/core/routes/page.ts'
import { costs } from '#http/core/server/rate-limits/costs.ts'
import { buttonLink, narrowView, textLink, toolbar, valueButton } from '#http/core/ui/components.ts'
import { buttonForm } from '#http/core/ui/forms/form-page.ts'
import { shopperForm, shopperFormHtml } from '#http/core/ui/forms/shopper-form.ts'
import type { I18n } from '#http/core/ui/i18n/messages.ts'
import type { Html } from '#http/core/ui/layouts/layout.ts'
import { addressDefaults } from '#http/shop/accounts/slots.ts'
import {
  addressHtml,
  addressToFormValues,
  addressInput,
  addressScript,
} from '#http/shop/addresses/address.ts'
import type { SavedAddress } from '#node/shop/accounts/account.ts'
import { requireFound } from '#util/errors.ts'
import { type CustomerVisit, customers } from './components.ts'

const addressBookPath = '/account/addresses'

/** Renders the saved addresses with edit, delete and add controls. */
export function addressList(i18n: I18n, saved: readonly SavedAddress[]): Html {
  const item = ({ id, ...address }: SavedAddress): Html =>
    html`<li>
      ${addressHtml(i18n, address)}
      ${toolbar(textLink(`${addressBookPath}/${id}`, i18n.t('address.edit')), buttonForm(`${addressBookPath}/${id}/delete`, i18n.t('address.delete'), 'link'))}
    </li>`
  return html`<ul class="addresses">
      ${saved.map(item)}
    </ul>
    <p>${buttonLink(`${addressBookPath}/new`, i18n.t('address.add'), 'secondary')}</p>`
}

const form = shopperForm({
  inputs(_input, i18n, _visit: CustomerVisit) {
    // Pressing Enter triggers a form's first submit button. Put a hidden "Save" button before the "Show
    // fields" button, so that Enter saves the address.
    const afterCountry = html`<noscript>
      <button class="visually-hidden" tabindex="-1" aria-hidden="true">${i18n.t('address.save')}</button>
      <p>${valueButton('step', 'update', i18n.t('address.showFields'), 'secondary outline')}</p>
    </noscript>`
    return { address: addressInput(i18n, { afterCountry }) }
  },
  invalidStatus: 422,
  async run({ address }, { shop, context, user }) {
    await shop.node.addresses.save(user, { ...address, id: pathParameter(context, 'address') })
    return seeOther(shop, '/account')
  },
  errors: { conflict: 'address.many' },
  view({ address }, { shop: { i18n }, context, message }) {
    // Generate a new address's id while rendering the form, so that submitting it twice adds only one address.
    const action = `${addressBookPath}/${context.req.param('address') ?? randomUUID()}`
    const body = html`${message} ${shopperFormHtml(action, i18n.t('address.save'), address)}
      <p>${textLink('/account', i18n.t('address.back'))}</p>`
    return { ...narrowView(i18n.t('address.title'), body), scripts: [addressScript] }
  },
})

/** The pages that add, edit and delete a saved address. */
export const addressPages = [
  customers().get(`${addressBookPath}/new`, costs.remote, async (visit) => {
    const found = await Promise.all(addressDefaults.list(visit.shop).map(({ find }) => find(visit)))
    return await form.show(visit, addressToFormValues(found.find(Boolean) ?? {}))
  }),
  customers().get(`${addressBookPath}/:address`, costs.remote, async (visit) => {
    const saved = await visit.shop.node.addresses.list(visit.user)
    const found = requireFound(
      saved.find(({ id }) => id === visit.context.req.param('address')),
      'there is no such address',
    )
    return await form.show(visit, addressToFormValues(found))
  }),
  customers().post(`${addressBookPath}/:address`, costs.accountChange, async (visit) => {
    const typed = await readForm(visit.context)
    return await (typed['step'] === 'update' ? form.show : form.submit)(visit, typed)
  }),
  customers().post(`${addressBookPath}/:address/delete`, costs.accountChange, async (visit) => {
    await visit.shop.node.addresses.delete(visit.user, pathParameter(visit.context, 'address'))
    return seeOther(visit.shop, '/account')
  }),
]
