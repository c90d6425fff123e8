import { hostname } from 'node:os'
import { domainToASCII } from 'node:url'
import type { NodemailerError } from 'nodemailer'
import { sendTimeoutMs, type OutgoingMail, type SmtpClient, type SmtpResponse } from '#node/shop/mail/port.ts'
import { withDeadline } from '#server/network/http-client.ts'
import type { SmtpServer } from './smtp-url.ts'

/** Time limits for connecting, for the greeting and for silence. */
const timeouts = {
  dnsTimeout: 10_000,
  connectionTimeout: 10_000,
  greetingTimeout: 15_000,
  socketTimeout: 45_000,
}
const poolOptions = {
  pool: true,
  /** Postfix's limit for one client. The dispatcher keeps the whole cluster within a lower one. */
  maxConnections: 50,
  /** Short, because providers count idle connections too. It also closes those of a former sender. */
  idleTimeout: 5_000,
  /** For a connection that the server has closed meanwhile. No byte of the message was sent on it. */
  maxRequeues: 2,
} as const

/**
 * Returns the name for EHLO (RFC 5321, section 4.1.1.1): the machine's if it is fully qualified, and
 * otherwise the sender's domain. nodemailer would send `[127.0.0.1]`, which spam filters penalize.
 */
function chooseClientName(machine: string, from: string): string {
  const isQualified = /\.(?!(?:local|localdomain|internal|lan)$)[a-z][\w-]*$/i.test(machine)
  return isQualified ? machine : domainToASCII(from.slice(from.lastIndexOf('@') + 1))
}

async function createPool({ host, port, tls, auth }: SmtpServer, name: string) {
  // Imported here, so that a node without an SMTP server never loads it.
  const { createTransport } = await import('nodemailer')
  return createTransport({
    host,
    port,
    name,
    secure: tls === 'implicit',
    requireTLS: tls === 'starttls',
    ignoreTLS: tls === 'off',
    opportunisticTLS: tls === 'opportunistic',
    tls: { rejectUnauthorized: tls !== 'opportunistic' },
    ...(auth === null ? {} : { auth }),
    ...timeouts,
    ...poolOptions,
    disableFileAccess: true,
    disableUrlAccess: true,
  })
}

function toMessage({ from, senderName, to, replyTo, attachments, ...content }: OutgoingMail) {
  return {
    ...content,
    // As objects, the addresses are not parsed as lists.
    from: { name: senderName, address: from },
    to: { name: '', address: to },
    ...(replyTo === undefined ? {} : { replyTo: { name: '', address: replyTo } }),
    attachments: attachments.map((one) => ({ ...one, content: Buffer.from(one.content) })),
    // RFC 3834: out-of-office assistants do not answer it.
    headers: { 'Auto-Submitted': 'auto-generated' },
  }
}

function findFailedStep({ code, command, message }: NodemailerError): SmtpResponse['failedAt'] {
  if (code === 'EAUTH') return 'login'
  if (code === 'EMESSAGE' || command === 'DATA') return 'message'
  if (code === 'EENVELOPE')
    return command === 'MAIL FROM' || message.startsWith('Invalid sender') ? 'sender' : 'recipient'
  // A failed handshake has the code of any other socket error.
  const isTls = code === 'ETLS' || (code === 'ESOCKET' && /certificate|SSL routines/i.test(message))
  return isTls ? 'tls' : 'connection'
}

/** Removes the password, also as AUTH encodes it, in case the server repeats what it was sent. */
function redactPassword(text: string, { auth }: SmtpServer): string {
  if (auth === null) return text
  const encoded = [`\0${auth.user}\0${auth.pass}`, auth.pass].map((one) =>
    Buffer.from(one).toString('base64'),
  )
  return [...encoded, auth.pass].reduce((rest, secret) => rest.replaceAll(secret, '[password]'), text)
}

/**
 * Returns a client that reuses its connections while e-mails follow. `machine` is this machine's host name.
 */
export function createSmtpClient(server: SmtpServer, machine = hostname()): SmtpClient {
  /** A pool that is replaced needs no closing, because its connections end when they are idle. */
  let current: { readonly name: string; readonly pool: ReturnType<typeof createPool> } | null = null
  return {
    connectionsMax: server.connectionsMax,
    async send(mail) {
      const name = chooseClientName(machine, mail.from)
      if (current?.name !== name) current = { name, pool: createPool(server, name) }
      const used = current
      try {
        // With one recipient, a refusal always rejects, so `rejected` needs no check.
        const { response } = await withDeadline(sendTimeoutMs, async (signal) =>
          (await used.pool).sendMail({ ...toMessage(mail), signal }),
        )
        return { failedAt: null, status: 250, text: redactPassword(response ?? '', server) }
      } catch (caught) {
        const error = caught as NodemailerError
        const failedAt = findFailedStep(error)
        // The refusal may concern this session alone, as when its login or its quota of messages has ended.
        if (failedAt === 'sender' && current === used) current = null
        const text = redactPassword(error.response ?? error.message, server)
        return { failedAt, status: error.responseCode ?? null, text }
      }
    },
  }
}
