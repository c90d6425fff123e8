import type { CancelTimer } from '#util/clock.ts'
import type { SoukError } from '#util/errors.ts'
import type { MemberId } from '#util/ids.ts'
import type { Hello } from './handshake.ts'
import type { Link } from './link.ts'
import type { Lane, PeerInfo } from './port.ts'

/**
 * A connection is pinged after this many liveness checks without data. On a healthy one, a heartbeat or
 * keepalive arrives sooner.
 */
export const pingAfterTicks = 3

/** One of the streams of a `PeerConnection`. */
export type PeerLink = Link<PeerConnection>

/** One inbound or outbound connection to a peer, direct or relayed. A peer may have several. */
export class PeerConnection {
  readonly peer: MemberId
  /** The member that relays this connection; null for a direct one. */
  readonly relay: MemberId | null
  /**
   * The number of periodic liveness checks (`relay/router.ts`) since data last arrived on this connection.
   */
  idleTicks = 0
  readonly links = new Map<Lane, PeerLink>()
  /** Whether the peer has proved the cluster secret. */
  isAuthenticated = false
  /** Whether this node's keys have changed since the connection was made. */
  hasOutlivedKeys = false
  /** Set if either side rejected the handshake. */
  rejection: SoukError | null = null
  /** Resolves when the handshake completes. Rejects if the connection closes first. */
  readonly handshake = Promise.withResolvers<PeerInfo>()
  /** Resolves when `open` becomes true. Rejects if the connection closes first. */
  readonly opened = Promise.withResolvers<void>()
  cancelTimer: CancelTimer = () => undefined
  /**
   * Whether the peer counts as connected: same cluster, not removed, and handshake complete on both streams.
   */
  open = false
  /**
   * True while the connection must not be used, because it has yet to prove that it carries full-size packets
   * (`black-holes.ts`).
   */
  awaitsEcho = false
  /**
   * Callbacks that deliver messages which arrived early. One stream can finish its handshake before the
   * other, and its messages wait here until the whole connection is open.
   */
  readonly earlyDeliveries: (() => void)[] = []
  /** The address that this node dialed, or null for an inbound connection. */
  address: string | null = null
  readonly close: (reason: string) => void

  constructor(peer: MemberId, close: (reason: string) => void, relay: MemberId | null) {
    this.peer = peer
    this.relay = relay
    this.close = close
    // Avoid unhandled rejections: nothing awaits these promises on an inbound connection.
    for (const { promise } of [this.handshake, this.opened]) promise.catch(() => undefined)
  }

  /** Records that bytes arrived, even if they do not complete a frame. */
  markActive(): void {
    this.idleTicks = 0
  }

  /** Whether the connection is silent even though it was pinged, at least one liveness check ago. */
  get isStalled(): boolean {
    return this.idleTicks > pingAfterTicks
  }

  get ready(): boolean {
    return (this.links.get('main')?.ready ?? false) && (this.links.get('bulk')?.ready ?? false)
  }

  get hello(): Hello | null {
    return this.links.get('main')?.hello ?? null
  }
}
