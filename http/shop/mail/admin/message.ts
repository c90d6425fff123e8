/** The page that shows one email. */

import { html } from 'hono/html'
import { hasPermission } from '#http/core/auth/roles.ts'
import { adminPage, type AdminVisit } from '#http/core/routes/admin-page.ts'
import { breadcrumb, relativeTime } from '#http/core/ui/admin-components.ts'
import { pageHead } from '#http/core/ui/admin-lists.ts'
import { descriptionList, introText, quietNotice, textLink } from '#http/core/ui/components.ts'
import { formatEmail } from '#http/core/ui/email.ts'
import { type Content, disclosure } from '#http/core/ui/forms/fields.ts'
import { buttonForm } from '#http/core/ui/forms/form-page.ts'
import { runAction } from '#http/core/ui/forms/submission.ts'
import { t } from '#http/core/ui/i18n/admin.ts'
import type { View } from '#http/core/ui/layouts/layout.ts'
import { inlineAttachments, pathMail, requireMail } from '#http/shop/mail/actions.ts'
import type { Audience } from '#node/shop/mail/mail.ts'

/** The URL of an email's page. */
export function mailHref(event: number, audience: Audience): string {
  return `/admin/mail/${event}/${audience}`
}

/**
 * The sandbox for the frame that previews an email. The frame must allow inline styles, which emails need, so
 * the sandbox denies it scripts, forms and access to the admin's origin.
 */
const sandbox = 'allow-popups allow-popups-to-escape-sandbox'
const frameHeaders = {
  'Content-Security-Policy': [
    `sandbox ${sandbox}`,
    "default-src 'none'",
    "style-src 'unsafe-inline'",
    'img-src data: https: http:',
    "frame-ancestors 'self'",
  ].join('; '),
  'X-Frame-Options': 'SAMEORIGIN',
}

async function messageView({ shop, context, staff }: AdminVisit, message: Content = ''): Promise<View> {
  const { event, audience, mail } = await requireMail(shop, context, staff)
  const href = mailHref(event.number, audience)
  const { order } = event
  const facts = descriptionList({
    [t('email|To')]: formatEmail(mail.to),
    ...(mail.documents && {
      [t('Attached')]: mail.documents.map((document) => document.filename).join(', '),
    }),
    [t('Event')]: html`${event.type}, ${relativeTime(shop, event.at)}`,
    ...(order && {
      [t('Order')]: textLink(`/admin/orders/${order.id}`, order.number ?? t('View order')),
    }),
  })
  const resend = buttonForm(`${href}/resend`, t('Resend'), 'secondary')
  const canResend = shop.node.mail.isOn() && hasPermission(staff, 'orders:write') && !mail.isObsolete
  const obsolete = mail.isObsolete && quietNotice(t('This email is out of date, so it can’t be sent again.'))
  const body = html`<div class="settings mail">
    ${breadcrumb('/admin/mail', t('Email'))} ${pageHead(mail.subject, canResend ? resend : '')} ${message}
    ${obsolete} ${facts}
    <iframe src="${href}/html" sandbox="${sandbox}" title="${t('Email preview')}"></iframe>
    ${introText(t('The preview uses the shop’s current branding and settings.'))}
    ${disclosure(t('Plain text'), html`<pre>${mail.text}</pre>`)}
  </div>`
  return { title: t('Email preview'), body }
}

/** The admin pages that show an email and send it again. */
export const mailMessagePages = [
  adminPage('customers:read').get('/admin/mail/:event/:audience', messageView),
  adminPage('customers:read').get('/admin/mail/:event/:audience/html', async ({ shop, context, staff }) => {
    const { mail } = await requireMail(shop, context, staff)
    // Make the email's links open in a new tab, because the shop's pages refuse to load inside the preview
    // frame.
    const document = inlineAttachments(mail).replace('<head>', '<head><base target="_blank">')
    return shop.responses.html(document, 200, { ...frameHeaders })
  }),
  adminPage('orders:write').post('/admin/mail/:event/:audience/resend', (visit) => {
    const resend = async (): Promise<string> => {
      await visit.shop.node.mail.resend(...pathMail(visit.context))
      return '/admin/mail?done=queued'
    }
    return runAction(visit, resend, messageView)
  }),
]
