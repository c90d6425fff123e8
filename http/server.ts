/** The HTTP server of a node: bounded against slow and many clients, and closed without failing a request. */
import type { IncomingMessage, Server, ServerResponse } from 'node:http'
import { createServer } from 'node:http'
import { createServer as createListener } from 'node:net'
import type { AddressInfo, Socket } from 'node:net'
import type { Duplex } from 'node:stream'
import { RequestError, getRequestListener } from '@hono/node-server'
import { Fault, assert } from '../node/kit/faults.ts'
import { HotAnswers } from './catalog/hot.ts'
import { Closing, responsesOf } from './closing.ts'
import { hasBody } from './guard/bodies.ts'
import { Refusal } from './guard/refusal.ts'
import { headersSizeBytesMax, jsonSizeBytesMax, keepAliveTimeoutMs } from './kit/limits.ts'
import { problemFor, problemOf } from './kit/problems.ts'
import { answering } from './requests.ts'
import { SharedPort } from './shared-port.ts'
import type { Address } from './shared-port.ts'
import type { Shop } from './shop.ts'

/** Why a node serves nothing any more. */
export type Fence = {
  readonly fault: Fault
  /** `/healthz` fails only when this returns true, because a supervisor then kills the process. */
  readonly isSafeToKill: () => boolean
}

export type HttpServer = {
  readonly host: string
  /** The real port, also when 0 was asked for. */
  readonly port: number
  /** Also listens there, together with the other nodes of this machine, while this node is ready. */
  share(address: Address, reusePort?: boolean): void
  /** The first step of closing: gives up the shared address, and sends clients elsewhere with their next answer. */
  leave(): void
  /** Breaks off the requests in flight, gives up the shared address, and refuses all later requests. */
  fence(fence: Fence): void
  /** Answers the requests in flight, for at most `closeGraceMs`. Resolves when no socket is open. */
  close(): Promise<void>
}

/** For connections of the node's own port and of the shared one. */
const socketOptions = {
  noDelay: true,
  // More than a shopper's body may have, so that the app can refuse a larger one.
  highWaterMark: jsonSizeBytesMax + 1,
}

/** Input that Node can't parse never reaches the app. */
function refuseBroken(shop: Shop, error: NodeJS.ErrnoException, socket: Socket): void {
  shop.logger.debug({ code: error.code }, 'closed a connection that sent something other than a request')
  // After a time-out nothing was asked: an answer now would pass for that of the client's next request.
  if (!socket.writable || socket.destroyed || error.code === 'ERR_HTTP_REQUEST_TIMEOUT') {
    socket.destroy()
    return
  }
  const isTooLarge = error.code === 'HPE_HEADER_OVERFLOW'
  refuseSocket(shop, socket, isTooLarge ? 'the headers are too large' : 'not an HTTP request')
}

/** Without a request there is no response object to write with. */
function refuseSocket({ replica }: Shop, socket: Duplex, detail: string): void {
  const body = JSON.stringify(problemOf(new Fault('invalid-request', detail)).body)
  const lines = [
    'HTTP/1.1 400 Bad Request',
    'Content-Type: application/problem+json',
    `Content-Length: ${Buffer.byteLength(body)}`,
    `Souk-Node: ${replica.self.node}`,
    `Souk-Catalog-Version: ${replica.catalog.version()}`,
    'Connection: close',
  ]
  socket.end(`${lines.join('\r\n')}\r\n\r\n${body}`)
}

/** The adapter can't make a request of `*`, of a backslash in the path, or of a broken absolute address. */
function refuseTarget({ answers, logger }: Shop, error: unknown): Response {
  const isTarget = error instanceof RequestError
  const fault = isTarget
    ? new Fault('invalid-request', 'the address is not a path', {}, { cause: error })
    : error
  return answers.problem(problemFor(logger, fault, {}))
}

