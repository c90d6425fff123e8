import type { MemberId } from '#util/ids.ts'
import { pause } from '#util/timing.ts'
import type { HomeContext } from './context.ts'

/**
 * How long a starting node waits at most for contact with the other members. A waiting request then has
 * enough of its eight-second deadline left for a quorum read and a write.
 */
export const startupWaitMaxMs = 5_000

/**
 * Keeps a node that has just started from serving users and appointing home servers until it is in contact
 * with every running member. Without contact, two nodes each consider the other dead. Both would become home
 * server of the same user, and neither would see the other's writes.
 */
export class StartupBarrier {
  readonly #context: HomeContext
  readonly #opened = Promise.withResolvers<void>()
  /**
   * The members that are neither in contact nor known to be down. Null until the peers have had the chance to
   * report this node's data directory as stale.
   */
  #awaited: Set<MemberId> | null = null
  #isOpen = false

  constructor(context: HomeContext) {
    this.#context = context
    context.readiness.add(() => (this.#isOpen ? null : 'is connecting to the other members'))
    context.rpc.connected.on(({ id }) => this.#check(id))
    context.failureDetector.received.on((_heartbeat, from) => this.#check(from))
  }

  /** A promise that resolves when the node may serve users, or null if it already may. */
  get pending(): Promise<void> | null {
    return this.#isOpen ? null : this.#opened.promise
  }

  start(): void {
    const { clock, incarnations, logger, members, selfId } = this.#context
    const timeout = pause(clock, startupWaitMaxMs)
    void incarnations.verified().then(async () => {
      const others = members.list().filter(({ id }) => id !== selfId)
      const awaited = (this.#awaited = new Set(others.map(({ id }) => id)))
      if (awaited.size === 0) return this.#open()
      for (const { id, p2p } of others) {
        if (this.#isConnected(id)) this.#check(id)
        else this.#probe(id, p2p)
      }
      await timeout
      if (this.#isOpen) return
      logger.warn({ members: [...awaited] }, 'serving users without contact to some running members')
      this.#open()
    })
  }

  #isConnected(member: MemberId): boolean {
    return this.#context.transport.connected().some(({ id }) => id === member)
  }

  /**
   * Stops waiting for a member once it is connected and has sent a heartbeat. A member sends a heartbeat when
   * it sees a new connection, so the heartbeat proves that it knows that this node is alive.
   */
  #check(member: MemberId): void {
    if (this.#isOpen) return
    if (this.#isConnected(member) && this.#context.failureDetector.get(member) !== null) this.#release(member)
  }

  /**
   * Probes a member's port, and stops waiting for the member if the connection is refused or can't be made.
   * If the port accepts the connection, the member is running, however slow it is, and the wait continues.
   */
  #probe(member: MemberId, p2p: string): void {
    const { logger, transport } = this.#context
    transport.probe(p2p).then(
      (result) => {
        if (result === 'refused' || result === 'unknown') this.#release(member)
      },
      (error: unknown) => logger.debug({ member, reason: String(error) }, 'a probe failed'),
    )
  }

  #release(member: MemberId): void {
    this.#awaited?.delete(member)
    if (this.#awaited?.size === 0) this.#open()
  }

  #open(): void {
    this.#isOpen = true
    this.#opened.resolve()
  }
}
