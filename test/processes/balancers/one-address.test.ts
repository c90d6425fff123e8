/** The nodes of one machine are one shop at one address: what clients there see while nodes stop, die and come back. */
import { once } from 'node:events'
import { Agent, request } from 'node:http'
import type { IncomingMessage } from 'node:http'
import { json } from 'node:stream/consumers'
import { expect, test } from 'vitest'
import { until, withCluster } from '../../worlds/real-cluster.ts'
import { linux, needs } from '../../harness/requirements.ts'

type Asked = { readonly atMs: number; readonly what: string; readonly node: string; readonly outcome: string }

const clientsCount = 6

/** A guest that looks and buys without a pause, on one connection for as long as the server keeps it, as browsers do. */
class Client {
  readonly asked: Asked[] = []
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
    const session = await this.#ask('POST', '/api/guests')
    this.#headers = {
      authorization: `Bearer ${String(session['token'])}`,
      'content-type': 'application/json',
    }
    for (let quantity = 1; !this.#isOver; quantity = (quantity % 9) + 1) {
      await this.#ask('GET', '/api/products')
      await this.#ask('PUT', '/api/cart/items/LMP-TBL-COP-S', JSON.stringify({ quantity }))
    }
  }

  async #ask(method: string, path: string, body = ''): Promise<{ readonly [name: string]: unknown }> {
    const asked = { atMs: performance.now(), what: `${method} ${path}` }
    const options = { method, agent: this.#agent, headers: this.#headers }
    try {
      const outgoing = request(`${this.#shop}${path}`, options).end(body)
      const [answer] = (await once(outgoing, 'response')) as [IncomingMessage]
      const document = (await json(answer)) as { readonly [name: string]: unknown }
      const node = String(answer.headers['souk-node'])
      this.asked.push({ ...asked, node, outcome: String(answer.statusCode) })
      return document
    } catch (error) {
      this.asked.push({ ...asked, node: '', outcome: String((error as NodeJS.ErrnoException).code) })
      return {}
    }
  }

  async stop(): Promise<void> {
    this.#isOver = true
    await this.#end
    this.#agent.destroy()
  }
}

// Elsewhere only one node may listen, and another takes over a moment after it.
test('a clean stop fails no request, and a crash only those that the node had', needs(linux), async () => {
  await withCluster({ nodes: 3, sample: true }, async (cluster) => {
    const clients = Array.from({ length: clientsCount }, () => new Client(cluster.shop))
    const all = (): Asked[] => clients.flatMap(({ asked }) => asked)
    const failed = (sinceMs: number): Asked[] =>
      all().filter(({ atMs, outcome }) => atMs >= sinceMs && !/^20[01]$/.test(outcome))
    /** Each client has had 50 more answers. */
    const goOn = async (): Promise<void> => {
      const before = clients.map(({ asked }) => asked.length)
      await until('all go on', () =>
        clients.every(({ asked }, index) => asked.length >= (before[index] as number) + 50),
      )
    }
    try {
      await goOn()
      for (const node of ['n1', 'n2']) {
        await cluster.verb('stop', node)
        await goOn()
        await cluster.verb('start', node)
      }
      expect(failed(0)).toEqual([])
      await cluster.crash('n3')
      const goneAtMs = performance.now()
      await goOn()
      expect(failed(goneAtMs)).toEqual([])
    } finally {
      await Promise.all(clients.map(async (client) => await client.stop()))
    }
    const nodes = all().map(({ node }) => node)
    expect(nodes).toEqual(expect.arrayContaining(['n1', 'n2', 'n3']))
  })
})
