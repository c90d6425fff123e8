/**
 * Decides what a process does when its storage fails:
 *
 * - A file was deleted or replaced: the node is fenced and stays up, because its descriptors may hold the last copy.
 * - `log.db` or `local.db` is damaged: the node is fenced, and an operator replaces it.
 * - A statement meets damage in `shop.db`: the process restarts itself, which rebuilds the file.
 * - The background check finds damage in `shop.db`: a snapshot replaces the file.
 * - The background check finds damage, and the shop needs this node: it stays in service, and `souk status` says so.
 * - An I/O error: the process exits.
 */
import { basename } from 'node:path'
import type { Clock, Logger } from '../kit/clock.ts'
import { DamagedDatabase, Fault, LostFile } from '../kit/faults.ts'
import type { StoreFailure } from '../kit/faults.ts'
import { every, pause } from '../kit/waits.ts'
import { OpenFile } from '../sqlite/files.ts'
import type { OpenedStores } from '../state/databases.ts'
import { storeNames } from '../state/places.ts'
import { findDamage } from '../state/scrubber/integrity.ts'
import type { Scrubber } from '../state/scrubber/scrubber.ts'
import { DamagedShop } from '../state/storage-monitor.ts'
import type { StorageMonitor } from '../state/storage-monitor.ts'

const verifyIntervalMs = 1_000
/** Requests come first after a start. */
const firstCheckDelayMs = 5_000
/** The rest between two integrity checks is at least this long, and at least `restFactor` times as long as the last check. */
const checkIntervalMs = 60_000
const restFactor = 50
/** Also the wait before the first attempt, so that an `rm -r` that is under way does not meet new files. */
const rescueIntervalMs = 250
/** A failed attempt may have filled the disk. */
const rescueRetryDelayMs = 5_000
/** Damage this soon after a rebuild points to the disk, and another rebuild won't help. */
const rebuildMemoryMs = 30 * 60_000

const remedies = {
  lost: 'Restart the node once its log says that this loses nothing.',
  damaged: 'Replace the node (docs/operating.md, “A lost disk”).',
  rebuilt: 'If this is the only voter and it does not get ready, restore a backup (docs/operating.md).',
  unrepaired: 'See docs/operating.md, “Damage that is not repaired”.',
}

/** A running node, as its guard sees it. */
export type GuardedNode = {
  readonly stores: OpenedStores
  readonly imageDirectory: string
  /** Stops the node synchronously. */
  readonly fence: (fence: { readonly fault: Fault; readonly isSafeToKill: () => boolean }) => void
  readonly scrubber: Pick<
    Scrubber,
    'isDispensable' | 'lacksWitnesses' | 'replaceDamagedFile' | 'setFilesDamaged'
  >
}
type Watched = GuardedNode & { readonly monitor: StorageMonitor; readonly images: OpenFile }

/** Watches the files of a running node, and responds to their failure. */
export class StorageGuard {
  readonly #clock: Clock
  readonly #logger: Logger
  readonly #exit: (error: unknown, what: string) => never
  #watched: Watched | null = null
  #rebuiltAtMs = Number.NEGATIVE_INFINITY
  #isFenced = false
  #isSafeToKill = false
  #isStopping = false

  /** `exit` logs an error and ends the process. */
  constructor(clock: Clock, logger: Logger, exit: (error: unknown, what: string) => never) {
    this.#clock = clock
    this.#logger = logger
    this.#exit = exit
  }

  /** The node serves nothing any more, and only this guard may end the process. */
  get isFenced(): boolean {
    return this.#isFenced
  }

  /** Logs the repairs that opening the databases made. */
  opened({ rescued, shopWasRebuilt }: OpenedStores): void {
    if (rescued.length > 0)
      this.#logger.warn(
        { rescued },
        'databases were lost during the last run; their rescued copies are in use',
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
    void this.#keepChecking(node)
  }

  /** Returns whether a clean stop may go on. If not, this guard ends the process after it has rescued the databases. */
  beforeStop(): boolean {
    this.#isStopping = true
    this.#verify()
    return !this.#isFenced
  }

