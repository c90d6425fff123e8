import type { CancelTimer } from '../kit/clock.ts'
import type { Fault } from '../kit/faults.ts'
import type { MemberId } from '../kit/ids.ts'
import type { Hello } from './hello.ts'
import type { Link } from './link.ts'
import type { Lane, PeerInfo } from './port.ts'

/** One connection to a peer, whoever dialled, direct or relayed. There may be several. */
export class PeerConnection {
  readonly peer: MemberId
  /** The member that relays this connection; null for a direct one. */
  readonly relay: MemberId | null
  /** Ticks of the router since anything arrived. */
  silentTicks = 0
  readonly links = new Map<Lane, Link>()
  /** The peer proved the secret. */
  isProved = false
  /** One side did not accept the other's proof or hello. */
  refusal: Fault | null = null
  /** Resolves when the hellos are through; rejects when the connection is gone. */
  readonly greeted = Promise.withResolvers<PeerInfo>()
  /** Resolves when the peer is of this cluster and open on both lanes; rejects when the connection is gone. */
  readonly opened = Promise.withResolvers<void>()
  cancelTimer: CancelTimer = () => undefined
  /** In one cluster and open on both lanes: counted as connected. Never so with a peer that was removed. */
  open = false
  /** Deliveries of messages that overtook the peer's welcome on the other lane. */
  readonly early: (() => void)[] = []
  /** Where this node dialled; null when the peer did. */
  address: string | null = null
  readonly close: (reason: string) => void

  constructor(peer: MemberId, close: (reason: string) => void, relay: MemberId | null) {
    this.peer = peer
    this.relay = relay
    this.close = close
    // Only dials wait for these, and nobody dialled the connections that peers open.
    for (const { promise } of [this.greeted, this.opened]) promise.catch(() => undefined)
  }

  /** Records that bytes arrived, even if they do not complete a frame. */
  heard(): void {
    this.silentTicks = 0
  }

  get ready(): boolean {
    return (this.links.get('main')?.ready ?? false) && (this.links.get('bulk')?.ready ?? false)
  }

  get hello(): Hello | null {
    return this.links.get('main')?.hello ?? null
  }
}
