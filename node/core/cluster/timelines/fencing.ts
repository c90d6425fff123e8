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

/**
 * After a check of the backup storage finds no sign that this cluster was replaced, external effects such as
 * emails are permitted for this long without another check.
 */
const checkLifetimeMs = 10_000
/**
 * How often the primary checks the backup storage for a fencing record, by which a newer cluster declares
 * that it has replaced this one. The check runs even if there is nothing to send. The interval is a
 * compromise: storage providers charge per request, but a cluster that takes over must wait this long for the
 * old primary to react.
 */
export const pollIntervalMs = 10_000

/**
 * The part of the keyring that signs fencing records. With a fencing record, a restored or recovered cluster
 * stops the clusters that it replaces.
 */
export type FencingSigner = {
  sign(label: 'fencing', payload: string): readonly string[]
  verify(label: 'fencing', payload: string, signatures: readonly string[]): boolean
}

/**
 * Why a cluster must not cause external effects, such as emails or refunds: it is a copy of the live shop, a
 * newer cluster has replaced it, or it is on hold because its data may be old or cloned.
 */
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

/**
 * Creates the signed fencing record of a restored or recovered cluster. The record names the earlier clusters
 * that this one replaces, which stop when they see it.
 */
export function signFencingRecord(
  { id, replaces = {} }: Pick<Timeline, 'id' | 'replaces'>,
  signer: FencingSigner,
): FencingRecord {
  const record = { cluster: id, replaces: Object.keys(replaces) as ClusterId[] }
  return { ...record, signatures: [...signer.sign('fencing', toSignedText(record))] }
}

/**
 * Decides whether this cluster may cause external effects, such as sending emails. It may not in three
 * cases:
 *
 * - It was restored as a copy of the live shop.
 * - It has seen a fencing record: a statement, signed with the cluster secret, that a newer cluster replaces
 *   it.
 * - This node's data is older than the backup, or was last used on another machine.
 */
export class TimelineFence {
  readonly #options: FenceOptions
  #check: Promise<void> | null = null
  #checkedUntilMs = -Infinity
  #isReplaced = false
  #isChecked = false
  #startedAtMs = Infinity
  /**
   * Emitted once, when this cluster turns out to have been replaced. The node must stop permanently, and pass
   * `record` to the other members as proof.
   */
  readonly replaced = new Emitter<[reason: string, record: FencingRecord]>()
  /**
   * Reads the fencing records in the backup storage. Null if the cluster has no storage that a replacing
   * cluster would share.
   */
  #checkStorage: (() => Promise<void>) | null = null

  constructor(options: FenceOptions) {
    this.#options = options
  }

  /**
   * Makes `permit` look for fencing records in the backup storage, where a cluster that replaces this one
   * writes its record. `check` must read that storage, and pass each record to `observe`.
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

  /**
   * Whether this process may have served as the live shop: a check has found no fencing record, or the
   * process has run for over a minute. If so, it may have changes to save when it learns that it was
   * replaced.
   */
  get wasLive(): boolean {
    const runMs = this.#options.clock.monotonicMs() - this.#startedAtMs
    return this.#isChecked || runMs > 6 * pollIntervalMs
  }

  /**
   * Returns whether this cluster was restored or recovered as a copy, which runs beside the live shop and
   * does not replace it.
   */
  isCopy(): boolean {
    return this.#options.stores.shop.timelines.isCopy()
  }

  /**
   * Returns the signed record that stops the clusters which this cluster has replaced. Returns null if this
   * cluster is a copy, or was not created by a restore or recovery.
   */
  createRecord(): FencingRecord | null {
    const { stores, signer } = this.#options
    const timeline = stores.shop.timelines.ofCluster()
    return timeline === null || this.isCopy() ? null : signFencingRecord(timeline, signer)
  }

  /** Returns whether a fencing record was signed with this cluster's secret. */
  isAuthentic(record: FencingRecord): boolean {
    return this.#options.signer.verify('fencing', toSignedText(record), record.signatures)
  }

  /**
   * Emits `replaced` if the fencing record has a valid signature and names this cluster as replaced. The
   * record may come from an untrusted source.
   */
  observe(record: FencingRecord): void {
    const own = this.#options.stores.log.identity().clusterId
    // Ignore the record that this cluster wrote itself. After a forced takeover, that record can list this
    // cluster among the replaced ones, because the restore command reads the bucket again after writing its
    // record.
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
   * Returns null if this node may cause an external effect now, such as sending an email, and otherwise the
   * reason why not. First checks the backup storage for a fencing record, unless it has just done so. If the
   * storage fails, or hangs for five seconds, the effect is permitted. Never rejects.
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
      // After a failed check, skip further checks for as long as the failed check took. If it failed at once,
      // for example while the network was still coming up, the next call of `permit` checks again. If the
      // storage hangs, external effects such as emails are blocked at most half of the time.
      const nowMs = clock.monotonicMs()
      this.#checkedUntilMs = nowMs + Math.min(nowMs - startMs, checkTimeoutMs)
      // Log at debug level only, because the backup module reports failures of its storage.
      logger.debug({ reason: String(error) }, 'could not check whether this cluster was replaced')
    }
  }
}