  /** Responds to the first failure of the storage. Returns only if the node is fenced. */
  failed(failure: StoreFailure): void {
    if (failure instanceof DamagedShop) this.#restart(failure)
    const isLost = failure instanceof LostFile
    if (this.#watched === null || !(isLost || failure instanceof DamagedDatabase))
      this.#exit(failure, 'a database of this node can’t be trusted any more')
    const remedy = isLost ? remedies.lost : remedies.damaged
    this.#isFenced = true
    this.#logger.error(
      { reason: failure.message, remedy },
      'the files of this node are lost or damaged; it acknowledges nothing more',
    )
    // Anybody can read the response, so it has no path.
    const detail = `This node acknowledges nothing more. ${basename(failure.file)}: ${failure.reason}. ${remedy}`
    this.#watched.fence({
      fault: new Fault('storage-failed', detail),
      isSafeToKill: () => this.#isSafeToKill,
    })
    void this.#keepRescued(this.#watched.monitor, failure)
  }

  #verify(): void {
    if (this.#watched === null || this.#isFenced) return
    const { monitor, images } = this.#watched
    monitor.verify()
    const loss = images.findLoss()
    if (loss !== null) monitor.fail(loss)
  }

  async #keepChecking(node: GuardedNode): Promise<void> {
    const { connections, shop } = node.stores
    for (let restMs = firstCheckDelayMs; ;) {
      await pause(this.#clock, restMs)
      // The thread opens the files by their paths.
      this.#verify()
      if (this.#isFenced || this.#isStopping) return
      const beganMs = this.#clock.monotonicMs()
      const jobs = storeNames.map((name) => ({
        file: connections[name].file,
        checksDigests: name === 'shop' && node.scrubber.lacksWitnesses(),
      }))
      const found = await shop.whileReading(findDamage(jobs)).catch((error: unknown) => {
        this.#logger.error({ reason: String(error) }, 'the integrity of the databases could not be checked')
        return []
      })
      if (this.#isFenced || this.#isStopping) return
      restMs = Math.max(checkIntervalMs, restFactor * (this.#clock.monotonicMs() - beganMs))
      let isDamaged = false
      for (const damage of found) if (!(await this.#handleDamage(node, damage))) isDamaged = true
      node.scrubber.setFilesDamaged(isDamaged)
    }
  }

  /** Resolves to false if the damage stays in service. No statement has run into it yet, so a node that the shop needs can go on. */
  async #handleDamage({ stores, scrubber }: GuardedNode, damage: DamagedDatabase): Promise<boolean> {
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

  /** Replaces the process by a new one with the same id, so the repair needs no supervisor. */
  #restart(failure: DamagedShop): never {
    const isAgain = this.#clock.monotonicMs() - this.#rebuiltAtMs < rebuildMemoryMs
    if (isAgain || this.#isStopping || process.execve === undefined)
      this.#exit(failure, 'shop.db is damaged; the next start rebuilds it')
    this.#logger.error({ reason: failure.message }, 'shop.db is damaged; this node restarts to rebuild it')
    return process.execve(
      process.execPath,
      [process.execPath, ...process.execArgv, ...process.argv.slice(1)],
      process.env,
    )
  }

  /** Repeats until the process ends, because more files may be deleted, including the copies. */
  async #keepRescued(monitor: StorageMonitor, failure: StoreFailure): Promise<never> {
    for (;;) {
      await pause(this.#clock, rescueIntervalMs)
      try {
        const rescued = await monitor.rescue()
        if (failure instanceof LostFile && (rescued.length > 0 || !this.#isSafeToKill))
          this.#logger.warn({ rescued }, 'the databases are in the data directory; a restart loses nothing')
        this.#isSafeToKill = true
      } catch (error) {
        this.#isSafeToKill = false
        this.#logger.error(
          { reason: String(error) },
          'the lost databases can’t be rescued; make the data directory writable before you stop this process',
        )
        if (!this.#isStopping) await pause(this.#clock, rescueRetryDelayMs)
        if (!this.#isStopping) continue
      }
      if (this.#isStopping) this.#exit(failure, 'stopped after a failure of the storage')
    }
  }
}
