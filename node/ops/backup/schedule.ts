import type { ClusterIndexes } from '../../core/cluster/timelines/timeline.ts'
import { clockToleranceMs, getTrustedMs } from '../../core/log/calendar.ts'
import type { Core } from '../../core/wiring.ts'
import type { Emitter } from '../../util/emitter.ts'
import { isSoukError } from '../../util/errors.ts'
import type { ClusterId, LogIndex, MemberId, OrderId, UserId } from '../../util/ids.ts'
import { every, pause } from '../../util/timing.ts'
import type { BackupService } from './backups.ts'
import type { BeaconStore } from './beacons.ts'
import type { BackupDamage } from './damage.ts'
import { FileVerifier, type BackupFiles, type WrittenBackup } from './file-verifier.ts'
import { abandonedMax, backupHeartbeat } from './messages.ts'
import {
  shouldTakeBackup,
  newestBackupAtMs,
  type BackupCandidate,
  type BackupStatus,
} from './scheduler-choice.ts'

/**
 * How often a node checks whether a backup is due. Matches the interval of heartbeats, which carry the other
 * members' backup status.
 */
const pollIntervalMs = 1_000
/**
 * After a failed backup, a member leaves backups to other members for this long, so its disk can be repaired.
 */
const failureBackoffMs = 10 * 60_000
/** The most erasures that wait for a storage that fails. */
const unrecordedMax = 100_000
const unrecordedMessage =
  'could not record an erasure in --backup-to; restoring an older backup would bring the data back'
const recordRetryDelayMs = 30_000

/** What a backup file holds: the log of `cluster`, of the shop `origin`, through `index`. */
export type BackupLabel = {
  readonly origin: ClusterId
  readonly cluster: ClusterId
  readonly index: LogIndex
}

/** Which files stay. Only those of the shop `origin` that end within `covered` are ever deleted. */
export type FileRetention = Required<Pick<ScheduleSettings, 'keep' | 'keepDays'>> & {
  readonly origin: ClusterId
  readonly covered: ClusterIndexes
  /** The name of a file that must take the place of no intact one. */
  readonly damaged: string | null
  readonly nowMs: number
}

/**
 * Stores backup files in the order in which they were written, whatever their dates. Every call ends, if only
 * by a timeout.
 */
export interface BackupStorage extends BeaconStore, BackupFiles {
  /** Writes a backup atomically. Calls `getLabel` after the last piece. Leaves no file behind on failure. */
  write(
    atMs: number,
    pieces: AsyncIterable<Uint8Array>,
    getLabel: () => BackupLabel,
  ): Promise<{ sizeBytes: number; sequence: number }>
  /** Deletes old backups. Returns the name of the newest file of each cluster that goes beyond `covered`. */
  prune(retention: FileRetention): Promise<string[]>
  /** Durably records the erasure of users and orders, so that restoring an older backup erases them again. */
  noteErased(ids: readonly (UserId | OrderId)[]): Promise<void>
}

/** The configuration of scheduled backups: the interval, how many to keep, and where. */
export type ScheduleSettings = {
  readonly everyMs: number
  readonly keep: number
  /** For how many days the first backup of each day is kept too. The default is 0. */
  readonly keepDays?: number
  readonly storage: BackupStorage
}

type ScheduleContext = Core & {
  readonly backups: Pick<BackupService, 'take' | 'isTaking'>
  readonly backupDamage: BackupDamage
  /** Null if this node takes no scheduled backups. */
  readonly schedule: ScheduleSettings | null
  /** Emitted when a user or an order is erased. */
  readonly erased: Emitter<[id: UserId | OrderId]>
}

/**
 * Takes scheduled backups (`--backup-every`), normally on one member at a time. `shouldTakeBackup` picks the
 * member.
 */
export class BackupScheduler {
  readonly #context: ScheduleContext
  /**
   * Erasures that the storage does not have yet, oldest first. `#recordErasures` runs while there are any.
   */
  readonly #unrecorded: (UserId | OrderId)[] = []
  #isTaking = false
  #failedUntilMs = 0
  #newest: WrittenBackup = { atMs: 0, sequence: 0 }
  #abandonedFiles: string[] = []
  /** Monotonic time at which this node first saw that a backup is due. */
  #dueSinceMs: number | null = null

