import { once } from 'node:events'
import { createServer, type IncomingHttpHeaders, type IncomingMessage, type ServerResponse } from 'node:http'
import type { AddressInfo } from 'node:net'
import { text } from 'node:stream/consumers'

type Received = {
  readonly node: string
  readonly method: string
  readonly path: string
  readonly headers: IncomingHttpHeaders
  readonly body: string
}
/** How a stub handles one request. `break` drops the connection after receiving it. */
export type Step = 'ok' | 'busy' | 'break' | ((request: IncomingMessage, response: ServerResponse) => void)

const names = ['a', 'b', 'c'] as const

/** Three stub nodes for a load balancer. They follow one shared script, one step per request. */
export class ScriptedNodes {
  /** All requests except health checks, in order of completion. */
  readonly received: Received[] = []
  /** Nodes whose /readyz fails. */
  readonly notReady = new Set<string>()
  /** Nodes that respond to every request with 503, although they are ready. */
  readonly busy = new Set<string>()
  /** Nodes that accept connections and never respond, like a paused process. */
  readonly paused = new Set<string>()
  /** How many requests they got, without health checks. */
  stuckCount = 0
  readonly #servers = names.map((name) =>
    createServer((request, response) => void this.#receive(name, request, response)),
  )
  #steps: Step[] = []

  /** Starts the stubs and returns their addresses. */
  async open(): Promise<readonly string[]> {
    for (const server of this.#servers) await once(server.listen(0, '127.0.0.1'), 'listening')
    return this.#servers.map((server) => `127.0.0.1:${(server.address() as AddressInfo).port}`)
  }

  /** Scripts the next requests. All others get 200. */
  expect(...steps: readonly Step[]): void {
    this.#steps = [...steps]
    this.received.length = 0
  }

  /** Closes a stub's port. */
  async stop(name: (typeof names)[number]): Promise<void> {
    const server = this.#servers[names.indexOf(name)]
    if (server?.listening !== true) return
    const closed = once(server, 'close')
    server.close()
    server.closeAllConnections()
    await closed
  }

  async close(): Promise<void> {
    for (const name of names) await this.stop(name)
  }

  async #receive(node: string, request: IncomingMessage, response: ServerResponse): Promise<void> {
    const { method = '', url: path = '', headers } = request
    if (this.paused.has(node)) return void (this.stuckCount += Number(path !== '/readyz'))
    if (path === '/readyz') return void response.writeHead(this.notReady.has(node) ? 503 : 200).end()
    const step = this.busy.has(node) ? 'busy' : (this.#steps.shift() ?? 'ok')
    if (typeof step === 'function') return step(request, response)
    const body = await text(request)
    this.received.push({ node, method, path, headers, body })
    if (step === 'break') request.socket.destroy()
    else if (step === 'busy') response.writeHead(503, { 'retry-after': '2' }).end(`${node} is busy`)
    else response.end(`done by ${node}`)
  }
}