function build(shop: Shop): { server: Server; closing: Closing } {
  const { load, patience, bodies, connections, cors } = shop
  const serve = getRequestListener(answering(shop), {
    errorHandler: (error: unknown) => refuseTarget(shop, error),
  })
  const closing = new Closing(connections)
  const options = {
    ServerResponse: responsesOf(closing),
    headersTimeout: patience.headMs,
    // Only an import may take this long. `Bodies` is stricter with other requests.
    requestTimeout: patience.importMs,
    connectionsCheckingInterval: patience.lookEveryMs,
    keepAliveTimeout: keepAliveTimeoutMs,
    maxHeaderSize: headersSizeBytesMax,
    ...socketOptions,
    requireHostHeader: false,
  }
  const hot = new HotAnswers(shop)
  const respond = (request: IncomingMessage, response: ServerResponse): void => {
    const isTooMuch = load.isTooMuch(request.url ?? '')
    if (refuseHost(shop, request, response) || hot.serve(request, response, isTooMuch)) return
    if (isTooMuch) load.refuse(request, response)
    else void serve(request, response)
  }
  const server = createServer(options, (request, response) => {
    if (cors.answers(request, response)) return
    if (hasBody(request)) bodies.receive(request, response, respond)
    else respond(request, response)
  })
  server.on('connection', (socket: Socket) => connections.add(socket))
  const looking = setInterval(() => {
    bodies.sweep()
    connections.sweep()
  }, patience.lookEveryMs).unref()
  server.once('close', () => clearInterval(looking))
  server.on('clientError', (error: NodeJS.ErrnoException, socket: Socket) =>
    refuseBroken(shop, error, socket),
  )
  // Node would close the connection without an answer.
  server.on('connect', (_request: IncomingMessage, socket: Duplex) =>
    refuseSocket(shop, socket, 'CONNECT is for proxies'),
  )
  // An unknown expectation may be ignored (RFC 9110, section 10.1.1). Node's own 417 is no problem document.
  server.on('checkExpectation', (request: IncomingMessage, response: ServerResponse) =>
    server.emit('request', request, response),
  )
  return { server, closing }
}

const badHost = new Refusal(
  new Fault('invalid-request', 'the Host header is missing or broken'),
  'Use the address of the shop.',
)

/** True when the request was answered because of its Host. The adapter would close the connection without an answer. */
function refuseHost(shop: Shop, request: IncomingMessage, response: ServerResponse): boolean {
  // HTTP/1.0 has no Host (RFC 1945), but the adapter needs one.
  if (request.httpVersion === '1.0') request.headers.host ??= new URL(shop.replica.self.url).host
  if (isPlainHost(request)) return false
  // A proxy may have read the request differently.
  response.shouldKeepAlive = false
  badHost.send(shop, request, response)
  return true
}

/** Nearly every request has the same Host, so the last valid one is remembered. */
let lastPlainHost = ''

function isPlainHost({ headers: { host }, rawHeaders }: IncomingMessage): boolean {
  if (host === undefined) return false
  // Of two Hosts Node keeps one, and a proxy may have kept the other (RFC 9112, section 3.2).
  let count = 0
  for (let at = 0; at < rawHeaders.length; at += 2) {
    const name = rawHeaders[at]
    if (name?.length === 4 && name.toLowerCase() === 'host') count += 1
  }
  if (count > 1) return false
  if (host === lastPlainHost) return true
  if (!/^[A-Za-z0-9.\-:[\]_]+$/.test(host) || !URL.canParse(`http://${host}`)) return false
  lastPlainHost = host
  return true
}

/** Replaces the app and its guards, which read the databases. */
function refuseAll({ replica, connections }: Shop, server: Server, { fault, isSafeToKill }: Fence): void {
  const problem = problemOf(fault)
  const common = {
    'Souk-Node': replica.self.node,
    'Souk-Catalog-Version': replica.catalog.version(),
    'Cache-Control': 'no-store',
    Connection: 'close',
  }
  server.removeAllListeners('request').on('request', ({ url }: IncomingMessage, response: ServerResponse) => {
    const isAlive = url === '/healthz' && !isSafeToKill()
    const { status, body, headers } = isAlive ? { status: 200, body: { status: 'ok' }, headers: {} } : problem
    const type = isAlive ? 'application/json' : 'application/problem+json'
    response.writeHead(status, { ...common, ...headers, 'Content-Type': type }).end(JSON.stringify(body))
  })
  connections.closeAll()
}

/** Rejects when the port is not free. */
export async function listen(shop: Shop, host: string, port: number): Promise<HttpServer> {
  const { server, closing } = build(shop)
  await new Promise<void>((resolve, reject) => {
    server.once('error', reject)
    server.listen(port, host, () => {
      server.off('error', reject)
      resolve()
    })
  })
  const address = server.address() as AddressInfo | string | null
  assert(address !== null && typeof address === 'object', 'a listening TCP server has an address')
  let shared: SharedPort | null = null
  let closed: Promise<void> | null = null
  const leave = async (): Promise<void> => {
    // First, because clients that are sent elsewhere connect to this port again.
    await shared?.close()
    closing.leave()
  }
  return {
    host: address.address,
    port: address.port,
    share: (to, reusePort = true) => {
      shared = new SharedPort({
        address: to,
        reusePort,
        // Hands the connections to the HTTP server, with all its bounds.
        createListener: () =>
          createListener({ allowHalfOpen: true, ...socketOptions }, (socket) =>
            server.emit('connection', socket),
          ),
        isReady: () => shop.replica.cluster.ready().ready,
        logger: shop.logger,
      })
      shared.start()
    },
    leave: () => void leave(),
    fence: (fence) => {
      refuseAll(shop, server, fence)
      void shared?.close()
    },
    close: async () => {
      shop.streams.stop()
      closed ??= leave().then(() => closing.close(server))
      await closed
    },
  }
}
