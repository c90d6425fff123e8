import type { Transport } from '#node/core/network/port.ts'
import type { CancelTimer } from '#util/clock.ts'
import type { Environment } from '#util/environment.ts'
import type { MemberId } from '#util/ids.ts'

/** How often a node checks again for a connected peer that it trusts to send the member list. */
const retryIntervalMs = 2_000

type TrustedSourcesOptions = Environment & {
  transport: Transport
  /** The known members. Empty before this node has a list. */
  members: () => readonly { readonly id: MemberId }[]
  /**
   * Returns whether the peer is at a `--join` address. This node accepts a member list from such a peer even
   * if the peer is not a known member, because all known members may have been replaced while this node was
   * down.
   */
  isTrusted: (peer: MemberId) => boolean
}

/**
 * Chooses the peers from which this node accepts a member list: known members, and nodes at `--join`
 * addresses. Any other node with the cluster secret could send a forged list with a very high version, after
 * which every real list would be ignored as older.
 */
export class TrustedSources {
  readonly #options: TrustedSourcesOptions
  readonly #retries = new Map<MemberId, CancelTimer>()

  constructor(options: TrustedSourcesOptions) {
    this.#options = options
  }

  /**
   * Returns the peer to query when `peer` announces a newer list, or null if no connected peer is trusted.
   */
  choose(peer: MemberId): MemberId | null {
    const { transport, members, isTrusted } = this.#options
    const known = new Set(members().map(({ id }) => id))
    if (known.size === 0 || known.has(peer) || isTrusted(peer)) return peer
    return transport.connected().find(({ id }) => known.has(id))?.id ?? null
  }

  /** Calls `onSource` with a trusted peer as soon as there is one. Gives up when `peer` disconnects. */
  whenAvailable(peer: MemberId, onSource: (source: MemberId) => void): void {
    const { clock, transport } = this.#options
    this.#retries.get(peer)?.()
    this.#retries.delete(peer)
    const source = this.choose(peer)
    if (source !== null) return onSource(source)
    const retry = (): void => {
      this.#retries.delete(peer)
      if (transport.connected().some(({ id }) => id === peer)) this.whenAvailable(peer, onSource)
    }
    this.#retries.set(peer, clock.timer(retryIntervalMs, retry))
  }
}
