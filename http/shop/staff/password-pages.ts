/** The page that requests a reset link, and the page that such a link or an invitation opens. */

import { setImmediate } from 'node:timers/promises'
import { html } from 'hono/html'
import { actingAs } from '#http/core/auth/actor.ts'
import type { AppRequest } from '#http/core/context.ts'
import { readLink, toLinkHref } from '#http/core/routes/link-tokens.ts'
import { readForm } from '#http/core/routes/page.ts'
import { costs } from '#http/core/server/rate-limits/costs.ts'
import { narrowView, paragraph, textLink } from '#http/core/ui/components.ts'
import { formatEmail } from '#http/core/ui/email.ts'
import { buttonForm } from '#http/core/ui/forms/form-page.ts'
import { attempt } from '#http/core/ui/forms/submission.ts'
import { t } from '#http/core/ui/i18n/admin.ts'
import type { Html, View } from '#http/core/ui/layouts/layout.ts'
import type { Person } from '#node/shop/staff/person.ts'
import { hashNewPassword } from './actions.ts'
import { actionForm, entryPage, newPassword, usernameField } from './forms.ts'
import { findLinkedPerson, linkPath, sendResetLink } from './links.ts'
import { continueLogin, credentialCost, loginView } from './login.ts'
import { notifyOwners } from './owner-mails.ts'
import { nameRole } from './role-texts.ts'

const forgotPath = '/admin/forgot'

function otherWaysHtml(): Html {
  const advice = t(
    'An owner can give you a new link. If you are the only owner, log in with the admin token and reset your login under Staff.',
  )
  return html`<p>${advice}</p>
    <p>${textLink('/admin/login', t('Back to login'))}</p>`
}

const forgotForm = actionForm({
  inputs: (input) => ({ email: input.email(t('Email address'), { autocomplete: 'username' }) }),
  run({ email }, { shop, context }) {
    shop.attempts.count('passwordLinksPerHour', shop.clientIps.of(context))
    // Send the link in the background, so that the response time doesn't reveal which addresses belong to
    // staff.
    setImmediate()
      .then(() => sendResetLink(shop, email))
      .catch((error: unknown) => shop.logger.error({ err: error }, 'failed to send a reset link to staff'))
    const text = t('If {email} belongs to a staff member, a link is on its way. It expires in one hour.', {
      email: formatEmail(email),
    })
    return narrowView(
      t('Check your email'),
      html`<p>${text}</p>
        ${otherWaysHtml()}`,
    )
  },
  view({ email }, { shop, message }) {
    const form = shop.node.mail.isConfigured()
      ? buttonForm(forgotPath, t('Send a reset link'), '', email)
      : paragraph(t('This shop can’t send emails yet.'))
    return narrowView(t('Forgot your password?'), html`${message} ${form} ${otherWaysHtml()}`)
  },
})

function expiredView(): View {
  const body = html`<p>${t('It has expired, or was used or replaced.')}</p>
    ${otherWaysHtml()}`
  return { ...narrowView(t('This link no longer works'), body), status: 410 }
}

const passwordForm = actionForm({
  inputs: (input) => ({ token: input.hidden(), password: newPassword(input) }),
  async run({ password }, request: AppRequest & { readonly person: Person }) {
    const { people } = request.shop
    const passwordHash = await hashNewPassword(request.shop, password, request.person)
    const { id, name } = request.person
    const person = await actingAs({ kind: 'person', id, name }, () =>
      people.changeOwn(request.person, ({ version, joinedAt }) => ({
        passwordHash,
        version: version + 1,
        invitation: null,
        joinedAt: joinedAt ?? people.now(),
      })),
    )
    notifyOwners(request, name, [t('{name} has chosen a password through a link.', { name })])
    return await attempt(
      () => continueLogin(request, person),
      (message) => loginView(request, {}, message),
    )
  },
  view({ token, password }, { person, message }) {
    const values = { email: formatEmail(person.email), role: nameRole(person.role) }
    const body = html`${message}
      <p>${t('You will log in as {email}, with the role {role}.', values)}</p>
      ${buttonForm(linkPath, t('Save and log in'), '', [token, usernameField(person.email), password])}`
    return narrowView(t('Choose a password'), body)
  },
})

/** The pages `/admin/forgot` and `/admin/new-password`. */
export const passwordPages = [
  entryPage.get(forgotPath, costs.system, forgotForm.show),
  entryPage.post(forgotPath, costs.system, forgotForm.submit),
  // Opening a link only shows the form, and doesn't use the link up, because email security scanners open
  // links automatically.
  entryPage.get(linkPath, { cost: costs.system, hasLinkToken: true }, async (request) => {
    const token = readLink(request)?.token ?? ''
    const person = await findLinkedPerson(request.shop, token)
    return person === null ? expiredView() : passwordForm.show({ ...request, person }, { token })
  }),
  entryPage.post(linkPath, credentialCost, async (request) => {
    const typed = await readForm(request.context)
    const person = await findLinkedPerson(request.shop, typed['token'] ?? '')
    if (person === null) return expiredView()
    const result = await passwordForm.submit({ ...request, person }, typed)
    return result instanceof Response
      ? result
      : { ...result, reloadHref: toLinkHref(linkPath, typed['token']) }
  }),
]
