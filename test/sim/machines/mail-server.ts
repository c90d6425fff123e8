import type { subscribersModule } from '#features/subscribers/node/module.ts'
import type { ShopEvent } from '#node/api.ts'
import type { ComposeMail } from '#node/shop/mail/mail.ts'
import type { OutgoingMail, SmtpResponse } from '#node/shop/mail/port.ts'

/** A simulated SMTP server that can fail emails or go down. */
export class SimMailServer {
  /** The accepted emails, in order of arrival and with duplicates. */
  readonly mails: OutgoingMail[] = []
  /** Fails every nth email, and 0 fails none. Every other failure loses the reply to an accepted email. */
  failsEvery = 0
  isDown = false
  /** Returns the refusal of an email, or null to accept it. */
  refuse: (mail: OutgoingMail) => SmtpResponse | null = () => null
  /** The option `connections` of the SMTP URL. */
  connectionsMax: number | null = null
  /** How many emails it was offered, not counting probes. */
  attempts = 0

  handle(mail: OutgoingMail): SmtpResponse {
    if (!mail.isProbe) this.attempts += 1
    if (this.isDown) return { failedAt: 'connection', status: null, text: 'connection refused' }
    if (mail.isProbe) {
      // A probe ends before the content, so the server can't refuse the message.
      const refusal = this.refuse(mail)
      return refusal !== null && refusal.failedAt !== 'message'
        ? refusal
        : { failedAt: null, status: null, text: '' }
    }
    const isFailing = this.failsEvery > 0 && this.attempts % this.failsEvery === 0
    if (isFailing && this.attempts % (2 * this.failsEvery) !== 0)
      return { failedAt: 'message', status: 451, text: '451 4.3.0 try again later' }
    const refusal = this.refuse(mail)
    if (refusal !== null) return refusal
    this.mails.push(mail)
    return isFailing
      ? { failedAt: 'connection', status: null, text: 'connection broken' }
      : { failedAt: null, status: 250, text: '250 queued' }
  }
}

/**
 * Replaces the HTTP layer's emails. Each event of an order, account or subscriber has one whose subject is
 * its type and that id.
 */
export const composePlainMail: ComposeMail = async (
  { type, subject, order, account, subscriber, queuedMail }: ShopEvent<typeof subscribersModule>,
  audience,
) => {
  if ((order ?? account ?? subscriber ?? queuedMail) === undefined) return null
  const to =
    audience === 'merchant'
      ? 'merchant@sim.test'
      : (queuedMail?.to ?? subscriber?.email ?? account?.email ?? order?.contact?.email ?? 'guest@sim.test')
  return { to, senderName: 'Shop', subject: `${type} ${subject}`, text: '', html: '', attachments: [] }
}
