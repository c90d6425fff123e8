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
/** The reply codes for a bad recipient, from a server without enhanced status codes. */
const badRecipientStatuses: ReadonlySet<number> = new Set([501, 550, 551, 552, 553])
/** The enhanced status codes (RFC 3463) for a bad address or mailbox. 5.1.7 and 5.1.8 concern the sender. */
const badRecipientCode = /^5\.(1\.([0-46]|10)|2\.[0-2]|6\.7)$/
/**
 * Matches replies that blame the sender. Many servers report a refused sender, a missing login or an
 * exhausted quota only in their reply to the `RCPT TO` command, where it looks like a bad recipient.
 */
const blamesSender =
  /sender|sending|relay(?! recipient table)|authenticat|authoriz|\bauth\b|log ?in|spam|block|limit|verif/i

/**
 * Replaces the e-mail addresses in a reply, so that the delivery history and the log hold no personal data.
 */
export function redactAddresses(text: string): string {
  return text.replaceAll(/\S+/g, (word) => (word.includes('@') ? '[address]' : word))
}

/** Returns the enhanced status code of a reply (RFC 3463), such as `5.1.1`, if it has one. */
export function findEnhancedCode(text: string): string | undefined {
  return /^\d{3}[ -](\d\.\d{1,3}\.\d{1,3})\b/.exec(text)?.[1]
}

/** Returns true only if the reply clearly blames the recipient. In doubt the e-mail is retried. */
function isBadRecipient(status: number, text: string): boolean {
  if (blamesSender.test(redactAddresses(text))) return false
  const code = findEnhancedCode(text)
  return code === undefined ? badRecipientStatuses.has(status) : badRecipientCode.test(code)
}

/** Returns why an SMTP transaction failed, or null if it succeeded. */
export function classifyResponse({ failedAt, status, text }: SmtpResponse): MailProblem | null {
  if (failedAt === null || failedAt === 'copy' || failedAt === 'connection' || failedAt === 'tls')
    return failedAt
  // These replies mean that the server requires TLS before it accepts a login (RFC 3207, RFC 4954). Report a
  // TLS problem, because the password is not the cause.
  if (status === 538 || (status === 530 && /STARTTLS/i.test(text))) return 'tls'
  const sessionProblem = sessionProblems[status ?? 0]
  if (sessionProblem !== undefined) return sessionProblem
  const isTemporary = status !== null && status < 500
  if (failedAt === 'login' || failedAt === 'sender') return isTemporary ? 'connection' : failedAt
  if (isTemporary) return 'deferred'
  if (failedAt === 'message') return 'policy'
  // If there is no reply code, our own SMTP client rejected the address as malformed, which also counts as a
  // bad recipient.
  return status === null || isBadRecipient(status, text) ? 'recipient' : 'policy'
}
