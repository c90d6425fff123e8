/**
 * The process's policy for storage failures. To "fence" a node is to stop serving while the process keeps
 * running.
 * - A file is deleted or replaced: fence the node, since its open descriptors may hold the last copy.
 * - `log.db` or `local.db` is corrupt: fence the node. An operator must replace it.
 * - A statement hits corruption in `shop.db`: restart, which rebuilds the file.
 * - The integrity check finds corruption in `shop.db`: replace the file with a snapshot.
 * - The integrity check finds corruption on a node that the cluster can't spare: keep serving, and report it
 *   in `souk status`.
 * - An I/O error occurs: exit.
 */

import { statSync } from 'node:fs'
import { basename, dirname } from 'node:path'
import { sum } from 'es-toolkit/math'
import { OpenFile } from '#node/core/sqlite/files.ts'
import type { OpenedStores } from '#node/core/state/databases.ts'
import { findDamage } from '#node/core/state/scrubber/integrity.ts'
import type { Scrubber } from '#node/core/state/scrubber/scrubber.ts'
import { CorruptShopError, type StorageMonitor } from '#node/core/state/storage-monitor.ts'
import { storeNames } from '#node/core/state/storage.ts'
import { restartProcess } from '#server/runtime/system.ts'
import type { Clock, Logger } from '#util/clock.ts'
import { CorruptDatabaseError, SoukError, UnlinkedFileError, type StorageError } from '#util/errors.ts'
import { seePage } from '#util/pages.ts'
import { every, pause } from '#util/timing.ts'
import { openCheckSchedule } from './check-schedule.ts'

const verifyIntervalMs = 1_000
/**
 * Interval between attempts to copy deleted but still open databases back to disk. It also delays the first
 * attempt, so that a running `rm -r` does not delete the copies.
 */
const rescueIntervalMs = 250
/**
 * Extra pause after failing to copy deleted databases back to disk, because the attempt may have filled the
 * disk.
 */
const rescueRetryDelayMs = 5_000
/**
 * If `shop.db` is corrupt again this soon after a rebuild, the node exits, because its disk is probably
 * failing.
 */
const rebuildCooldownMs = 30 * 60_000

const remedies = {
  lost: `Restart the node once its log says that this loses nothing. ${seePage('troubles/deleted-files')}`,
  damaged: `Replace the node. ${seePage('troubles/lost-disk')}`,
  rebuilt:
    'If this is the only voter and it does not get ready, restore a backup. ' +
    seePage('troubles/damaged-data'),
  unrepaired: seePage('troubles/damaged-data'),
}

/** The parts of a running node that `StorageGuard` needs. */
export type GuardedNode = {
  readonly stores: OpenedStores
  readonly imageDirectory: string
  /** Makes the node stop serving, synchronously, while the process keeps running. */
  readonly fence: (fence: { readonly error: SoukError; readonly isSafeToKill: () => boolean }) => void
  readonly scrubber: Pick<
    Scrubber,
    'isDispensable' | 'lacksWitnesses' | 'replaceDamagedFile' | 'setFilesDamaged'
  >
}
type WatchedNode = GuardedNode & { readonly monitor: StorageMonitor; readonly images: OpenFile }

function readSizeBytes({ connections }: OpenedStores): number {
  return sum(storeNames.map((name) => statSync(connections[name].file, { throwIfNoEntry: false })?.size ?? 0))
}

/** Watches the files of a running node, and responds to their failure. */
export class StorageGuard {
  readonly #clock: Clock
  readonly #logger: Logger
  readonly #exit: (error: unknown, what: string) => never
  #watched: WatchedNode | null = null
  #rebuiltAtMs = -Infinity
  #isFenced = false
  #isSafeToKill = false
  #isStopping = false

  /** `exit` logs an error and ends the process. */
  constructor(clock: Clock, logger: Logger, exit: (error: unknown, what: string) => never) {
    this.#clock = clock
    this.#logger = logger
    this.#exit = exit
  }

  /**
   * Whether the node has stopped serving after a storage failure. Only `StorageGuard` may then end the
   * process.
   */
  get isFenced(): boolean {
    return this.#isFenced
  }

