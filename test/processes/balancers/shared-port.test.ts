/** What clients of the shared port see while nodes stop, crash and restart. */

import { once } from 'node:events'
import { Agent, request, type IncomingMessage } from 'node:http'
import { json } from 'node:stream/consumers'
import { expect, test } from 'vitest'
import { idleAfterMs } from '#http/core/server/graceful-shutdown.ts'
import { until, withCluster } from '#test/fixtures/real-cluster.ts'
import { linux, needs } from '#test/harness/requirements.ts'

type RequestRecord = {
  readonly atMs: number
  readonly what: string
  readonly node: string
  readonly outcome: string
  /** If a reused connection broke: the node that served it, and the time since the previous request began. */
  readonly broken?: { readonly node: string; readonly afterMs: number }
}

const clientsCount = 6
const connectTimeoutMs = 300_000

/** A guest that browses and buys continuously, on a keep-alive connection like a browser. */
class Client {
  readonly requests: RequestRecord[] = []
  readonly #shop: string
  readonly #agent = new Agent({ keepAlive: true, maxSockets: 1 })
  #headers = {}
  #isOver = false
  readonly #end: Promise<void>

  constructor(shop: string) {
    this.#shop = shop
    this.#end = this.#run()
  }

  async #run(): Promise<void> {
    const session = await this.#request('POST', '/api/guests')
    this.#headers = {
      authorization: `Bearer ${String(session['token'])}`,
      'content-type': 'application/json',
    }
    for (let quantity = 1; !this.#isOver; quantity = (quantity % 9) + 1) {
      await this.#request('GET', '/api/products')
      await this.#request('PUT', '/api/cart/items/LMP-TBL-COP-S', JSON.stringify({ quantity }))
    }
  }

  async #request(method: string, path: string, body = ''): Promise<{ readonly [name: string]: unknown }> {
    const record = { atMs: performance.now(), what: `${method} ${path}` }
    const options = { method, agent: this.#agent, headers: this.#headers }
    const outgoing = request(`${this.#shop}${path}`, options).end(body)
    try {
      const [response] = (await once(outgoing, 'response')) as [IncomingMessage]
      const document = (await json(response)) as { readonly [name: string]: unknown }
      const node = String(response.headers['souk-node'])
      this.requests.push({ ...record, node, outcome: String(response.statusCode) })
      return document
    } catch (error) {
      const outcome = String((error as NodeJS.ErrnoException).code)
      const previous = outgoing.reusedSocket ? this.requests.at(-1) : undefined
      const broken = previous && {
        broken: { node: previous.node, afterMs: performance.now() - previous.atMs },
      }
      this.requests.push({ ...record, node: '', outcome, ...broken })
      return {}
    }
  }

  async stop(): Promise<void> {
    this.#isOver = true
    await this.#end
    this.#agent.destroy()
  }
}

// Only Linux has SO_REUSEPORT balancing. Elsewhere, there is a gap until another node takes over.
test(
  'a graceful stop fails no request, and a crash fails only the requests in flight on that node',
  needs(linux),
  async () => {
    await withCluster({ nodes: 3, sample: true }, async (cluster) => {
      const clients = Array.from({ length: clientsCount }, () => new Client(cluster.shop))
      const all = (): RequestRecord[] => clients.flatMap(({ requests }) => requests)
      const failed = (sinceMs: number): RequestRecord[] =>
        all().filter(({ atMs, outcome }) => atMs >= sinceMs && !/^20[01]$/.test(outcome))
      /** Waits until each client has received 50 more responses. */
      const goOn = async (): Promise<void> => {
        const before = clients.map(({ requests }) => requests.length)
        await until('all go on', () =>
          clients.every(({ requests }, index) => requests.length >= (before[index] as number) + 50),
        )
      }
      /** Adds clients until one is connected to the node. The kernel chooses, once the node listens. */
      const connectTo = async (node: string): Promise<void> => {
        await until(
          `${node} has a client`,
          async () => {
            await goOn()
            if (clients.some(({ requests }) => requests.at(-1)?.node === node)) return true
            clients.push(new Client(cluster.shop))
            return false
          },
          connectTimeoutMs,
        )
      }
      try {
        for (const node of ['n1', 'n2']) {
          await connectTo(node)
          await cluster.stop(node)
          await goOn()
          await cluster.restart(node)
        }
        await connectTo('n3')
        // A stopping node closes idle connections. On a busy machine, a client's pause can be that long.
        expect(failed(0).filter(({ broken }) => (broken?.afterMs ?? 0) < idleAfterMs)).toEqual([])
        await cluster.crash('n3')
        const goneAtMs = performance.now()
        await goOn()
        // A client may not have noticed yet that its connection to n3 is closed.
        expect(failed(goneAtMs).filter(({ broken }) => broken?.node !== 'n3')).toEqual([])
      } finally {
        await Promise.all(clients.map(async (client) => await client.stop()))
      }
    })
  },
)
