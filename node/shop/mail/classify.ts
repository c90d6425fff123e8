import type { DeliveryOutcome } from '#node/shop/events/delivery/queue.ts'
import type { SmtpResponse } from './port.ts'
import type { MailProblem } from './status.ts'

/** Maps each reason for a failed attempt to the outcome that the delivery queue acts on. */
export const outcomes: { readonly [problem in MailProblem]: DeliveryOutcome } = {
  'no-smtp': 'unavailable',
  'no-sender': 'unavailable',
  connection: 'unavailable',
  tls: 'unavailable',
  login: 'unavailable',
  sender: 'unavailable',
  policy: 'rejected',
  deferred: 'rejected',
  content: 'rejected',
  recipient: 'undeliverable',
  limit: 'held',
  copy: 'undeliverable',
}

/**
 * SMTP reply codes (RFC 5321, RFC 4954) that indicate a problem with the whole session, whichever command
 * they answer.
 */
const sessionProblems: { readonly [status: number]: MailProblem } = { 421: 'connection', 530: 'login' }

/**
 * The address with which Souk asks whether the SMTP server relays at all. It never gets an email.
 *
 * The address must be valid, and every mail domain has a postmaster (RFC 5321, section 4.5.1). It must also
 * be foreign to the server, because a server that refuses to relay still accepts its own domains. That rules
 * out the sender's address and the merchant's. An earlier recipient would not do either: a shopper could
 * choose that address, and a new shop has none. The reserved domains, such as example.com, take no mail.
 */
export const controlAddress = 'postmaster@iana.org'

/**
 * Replaces the email addresses in a reply, so that the delivery history and the log hold no personal data.
 */
export function redactAddresses(text: string): string {
  return text.replaceAll(/\S+/g, (word) => (word.includes('@') ? '[address]' : word))
}

/**
 * Returns why an SMTP transaction failed, or null if it succeeded.
 *
 * A refused recipient may mean a mistyped address, or a server that takes no email from this host. Servers
 * word both alike, so this function asks the server about `controlAddress`, and compares the replies.
 *
 * @param to The recipient of the email.
 * @param probe Asks the server, from the same host, whether it would accept an address.
 */
export async function classifyResponse(
  { failedAt, status, text }: SmtpResponse,
  to: string,
  probe: (address: string) => Promise<SmtpResponse>,
): Promise<MailProblem | null> {
  if (failedAt === null || failedAt === 'copy' || failedAt === 'connection' || failedAt === 'tls')
    return failedAt
  // These replies mean that the server requires TLS before it accepts a login (RFC 3207, RFC 4954). Report a
  // TLS problem, because the password is not the cause.
  if (status === 538 || (status === 530 && /STARTTLS/i.test(text))) return 'tls'
  const sessionProblem = sessionProblems[status ?? 0]
  if (sessionProblem !== undefined) return sessionProblem
  const isTemporary = status !== null && status < 500
  if (failedAt === 'login' || failedAt === 'sender') return isTemporary ? 'connection' : failedAt
  const unexplained = isTemporary ? 'deferred' : 'policy'
  // A probe sends no content, so it can't explain why the server has refused a message after reading it.
  if (failedAt === 'message') return unexplained
  // Without a reply code, our own SMTP client has rejected the address as malformed.
  if (status === null) return 'recipient'
  const control = await probe(controlAddress)
  // The same refusal for a good address shows that the server refuses everybody.
  if (redactAddresses(control.text) === redactAddresses(text)) return 'sender'
  if (control.failedAt !== null || isTemporary) return unexplained
  // Ask about the recipient again before giving up. The first refusal may have concerned only its connection,
  // or the server may have been repaired just before it accepted the control address.
  return (await probe(to)).status === status ? 'recipient' : 'deferred'
}
