/**
 * Two integrations: one polls the event feed on any node, and one receives webhooks and fails every third
 * request.
 */

import { createServer, type IncomingMessage, type ServerResponse } from 'node:http'
import type { AddressInfo } from 'node:net'
import { text } from 'node:stream/consumers'
import { setTimeout as sleep } from 'node:timers/promises'
import { Webhook } from 'standardwebhooks'
import { until, type ChaosCluster } from '#test/chaos/harness/cluster.ts'
import type { ReceivedEvent } from '#test/chaos/history.ts'
import type { SeededRandom } from '#test/sim/machines/random.ts'
import { sendRequest } from './http.ts'
import type { Pace } from './pace.ts'

const failsEvery = 3
const path = '/api/admin/webhooks/books'
const pauseMinMs = 100
const pauseMaxMs = 800
/** The duration of each outage of the receiver. */
const outageMinMs = 1_000
const outageMaxMs = 5_000
/** After five failed deliveries, the backoff exceeds a minute. */
const settleTimeoutMs = 180_000

type EventDocument = {
  readonly id: string
  readonly data: { readonly order?: { readonly id: string; readonly status: string } }
}

function toReceivedEvent({ id, data: { order } }: EventDocument): ReceivedEvent {
  return { id: Number(id), order: order?.id ?? '', status: order?.status ?? '' }
}

export class EventConsumers {
  readonly #cluster: ChaosCluster
  readonly #random: SeededRandom
  readonly #read: ReceivedEvent[] = []
  /** The webhook's events by id, in order of first arrival. */
  readonly #received = new Map<string, ReceivedEvent>()
  readonly #server = createServer((request, response) => void this.#handle(request, response))
  #place = '0'
  #secret = ''
  #requests = 0
  #isAway = false
  #isHealed = false

  constructor(cluster: ChaosCluster, random: SeededRandom) {
    this.#cluster = cluster
    this.#random = random
  }

  /** Registers the webhook. Call it before any order is placed. */
  async registerWebhook(): Promise<void> {
    await new Promise<void>((resolve) => this.#server.listen(0, '0.0.0.0', resolve))
    // The server must not keep a failed run alive.
    this.#server.unref()
    const { port } = this.#server.address() as AddressInfo
    const json = { url: `http://${this.#cluster.network.clients}:${port}/`, events: ['order'] }
    const { json: made } = await this.#cluster.administer(path, { method: 'PUT', json })
    this.#secret = (made as { secret?: string }).secret ?? (await this.#rotateSecret())
  }

  /** Rotates the secret, for when the response that created the webhook was lost. */
  async #rotateSecret(): Promise<string> {
    const { json } = await this.#cluster.administer(`${path}/secret`, { method: 'POST' })
    return (json as { secret: string }).secret
  }

  async work(pace: Pace, isOver: () => boolean): Promise<void> {
    const read = async (): Promise<void> => {
      while (!isOver()) {
        await pace.pause(this.#random.between(pauseMinMs, pauseMaxMs))
        await this.#readPage()
      }
    }
    const comeAndGo = async (): Promise<void> => {
      while (!isOver()) {
        await sleep(this.#random.between(outageMinMs, outageMaxMs))
        this.#isAway = !this.#isAway
      }
      // The shop waits as long as an event has been failing, so one more failure could outlast the run.
      this.#isHealed = true
      this.#isAway = false
    }
    await Promise.all([read(), comeAndGo()])
  }

  /** Reads one page of the feed. Returns true if it was the last. */
  async #readPage(): Promise<boolean> {
    const { hosts, adminToken } = this.#cluster
    const host = this.#random.pick(hosts)
    const address = `${host.url}/api/admin/events?types=order&limit=50&after=${this.#place}`
    const { status, json } = await sendRequest(address, { token: adminToken })
    if (status !== 200) return false
    const page = json as { items: EventDocument[]; next: string; more: boolean }
    this.#read.push(...page.items.map(toReceivedEvent))
    this.#place = page.next
    return !page.more
  }

  async #handle(request: IncomingMessage, response: ServerResponse): Promise<void> {
    if (this.#isAway) return void request.socket.destroy()
    const body = await text(request)
    this.#requests += 1
    const isFailing = !this.#isHealed && this.#requests % failsEvery === 0
    if (isFailing && this.#random.chance(0.5)) return void response.writeHead(500).end('not now')
    if (!this.#isSigned(request.headers, body)) return void response.writeHead(401).end('not signed')
    const event = JSON.parse(body) as EventDocument
    if (!this.#received.has(event.id)) this.#received.set(event.id, toReceivedEvent(event))
    // The event is processed, but the shop gets no response.
    if (isFailing) request.socket.destroy()
    else response.end('thanks')
  }

  /** Verifies the signature but not the timestamp's age, because the nodes' clocks jump. */
  #isSigned(headers: IncomingMessage['headers'], body: string): boolean {
    const [id, seconds, signatures] = ['id', 'timestamp', 'signature'].map((name) =>
      String(headers[`webhook-${name}`]),
    )
    const signed = new Webhook(this.#secret).sign(id ?? '', new Date(Number(seconds) * 1_000), body)
    return signatures?.split(' ').includes(signed) === true
  }

  /**
   * Waits until both consumers have every event, and records them. Call it once orders have stopped changing.
   */
  async record(): Promise<void> {
    const { recorder } = this.#cluster
    await until(
      'the feed is read',
      async () => ((await this.#readPage()) ? null : 'there is more'),
      settleTimeoutMs,
    )
    const late = (): string | null => {
      const missing = this.#read.filter(({ id }) => !this.#received.has(String(id)))
      return missing.length === 0
        ? null
        : `${missing.length} events are missing, the first is ${missing[0]?.id}`
    }
    try {
      await until('the webhook has delivered every event', async () => late(), settleTimeoutMs)
    } finally {
      const final = { type: 'final', of: 'program', atMs: recorder.nowMs() } as const
      recorder.add({ ...final, program: 'reader', received: this.#read })
      recorder.add({ ...final, program: 'webhook', received: [...this.#received.values()] })
      this.#server.close()
    }
  }
}
