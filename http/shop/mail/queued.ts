import { paragraph, type MailRule } from '#http/core/ui/mail/content.ts'

/** The e-mails that extensions queue. Any node renders them, with or without the extension. */
export const queuedMails: MailRule = {
  on: 'mail.queued',
  to: 'customer',
  draft(_shop, { queuedMail }) {
    if (!queuedMail) return null
    const { to, subject, text, links } = queuedMail
    const [intro = '', ...others] = text.split(/\n{2,}/)
    const kind = links.length === 1 ? 'button' : 'link'
    const blocks = [...others.flatMap(paragraph), ...links.map((link) => ({ kind, ...link }) as const)]
    return { customer: to, subject, title: subject, intro, blocks }
  },
}
