/** The e-mails about an account. They leave out its name, which whoever registered the address may have chosen. */

import type { ShopEvent } from '../../../node/api.ts'
import type { AppContext } from '../../core/context.ts'
import { formatEmail } from '../../core/ui/email.ts'
import { paragraph, type MailDraft, type MailRule } from '../../core/ui/mail/content.ts'
import { formatZonedTime } from '../orders/mail/blocks.ts'

/** Returns the e-mail with a password reset link, or null if the link has expired or can no longer be used. */
function describeReset({ i18n, branding, passwordLinks }: AppContext, event: ShopEvent): MailDraft | null {
  const link = passwordLinks.forEvent(event)
  if (link === null) return null
  const shop = branding.brand.name
  return {
    customer: event.account?.email,
    subject: i18n.t('mail.reset.subject', { shop }),
    title: i18n.t('mail.reset.title'),
    intro: i18n.t('mail.reset.text', { shop }),
    blocks: [
      { kind: 'button', label: i18n.t('forgot.new'), url: link.url },
      ...paragraph(i18n.t('mail.reset.expires', { time: formatZonedTime(i18n, link.expiresAt) })),
      ...paragraph(i18n.t('mail.reset.ignore')),
    ],
  }
}

/** Returns the notice to an account's previous address, or null if that was erased. */
function describeEmailChange(
  { i18n, branding }: AppContext,
  { at, previousEmail }: ShopEvent,
): MailDraft | null {
  if (previousEmail === undefined) return null
  const shop = branding.brand.name
  const values = { shop, email: formatEmail(previousEmail), time: formatZonedTime(i18n, at) }
  return {
    customer: previousEmail,
    subject: i18n.t('mail.emailChanged.subject', { shop }),
    title: i18n.t('mail.emailChanged.title'),
    intro: i18n.t('mail.emailChanged.text', values),
    blocks: paragraph(i18n.t('mail.emailChanged.warning')),
  }
}

/** The e-mails about an account. */
export const accountMails: readonly MailRule[] = [
  { on: 'account.password-forgotten', to: 'customer', draft: describeReset },
  { on: 'account.email-changed', to: 'customer', draft: describeEmailChange },
]