  constructor(context: ScheduleContext) {
    this.#context = context
    const { schedule, fields, erased, fence } = context
    if (schedule === null) return
    fields.provide(backupHeartbeat, () =>
      fence.isCopy() ? {} : { backups: this.#status(), abandonedFiles: this.#abandonedFiles },
    )
    erased.on((id) => {
      // A restore of the live shop would repeat what staff have tried out in a copy.
      if (fence.isCopy()) return
      if (this.#unrecorded.length < unrecordedMax) this.#unrecorded.push(id)
      else this.#logError('too many are waiting', unrecordedMessage)
      if (this.#unrecorded.length === 1) void this.#recordErasures(schedule.storage)
    })
  }

  start(): void {
    const { schedule, clock } = this.#context
    if (schedule === null) return
    const verifier = new FileVerifier(this.#context, schedule)
    schedule.storage
      .findNewest()
      .then((newest) => (this.#newest = newest ?? this.#newest))
      .catch((error: unknown) => this.#logError(error, 'could not list the backups in --backup-to'))
      .finally(() => every(clock, pollIntervalMs, () => this.#poll(schedule, verifier)))
  }

  /**
   * Returns the age of the cluster's newest backup and the interval, or null if this node takes no scheduled
   * backups.
   */
  age(): { readonly ageMs: number; readonly everyMs: number } | null {
    const { schedule, fence } = this.#context
    return schedule === null || fence.isCopy() ? null : { ageMs: this.#ageMs(), everyMs: schedule.everyMs }
  }

  /** Returns the members whose backups fail, if that leaves a backup overdue. */
  listFailing(): MemberId[] {
    const { schedule } = this.#context
    if (schedule === null) return []
    const failing = this.#candidates().filter(({ isAlive, state }) => isAlive && state === 'failed')
    const isOverdue = failing.length > 0 && this.#ageMs() >= schedule.everyMs
    return isOverdue ? failing.map(({ id }) => id) : []
  }

  /** Returns the files with changes that are neither in this shop nor given up, as of the last backup. */
  listAbandoned(): string[] {
    const { failureDetector, schedule, selfId } = this.#context
    if (schedule === null) return []
    const newest = this.#candidates()
      .toSorted((one, other) => one.newestAtMs - other.newestAtMs)
      .at(-1)
    if (newest === undefined || newest.id === selfId) return this.#abandonedFiles
    return backupHeartbeat.read(failureDetector.get(newest.id) ?? {}).abandonedFiles ?? []
  }

  async #recordErasures(storage: BackupStorage): Promise<void> {
    while (this.#unrecorded.length > 0) {
      const ids = [...this.#unrecorded]
      try {
        await storage.noteErased(ids)
        this.#unrecorded.splice(0, ids.length)
      } catch (error) {
        this.#logError(error, `${unrecordedMessage}; this node retries while it runs`)
        await pause(this.#context.clock, recordRetryDelayMs)
      }
    }
  }

  /** A backup that a wrong clock dated in the future must not delay the later ones. */
  #isPast(atMs: number): boolean {
    return atMs <= getTrustedMs(this.#context.clusterTime) + clockToleranceMs
  }

  #ageMs(): number {
    return Math.max(0, getTrustedMs(this.#context.clusterTime) - newestBackupAtMs(this.#candidates()))
  }

  #status(): BackupStatus {
    const isFailed = this.#context.clock.monotonicMs() < this.#failedUntilMs
    return { state: this.#isTaking ? 'taking' : isFailed ? 'failed' : 'ready', newestAtMs: this.#newest.atMs }
  }

  /**
   * Returns the members that may take the next backup, in join order, with the primary last because it is the
   * busiest.
   */
  #candidates(): BackupCandidate[] {
    const { members, failureDetector, log, selfId, schedule } = this.#context
    // The failure detector would compute all fields of this node's heartbeat.
    const own = schedule === null ? undefined : this.#status()
    const candidates = members.list().flatMap(({ id }) => {
      const status = id === selfId ? own : backupHeartbeat.read(failureDetector.get(id) ?? {}).backups
      return status === undefined
        ? []
        : [
            {
              ...status,
              newestAtMs: this.#isPast(status.newestAtMs) ? status.newestAtMs : 0,
              id,
              isAlive: failureDetector.alive(id),
            },
          ]
    })
    const primary = log.primary()?.id
    return candidates.toSorted((one, other) => Number(one.id === primary) - Number(other.id === primary))
  }

  #poll(schedule: ScheduleSettings, verifier: FileVerifier): void {
    const { selfId, failureDetector, clock, backupDamage, fence } = this.#context
    // Until every member has sent a heartbeat, this node may not know of the newest backup.
    if (this.#isTaking || fence.isCopy() || !failureDetector.isWarmedUp()) return
    const nowMs = clock.monotonicMs()
    const candidates = this.#candidates()
    // Members need not share the directory, so the one that has the newest backup verifies it.
    const live = candidates.filter(({ isAlive }) => isAlive)
    const newestAtMs = newestBackupAtMs(live)
    if (newestAtMs > 0 && live.find((one) => one.newestAtMs === newestAtMs)?.id === selfId)
      verifier.poll(this.#newest)
    const isDue = this.#ageMs() >= schedule.everyMs || backupDamage.unrepaired() !== null
    this.#dueSinceMs = isDue ? (this.#dueSinceMs ?? nowMs) : null
    if (this.#dueSinceMs === null) return
    if (!shouldTakeBackup(selfId, candidates, nowMs - this.#dueSinceMs, schedule.everyMs)) return
    this.#isTaking = true
    this.#take(schedule, verifier)
      .catch((error: unknown) => {
        // A missing primary is reported elsewhere and is no failure of this node, so retry without backoff.
        if (isSoukError(error) && error.code === 'no-primary') return
        // Neither is an operator's backup in progress.
        if (isSoukError(error) && error.code === 'overloaded' && this.#context.backups.isTaking) return
        this.#context.metrics.add('backups_failed_total')
        this.#failedUntilMs = this.#context.clock.monotonicMs() + failureBackoffMs
        this.#logError(error, 'a backup failed; another node takes over, or this node retries in ten minutes')
      })
      .finally(() => {
        this.#isTaking = false
      })
  }

  async #take({ storage, keep, keepDays = 0 }: ScheduleSettings, verifier: FileVerifier): Promise<void> {
    const { backups, backupDamage, clusterTime, clock, metrics, logger, stores, fence } = this.#context
    if ((await fence.permit()) !== null) return
    const beganMs = clock.monotonicMs()
    const atMs = getTrustedMs(clusterTime)
    let index = 0
    const pieces = await backups.take((last) => (index = last))
    // The new file would hide that the directory was emptied.
    if (this.#newest.atMs > 0 && this.#isPast(this.#newest.atMs) && backupDamage.unrepaired() === null)
      await verifier.findExpected(this.#newest)
    const damage = backupDamage.unrepaired()
    const { timelines } = stores.shop
    // Only a member takes backups, and a member knows its cluster.
    const cluster = stores.shop.clusterId()!
    const { sizeBytes, sequence } = await storage.write(atMs, pieces, () => ({
      origin: timelines.origin()!,
      cluster,
      index,
    }))
    this.#newest = { atMs, sequence }
    if (damage !== null) backupDamage.markRepaired(damage)
    metrics.add('backups_taken_total')
    logger.info({ sizeBytes, tookMs: Math.round(clock.monotonicMs() - beganMs) }, 'took a backup')
    try {
      const abandoned = await storage.prune({
        origin: timelines.origin()!,
        covered: { ...timelines.current()?.replaces, [cluster]: Infinity },
        damaged: backupDamage.latest()?.name ?? null,
        keep,
        keepDays,
        nowMs: atMs,
      })
      this.#abandonedFiles = abandoned.slice(0, abandonedMax)
    } catch (error) {
      this.#logError(error, 'could not delete an old backup')
    }
  }

  #logError(error: unknown, message: string): void {
    if (this.#context.clock.isStopped) return
    this.#context.logger.error({ reason: error instanceof Error ? error.message : String(error) }, message)
  }
}
