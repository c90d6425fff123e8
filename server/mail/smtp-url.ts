import { smtpConnections } from '#node/shop/mail/port.ts'
import { UsageError } from '#server/flags/command-line.ts'

/** How to reach an SMTP server. */
export type SmtpServer = {
  readonly host: string
  readonly port: number
  /**
   * `implicit` is TLS from the first byte. With `starttls`, the server must upgrade the connection.
   * `opportunistic` upgrades it if the server offers that, and accepts any certificate.
   */
  readonly tls: 'implicit' | 'starttls' | 'opportunistic' | 'off'
  readonly auth: { readonly user: string; readonly pass: string } | null
  /** How many emails the server takes from this shop at once, or null if that is not known. */
  readonly connectionsMax: number | null
}

const loopback = /^(localhost|127(\.\d{1,3}){3}|::1)$/i

function decode(text: string): string | null {
  try {
    return decodeURIComponent(text)
  } catch {
    return null
  }
}

/**
 * Parses `smtp[s]://[USER:PASSWORD@]HOST[:PORT][?tls=off&connections=N]`. TLS is required, except on this
 * machine or with `tls=off`.
 * @throws UsageError, which names `flag` and never contains a part of the URL.
 */
export function parseSmtpUrl(text: string, flag: string): SmtpServer {
  const invalid = (why: string): UsageError => new UsageError(`--${flag}: ${why}`)
  const url = URL.parse(text)
  const user = decode(url?.username ?? '')
  const pass = decode(url?.password ?? '')
  const isWellFormed =
    url !== null &&
    /^smtps?:$/.test(url.protocol) &&
    /^([\w.-]+|\[.+\])$/.test(url.hostname) &&
    /^\/?(\?(tls=off|connections=\d+)(&(tls=off|connections=\d+))?)?$/.test(
      url.pathname + url.search + url.hash,
    )
  if (!isWellFormed || user === null || pass === null)
    throw invalid('a URL such as smtp://USER:PASSWORD@HOST:587; percent-encode # / ? and % in the password')
  if ((user === '') !== (pass === '')) throw invalid('give both a user and a password, or neither')
  const auth = user === '' ? null : { user, pass }
  const host = url.hostname.replace(/^\[|\]$/g, '')
  const isPlain = url.searchParams.has('tls')
  const connectionsMax = url.searchParams.has('connections')
    ? Number(url.searchParams.get('connections'))
    : null
  if (connectionsMax !== null && (connectionsMax < 1 || connectionsMax > smtpConnections.max))
    throw invalid(`connections must be from 1 to ${smtpConnections.max}`)
  if (url.protocol === 'smtps:' || url.port === '465') {
    if (isPlain) throw invalid('smtps:// and port 465 always use TLS')
    return { host, port: Number(url.port || 465), tls: 'implicit', auth, connectionsMax }
  }
  const isLocal = loopback.test(host)
  if (isPlain && auth !== null && !isLocal) throw invalid('a password is sent only over TLS; remove tls=off')
  // For a server on this machine, use TLS if it is offered, without verifying the certificate. Such a server
  // may accept a password only over TLS, but its certificate is for its public name.
  const upgrade = isLocal ? 'opportunistic' : 'starttls'
  return { host, port: Number(url.port || 587), tls: isPlain ? 'off' : upgrade, auth, connectionsMax }
}
