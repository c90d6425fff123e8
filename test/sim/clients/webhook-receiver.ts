/** A program elsewhere that the shop tells what happens. It may fail, and be dead for a while. */
import type { OutgoingPost, PostAnswer } from '../../../node/webhooks/port.ts'
import type { Cluster } from '../machines/cluster.ts'
import type { SeededRandom } from '../machines/random.ts'

/** An event as other programs get it. */
export type Heard = {
  readonly id: string
  readonly type: string
  readonly data: { readonly order?: { readonly id: string; readonly status: string } }
}

export class WebhookReceiver {
  readonly url: string
  readonly #random: SeededRandom
  /** Each event once, in the order in which they came. */
  readonly heard = new Map<string, Heard>()
  readonly requests: OutgoingPost[] = []
  /** Of so many requests one fails; 0: none. */
  failsEvery = 0
  isDead = false
  /** Chooses the status that it answers instead of 200. */
  answers: (event: Heard) => number = () => 200

  constructor(cluster: Cluster, random: SeededRandom, url = 'https://receiver.test/') {
    this.url = url
    this.#random = random
    cluster.network.receivers.set(url, (request) => this.#answer(request))
  }

  #answer(request: OutgoingPost): PostAnswer {
    if (this.isDead) return { status: null, text: 'connection refused' }
    this.requests.push(request)
    const event = JSON.parse(request.body) as Heard
    const isFailing = this.failsEvery > 0 && this.requests.length % this.failsEvery === 0
    // It may fail before it has done its work, or after.
    if (isFailing && this.#random.chance(0.5)) return { status: 500, text: 'not now' }
    const status = this.answers(event)
    if (status < 300 && !this.heard.has(event.id)) this.heard.set(event.id, event)
    return isFailing ? { status: null, text: 'connection broken' } : { status, text: 'thanks' }
  }
}
