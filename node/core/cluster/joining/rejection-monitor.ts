import type { Hold } from '#node/core/cluster/timelines/hold.ts'
import type { Transport } from '#node/core/network/port.ts'
import type { Environment } from '#util/environment.ts'
import type { MemberId } from '#util/ids.ts'
import { every } from '#util/timing.ts'

/**
 * When all reachable members reject this node, it keeps serving users for this long after it was last
 * connected to a member. This covers a rotation of the cluster secret: the only member that still accepts
 * this node's secret may just be restarting.
 */
const gracePeriodMs = 15_000
const pollIntervalMs = 1_000
/**
 * After finding a connection to a member, `refusal` skips its check for this long, so that not every HTTP
 * request has to list the connections.
 */
const recheckAfterMs = 100

type RejectionMonitorOptions = Environment & {
  hold: Hold
  transport: Transport
  members: () => readonly { readonly id: MemberId }[]
}

/** Detects that every reachable member rejects this node, in which case the node stops serving users. */
export class RejectionMonitor {
  readonly #options: RejectionMonitorOptions
  #acceptedAtMs = Number.NEGATIVE_INFINITY
  #loggedReason: string | null = null

  constructor(options: RejectionMonitorOptions) {
    this.#options = options
  }

  start(): void {
    this.#poll()
    every(this.#options.clock, pollIntervalMs, () => this.#poll())
  }

  /** Returns why all reachable members reject this node, or null if one accepts it or none is reachable. */
  refusal(): string | null {
    const { selfId, hold, transport, members, clock } = this.#options
    const nowMs = clock.monotonicMs()
    if (nowMs - this.#acceptedAtMs < recheckAfterMs) return null
    const others = members().filter(({ id }) => id !== selfId)
    const connected = new Set(transport.connected().map(({ id }) => id))
    if (others.some(({ id }) => connected.has(id))) this.#acceptedAtMs = nowMs
    if (nowMs - this.#acceptedAtMs < gracePeriodMs) return null
    const refusals = transport.refusals()
    // Ignore failed handshakes with members whose disks are old copies. Those failures are not this node's
    // fault, and this node must keep serving pages while the shop is on hold (waiting for `souk recover`).
    const current = others.filter(({ id }) => !hold.staleMembers.includes(id))
    const first = current.map(({ id }) => refusals.get(id)).find((error) => error !== undefined)
    return first === undefined ? null : `no member accepts this node: ${first.message}`
  }

  #poll(): void {
    const { logger } = this.#options
    const reason = this.refusal()
    if ((reason === null) === (this.#loggedReason === null)) return
    if (reason === null) logger.info({}, 'the cluster accepts this node again')
    else
      logger.error(
        { reason },
        'no member accepts this node, so it serves no users; fix the cause and restart it',
      )
    this.#loggedReason = reason
  }
}
