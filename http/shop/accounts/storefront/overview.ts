/** The first page of an account, and the form that changes its name. */

import { html } from 'hono/html'
import { checkForm } from '#http/core/routes/input.ts'
import { seeOther, loadProfile, toProfile } from '#http/core/routes/page.ts'
import { costs } from '#http/core/server/rate-limits/costs.ts'
import { itemList, narrowView, notice, paragraph, textLink } from '#http/core/ui/components.ts'
import { buttonForm } from '#http/core/ui/forms/form-page.ts'
import { shopperForm, shopperFormHtml } from '#http/core/ui/forms/shopper-form.ts'
import type { View } from '#http/core/ui/layouts/layout.ts'
import { nameBody } from '#http/shop/accounts/schemas.ts'
import { accountSections } from '#http/shop/accounts/slots.ts'
import { addressList } from './address-book.ts'
import { customers, type CustomerVisit } from './components.ts'
import { savedAddresses } from './prefill.ts'

/** The page of the forms that few visits need: the password, other devices, and the account's deletion. */
export const securityPath = '/account/security'
const namePath = '/account/name'

async function overview({ shop, context, shopper, user }: CustomerVisit): Promise<View> {
  const { i18n } = shop
  const [profile, saved, sections] = await Promise.all([
    loadProfile(shop, shopper),
    savedAddresses(shop, shopper),
    accountSections.render(shop, user),
  ])
  const changed = (['password', 'email', 'name'] as const).find((one) => one === context.req.query('changed'))
  const links = [
    ...(shop.node.supports({ level: 5 }) ? [textLink(namePath, i18n.t('account.nameChange'))] : []),
    textLink('/account/email', i18n.t('account.emailChange')),
    textLink(securityPath, i18n.t('account.security')),
  ]
  const title = i18n.t('account.title')
  const body = html`<h1>${title}</h1>
    ${changed && notice(i18n.t(`account.${changed}Changed`))}
    <div class="order order-columns">
      <div>${sections}</div>
      <div class="order-contents breakable">
        <h2>${i18n.t('account.details')}</h2>
        <p>${profile.name && html`${profile.name}<br />`}${profile.email}</p>
        ${itemList(links, 'plain-list account-links')}
        ${buttonForm('/logout', i18n.t('frame.logOff'), 'secondary')}
        <h2>${i18n.t('account.addresses')}</h2>
        ${addressList(i18n, saved)}
      </div>
    </div>`
  return { title, body, profile }
}

const nameForm = shopperForm({
  inputs: (input, i18n, _visit: CustomerVisit) => ({
    name: input
      .text(i18n.t('entry.name'), {
        autocomplete: 'name',
        lengthMax: 200,
        hint: i18n.t('account.nameHint'),
        invalid: i18n.t('address.tooLong', { length: 200 }),
      })
      .default(''),
  }),
  async run(values, { shop, user }) {
    await shop.node.users.changeName(user, checkForm(nameBody, values).name)
    return seeOther(shop, '/account?changed=name')
  },
  view({ name }, { shop: { i18n }, message }) {
    const title = i18n.t('account.nameChange')
    const back = paragraph(textLink('/account', i18n.t('account.back')))
    return narrowView(title, html`${message} ${shopperFormHtml(namePath, title, name)} ${back}`)
  },
})

/** The pages `/account` and `/account/name`. */
export const overviewPages = [
  customers().get('/account', costs.orderList, overview),
  customers(`next=${namePath}`).get(namePath, costs.remote, async (visit) => {
    const profile = toProfile((await visit.shop.node.users.describe(visit.user)).user)
    return { ...(await nameForm.show(visit, { name: profile.name ?? '' })), profile }
  }),
  customers(`next=${namePath}`).post(namePath, costs.accountChange, nameForm.submit),
]
