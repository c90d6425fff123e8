import type { CancelTimer } from '../kit/clock.ts'
import type { Fault } from '../kit/faults.ts'
import type { MemberId } from '../kit/ids.ts'
import type { Hello } from './hello.ts'
import type { Link } from './link.ts'
import type { Lane, PeerInfo } from './port.ts'

/** One connection to a peer, whoever dialled; there may be two. */
export class PeerConnection {
  readonly peer: MemberId
  readonly links = new Map<Lane, Link>()
  /** The peer proved the secret. */
  isProved = false
  /** One side did not accept the other's proof or hello. */
  refusal: Fault | null = null
  /** Resolves `dial`: settled when the hellos are through or the connection is gone. */
  readonly settled: Promise<PeerInfo>
  readonly settle: { resolve: (peer: PeerInfo) => void; reject: (error: unknown) => void }
  /** Resolves when the peer is of this cluster and open on both lanes; rejects when the connection is gone. */
  readonly opened: Promise<void>
  readonly settleOpened: { resolve: () => void; reject: (error: unknown) => void }
  cancelTimer: CancelTimer = () => undefined
  /** In one cluster and open on both lanes: counted as connected. Never so with a peer that was removed. */
  open = false
  /** Deliveries of messages that overtook the peer's welcome on the other lane. */
  readonly early: (() => void)[] = []
  /** Where this node dialled; null when the peer did. */
  address: string | null = null
  readonly close: (reason: string) => void

  constructor(peer: MemberId, close: (reason: string) => void) {
    this.peer = peer
    this.close = close
    const { promise, resolve, reject } = Promise.withResolvers<PeerInfo>()
    this.settled = promise
    this.settle = { resolve, reject }
    // Only dials wait for it; nobody needs to for the connections that peers open.
    promise.catch(() => undefined)
    const opened = Promise.withResolvers<void>()
    this.opened = opened.promise
    this.settleOpened = { resolve: opened.resolve, reject: opened.reject }
    opened.promise.catch(() => undefined)
  }

  get ready(): boolean {
    return (this.links.get('main')?.ready ?? false) && (this.links.get('bulk')?.ready ?? false)
  }

  get hello(): Hello | null {
    return this.links.get('main')?.hello ?? null
  }
}
