import { ServerResponse, type IncomingMessage, type OutgoingHttpHeaders, type Server } from 'node:http'
import { Server as Listener, type Socket } from 'node:net'
import { setImmediate as nextTick, setTimeout as sleep } from 'node:timers/promises'

/** How long a stopping node waits for requests in flight. */
const closeGraceMs = 10_000

/**
 * At shutdown, the TCP accept queue counts as empty after an event loop iteration that accepted no connection
 * and took less than this.
 */
const idleIterationMs = 0.05
/**
 * How long shutdown waits for the TCP accept queue to empty. On a busy node, the queue may never be empty.
 */
const acceptQueueWaitMs = 200
/**
 * During shutdown, idle keep-alive connections are closed after this delay, which lets requests in transit
 * arrive.
 */
export const idleAfterMs = 250
const pollIntervalMs = 25

/**
 * Stops listening once the accept queue is empty, because the kernel would reset queued connections.
 * Established connections stay open.
 */
export async function closePort(listener: Listener): Promise<void> {
  let accepted = 0
  const count = (): void => void (accepted += 1)
  listener.on('connection', count)
  const deadlineMs = performance.now() + acceptQueueWaitMs
  for (let beganMs = performance.now(); beganMs < deadlineMs; beganMs = performance.now()) {
    const before = accepted
    await nextTick()
    if (accepted === before && performance.now() - beganMs < idleIterationMs) break
  }
  listener.off('connection', count)
  // Stop listening only. `http.Server.close` would also close idle connections, where a request may be in
  // transit.
  Listener.prototype.close.call(listener)
}

/** Shuts down an HTTP server without failing requests that are in flight or in transit. */
export class GracefulShutdown {
  readonly #connections = new Set<Socket>()
  #isLeaving = false

  /** Registers a connection of the server, for which `close` waits. */
  track(socket: Socket): void {
    this.#connections.add(socket)
    socket.once('close', () => this.#connections.delete(socket))
  }

  get isLeaving(): boolean {
    return this.#isLeaving
  }

  /** Makes every further response close its connection, so that clients move to other nodes. */
  leave(): void {
    this.#isLeaving = true
  }

  /** Waits up to `closeGraceMs` for the requests in flight. Resolves when all connections are closed. */
  async close(server: Server): Promise<void> {
    this.leave()
    await closePort(server)
    const beganMs = performance.now()
    while (this.#connections.size > 0) {
      const sinceMs = performance.now() - beganMs
      if (sinceMs > closeGraceMs) this.#connections.forEach((socket) => socket.destroy())
      else if (sinceMs > idleAfterMs) server.closeIdleConnections()
      await sleep(pollIntervalMs)
    }
    // Clears the server's internal timer for connection timeouts.
    server.close()
  }
}

/**
 * Returns a response class that disables keep-alive during shutdown, also for requests that arrived before
 * it. Each response is sent with the headers that `complete` returns.
 */
export function createResponseClass(
  shutdown: GracefulShutdown,
  complete: (request: IncomingMessage, headers: OutgoingHttpHeaders | undefined) => OutgoingHttpHeaders,
): typeof ServerResponse {
  return class<Request extends IncomingMessage> extends ServerResponse<Request> {
    override writeHead(status: number, reason?: unknown, headers?: unknown): this {
      if (shutdown.isLeaving) this.shouldKeepAlive = false
      const given = typeof reason === 'string' ? headers : (headers ?? reason)
      return super.writeHead(status, complete(this.req, given as OutgoingHttpHeaders | undefined))
    }
  }
}
