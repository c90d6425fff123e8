/**
 * Finds black holes: links that carry small packets but drop full-size ones (RFC 2923, section 2.1). A
 * handshake succeeds on such a link, and then the first large message stalls the connection permanently. So
 * after a stall, a new connection to that peer must echo a full-size packet before it is used. Until that
 * succeeds, the link counts as cut.
 */

import type { Clock } from '#util/clock.ts'
import type { MemberId } from '#util/ids.ts'
import { LruMap } from '#util/lru.ts'
import { fullPacketPadding } from './frames.ts'
import type { Hello } from './handshake.ts'
import { pingAfterTicks, type PeerConnection } from './peer-connection.ts'

const suspectsMax = 1_000
/**
 * A link is reported as dropping full-size packets if the peer's small handshake messages (`hello`) keep
 * arriving for this long, but no full-size ping is echoed. That takes two connection attempts.
 */
const reportAfterMs = 4_000
/**
 * If no hello has arrived for this long, the link drops small packets too. It is then simply down, and not
 * reported as a black hole.
 */
const silenceMsMax = 12_000

type Suspect = { hello: Hello | null; firstHelloMs: number; lastHelloMs: number }

/**
 * Tracks the peers whose last direct connection has stalled, and tests whether the link to them drops
 * full-size packets.
 */
export class BlackHoleDetector {
  readonly #clock: Clock
  readonly #suspects = new LruMap<MemberId, Suspect>(suspectsMax)

  constructor(clock: Clock) {
    this.#clock = clock
  }

  /**
   * Marks the peer as suspect if its direct connection had stalled when it closed. Call it before the
   * connection's links are closed.
   */
  onClosed({ peer, relay, hello, rejection, idleTicks, ready }: PeerConnection): void {
    if (relay !== null) return
    if (rejection !== null) return this.#suspects.delete(peer)
    const hasStalled = hello !== null && (!ready || idleTicks >= pingAfterTicks)
    if (hasStalled && this.#suspects.peek(peer) === undefined)
      this.#suspects.set(peer, { hello: null, firstHelloMs: -Infinity, lastHelloMs: -Infinity })
  }

  onHello({ peer, relay }: PeerConnection, hello: Hello): void {
    const suspect = this.#suspects.peek(peer)
    if (suspect === undefined || relay !== null) return
    const nowMs = this.#clock.monotonicMs()
    if (nowMs - suspect.lastHelloMs > silenceMsMax) suspect.firstHelloMs = nowMs
    suspect.lastHelloMs = nowMs
    suspect.hello = hello
  }

  /** Records that a full-size packet has made the round trip. */
  onEcho({ peer }: PeerConnection): void {
    this.#suspects.delete(peer)
  }

  /**
   * Returns whether the connection may be used. If the peer is suspected of dropping full-size packets,
   * returns false and sends it a full-size ping, whose echo clears the suspicion.
   */
  verify({ peer, relay, links }: PeerConnection): boolean {
    if (relay !== null || this.#suspects.peek(peer) === undefined) return true
    links.get('main')?.send({ kind: 'ping', padding: fullPacketPadding })
    return false
  }

  /** Returns the peer's latest handshake message if its link drops full-size packets, otherwise null. */
  find(peer: MemberId): Hello | null {
    const suspect = this.#suspects.peek(peer)
    if (suspect === undefined || this.#clock.monotonicMs() - suspect.lastHelloMs > silenceMsMax) return null
    return suspect.lastHelloMs - suspect.firstHelloMs >= reportAfterMs ? suspect.hello : null
  }
}
