/**
 * The emails about an account. They omit the account's name, because anybody can register somebody else's
 * address and choose the name that the email would show.
 */

import type { AppContext } from '#http/core/context.ts'
import { formatEmail } from '#http/core/ui/email.ts'
import {
  paragraph,
  opening,
  formatZonedTime,
  button,
  type MailDraft,
  type MailRule,
} from '#http/core/ui/mail/content.ts'
import type { ShopEvent } from '#node/api.ts'

/** Returns the email with a password reset link. It is obsolete once the link has expired or was used. */
function describeReset({ i18n, branding, passwordLinks }: AppContext, event: ShopEvent): MailDraft {
  const link = passwordLinks.forEvent(event, i18n.toPath)
  const head = { customer: event.account?.email, ...opening(i18n, 'reset', { shop: branding.brand.name }) }
  if (link === null) return { ...head, blocks: [], isObsolete: true }
  return {
    ...head,
    blocks: [
      button(i18n.t('forgot.new'), link.url),
      ...paragraph(i18n.t('mail.reset.expires', { time: formatZonedTime(i18n, link.expiresAt) })),
      ...paragraph(i18n.t('mail.reset.ignore')),
    ],
  }
}

/**
 * Returns the email that notifies an account's previous address of a change of address, or null if the
 * previous address has been erased.
 */
function describeEmailChange(
  { i18n, branding }: AppContext,
  { at, previousEmail }: ShopEvent,
): MailDraft | null {
  if (previousEmail === undefined) return null
  const values = { email: formatEmail(previousEmail), time: formatZonedTime(i18n, at) }
  return {
    customer: previousEmail,
    ...opening(i18n, 'emailChanged', { ...values, shop: branding.brand.name }),
    blocks: paragraph(i18n.t('mail.emailChanged.warning')),
  }
}

/** Returns the language of the page on which an email about an account was requested. */
export const findAccountLocale = (_shop: AppContext, { accountLocale }: ShopEvent) => accountLocale

/** The emails about an account. */
export const accountMails: readonly MailRule[] = [
  { on: 'account.password-forgotten', to: 'customer', draft: describeReset, findLocale: findAccountLocale },
  { on: 'account.email-changed', to: 'customer', draft: describeEmailChange, findLocale: findAccountLocale },
]
