/** Knows which members drain: they give their users and the lease to others, and keep what no other member can take. */
import type { Environment } from '../kit/environment.ts'
import type { Consensus } from '../log/driver.ts'
import type { Readiness } from './readiness.ts'
import type { Members } from './members.ts'
import type { Presence } from './presence.ts'
import type { MemberId } from '../kit/ids.ts'
import { isDiskFull } from '../sqlite/disk-full.ts'
import type { OwnTrouble } from './operators/condition-rules.ts'

/** For the log. `halted` has a reason of its own. */
const words: { readonly [Reason in Exclude<OwnTrouble, 'halted'>]: string } = {
  stopping: 'it is being stopped',
  starting: 'it is starting',
  'disk-full': 'the disk is full',
  'storage-failed': 'its files are lost or damaged',
  behind: 'the catalog is behind',
  'no-route': 'it has no route to the primary',
}
/** A full disk is tried again this often. */
const retryDelayMs = 5_000
/** This much must fit before users come back, or the first of them would fill the disk again. */
const spaceMinBytes = 1024 * 1024

type DrainingOptions = Environment & {
  local: { reserve(sizeBytes: number): void }
  members: Pick<Members, 'get'>
  presence: Pick<Presence, 'alive' | 'announce' | 'get' | 'says'>
  readiness: Readiness
  consensus: Pick<Consensus, 'halted' | 'isFull'>
}

export class Draining {
  readonly #options: DrainingOptions
  #hasBeenReady = false
  #isLocalFull = false
  #isStopping = false
  #hasStorageFailed = false
  readonly #troubles: (() => OwnTrouble | null)[] = []
  #trouble: OwnTrouble | null = null

  constructor(options: DrainingOptions) {
    this.#options = options
    options.readiness.add(() => (this.#isStopping ? 'this node is being stopped' : null))
    options.presence.says(() => ({ draining: this.isDraining(options.selfId) }))
  }

  /** Another reason for this node to drain: null while there is none. */
  because(trouble: () => OwnTrouble | null): void {
    this.#troubles.push(trouble)
  }

  isDraining(member: MemberId): boolean {
    const { selfId, members, presence } = this.#options
    if (members.get(member)?.draining === true) return true
    return member === selfId ? this.ownTrouble() !== null : (presence.get(member)?.draining ?? false)
  }

  /** This member is alive, as far as this node knows, and takes what others give away. */
  isTaking(member: MemberId): boolean {
    const { selfId, presence } = this.#options
    const isHeard = member === selfId || (presence.alive(member) && presence.get(member) !== null)
    return isHeard && !this.isDraining(member)
  }

  /** `draining` drains, and another one of these members can take its users. */
  shouldYield(draining: MemberId, members: readonly MemberId[]): boolean {
    return this.isDraining(draining) && members.some((other) => other !== draining && this.isTaking(other))
  }

  beforeStop(): void {
    this.#isStopping = true
    this.ownTrouble()
  }

  /** Records that the node's files are lost or damaged, so that its last heartbeat says so. */
  storageFailed(): void {
    this.#hasStorageFailed = true
  }

  /** A write for a shopper found no space. */
  foundNoSpace(): void {
    if (this.#isLocalFull) return
    this.#isLocalFull = true
    this.#retryLater()
  }

  #retryLater(): void {
    const { clock, local } = this.#options
    clock.timer(retryDelayMs, () => {
      try {
        local.reserve(spaceMinBytes)
        this.#isLocalFull = false
      } catch (error) {
        if (!isDiskFull(error)) throw error
        this.#retryLater()
      }
    })
  }

  /** Why this node drains by itself; null when it does not. */
  ownTrouble(): OwnTrouble | null {
    const { clock, logger, presence, consensus } = this.#options
    const trouble = this.#findTrouble()
    if (trouble === this.#trouble) return trouble
    const before = this.#trouble
    this.#trouble = trouble
    const reason = trouble === 'halted' ? consensus.halted : trouble && words[trouble]
    if (trouble === null) logger.info({ before }, 'this node takes users again')
    else if (this.#hasBeenReady && !this.#isStopping)
      logger.warn({ reason }, 'this node gives its users and its lease to members that can serve them')
    clock.defer(() => presence.announce())
    return trouble
  }

  #findTrouble(): OwnTrouble | null {
    const { consensus, readiness } = this.#options
    if (this.#hasStorageFailed) return 'storage-failed'
    if (this.#isStopping) return 'stopping'
    if (this.#isLocalFull || consensus.isFull) return 'disk-full'
    if (consensus.halted !== null) return 'halted'
    this.#hasBeenReady ||= readiness.reason() === null
    if (!this.#hasBeenReady) return 'starting'
    return this.#troubles.map((trouble) => trouble()).find((trouble) => trouble !== null) ?? null
  }
}
