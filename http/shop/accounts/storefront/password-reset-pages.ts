/** Password reset pages: the form that requests the email, and the form that its link opens. */

import { html } from 'hono/html'
import { z } from 'zod'
import type { PasswordClaims } from '#http/core/auth/password-links.ts'
import type { AppContext } from '#http/core/context.ts'
import { checkForm } from '#http/core/routes/input.ts'
import { keepResult, readLink, readResult, toLinkHref } from '#http/core/routes/link-tokens.ts'
import { readForm, visitors, type Visit } from '#http/core/routes/page.ts'
import { costs } from '#http/core/server/rate-limits/costs.ts'
import {
  finePrint,
  hiddenWithKey,
  narrowView,
  notice,
  paragraph,
  strongText,
  textLink,
} from '#http/core/ui/components.ts'
import { formatEmail } from '#http/core/ui/email.ts'
import { shopperForm, shopperFormHtml } from '#http/core/ui/forms/shopper-form.ts'
import type { View } from '#http/core/ui/layouts/layout.ts'
import { requestPasswordReset, resetPassword } from '#http/shop/accounts/actions.ts'
import { isKnownTo } from '#http/shop/accounts/known-browser.ts'
import { resetBody } from '#http/shop/accounts/schemas.ts'
import { rethrowUnless } from '#util/errors.ts'
import { ownEmail, newPassword, usernameField, loggedInResponse } from './components.ts'
import { prefillIdentity } from './prefill.ts'

/**
 * Renders the "email sent" page. It is the same whether or not the account exists, to prevent account
 * enumeration.
 */
function emailSentView({ i18n, node }: AppContext, email: string): View {
  const values = { email: strongText(formatEmail(email)) }
  // Without an SMTP server, say only that the link was requested, not that it was sent. Staff or an
  // integration may still pass the link on to the customer.
  if (!node.mail.isConfigured())
    return narrowView(i18n.t('forgot.requested'), paragraph(i18n.write('forgot.requestedText', values)))
  const again = textLink('/forgot', i18n.t('forgot.sentAgain'))
  const body = html`<p>${i18n.write('forgot.sentText', values)}</p>
    <p>${i18n.write('forgot.sentNone', { link: again })}</p>`
  return narrowView(i18n.t('forgot.sent'), body)
}

const requestForm = shopperForm({
  inputs: (input, i18n, _visit: Visit & { readonly isLinkExpired?: true }) => ({
    email: input.email(i18n.t('entry.email'), ownEmail(i18n)),
  }),
  async run({ email }, visit) {
    await requestPasswordReset(visit, email, visit.typed['key'])
    return keepResult(visit, emailSentView(visit.shop, email), email)
  },
  errors: { 'too-many-requests': 'find.often' },
  view({ email }, { shop: { i18n, node }, message, isLinkExpired }) {
    const mode = node.mail.isConfigured() ? '' : 'Manual'
    const link = textLink('/login', i18n.t('forgot.overLogOn'))
    const body = html`${message}
      <p>${isLinkExpired ? i18n.write('forgot.overText', { link }) : i18n.t(`forgot.text${mode}`)}</p>
      ${shopperFormHtml('/forgot', i18n.t(`forgot.do${mode}`), hiddenWithKey(), email)}`
    return narrowView(i18n.t(isLinkExpired ? 'forgot.over' : 'forgot.title'), body)
  },
})

async function linkExpiredView(visit: Visit): Promise<View> {
  return { ...(await requestForm.show({ ...visit, isLinkExpired: true })), status: 410 }
}

const passwordForm = shopperForm({
  inputs: (input, i18n, _visit: Visit & { readonly claims: PasswordClaims }) => ({
    token: input.hidden(),
    password: newPassword(input, i18n, 'account.passwordNew'),
  }),
  async run(values, visit) {
    try {
      const account = await resetPassword(visit, checkForm(resetBody, values))
      return await loggedInResponse(visit, account, '/account?changed=password')
    } catch (error) {
      rethrowUnless(error, 'forbidden', 'unauthorized')
      return await linkExpiredView(visit)
    }
  },
  async view({ token, password }, visit) {
    const { i18n, node } = visit.shop
    const { user } = visit.claims
    const { email, isTrusted } = await node.users.previewReset(user)
    const isKept = isTrusted || isKnownTo(visit, user)
    const button = i18n.t(isKept ? 'forgot.newDo' : 'forgot.newEmpty')
    const body = html`${visit.message} ${paragraph(i18n.t('forgot.newFor', { email: formatEmail(email) }))}
    ${isKept ? '' : notice(i18n.t('forgot.newUnverified'))}
    ${shopperFormHtml('/new-password', button, token, usernameField(email), password)}
    ${finePrint(i18n.t('forgot.newText'))}`
    return {
      ...narrowView(i18n.t('forgot.new'), body),
      reloadHref: toLinkHref('/new-password', visit.typed['token']),
    }
  },
})

/** The `/forgot` and `/new-password` pages. */
export const passwordResetPages = [
  visitors.get('/forgot', costs.remote, async (visit) => {
    const sentTo = readResult(visit, z.string())
    if (sentTo) return emailSentView(visit.shop, sentTo)
    const { email = '' } = await prefillIdentity(visit)
    return await requestForm.show(visit, { email })
  }),
  visitors.post('/forgot', costs.remote, requestForm.submit),
  visitors.get('/new-password', { cost: costs.remote, hasLinkToken: true }, (visit) => {
    const token = readLink(visit)?.token ?? ''
    const claims = visit.shop.passwordLinks.verify(token)
    // Only check the reset token here, because email scanners prefetch links. Submitting the form consumes
    // it.
    const isExpired = claims === null || visit.shop.node.users.isRevoked({ ...claims, id: '' })
    return isExpired ? linkExpiredView(visit) : passwordForm.show({ ...visit, claims }, { token })
  }),
  visitors.post('/new-password', costs.password, async (visit) => {
    const typed = await readForm(visit.context)
    const claims = visit.shop.passwordLinks.verify(typed['token'] ?? '')
    return await (claims === null ? linkExpiredView(visit) : passwordForm.submit({ ...visit, claims }, typed))
  }),
]
