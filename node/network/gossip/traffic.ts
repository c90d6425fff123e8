/** Counts the bytes of gossip before encryption, on lanes and in gossipsub. Of its hundred metrics only two are kept. */
import type { gossipsub } from '@chainsafe/libp2p-gossipsub'
import type { GossipTraffic } from '../port.ts'

type Register = NonNullable<NonNullable<Parameters<typeof gossipsub>[0]>['metricsRegister']>

const nothing = (): void => undefined
const idleInstrument = {
  inc: nothing,
  set: nothing,
  addCollect: nothing,
  observe: nothing,
  reset: nothing,
  startTimer: () => nothing,
}

export class GossipTrafficCounter {
  #sentBytes = 0
  #receivedBytes = 0

  sent(sizeBytes: number): void {
    this.#sentBytes += sizeBytes
  }

  received(sizeBytes: number): void {
    this.#receivedBytes += sizeBytes
  }

  read(): GossipTraffic {
    return { sentBytes: this.#sentBytes, receivedBytes: this.#receivedBytes }
  }

  /** For gossipsub's option `metricsRegister`. */
  register(): Register {
    const counting: { readonly [name: string]: (bytes: number) => void } = {
      gossipsub_rpc_sent_bytes_total: (bytes) => this.sent(bytes),
      gossipsub_rpc_recv_bytes_total: (bytes) => this.received(bytes),
    }
    return {
      gauge: ({ name }) => {
        const add = counting[name]
        return add === undefined ? idleInstrument : { ...idleInstrument, inc: add as () => void }
      },
      histogram: () => idleInstrument,
      avgMinMax: () => idleInstrument,
    }
  }
}
