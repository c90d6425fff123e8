/** The page on which a customer changes the account's email address. */

import { html } from 'hono/html'
import { loadProfile, seeOther, type PageResult } from '#http/core/routes/page.ts'
import { costs } from '#http/core/server/rate-limits/costs.ts'
import { finePrint, narrowView, paragraph, strongText, textLink } from '#http/core/ui/components.ts'
import { Invalid } from '#http/core/ui/forms/input.ts'
import { shopperForm, shopperFormHtml } from '#http/core/ui/forms/shopper-form.ts'
import type { Profile } from '#http/core/ui/layouts/layout.ts'
import { changeEmail } from '#http/shop/accounts/actions.ts'
import { toComparableEmail } from '#util/email.ts'
import { type CustomerVisit, ownEmail, currentPassword, customers } from './components.ts'

const path = '/account/email'

type EmailVisit = CustomerVisit & { readonly profile: Profile }

const form = shopperForm({
  inputs: (input, i18n, { profile }: EmailVisit) => ({
    email: input
      .email(i18n.t('account.emailNew'), ownEmail(i18n, i18n.t('account.emailHint')))
      .refine((email) => {
        const isSame = toComparableEmail(email) === toComparableEmail(profile.email ?? '')
        return isSame ? new Invalid(i18n.t('account.emailSame')) : email
      }),
    password: currentPassword(input, i18n, 'account.passwordNow'),
  }),
  async run(values, { shop, context, user }) {
    const session = await changeEmail({ shop, context, user }, values)
    return seeOther(shop, '/account?changed=email', shop.auth.createSessionCookie(context, session))
  },
  errors: {
    'email-taken': ['email', 'account.emailTaken'],
    forbidden: ['password', 'account.passwordWrong'],
    'too-many-requests': 'account.emailOften',
    conflict: 'account.emailUnavailable',
    'invalid-request': 'entry.incomplete',
  },
  view({ email, password }, { shop: { i18n }, profile, message }) {
    const address = strongText(profile.email)
    const body = html`${message}
      ${profile.email && paragraph(i18n.write('account.emailNow', { email: address }))}
      ${shopperFormHtml(path, i18n.t('account.emailChange'), email, password)}
      ${finePrint(i18n.t('account.passwordText'))}
      <p>${textLink('/account', i18n.t('account.back'))}</p>`
    return { ...narrowView(i18n.t('account.emailChange'), body), profile }
  },
})

const withProfile = (handler: (visit: EmailVisit) => PageResult) => async (visit: CustomerVisit) =>
  await handler({ ...visit, profile: await loadProfile(visit.shop, visit.shopper) })

/**
 * The form that changes the email address. The change revokes the session, so a form that is submitted a
 * second time arrives logged out. It is redirected to the login page, where `ended=email` explains why.
 */
export const emailPages = [
  customers(`next=${path}`).get(path, costs.remote, withProfile(form.show)),
  customers('next=/account&ended=email').post(path, costs.password, withProfile(form.submit)),
]
