import type { ComposeMail, Mail, Audience } from './mail.ts'

/** An email with everything that its delivery needs. */
export type OutgoingMail = Omit<Mail, 'documents'> & {
  readonly from: string
  readonly messageId: string
  /**
   * If true, nothing is sent. The client only asks, on a new connection, whether the server accepts the
   * sender and the recipient.
   */
  readonly isProbe?: boolean
}

/** How an SMTP transaction ended. */
export type SmtpResponse = {
  /**
   * The step that failed, or null if the server accepted the email. `copy` means that nothing was attempted,
   * because this cluster is a restored copy of the shop, which must not send email.
   */
  readonly failedAt: 'copy' | 'connection' | 'tls' | 'login' | 'sender' | 'recipient' | 'message' | null
  /** The SMTP reply code, or null if there was no reply. */
  readonly status: number | null
  /** The server's reply, or the error. It never contains the password. */
  readonly text: string
}

/**
 * The total time limit for sending one email. It also cuts off a server that keeps the connection alive by
 * sending a byte at a time.
 */
export const sendTimeoutMs = 60_000
/** How many connections the whole cluster uses by default, and at most. Postmark allows ten. */
export const smtpConnections = { standard: 9, max: 30 } as const

/** The client of an SMTP server. */
export type SmtpClient = {
  /** How many emails the server takes from this shop at once, or null if that is not known. */
  readonly connectionsMax: number | null
  /** Hands one email to the server. Never rejects, and resolves within `sendTimeoutMs`. */
  readonly send: (mail: OutgoingMail) => Promise<SmtpResponse>
}

/** What the process injects into the mail module. */
export type MailPorts = {
  /**
   * Returns the client of this node's SMTP server, or null without one. After a reload it returns a new
   * client.
   */
  readonly smtp: () => SmtpClient | null
  /** The event types for which each audience may get an email, as a filter for `matchesTypeFilter`. */
  readonly mailedEvents: { readonly [audience in Audience]: readonly string[] }
  readonly composeMail: ComposeMail
}
