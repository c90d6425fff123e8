import { paragraph, type MailRule } from '#http/core/ui/mail/content.ts'

/**
 * Renders the emails that extensions have queued. The event contains the whole message, so any node can
 * render it, even without the extension.
 */
export const queuedMails: MailRule = {
  on: 'mail.queued',
  to: 'customer',
  findLocale: (_shop, { queuedMail }) => queuedMail?.locale,
  draft(_shop, { queuedMail }) {
    if (!queuedMail) return null
    const { to, subject, text, links } = queuedMail
    const [intro = '', ...others] = text.split(/\n{2,}/)
    const kind = links.length === 1 ? 'button' : 'link'
    const blocks = [...others.flatMap(paragraph), ...links.map((link) => ({ kind, ...link }) as const)]
    return { customer: to, subject, title: subject, intro, blocks }
  },
}
