import { hostname } from 'node:os'
import { Readable } from 'node:stream'
import { createSecureContext } from 'node:tls'
import { domainToASCII } from 'node:url'
import type { NodemailerError } from 'nodemailer'
import { sendTimeoutMs, type SmtpClient, type SmtpResponse } from '#node/shop/mail/port.ts'
import { withDeadline } from '#server/network/http-client.ts'
import { joinChunks, toMessage } from './message.ts'
import type { SmtpServer } from './smtp-url.ts'

/** Time limits for connecting, for the greeting and for silence. */
const timeouts = {
  dnsTimeout: 10_000,
  connectionTimeout: 10_000,
  greetingTimeout: 15_000,
  socketTimeout: 45_000,
}
/** The total time limit for a probe, which sends no content. */
const probeTimeoutMs = 15_000
const poolOptions = {
  pool: true,
  /**
   * Exim delivers only the first ten emails of a connection at once (`smtp_accept_queue_per_connection`).
   * Further emails would wait for its next queue run, which Debian starts every 30 minutes.
   */
  maxMessages: 10,
  /**
   * Postfix's default limit for one client. The mail dispatcher keeps the whole cluster below a lower limit
   * anyway.
   */
  maxConnections: 50,
  /**
   * Close idle connections soon, because providers count them toward their limit. This also closes the
   * connections of a pool that was replaced.
   */
  idleTimeout: 5_000,
  /**
   * How often a message is retried if the server had already closed the pooled connection. That is safe,
   * because no byte of the message was sent.
   */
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

async function openTransport({ host, port, tls, auth }: SmtpServer, name: string, options = {}) {
  // Import nodemailer lazily, so that a node without an SMTP server never loads it.
  const { createTransport } = await import('nodemailer')
  return createTransport({
    host,
    port,
    name,
    secure: tls === 'implicit',
    requireTLS: tls === 'starttls',
    ignoreTLS: tls === 'off',
    opportunisticTLS: tls === 'opportunistic',
    // Share one TLS context among the connections, because Node.js would otherwise build one for each.
    tls: { rejectUnauthorized: tls !== 'opportunistic', secureContext: createSecureContext() },
    ...(auth !== null && { auth }),
    ...timeouts,
    ...options,
    disableFileAccess: true,
    disableUrlAccess: true,
  }).use('stream', ({ message }, done) => {
    message.transform(joinChunks)
    done()
  })
}

/**
 * Returns a transport that asks whether the server accepts an envelope, and delivers nothing. nodemailer has
 * no command for that. So the content is replaced by a stream that fails when it is read, which happens once
 * the server has accepted the envelope. nodemailer then closes the connection and reports `ESTREAM`, and the
 * server discards the unfinished transaction (RFC 5321, section 3.8).
 */
async function openProbe(server: SmtpServer, name: string) {
  const transport = await openTransport(server, name)
  return transport.use('stream', ({ message }, done) => {
    message.processFunc(
      () =>
        new Readable({
          read() {
            this.destroy(new Error('the envelope was accepted'))
          },
        }),
    )
    done()
  })
}

function findFailedStep({ code, command, message }: NodemailerError): SmtpResponse['failedAt'] {
  // `ESTREAM` means that a probe has succeeded: the server accepted the envelope, and nodemailer then read
  // the probe's failing stream. No other email has a stream that fails.
  if (code === 'ESTREAM') return null
  if (code === 'EAUTH') return 'login'
  if (code === 'EMESSAGE' || command === 'DATA') return 'message'
  if (code === 'EENVELOPE')
    return command === 'MAIL FROM' || message.startsWith('Invalid sender') ? 'sender' : 'recipient'
  // Recognize a failed TLS handshake by its message, because it has the same code as any other socket error.
  const isTls = code === 'ETLS' || (code === 'ESOCKET' && /certificate|SSL routines/i.test(message))
  return isTls ? 'tls' : 'connection'
}

/**
 * Removes the SMTP password from a text, also in the base64 forms that AUTH uses, in case the server echoes
 * what it was sent.
 */
function redactPassword(text: string, { auth }: SmtpServer): string {
  if (auth === null) return text
  const encoded = [`\0${auth.user}\0${auth.pass}`, auth.pass].map((one) =>
    Buffer.from(one).toString('base64'),
  )
  return [...encoded, auth.pass].reduce((rest, secret) => rest.replaceAll(secret, '[password]'), text)
}

/**
 * Returns an SMTP client that reuses its connections for consecutive emails. `machine` is this machine's
 * host name.
 */
export function createSmtpClient(server: SmtpServer, machine = hostname()): SmtpClient {
  /**
   * The connection pool for the current EHLO name. A replaced pool needs no closing, because its connections
   * end once they are idle.
   */
  let current: { readonly name: string; readonly pool: ReturnType<typeof openTransport> } | null = null
  return {
    connectionsMax: server.connectionsMax,
    async send(mail) {
      const name = chooseClientName(machine, mail.from)
      if (current?.name !== name) current = { name, pool: openTransport(server, name, poolOptions) }
      const used = current
      const transport = mail.isProbe ? openProbe(server, name) : used.pool
      try {
        // There is no need to check the result's `rejected` list. With a single recipient, `sendMail` throws
        // if the server refuses it.
        const { response } = await withDeadline(
          mail.isProbe ? probeTimeoutMs : sendTimeoutMs,
          async (signal) => (await transport).sendMail({ ...(await toMessage(mail)), signal }),
        )
        return { failedAt: null, status: 250, text: redactPassword(response ?? '', server) }
      } catch (caught) {
        const error = caught as NodemailerError
        const failedAt = findFailedStep(error)
        // If the server refused the sender, use new connections for the next email. The refusal may concern
        // only this session, for example if its login has expired or it has reached its message quota.
        if (failedAt === 'sender' && current === used) current = null
        const text = redactPassword(error.response ?? error.message, server)
        return { failedAt, status: error.responseCode ?? null, text }
      }
    },
  }
}
