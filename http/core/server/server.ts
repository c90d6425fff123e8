import { once } from 'node:events'
import {
  createServer,
  type IncomingMessage,
  type RequestListener,
  type Server,
  type ServerOptions,
  type ServerResponse,
} from 'node:http'
import { createServer as createListener, type AddressInfo, type Socket } from 'node:net'
import type { Duplex } from 'node:stream'
import { RequestError, getRequestListener } from '@hono/node-server'
import { TrieRouter } from 'hono/router/trie-router'
import type { AppContext } from '#http/core/context.ts'
import { jsonSizeBytesMax } from '#http/core/limits.ts'
import { toRouterPath } from '#http/core/routes/options.ts'
import { toProblemOrInternal, toProblem } from '#http/core/routes/problems.ts'
import { SoukError } from '#util/errors.ts'
import { invalidRequest } from '#util/field-errors.ts'
import { hasBody } from './body-buffer.ts'
import { commonHeaderLines, withCommonHeaders } from './common-headers.ts'
import { GracefulShutdown, createResponseClass } from './graceful-shutdown.ts'
import { addNodeHeaders } from './node-headers.ts'
import { createFetchHandler, serveCached } from './requests.ts'
import { SharedPort, type Address } from './shared-port.ts'
import { StaticError } from './static-errors.ts'

/**
 * The idle timeout of keep-alive connections. It exceeds that of common proxies, so the proxy closes first.
 */
const keepAliveTimeoutMs = 65_000
/** The size limit of a request's headers. */
const headersSizeBytesMax = 16 * 1024

/** How a node whose files are lost or damaged responds: it rejects every request with `error`. */
export type Fence = {
  readonly error: SoukError
  /**
   * Whether a restart would lose no data. While this is false, `/healthz` succeeds, so no supervisor kills
   * the node.
   */
  readonly isSafeToKill: () => boolean
}

/** An HTTP server at one address. */
export type HttpServer = ReturnType<typeof createServerAt>

const socketOptions = {
  noDelay: true,
  // Buffer one byte over the body limit, so that an oversized body fills the buffer and the app then rejects
  // it.
  highWaterMark: jsonSizeBytesMax + 1,
}

/** Responds to input that Node's HTTP parser rejects. */
function handleClientError(shop: AppContext, error: NodeJS.ErrnoException, socket: Socket): void {
  shop.logger.debug({ code: error.code }, 'closed a connection after a malformed request')
  // After a request timeout, close the connection without an error response. The client could mistake such a
  // response for the response to its next request.
  if (!socket.writable || socket.destroyed || error.code === 'ERR_HTTP_REQUEST_TIMEOUT') {
    socket.destroy()
    return
  }
  const isTooLarge = error.code === 'HPE_HEADER_OVERFLOW'
  const tooLarge = 'the headers are too large; in a browser, delete the cookies of this site'
  rejectSocket(shop, socket, isTooLarge ? tooLarge : 'not an HTTP request')
}

/** Writes a 400 response directly to a socket that has no ServerResponse. */
function rejectSocket({ node }: AppContext, socket: Duplex, detail: string): void {
  const body = JSON.stringify(toProblem(invalidRequest(detail)).body)
  const lines = [
    'HTTP/1.1 400 Bad Request',
    'Content-Type: application/problem+json',
    `Content-Length: ${Buffer.byteLength(body)}`,
    `Souk-Node: ${node.self.node}`,
    `Souk-Catalog-Version: ${node.catalog.version()}`,
    ...commonHeaderLines,
    'Connection: close',
  ]
  socket.end(`${lines.join('\r\n')}\r\n\r\n${body}`)
}

/**
 * Responds to a URL that Hono's adapter cannot convert: `*`, a path with a backslash, or a malformed absolute
 * URL.
 */
function handleAdapterError({ responses, logger }: AppContext, error: unknown): Response {
  const isTarget = error instanceof RequestError
  const reported = isTarget
    ? new SoukError('invalid-request', 'the request target is not a valid path', {}, { cause: error })
    : error
  return responses.problem(toProblemOrInternal(logger, reported, {}))
}

