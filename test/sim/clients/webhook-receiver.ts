import type { OutgoingPost, PostResponse } from '#node/shop/webhooks/port.ts'
import type { Cluster } from '#test/sim/machines/cluster.ts'
import type { SeededRandom } from '#test/sim/machines/random.ts'

/** The body of a webhook request. */
export type WebhookEvent = {
  readonly id: string
  readonly type: string
  readonly data: { readonly order?: { readonly id: string; readonly status: string } }
}

/** A simulated webhook endpoint that can fail requests or go down. */
export class WebhookReceiver {
  readonly url: string
  readonly #random: SeededRandom
  /** The accepted events by id, in order of first arrival. */
  readonly received = new Map<string, WebhookEvent>()
  readonly requests: OutgoingPost[] = []
  /** Fails every nth request. 0 fails none. */
  failsEvery = 0
  isDead = false
  /** Returns the HTTP status for an event. */
  statusFor: (event: WebhookEvent) => number = () => 200

  constructor(cluster: Cluster, random: SeededRandom, url = 'https://receiver.test/') {
    this.url = url
    this.#random = random
    cluster.network.receivers.set(url, (request) => this.#handle(request))
  }

  #handle(request: OutgoingPost): PostResponse {
    if (this.isDead) return { status: null, text: 'connection refused' }
    this.requests.push(request)
    const event = JSON.parse(request.body) as WebhookEvent
    const isFailing = this.failsEvery > 0 && this.requests.length % this.failsEvery === 0
    // A failure can come before or after the event is processed.
    if (isFailing && this.#random.chance(0.5)) return { status: 500, text: 'not now' }
    const status = this.statusFor(event)
    if (status < 300 && !this.received.has(event.id)) this.received.set(event.id, event)
    return isFailing ? { status: null, text: 'connection broken' } : { status, text: 'thanks' }
  }
}
