import { once } from 'node:events'
import { isIPv6, type Server, type Socket } from 'node:net'
import type { Logger } from '#util/clock.ts'
import { closePort } from './graceful-shutdown.ts'

/** A host and port to listen on. */
export type Address = { readonly host: string; readonly port: number }

type SharedPortOptions = {
  readonly address: Address
  /** Creates a TCP server that passes its connections to the HTTP server. */
  readonly createListener: () => Server
  readonly isReady: () => boolean
  readonly isRemoved: () => boolean
  /** Closes the connections of the HTTP server on which no request is in flight. */
  readonly closeIdleConnections: () => void
  readonly logger: Logger
  /** Whether to use SO_REUSEPORT. Without it, only one node can listen at a time. */
  readonly reusePort: boolean
}

/** How often a node that is ready to serve tries to bind the port that the nodes of its machine share. */
export const pollIntervalMs = 250
/** How often a node that listens on the shared port checks that it is still ready to serve requests. */
const listeningPollIntervalMs = 1_000
/**
 * How long the shared port stays open after the node stops being ready. The delay keeps a brief replication
 * lag from closing the port.
 */
const unreadyMs = 5_000
const probeTimeoutMs = 1_000

/**
 * Listens on a port that the nodes of one machine share, while this node is ready. With SO_REUSEPORT, the
 * kernel balances the connections. Without it, one node listens, and another takes over within a second.
 */
export class SharedPort {
  readonly #options: SharedPortOptions
  #canShare: boolean
  #listener: Server | null = null
  readonly #connections = new Set<Socket>()
  #readyAtMs = -Infinity
  #hasLoggedFailure = false
  #closed: Promise<void> | null = null
  #polling: Promise<void> = Promise.resolve()
  #timer: NodeJS.Timeout | undefined

  constructor(options: SharedPortOptions) {
    this.#options = options
    this.#canShare = options.reusePort
  }

  start(): void {
    this.#polling = this.#poll()
  }

  /** Stops listening. Established connections stay open. */
  async close(): Promise<void> {
    clearTimeout(this.#timer)
    this.#closed ??= this.#polling.then(() => this.#release())
    await this.#closed
  }

  async #poll(): Promise<void> {
    const nowMs = performance.now()
    if (this.#options.isReady()) this.#readyAtMs = nowMs
    const isWanted = nowMs - this.#readyAtMs < unreadyMs && !this.#options.isRemoved()
    if (!isWanted) await this.#release().then(() => this.#dismissClients())
    else if (this.#listener === null) await this.#open()
    if (this.#closed !== null) return
    const nextMs = this.#listener === null ? pollIntervalMs : listeningPollIntervalMs
    this.#timer = setTimeout(() => this.start(), nextMs).unref()
  }

  /**
   * Makes the port's clients connect again, and so to a node that serves. A removed node gives the requests in
   * flight a few seconds, and then also ends its event streams, which would never get another event.
   */
  #dismissClients(): void {
    if (this.#connections.size === 0) return
    this.#options.closeIdleConnections()
    if (this.#options.isRemoved() && performance.now() - this.#readyAtMs > unreadyMs)
      for (const socket of this.#connections) socket.destroy()
  }

  async #release(): Promise<void> {
    const listener = this.#listener
    this.#listener = null
    if (listener !== null) await closePort(listener)
  }

  async #open(): Promise<void> {
    const { address, createListener, logger } = this.#options
    const listener = createListener().on('connection', (socket) => {
      this.#connections.add(socket.once('close', () => this.#connections.delete(socket)))
    })
    try {
      listener.listen({ ...address, reusePort: this.#canShare })
      await once(listener, 'listening')
    } catch (error) {
      const { code } = error as NodeJS.ErrnoException
      // Node does not support `reusePort` on macOS.
      if (code === 'ENOTSUP' && this.#canShare) this.#canShare = false
      else void this.#logFailure(code ?? String(error))
      return
    }
    listener.on('error', (error) => logger.warn({ reason: error.message }, 'could not accept a connection'))
    this.#listener = listener
    this.#hasLoggedFailure = false
    logger.info({ shop: formatAddress(address) }, 'listening on the shared port')
  }

  /** Logs once why this node cannot listen on the shared port. */
  async #logFailure(code: string): Promise<void> {
    if (this.#hasLoggedFailure) return
    this.#hasLoggedFailure = true
    const { address, logger } = this.#options
    const shop = formatAddress(address)
    const holder = code === 'EADDRINUSE' ? await probeNodeName(shop) : null
    if (this.#listener !== null || this.#closed !== null) return
    if (holder !== null)
      logger.info(
        { shop, node: holder },
        'another node holds the shared port; this node takes over when it stops',
      )
    else if (code === 'EADDRINUSE')
      logger.warn(
        { shop },
        'another process holds the shared port, so shoppers cannot reach this node there; ' +
          'stop it, or give all nodes another --shop',
      )
    else logger.warn({ shop, code }, 'cannot listen on the shared port; check --shop')
  }
}

function formatAddress({ host, port }: Address): string {
  return `${isIPv6(host) ? `[${host}]` : host}:${port}`
}

/** Returns the name of the node that responds at `address`, or null if no Souk node does. */
async function probeNodeName(address: string): Promise<string | null> {
  try {
    const response = await fetch(`http://${address}/healthz`, { signal: AbortSignal.timeout(probeTimeoutMs) })
    await response.body?.cancel()
    return response.headers.get('souk-node')
  } catch {
    return null
  }
}