/** Returns a function that tells whether a request goes to a staff route that accepts large bodies. */
function createUploadTest({ routes }: AppContext): (request: IncomingMessage) => boolean {
  const uploads = new TrieRouter<null>()
  for (const { spec, recorder } of routes)
    if (spec.cost === 'free' && (spec.uploadSizeBytesMax ?? spec.bodySizeBytesMax ?? 0) > jsonSizeBytesMax)
      uploads.add(recorder.method, toRouterPath(spec.path), null)
  return ({ method = '', url = '' }) => uploads.match(method, url.split('?', 1).join())[0].length > 0
}

/** Returns the handler that serves the app. */
export function createRequestListener(shop: AppContext): RequestListener {
  const { loadShedder, bodies, cors } = shop
  const serve = getRequestListener(createFetchHandler(shop), {
    errorHandler: (error: unknown) => handleAdapterError(shop, error),
  })
  const respond = (request: IncomingMessage, response: ServerResponse): void => {
    const isOverloaded = loadShedder.shouldShed(request.url ?? '')
    if (rejectBadHost(shop, request, response) || serveCached(shop, request, response)) return
    if (isOverloaded) loadShedder.reject(request, response)
    else void serve(request, response)
  }
  const receiver = { handler: respond, isUpload: createUploadTest(shop) }
  return (request, response) => {
    if (cors.handle(request, response)) return
    if (hasBody(request)) bodies.receive(request, response, receiver)
    else respond(request, response)
  }
}

type ServerParts = { readonly create?: (options: ServerOptions) => Server; readonly handle?: RequestListener }

/** Creates a server with the node's limits and timeouts. By default it serves the app over plain HTTP. */
export function createHttpServer(
  shop: AppContext,
  { create = createServer, handle = createRequestListener(shop) }: ServerParts = {},
): { server: Server; shutdown: GracefulShutdown } {
  const { timeouts, bodies, connections } = shop
  const shutdown = new GracefulShutdown()
  const options = {
    ServerResponse: createResponseClass(shutdown, (request, headers) =>
      withCommonHeaders(shop, request, headers),
    ),
    headersTimeout: timeouts.headersMs,
    // Node.js applies `requestTimeout` to all requests, so it must allow the longest upload. `BodyBuffer`
    // applies a shorter timeout to requests other than uploads.
    requestTimeout: timeouts.importMs,
    connectionsCheckingInterval: timeouts.checkIntervalMs,
    keepAliveTimeout: keepAliveTimeoutMs,
    maxHeaderSize: headersSizeBytesMax,
    ...socketOptions,
    requireHostHeader: false,
  }
  const server = create(options).on('request', (request, response) => {
    if (connections.admit(request)) handle(request, response)
  })
  server.on('connection', (socket: Socket) => {
    if (!socket.destroyed) connections.add(socket)
    shutdown.track(socket)
  })
  const sweepTimer = setInterval(() => {
    bodies.sweep()
    connections.sweep()
  }, timeouts.checkIntervalMs).unref()
  server.once('close', () => clearInterval(sweepTimer))
  server.on('clientError', (error: NodeJS.ErrnoException, socket: Socket) =>
    handleClientError(shop, error, socket),
  )
  // Reject CONNECT with a 400. Without this handler, Node closes the connection without a response.
  server.on('connect', (_request: IncomingMessage, socket: Duplex) =>
    rejectSocket(shop, socket, 'CONNECT is not supported'),
  )
  // Ignore an unknown Expect header (RFC 9110, section 10.1.1), because Node's own 417 has no problem
  // details.
  server.on('checkExpectation', (request: IncomingMessage, response: ServerResponse) =>
    server.emit('request', request, response),
  )
  return { server, shutdown }
}

const badHost = new StaticError(
  invalidRequest('the Host header is missing or invalid'),
  'Use the shop’s URL.',
)

/**
 * Responds with 400 and returns true if Host is missing or invalid. Hono's adapter would send no response.
 */
function rejectBadHost(shop: AppContext, request: IncomingMessage, response: ServerResponse): boolean {
  // Supply a default Host header, because HTTP/1.0 has none (RFC 1945) and Hono's Node.js adapter requires
  // it.
  if (request.httpVersion === '1.0') request.headers.host ??= new URL(shop.node.self.url).host
  if (hasValidHost(request)) return false
  // Close the connection, because a proxy may have parsed the request differently (request smuggling).
  response.shouldKeepAlive = false
  badHost.send(shop, request, response)
  return true
}

