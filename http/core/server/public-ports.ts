/** The ports with which a node serves the Internet without a proxy: `--https` and `--http-redirect`. */

import { constants } from 'node:crypto'
import type { RequestListener } from 'node:http'
import { createServer as createHttpsServer, type Server as HttpsServer } from 'node:https'
import type { Socket } from 'node:net'
import { createSecureContext, type SecureContext, type SecureContextOptions } from 'node:tls'
import type { AppContext } from '#http/core/context.ts'
import { createThrottledLog } from '#http/core/limits.ts'
import type { PublicAccess } from '#http/core/routes/audience.ts'
import { withValues } from '#util/message.ts'
import type { ThrottledLog } from '#util/throttled-log.ts'
import type { Trouble } from '#util/troubles.ts'
import { toName } from './hosts.ts'
import { checkBindable, createHttpServer, createRequestListener, rejectAll, type Fence } from './server.ts'
import type { Address } from './shared-port.ts'

/** The configuration of the public ports. */
export type PublicPortOptions = PublicAccess & {
  readonly address: Address
  readonly redirect: Address | null
  /** The other names of the shop, in ASCII. */
  readonly aliases?: readonly string[]
}

type PublicAddresses = {
  readonly https: readonly Address[]
  readonly redirect: readonly Address[]
  readonly origin: string
  readonly aliases: readonly string[]
}

type Served = ReturnType<typeof createHttpServer>
type KeyPair = { readonly chain: string; readonly key: string }

const challengePath = '/.well-known/acme-challenge/'

/**
 * The allowed TLS ciphers: only AEAD with forward secrecy. Node.js's default for TLS 1.2 also has CBC and RSA
 * key exchange.
 */
const ciphers = [
  'TLS_AES_256_GCM_SHA384',
  'TLS_CHACHA20_POLY1305_SHA256',
  'TLS_AES_128_GCM_SHA256',
  'ECDHE+AESGCM',
  'ECDHE+CHACHA20',
].join(':')

function toTlsOptions({ chain, key }: KeyPair): SecureContextOptions {
  // Disable renegotiation, which would let a client repeat handshakes without the rate limit.
  return {
    cert: chain,
    key,
    ciphers,
    minVersion: 'TLSv1.2',
    secureOptions: constants.SSL_OP_NO_RENEGOTIATION,
  }
}

/** Closes a new connection if its IP address has started too many TLS handshakes. */
function limitHandshakes({ clientIps, limiter }: AppContext, log: ThrottledLog, socket: Socket): void {
  if (clientIps.isProxy(socket.remoteAddress)) return
  const client = { address: clientIps.resolve({ headers: {}, socket }) }
  if (limiter.waitMs('handshakes', client) === 0) return limiter.charge('handshakes', client, 1)
  log.log('warn', client, 'rejected connections: their IP address starts too many TLS handshakes')
  socket.destroy()
}

/**
 * Returns the SNI callback, which selects the certificate of an alias or of the admin's host name. Any other
 * name gets the certificate of the shop's domain.
 */
function createContextChooser({ node, hosts }: AppContext, aliases: readonly string[]) {
  const contexts = new Map<string, { readonly chain: string; readonly context: SecureContext }>()
  return (servername: string, choose: (error: null, context?: SecureContext) => void): void => {
    const name = toName(servername)
    const certificate = aliases.includes(name) || hosts.isAdmin(name) ? node.certificates.current(name) : null
    if (certificate === null) return choose(null)
    const { chain } = certificate
    if (contexts.get(name)?.chain !== chain)
      contexts.set(name, { chain, context: createSecureContext(toTlsOptions(certificate)) })
    choose(null, contexts.get(name)!.context)
  }
}

function createTlsServer(
  shop: AppContext,
  log: ThrottledLog,
  certificate: KeyPair,
  { aliases, origin }: PublicAddresses,
): Served {
  const hasOtherNames = aliases.length > 0 || shop.hosts.adminUrl !== null
  const tls = {
    ...toTlsOptions(certificate),
    ...(hasOtherNames && { SNICallback: createContextChooser(shop, aliases) }),
    handshakeTimeout: shop.timeouts.headersMs,
  }
  const serve = createRequestListener(shop)
  const redirect = createRedirector(shop, origin)
  const handle: RequestListener = (request, response) =>
    (aliases.includes(toName(request.headers.host ?? '')) ? redirect : serve)(request, response)
  return createHttpServer(shop, {
    handle: aliases.length > 0 ? handle : serve,
    create: (options) =>
      createHttpsServer({ ...options, ...tls })
        .on('connection', (socket) => limitHandshakes(shop, log, socket as Socket))
        .on('secureConnection', (socket) => shop.connections.watchOutput(socket))
        // Destroy the socket after a failed TLS handshake. Otherwise the `clientError` handler would write a
        // 400 response that can never be sent.
        .prependListener('tlsClientError', (_error, socket) => socket.destroy()),
  })
}

/**
 * Returns the handler for port 80 and for alias domains, which answers ACME challenges and redirects
 * everything else to HTTPS. The Host header only selects the shop's or the admin's configured URL, so a
 * forged header can't redirect elsewhere.
 */
