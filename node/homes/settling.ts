import type { LogIndex, MemberId } from '../kit/ids.ts'
import { isFault } from '../kit/faults.ts'
import type { PlacementVersions } from '../cluster/presence.ts'
import type { HomeContext } from './context.ts'

type Mark = { readonly version: LogIndex; readonly atMs: number }

type SettlingCarts = {
  /** Some cart of this node has been on too few disks of its set all the time since then. */
  hasWaitedSince(atMs: number): boolean
  /** This node has served nobody yet. */
  isUnused(): boolean
}

/**
 * Finds out when no cart depends on the server sets of earlier lists of members any more. Then the log forgets these lists.
 * First every member looks at its carts under the new list, so that nobody sends changes to earlier sets. Then each one waits
 * until what it had by then is on enough disks of the new sets.
 */
export class Settling {
  readonly #context: HomeContext
  readonly #carts: SettlingCarts
  #scanned: Mark = { version: 0, atMs: 0 }
  #placed: Mark = { version: 0, atMs: 0 }
  #own: PlacementVersions = { placedVersion: 0, settledVersion: 0 }
  #isForgetting = false

  constructor(context: HomeContext, carts: SettlingCarts) {
    this.#context = context
    this.#carts = carts
    context.presence.says(() => this.#own)
    context.members.changed.on(() => this.#forgetFounding())
  }

  /** A cluster that grows from one unused node needs no lists of that node alone. So it may die at once. */
  #forgetFounding(): void {
    const { log, members, selfId } = this.#context
    const first = members.placements().findLast((list) => list.members.some(({ id }) => id !== selfId))
    if (first !== undefined && log.isPrimary() && this.#carts.isUnused()) this.#forget(first.since)
  }

  /** This node has looked at every cart since it has this list of members. */
  scanned(version: LogIndex): void {
    if (version > this.#scanned.version) this.#scanned = this.#now(version)
  }

  turn(): void {
    const { members, log, presence } = this.#context
    if (!members.selfIsMember()) return
    const placedVersion = this.#reached(this.#own.placedVersion, this.#scanned)
    this.#own = { ...this.#own, placedVersion }
    const everybodys = this.#least(({ placedVersion: version }) => version)
    if (everybodys > this.#placed.version) this.#placed = this.#now(everybodys)
    const before = this.#own.settledVersion
    this.#own = { ...this.#own, settledVersion: this.#reached(before, this.#placed) }
    // The primary waits for this word, and in a large cluster the next presence is seconds away.
    if (before < members.version() && this.#own.settledVersion === members.version()) presence.announce()
    if (log.isPrimary()) this.#forget(this.#least(({ settledVersion }) => settledVersion))
  }

  /** The lists that were replaced through `version` matter no more. */
  #forget(version: LogIndex): void {
    const { log, members, logger } = this.#context
    const isDue = members
      .placements()
      .some(({ since }, place, all) => since <= version && place < all.length - 1)
    if (!isDue || this.#isForgetting) return
    this.#isForgetting = true
    log
      .run(log.freshCommandId(), { kind: 'member.settled', version })
      .catch((error: unknown) => {
        if (!isFault(error)) throw error
        logger.debug({ code: error.code }, 'earlier lists of members could not be forgotten yet')
      })
      .finally(() => {
        this.#isForgetting = false
      })
  }

  #now(version: LogIndex): Mark {
    return { version, atMs: this.#context.clock.monotonicMs() }
  }

  #reached(before: LogIndex, { version, atMs }: Mark): LogIndex {
    return version > before && !this.#carts.hasWaitedSince(atMs) ? version : before
  }

  /** The least version over all members. A member that has not announced one counts as 0. */
  #least(versionOf: (versions: PlacementVersions) => LogIndex): LogIndex {
    const { members, presence, selfId } = this.#context
    const nothing = { placedVersion: 0, settledVersion: 0 }
    const of = (id: MemberId): PlacementVersions =>
      id === selfId ? this.#own : (presence.get(id) ?? nothing)
    return Math.min(...members.list().map(({ id }) => versionOf(of(id))))
  }
}
