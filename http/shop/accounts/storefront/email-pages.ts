/** The page on which a customer changes the account's email address. */

import { html } from 'hono/html'
import { toComparableEmail } from '../../../../node/util/email.ts'
import { isSoukError } from '../../../../node/util/errors.ts'
import { checkForm } from '../../../core/routes/input.ts'
import {
  hasAccount,
  loadProfile,
  readForm,
  seeOther,
  visitors,
  type Visit,
} from '../../../core/routes/page.ts'
import { costs } from '../../../core/server/rate-limits/costs.ts'
import { alert, narrowView } from '../../../core/ui/components.ts'
import { formatEmail } from '../../../core/ui/email.ts'
import { hasErrors, type Errors, type FormValues } from '../../../core/ui/forms/fields.ts'
import type { I18n } from '../../../core/ui/i18n/messages.ts'
import type { View } from '../../../core/ui/layouts/layout.ts'
import { withFormErrors, withProblemStatus, type ErrorMessages } from '../../../core/ui/problem-view.ts'
import { changeEmail } from '../actions.ts'
import { emailBody } from '../schemas.ts'
import { collectErrors, emailError, emailInput, passwordField } from './components.ts'

const path = '/account/email'
const formErrors: ErrorMessages = {
  'too-many-requests': 'account.emailOften',
  conflict: 'account.emailUnavailable',
  'invalid-request': 'entry.incomplete',
}

type Form = { readonly typed?: FormValues; readonly errors?: Errors; readonly message?: string | null }

function formView(i18n: I18n, current: string, { typed = {}, errors = {}, message = null }: Form): View {
  const filled = { typed, errors, optional: '' }
  const body = html`${alert(message)}
    ${current === '' ? '' : html`<p>${i18n.write('account.emailNow', { email: html`<strong>${formatEmail(current)}</strong>` })}</p>`}
    <form method="post" action="${path}" novalidate>
      ${emailInput(filled, i18n.t('account.emailNew'), i18n.t('account.emailHint'))}
      ${passwordField(i18n, filled, { name: 'password', label: i18n.t('account.passwordNow') })}
      <button>${i18n.t('account.emailChange')}</button>
    </form>
    <p><small>${i18n.t('account.passwordText')}</small></p>
    <p><a href="/account">${i18n.t('account.back')}</a></p>`
  return narrowView(i18n.t('account.emailChange'), body)
}

function validate(i18n: I18n, current: string, { email = '', password = '' }: FormValues): Errors {
  const isSame = toComparableEmail(email) === toComparableEmail(current)
  return collectErrors({
    email: emailError(i18n, email) ?? (isSame ? i18n.t('account.emailSame') : null),
    password: password === '' ? i18n.t('account.passwordMissing') : null,
  })
}

async function submit({ shop, context, shopper }: Visit): Promise<View | Response> {
  // The change ends the session, so a resubmitted form has none.
  if (!hasAccount(shopper)) return seeOther(shop, '/login?next=/account&ended=email')
  const { i18n } = shop
  const [typed, profile] = await Promise.all([readForm(context), loadProfile(shop, shopper)])
  const current = profile.email ?? ''
  const view = (form: Form): View => ({ ...formView(i18n, current, { typed, ...form }), profile })
  const errors = validate(i18n, current, typed)
  if (hasErrors(errors)) return { ...view({ errors }), status: 400 }
  const change = async (): Promise<Response> => {
    const session = await changeEmail(shop, context, shopper.claims.user, checkForm(emailBody, typed))
    return seeOther(shop, '/account?changed=email', shop.auth.createSessionCookie(context, session))
  }
  try {
    return await withFormErrors(i18n, formErrors, change, (message) => view({ message }))
  } catch (error) {
    if (!isSoukError(error)) throw error
    const atFields = collectErrors({
      email: error.code === 'email-taken' ? i18n.t('account.emailTaken') : null,
      password: error.code === 'forbidden' ? i18n.t('account.passwordWrong') : null,
    })
    if (!hasErrors(atFields)) throw error
    return withProblemStatus(view({ errors: atFields }), error)
  }
}

/** The form that changes the email address. */
export const emailPages = [
  visitors.get(path, { cost: costs.remote }, async ({ shop, shopper }) => {
    if (!hasAccount(shopper)) return seeOther(shop, `/login?next=${path}`)
    const profile = await loadProfile(shop, shopper)
    return { ...formView(shop.i18n, profile.email ?? '', {}), profile }
  }),
  visitors.post(path, { cost: costs.password }, submit),
]