  /** Logs any repairs made while opening the databases. */
  logRepairs({ rescued, shopWasRebuilt }: OpenedStores): void {
    if (rescued.length > 0)
      this.#logger.warn(
        { rescued },
        'database files were deleted during the last run; using the copies that the node saved',
      )
    if (!shopWasRebuilt) return
    this.#rebuiltAtMs = this.#clock.monotonicMs()
    this.#logger.error(
      { remedy: remedies.rebuilt },
      'shop.db was damaged or missing; it is rebuilt from the log or from another member',
    )
  }

  /** Verifies once a second that the files are in place, and checks their integrity in the background. */
  watch(node: GuardedNode): void {
    this.#watched = { ...node, monitor: node.stores.monitor, images: new OpenFile(node.imageDirectory) }
    every(this.#clock, verifyIntervalMs, () => this.#verify())
    void this.#runIntegrityChecks(node)
  }

  /**
   * Returns whether a graceful shutdown may proceed. After a storage failure it may not: the guard first
   * copies any deleted databases back to disk, and then exits the process itself.
   */
  beforeStop(): boolean {
    this.#isStopping = true
    this.#verify()
    return !this.#isFenced
  }

  /**
   * Handles the first storage failure. Either it makes the node stop serving and returns, or it exits or
   * restarts the process.
   */
  onFailure(failure: StorageError): void {
    if (failure instanceof CorruptShopError) this.#restart(failure)
    const isLost = failure instanceof UnlinkedFileError
    if (this.#watched === null || !(isLost || failure instanceof CorruptDatabaseError))
      this.#exit(failure, 'a database of this node has failed, so the node exits; check its disk')
    const remedy = isLost ? remedies.lost : remedies.damaged
    this.#isFenced = true
    this.#logger.error(
      { reason: failure.message, remedy },
      'the files of this node are lost or damaged; it has stopped serving',
    )
    // Name the file without its directory, because this error is sent to unauthenticated clients.
    const detail =
      'This node has stopped serving. ' + `${basename(failure.file)}: ${failure.reason}. ${remedy}`
    this.#watched.fence({
      error: new SoukError('storage-failed', detail),
      isSafeToKill: () => this.#isSafeToKill,
    })
    void this.#runRescueLoop(this.#watched.monitor, failure)
  }

  #verify(): void {
    if (this.#watched === null || this.#isFenced) return
    const { monitor, images } = this.#watched
    monitor.verify()
    const loss = images.findLoss()
    if (loss !== null) monitor.fail(loss)
  }

  async #runIntegrityChecks(node: GuardedNode): Promise<void> {
    const { connections, shop } = node.stores
    const schedule = openCheckSchedule(this.#clock, dirname(connections.shop.file))
    for (let pauseMs = await schedule.readFirstPauseMs(readSizeBytes(node.stores)); ;) {
      await pause(this.#clock, pauseMs)
      // Check first that the database files are still in place, because the integrity check opens them by
      // path.
      this.#verify()
      if (this.#isFenced || this.#isStopping) return
      const beganMs = this.#clock.monotonicMs()
      const sizeBytes = readSizeBytes(node.stores)
      const jobs = storeNames.map((name) => ({
        file: connections[name].file,
        runningDigests: name === 'shop' && node.scrubber.lacksWitnesses() ? shop.layout.runningDigests : {},
      }))
      const found = await shop.whileReading(findDamage(jobs)).catch((error: unknown) => {
        this.#logger.error({ reason: String(error) }, 'the integrity of the databases could not be checked')
        return null
      })
      if (this.#isFenced || this.#isStopping) return
      const durationMs = this.#clock.monotonicMs() - beganMs
      pauseMs = await schedule.record({ durationMs, sizeBytes, isClean: found?.length === 0 })
      let isDamaged = false
      for (const damage of found ?? []) if (!(await this.#handleDamage(node, damage))) isDamaged = true
      node.scrubber.setFilesDamaged(isDamaged)
    }
  }

  /**
   * Replaces a corrupt `shop.db` with a snapshot, or stops serving if another database is corrupt. Resolves
   * to false if that is not possible and the node keeps serving with the corrupt file.
   */
  async #handleDamage({ stores, scrubber }: GuardedNode, damage: CorruptDatabaseError): Promise<boolean> {
    if (this.#isFenced) return true
    const isShop = damage.file === stores.connections.shop.file
    if (isShop && (await scrubber.replaceDamagedFile(`shop.db: ${damage.reason}`))) return true
    if (!isShop && scrubber.isDispensable()) {
      stores.monitor.fail(damage)
      return true
    }
    this.#logger.error(
      { reason: damage.message, remedy: remedies.unrepaired },
      'a database is damaged, and can’t be repaired automatically',
    )
    return false
  }

  /** Restarts the process to rebuild a corrupt `shop.db`. */
  #restart(failure: CorruptShopError): never {
    const isAgain = this.#clock.monotonicMs() - this.#rebuiltAtMs < rebuildCooldownMs
    if (isAgain || this.#isStopping || process.execve === undefined)
      this.#exit(failure, 'shop.db is damaged; the next start rebuilds it')
    this.#logger.error({ reason: failure.message }, 'shop.db is damaged; this node restarts to rebuild it')
    return restartProcess()
  }

  /**
   * Copies deleted but still open databases back to disk, repeatedly until the process ends, because more
   * files, including the copies, may be deleted.
   */
  async #runRescueLoop(monitor: StorageMonitor, failure: StorageError): Promise<never> {
    for (;;) {
      await pause(this.#clock, rescueIntervalMs)
      try {
        const rescued = await monitor.rescue()
        if (failure instanceof UnlinkedFileError && (rescued.length > 0 || !this.#isSafeToKill))
          this.#logger.warn({ rescued }, 'the databases are in the data directory; a restart loses nothing')
        this.#isSafeToKill = true
      } catch (error) {
        this.#isSafeToKill = false
        this.#logger.error(
          { reason: String(error) },
          'the deleted databases can’t be copied back to disk; ' +
            'make the data directory writable before you stop this process',
        )
        if (!this.#isStopping) await pause(this.#clock, rescueRetryDelayMs)
        if (!this.#isStopping) continue
      }
      if (this.#isStopping) this.#exit(failure, 'stopped after a failure of the storage')
    }
  }
}
