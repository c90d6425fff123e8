import type { gossipsub } from '@chainsafe/libp2p-gossipsub'

type Register = NonNullable<NonNullable<Parameters<typeof gossipsub>[0]>['metricsRegister']>

const noop = (): void => undefined
const noopMetric = {
  inc: noop,
  set: noop,
  addCollect: noop,
  observe: noop,
  reset: noop,
  startTimer: () => noop,
}

/** Counts gossip bytes before encryption, whether they are sent directly to peers or through gossipsub. */
export class GossipTrafficCounter {
  sentBytes = 0
  receivedBytes = 0

  /**
   * Returns a `metricsRegister` for gossipsub that records its two byte counters and discards all other
   * metrics.
   */
  register(): Register {
    const counting: { readonly [name: string]: (bytes: number) => void } = {
      gossipsub_rpc_sent_bytes_total: (bytes) => (this.sentBytes += bytes),
      gossipsub_rpc_recv_bytes_total: (bytes) => (this.receivedBytes += bytes),
    }
    return {
      gauge: ({ name }) => {
        const add = counting[name]
        return add === undefined ? noopMetric : { ...noopMetric, inc: add as () => void }
      },
      histogram: () => noopMetric,
      avgMinMax: () => noopMetric,
    }
  }
}
