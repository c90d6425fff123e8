/** Storefront pages for an account's address book. */

import { randomUUID } from 'node:crypto'
import { html } from 'hono/html'
import type { SavedAddress } from '../../../node/shop/accounts/account.ts'
import { SoukError, isSoukError } from '../../../node/util/errors.ts'
import { parseOrderId } from '../../../node/util/ids.ts'
import type { Address } from '../../../node/util/postal-address.ts'
import type { Shopper } from '../../core/auth/auth.ts'
import { hasAccount, readForm, seeOther, visitors, type Visit } from '../../core/routes/page.ts'
import { costs } from '../../core/server/rate-limits/costs.ts'
import { defineAsset } from '../../core/ui/assets/sources.ts'
import { alert, narrowView } from '../../core/ui/components.ts'
import { hasErrors, type Errors, type FormValues } from '../../core/ui/forms/fields.ts'
import type { I18n } from '../../core/ui/i18n/messages.ts'
import type { Html, View } from '../../core/ui/layouts/layout.ts'
import { addressFields, addressHtml, validateAddress, addressToFormValues } from './address.ts'

/** The script of the address form. */
export const addressScript = defineAsset('address-form.js', new URL('./address-form.js', import.meta.url))

const addressBookPath = '/account/addresses'

/** Renders the saved addresses with edit, delete and add controls. */
export function addressList(i18n: I18n, saved: readonly SavedAddress[]): Html {
  return html`<ul class="addresses">
      ${saved.map(
        ({ id, ...address }) =>
          html`<li>
            ${addressHtml(i18n, address)}
            <div class="toolbar">
              <a href="${addressBookPath}/${id}">${i18n.t('address.edit')}</a>
              <form method="post" action="${addressBookPath}/${id}/delete">
                <button class="link">${i18n.t('address.delete')}</button>
              </form>
            </div>
          </li>`,
      )}
    </ul>
    <p><a role="button" class="secondary" href="${addressBookPath}/new">${i18n.t('address.add')}</a></p>`
}

type AddressForm = { readonly typed: FormValues; readonly errors?: Errors; readonly message?: string }

function addressView(i18n: I18n, id: string, { typed, errors = {}, message }: AddressForm): View {
  // Enter presses a form's first button, which must save.
  const afterCountry = html`<noscript>
    <button class="visually-hidden" tabindex="-1" aria-hidden="true">${i18n.t('address.save')}</button>
    <p>
      <button class="secondary outline" name="step" value="update">${i18n.t('address.showFields')}</button>
    </p>
  </noscript>`
  const body = html`${alert(message ?? null)}
    <form method="post" action="${addressBookPath}/${id}" novalidate>
      ${addressFields(i18n, { typed, errors, optional: i18n.t('address.optional') }, { afterCountry })}
      <button>${i18n.t('address.save')}</button>
    </form>
    <p><a href="/account">${i18n.t('address.back')}</a></p>`
  return { ...narrowView(i18n.t('address.title'), body), scripts: [addressScript] }
}

/** Returns the address of the order named by `?order=`, to prefill a new address. Empty without that parameter. */
async function loadOrderAddress({ shop, context }: Visit, { claims }: Shopper): Promise<Address> {
  const id = context.req.query('order')
  if (id === undefined) return {}
  const { order } = await shop.node.orders.get(parseOrderId(id), claims.user)
  if (order.user !== claims.user) throw new SoukError('not-found', 'there is no such order')
  const { email: _email, ...address } = order.contact ?? {}
  return address
}

async function loadSavedAddress({ shop, context }: Visit, { claims }: Shopper): Promise<Address> {
  const saved = await shop.node.addresses.list(claims.user)
  const found = saved.find(({ id }) => id === context.req.param('address'))
  if (found === undefined) throw new SoukError('not-found', 'there is no such address')
  const { id: _id, ...address } = found
  return address
}

/** Wraps a page handler so that guests and anonymous visitors are redirected to the login page. */
function requireAccount(run: (visit: Visit, shopper: Shopper) => Promise<View | Response>) {
  return async (visit: Visit): Promise<View | Response> =>
    hasAccount(visit.shopper) ? await run(visit, visit.shopper) : seeOther(visit.shop, '/login?next=/account')
}

async function saveAddress({ shop, context }: Visit, { claims }: Shopper): Promise<View | Response> {
  const { i18n } = shop
  const id = context.req.param('address') ?? ''
  const typed = await readForm(context)
  if (typed['step'] === 'update') return addressView(i18n, id, { typed })
  const { address, errors } = validateAddress(i18n, typed)
  if (hasErrors(errors)) return { ...addressView(i18n, id, { typed, errors }), status: 422 }
  try {
    await shop.node.addresses.save(claims.user, { ...address, id })
    return seeOther(shop, '/account')
  } catch (error) {
    if (!isSoukError(error) || error.code !== 'conflict') throw error
    return { ...addressView(i18n, id, { typed, message: i18n.t('address.many') }), status: 409 }
  }
}

/** The pages that add, edit and delete a saved address. */
export const addressPages = [
  visitors.get(
    `${addressBookPath}/new`,
    { cost: costs.remote },
    requireAccount(async (visit, shopper) =>
      // The id is generated with the form, so submitting it twice adds only one address.
      addressView(visit.shop.i18n, randomUUID(), {
        typed: addressToFormValues(await loadOrderAddress(visit, shopper)),
      }),
    ),
  ),
  visitors.get(
    `${addressBookPath}/:address`,
    { cost: costs.remote },
    requireAccount(async (visit, shopper) => {
      const typed = addressToFormValues(await loadSavedAddress(visit, shopper))
      return addressView(visit.shop.i18n, visit.context.req.param('address') ?? '', { typed })
    }),
  ),
  visitors.post(`${addressBookPath}/:address`, { cost: costs.accountChange }, requireAccount(saveAddress)),
  visitors.post(
    `${addressBookPath}/:address/delete`,
    { cost: costs.accountChange },
    requireAccount(async ({ shop, context }, { claims }) => {
      await shop.node.addresses.delete(claims.user, context.req.param('address') ?? '')
      return seeOther(shop, '/account')
    }),
  ),
]
