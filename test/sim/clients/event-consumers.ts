import type { ShopEvent } from '#node/api.ts'
import { webhookRecords } from '#node/shop/webhooks/webhook.ts'
import { voters } from '#test/sim/checkers/convergence.ts'
import type { Cluster } from '#test/sim/machines/cluster.ts'
import type { SeededRandom } from '#test/sim/machines/random.ts'
import type { Client } from './client.ts'
import { WebhookReceiver } from './webhook-receiver.ts'

const types = ['order']
const name = 'books'
/** The pause between polls of the feed. */
const pauseMinMs = 200
const pauseMaxMs = 1_500
const outageMinMs = 1_000
const outageMaxMs = 12_000
const receiverFailsEvery = 3
const setupAttemptsMax = 20

/**
 * Two integrations: one polls the event feed on any node, one receives webhooks. Neither may miss an event
 * (P11).
 */
export class EventConsumers {
  readonly #cluster: Cluster
  readonly #client: Client
  readonly #random: SeededRandom
  readonly #receiver: WebhookReceiver
  readonly #read: ShopEvent[] = []
  #cursor: number | null = null

  constructor(cluster: Cluster, client: Client, random: SeededRandom) {
    this.#cluster = cluster
    this.#client = client
    this.#random = random
    this.#receiver = new WebhookReceiver(cluster, random.fork('receiver'))
    this.#receiver.failsEvery = receiverFailsEvery
  }

  /** Registers the webhook. Returns false if every attempt fails. */
  async registerWebhook(): Promise<boolean> {
    const webhook = { url: this.#receiver.url, events: types, isOn: true }
    for (let attempt = 0; attempt < setupAttemptsMax; attempt += 1) {
      const { outcome } = await this.#client.callAnyNode((api) => api.webhooks.save(name, webhook))
      if (outcome.kind === 'done') return true
      // The event feed may not be enabled yet.
      await this.#cluster.sleep(pauseMinMs)
    }
    return false
  }

  async run(shouldContinue: () => boolean): Promise<void> {
    await Promise.all([this.#pollFeed(shouldContinue), this.#injectOutages(shouldContinue)])
  }

  async #pollFeed(shouldContinue: () => boolean): Promise<void> {
    while (shouldContinue()) {
      await this.#cluster.sleep(this.#random.between(pauseMinMs, pauseMaxMs))
      await this.#readPage()
    }
  }

  async #readPage(): Promise<boolean> {
    const query = { after: this.#cursor, types, limit: 1 + this.#random.below(20) }
    const isLinearizable = this.#random.chance(0.5)
    const { outcome } = await this.#client.callAnyNode((api) => api.feed.read({ ...query, isLinearizable }))
    if (outcome.kind !== 'done') return false
    this.#read.push(...outcome.value.events)
    this.#cursor = outcome.value.next
    return outcome.value.isEnd && isLinearizable
  }

  async #injectOutages(shouldContinue: () => boolean): Promise<void> {
    while (shouldContinue()) {
      await this.#cluster.sleep(this.#random.between(outageMinMs, outageMaxMs))
      this.#receiver.isDead = !this.#receiver.isDead
      this.#cluster.note(`the receiver of the webhook ${this.#receiver.isDead ? 'dies' : 'is back'}`)
    }
    this.#receiver.isDead = false
    this.#receiver.failsEvery = 0
  }

  async readAll(): Promise<true> {
    while (!(await this.#readPage())) await this.#cluster.sleep(pauseMinMs)
    return true
  }

  /** Returns the order events that a voter stores. */
  #expected(): { number: number; subject: string }[] {
    const incarnation = voters(this.#cluster.incarnations())[0]?.incarnation
    const rows = incarnation?.stores.shop.events.after(0, Number.MAX_SAFE_INTEGER) ?? []
    return rows.filter(({ type }) => type.startsWith('order.'))
  }

  /** Describes the events that the webhook receiver still lacks, or returns null. */
  missing(): string | null {
    const late = this.#expectedByWebhook().filter(
      ({ number }) => !this.#receiver.received.has(String(number)),
    )
    return late.length === 0
      ? null
      : `the webhook lacks ${late.length} events, the first is ${late[0]?.number}`
  }

  #expectedByWebhook(): { number: number; subject: string }[] {
    const incarnation = voters(this.#cluster.incarnations())[0]?.incarnation
    const after = incarnation?.api.records.find(webhookRecords, name)?.value.run.after ?? 0
    return this.#expected().filter(({ number }) => number > after)
  }

  check(): void {
    const cluster = this.#cluster
    const expected = this.#expected().map(({ number }) => number)
    const read = this.#read.map(({ number }) => number)
    if (read.join() !== expected.join())
      cluster.violation(
        `P11: a reader of the feed has the events ${read.join()}, the shop ${expected.join()}`,
      )
    const subjects = new Map(
      this.#expectedByWebhook().map(({ number, subject }) => [String(number), subject]),
    )
    const newest = new Map<string, number>()
    for (const id of this.#receiver.received.keys()) {
      const subject = subjects.get(id)
      if (subject === undefined)
        cluster.violation(`P11: a webhook delivered event ${id}, which the shop doesn't have`)
      else if ((newest.get(subject) ?? 0) > Number(id))
        cluster.violation(`P11: a webhook delivered event ${id} of ${subject} after ${newest.get(subject)}`)
      newest.set(subject ?? '', Number(id))
    }
  }
}
