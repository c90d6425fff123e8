/**
 * A minimal load balancer that sends each request to a random node, including dead ones. It retries like the
 * configurations in deploy/: after a 503 or a failed connect, and after a broken connection only reads and
 * requests with an idempotency key.
 */

import { once } from 'node:events'
import {
  Agent,
  createServer,
  request as openRequest,
  type IncomingMessage,
  type ServerResponse,
} from 'node:http'
import type { AddressInfo } from 'node:net'
import { buffer } from 'node:stream/consumers'
import { seededRandom } from '#test/sim/machines/random.ts'
import type { Balancer } from './shipped-balancers.ts'

/** No response arrived. If `wasSent`, the node may have processed the request. */
class ConnectionError extends Error {
  readonly wasSent: boolean

  constructor(wasSent: boolean, cause: unknown) {
    super('the connection broke', { cause })
    this.wasSent = wasSent
  }
}

/** The response timeout, as in deploy/. */
const responseTimeoutMs = 30_000

type NodeResponse = { readonly head: IncomingMessage; readonly body: Buffer }

async function forward(
  node: string,
  agent: Agent,
  { method, url, headers, socket }: IncomingMessage,
  body: Buffer,
): Promise<NodeResponse> {
  const [host, port] = node.split(':')
  const { connection: _hop, ...passed } = headers
  // Shoppers also use the shipped balancers, which serve HTTPS, and the scheme decides the names of cookies.
  const forwarded = { 'x-forwarded-for': socket.remoteAddress, 'x-forwarded-proto': 'https' }
  return await new Promise((resolve, reject) => {
    let wasSent = false
    const request = openRequest({
      host,
      port,
      agent,
      method,
      path: url,
      headers: { ...passed, ...forwarded },
    })
    request.once('socket', (to) => {
      if (to.connecting) to.once('connect', () => (wasSent = true))
      else wasSent = true
    })
    request.setTimeout(responseTimeoutMs, () => request.destroy(new Error(`${node} is silent`)))
    const broke = (error: unknown): void => reject(new ConnectionError(wasSent, error))
    request.once('response', (head) => {
      buffer(head).then((all) => resolve({ head, body: all }), broke)
    })
    request.once('error', broke)
    request.end(body)
  })
}

function isRetryable({ method = '', headers }: IncomingMessage): boolean {
  return ['GET', 'HEAD', 'OPTIONS'].includes(method) || headers['idempotency-key'] !== undefined
}

/**
 * Tries the nodes in order until one responds with a status other than 503. The last node's 503 is passed on.
 */
async function serve(
  nodes: readonly string[],
  agent: Agent,
  request: IncomingMessage,
  response: ServerResponse,
): Promise<void> {
  const body = await buffer(request)
  for (const [index, node] of nodes.entries()) {
    try {
      const { head, body: responseBody } = await forward(node, agent, request, body)
      if (head.statusCode === 503 && index < nodes.length - 1) continue
      return void response.writeHead(head.statusCode ?? 502, head.headers).end(responseBody)
    } catch (error) {
      if (!(error instanceof ConnectionError)) throw error
      if (error.wasSent && !isRetryable(request)) break
    }
  }
  response.writeHead(502).end()
}

/** Starts the balancer on a free port. `nodes` are addresses such as `127.0.0.1:8081`. */
export async function startRandomBalancer(
  nodes: readonly string[],
  seed: number,
): Promise<Pick<Balancer, 'address' | 'close'>> {
  const random = seededRandom(seed)
  const agent = new Agent({ keepAlive: true })
  const server = createServer((request, response) => {
    // The client has disconnected.
    serve(random.shuffle(nodes), agent, request, response).catch(() => response.destroy())
  })
  // Never close idle connections, which would race with the client's next request.
  server.keepAliveTimeout = 0
  await once(server.listen(0, '127.0.0.1'), 'listening')
  return {
    address: { name: 'a random pick', host: '127.0.0.1', port: (server.address() as AddressInfo).port },
    close: async () => {
      agent.destroy()
      const closed = once(server, 'close')
      server.close()
      server.closeAllConnections()
      await closed
    },
  }
}