/** Caches the last valid Host, which nearly every request repeats. */
let lastValidHost = ''

function hasValidHost({ headers: { host }, rawHeaders }: IncomingMessage): boolean {
  if (host === undefined) return false
  // Reject duplicate Host headers: Node uses one, and a proxy may have used the other (RFC 9112, section
  // 3.2).
  let count = 0
  for (let at = 0; at < rawHeaders.length; at += 2) {
    const name = rawHeaders[at]
    if (name?.length === 4 && name.toLowerCase() === 'host') count += 1
  }
  if (count > 1) return false
  if (host === lastValidHost) return true
  if (!/^[A-Za-z0-9.\-:[\]_]+$/.test(host) || !URL.canParse(`http://${host}`)) return false
  lastValidHost = host
  return true
}

/**
 * Makes the server reject every request after a storage failure. It bypasses the app, which would read the
 * databases.
 */
export function rejectAll(
  { node, connections }: AppContext,
  server: Server,
  { error, isSafeToKill }: Fence,
): void {
  const problem = toProblem(error)
  const common = addNodeHeaders(node, { 'Cache-Control': 'no-store', Connection: 'close' })
  server.removeAllListeners('request').on('request', ({ url }: IncomingMessage, response: ServerResponse) => {
    const isAlive = url === '/healthz' && !isSafeToKill()
    const { status, body, headers } = isAlive ? { status: 200, body: { status: 'ok' }, headers: {} } : problem
    const type = isAlive ? 'application/json' : 'application/problem+json'
    response.writeHead(status, { ...common, ...headers, 'Content-Type': type }).end(JSON.stringify(body))
  })
  connections.closeAll()
}

/**
 * Checks that all addresses can be bound at the same time, and releases them again. It reveals conflicts at
 * startup for ports that open later.
 * @throws The system's error, such as EADDRINUSE.
 */
export async function checkBindable(addresses: readonly Address[]): Promise<void> {
  using listeners = new DisposableStack()
  for (const address of addresses) {
    const listener = listeners.adopt(createListener(), (one) => void one.close())
    await once(listener.listen(address), 'listening')
  }
}

/** Creates an HTTP server for the app. Connections to `address` are refused until `open`. */
export function createServerAt(shop: AppContext, address: Address) {
  const { server, shutdown } = createHttpServer(shop)
  let { port } = address
  let shared: SharedPort | null = null
  let closed: Promise<void> | null = null
  const leave = async (): Promise<void> => {
    // First stop listening on the port that this machine's nodes share. Clients whose connections are closed
    // afterward then reconnect to another node.
    await shared?.close()
    shutdown.leave()
  }
  return {
    /**
     * Starts listening.
     * @throws The system's error, such as EADDRINUSE.
     */
    open: async () => {
      await once(server.listen(address), 'listening')
      port = (server.address() as AddressInfo).port
    },
    host: address.host,
    /** If port 0 was requested, this is the port that the OS chose at `open`. */
    get port() {
      return port
    },
    /** Also listens on an address that the nodes of this machine share, while this node is ready. */
    share: (to: Address, reusePort = true) => {
      shared = new SharedPort({
        address: to,
        reusePort,
        // Pass connections to the HTTP server, so that all its limits apply.
        createListener: () =>
          createListener({ allowHalfOpen: true, ...socketOptions }, (socket) =>
            server.emit('connection', socket),
          ),
        isReady: () => shop.node.cluster.ready().ready,
        isRemoved: () => shop.node.cluster.ready().isRemoved,
        closeIdleConnections: () => server.closeIdleConnections(),
        logger: shop.logger,
      })
      shared.start()
    },
    /**
     * Begins a graceful shutdown: releases the shared port, and closes each connection after its next
     * response.
     */
    leave: () => void leave(),
    /** Aborts the requests in flight, releases the shared port, and rejects all later requests. */
    fence: (fence: Fence) => {
      rejectAll(shop, server, fence)
      void shared?.close()
    },
    /** Waits up to `closeGraceMs` for the requests in flight. Resolves when all sockets are closed. */
    close: async () => {
      shop.streams.stop()
      closed ??= leave().then(() => shutdown.close(server))
      await closed
    },
  }
}
