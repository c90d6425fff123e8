import type { ClusterStores } from '#node/core/cluster/members-table.ts'
import type { PrimaryTracker } from '#node/core/cluster/primary-tracker.ts'
import type { FencingRecord } from '#node/core/network/handshake.ts'
import { Emitter } from '#util/emitter.ts'
import type { Environment } from '#util/environment.ts'
import { SoukError, assert } from '#util/errors.ts'
import type { ClusterId } from '#util/ids.ts'
import { seePage } from '#util/pages.ts'
import { every, withTimeout } from '#util/timing.ts'
import { checkTimeoutMs, type Hold } from './hold.ts'
import type { Timeline } from './timeline.ts'

/** How long a check that found no fencing record permits output. */
const checkLifetimeMs = 10_000
/**
 * How often the primary checks although it has nothing to send. Storage providers charge per request, but a
 * takeover waits this long for a sign of life.
 */
export const pollIntervalMs = 10_000

/** The part of the keyring that signs fencing records. */
export type FencingSigner = {
  sign(label: 'fencing', payload: string): readonly string[]
  verify(label: 'fencing', payload: string, signatures: readonly string[]): boolean
}

/** Why a cluster may cause no effect outside itself. */
export type OutputRefusal = 'copy' | 'replaced' | 'on-hold'

type FenceOptions = Environment & {
  hold: Hold
  primaryTracker: PrimaryTracker
  stores: ClusterStores
  signer: FencingSigner
}

function toSignedText({ cluster, replaces }: Omit<FencingRecord, 'signatures'>): string {
  return JSON.stringify([cluster, replaces])
}

/** Returns the record by which a timeline's cluster stops those that it has replaced. */
export function signFencingRecord(
  { id, replaces = {} }: Pick<Timeline, 'id' | 'replaces'>,
  signer: FencingSigner,
): FencingRecord {
  const record = { cluster: id, replaces: Object.keys(replaces) as ClusterId[] }
  return { ...record, signatures: [...signer.sign('fencing', toSignedText(record))] }
}

/**
 * Decides whether this cluster may act on the outside world. A copy never may. Any other cluster may until it
 * sees a fencing record that names it and is signed with its secret, unless its data is old or was moved.
 */
export class TimelineFence {
  readonly #options: FenceOptions
  #check: Promise<void> | null = null
  #checkedUntilMs = -Infinity
  #isReplaced = false
  #isChecked = false
  #startedAtMs = Infinity
  /** Emitted once, with the proof for the other members. The node must stop for good. */
  readonly replaced = new Emitter<[reason: string, record: FencingRecord]>()
  /** Null if the cluster has no storage that it would share with a successor. */
  #checkStorage: (() => Promise<void>) | null = null

  constructor(options: FenceOptions) {
    this.#options = options
  }

  /**
   * Makes `permit` look for fencing records in the storage that this cluster shares with its successors.
   * `check` must read that storage, and pass each record to `observe`.
   */
  attachStorage(check: () => Promise<void>): void {
    assert(this.#checkStorage === null, 'only one module can attach a storage')
    this.#checkStorage = check
  }

  start(): void {
    const { clock, hold, primaryTracker, selfId } = this.#options
    this.#startedAtMs = clock.monotonicMs()
    hold.changed.on(() => {
      if (hold.isCheckDue()) this.#checkNow()
    })
    this.#checkNow()
    every(clock, pollIntervalMs, () => {
      if ((primaryTracker.primary()?.id ?? selfId) === selfId) this.#checkNow()
    })
  }

  #checkNow(): void {
    this.#checkedUntilMs = -Infinity
    void this.permit()
  }

  /** Whether this process has had reason to take its cluster for the live one. */
  get wasLive(): boolean {
    const runMs = this.#options.clock.monotonicMs() - this.#startedAtMs
    return this.#isChecked || runMs > 6 * pollIntervalMs
  }

  /** Returns whether this cluster was restored or recovered as a copy. */
  isCopy(): boolean {
    return this.#options.stores.shop.timelines.isCopy()
  }

  /** Returns the record that stops the clusters which this one has replaced, or null if there are none. */
  createRecord(): FencingRecord | null {
    const { stores, signer } = this.#options
    const timeline = stores.shop.timelines.ofCluster()
    return timeline === null || this.isCopy() ? null : signFencingRecord(timeline, signer)
  }

  /** Returns whether a holder of this cluster's secret has signed a record. */
  isAuthentic(record: FencingRecord): boolean {
    return this.#options.signer.verify('fencing', toSignedText(record), record.signatures)
  }

  /** Emits `replaced` if the record is authentic and names this cluster. It may come from anywhere. */
  observe(record: FencingRecord): void {
    const own = this.#options.stores.log.identity().clusterId
    // Ignore this cluster's own record. After a forced takeover, that record names this cluster too, because
    // the command has read the bucket again after it wrote the record.
    if (own === null || record.cluster === own || this.#isReplaced) return
    if (!record.replaces.includes(own) || !this.isAuthentic(record)) return
    this.#isReplaced = true
    this.replaced.emit(
      `cluster ${own} was replaced: cluster ${record.cluster} has taken over, by a restore or a recovery. ` +
        'Keep this directory until you have compared it with that cluster. ' +
        seePage('troubles/replaced-cluster'),
      record,
    )
  }

  /**
   * Returns null if this node may cause an effect outside the cluster now, such as sending a message. First
   * checks the storage for a fencing record, unless it has just done so. Storage that fails or hangs permits
   * the effect, after five seconds at most. Never rejects.
   */
  async permit(): Promise<OutputRefusal | null> {
    if (this.isCopy()) return 'copy'
    if (this.#isReplaced) return 'replaced'
    const { clock, hold } = this.#options
    if (this.#checkStorage !== null && clock.monotonicMs() >= this.#checkedUntilMs)
      await (this.#check ??= this.#runCheck(this.#checkStorage).finally(() => (this.#check = null)))
    if (this.#isReplaced) return 'replaced'
    return hold.mayLead() ? null : 'on-hold'
  }

  async #runCheck(checkStorage: () => Promise<void>): Promise<void> {
    const { clock, logger } = this.#options
    const startMs = clock.monotonicMs()
    try {
      const createError = () => new SoukError('too-slow', 'the storage did not respond in time')
      await withTimeout(clock, checkStorage(), checkTimeoutMs, createError)
      this.#checkedUntilMs = startMs + checkLifetimeMs
      this.#isChecked ||= !this.#isReplaced
    } catch (error) {
      // A failure counts for as long as it took. So a host whose network comes up checks before its first
      // message, and storage that hangs halves the output at worst.
      const nowMs = clock.monotonicMs()
      this.#checkedUntilMs = nowMs + Math.min(nowMs - startMs, checkTimeoutMs)
      // Whoever owns the storage reports its failures.
      logger.debug({ reason: String(error) }, 'could not check whether this cluster was replaced')
    }
  }
}