function createRedirector({ node, hosts, adminUrl }: AppContext, origin: string): RequestListener {
  return ({ url = '', headers: { host } }, response) => {
    const base = hosts.isAdmin(host) ? adminUrl : origin
    const send = (status: number, headers: object, body = ''): void => {
      const common = { 'Souk-Node': node.self.node, 'Content-Length': body.length, Connection: 'close' }
      response.writeHead(status, { ...headers, ...common }).end(body)
    }
    if (!url.startsWith(challengePath))
      return send(308, { Location: base + (/^\/[!-~]*$/.test(url) ? url : '/') })
    const answer = node.certificates.answerChallenge(url.slice(challengePath.length))
    const headers = {
      'Content-Type': 'text/plain',
      'Cache-Control': 'no-store',
    }
    send(answer === null ? 404 : 200, headers, answer ?? '')
  }
}

/**
 * Opens the public ports while the node's `portGate` says that it can serve shoppers, and closes them
 * otherwise. The HTTPS port also needs a certificate.
 */
export class PublicPorts {
  readonly #shop: AppContext
  readonly #addresses: PublicAddresses
  readonly #log: ThrottledLog
  readonly #open = new Map<Address, Served>()
  /**
   * The servers that no longer listen but are still finishing requests, each with a promise for its shutdown.
   */
  readonly #closing = new Map<Served, Promise<unknown>>()
  /** The addresses whose last attempt to listen has failed. */
  readonly #failed = new Set<Address>()
  #chain: string | null = null
  #isStopped = false

  constructor(shop: AppContext, addresses: PublicAddresses) {
    this.#shop = shop
    this.#addresses = addresses
    this.#log = createThrottledLog(shop.logger)
  }

  /**
   * Checks that the ports can be bound, and opens them later.
   * @throws The system's error, such as EADDRINUSE.
   */
  async start(): Promise<void> {
    const { https, redirect } = this.#addresses
    await checkBindable([...https, ...redirect])
    this.#shop.node.portGate.checked.on(() => this.#update())
    this.#shop.node.settings.onChange(() => this.#update())
    this.#shop.node.troubles.addLocal(() => this.#listTroubles())
  }

  #listTroubles(): Trouble[] {
    if (this.#failed.size === 0) return []
    const { node } = this.#shop.node.self
    const ports = [...new Set([...this.#failed].map((address) => address.port))]
    const sentence = withValues('{node} can’t listen on port {ports}.', { node, ports })
    return [
      { kind: 'port-closed', nodes: [node], sentence, remedy: 'Stop the program that has taken the port.' },
    ]
  }

  /**
   * Begins a graceful shutdown. The ports close at once if shoppers can use another node. Otherwise they
   * stay open until `close`.
   */
  leave(): void {
    if (!this.#isStopped && this.#shop.node.portGate.mayCloseAtOnce()) void this.close()
    this.#isStopped = true
    for (const { shutdown } of this.#open.values()) shutdown.leave()
  }

  /**
   * Called when the node's storage has failed. Aborts the requests in flight, and closes the ports
   * permanently.
   */
  fence(fence: Fence): void {
    void this.close()
    for (const { server } of this.#closing.keys()) rejectAll(this.#shop, server, fence)
  }

  /** Closes the ports for good. Resolves when the requests in flight have finished. */
  async close(): Promise<void> {
    this.#isStopped = true
    for (const address of this.#open.keys()) this.#release(address)
    await Promise.all(this.#closing.values())
  }

  #update(): void {
    if (this.#isStopped) return
    const shop = this.#shop
    const { https, redirect, origin } = this.#addresses
    const { isOpen } = shop.node.portGate
    const certificate = shop.node.certificates.current()
    if (certificate !== null && certificate.chain !== this.#chain) this.#useCertificate(certificate)
    for (const address of redirect)
      if (isOpen)
        this.#bind(address, () => createHttpServer(shop, { handle: createRedirector(shop, origin) }))
      else this.#release(address)
    for (const address of https)
      if (isOpen && certificate !== null)
        this.#bind(address, () => createTlsServer(shop, this.#log, certificate, this.#addresses))
      else this.#release(address)
  }

  /** Serves new connections with `certificate`. Established connections are not affected. */
  #useCertificate(certificate: KeyPair): void {
    const { logger, node } = this.#shop
    this.#chain = certificate.chain
    for (const address of this.#addresses.https)
      (this.#open.get(address)?.server as HttpsServer | undefined)?.setSecureContext(
        toTlsOptions(certificate),
      )
    logger.info({ expiresAt: node.certificates.status()?.expiresAt }, 'loaded a TLS certificate')
  }

  #bind(address: Address, create: () => Served): void {
    if (this.#open.has(address)) return
    const served = create()
    const { server } = served
    this.#open.set(address, served)
    server.on('error', ({ message: reason }) => {
      this.#log.log('error', { reason }, 'cannot accept connections at a public port; retrying')
      if (server.listening || this.#open.get(address) !== served) return
      this.#failed.add(address)
      this.#release(address)
    })
    server.on('listening', () => this.#failed.delete(address))
    server.listen(address, () => this.#shop.logger.info(address, 'listening on a public port'))
  }

  #release(address: Address): void {
    const served = this.#open.get(address)
    if (served === undefined) return
    this.#open.delete(address)
    const closed = served.shutdown.close(served.server).then(() => this.#closing.delete(served))
    this.#closing.set(served, closed)
  }
}
