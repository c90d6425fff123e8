import { clockToleranceMs, getTrustedMs } from '../../core/log/calendar.ts'
import type { Core } from '../../core/wiring.ts'
import type { Emitter } from '../../util/emitter.ts'
import { isSoukError } from '../../util/errors.ts'
import type { ClusterId, MemberId, OrderId, UserId } from '../../util/ids.ts'
import { every, pause } from '../../util/timing.ts'
import type { BackupService } from './backups.ts'
import type { BeaconStore } from './beacons.ts'
import { backupHeartbeat } from './messages.ts'
import {
  shouldTakeBackup,
  newestBackupAtMs,
  type BackupCandidate,
  type BackupStatus,
} from './scheduler-choice.ts'

/**
 * How often a node checks whether a backup is due. Matches the interval of heartbeats, which carry the other members'
 * backup status.
 */
const pollIntervalMs = 1_000
/** After a failed backup, a member leaves backups to other members for this long, so its disk can be repaired. */
const failureBackoffMs = 10 * 60_000
/** The most erasures that wait for a storage that fails. */
const unrecordedMax = 100_000
const unrecordedMessage =
  'could not record an erasure in --backup-to; restoring an older backup would bring the data back'
const recordRetryDelayMs = 30_000

/** Stores backup files in the order in which they were written, whatever their dates. Every call ends, if only by a timeout. */
export interface BackupStorage extends BeaconStore {
  /** Returns the date of the backup that was written last, or 0 if there is none. */
  newestAtMs(): Promise<number>
  /** Writes a backup atomically and returns its size in bytes. Leaves no file behind on failure. */
  write(atMs: number, pieces: AsyncIterable<Uint8Array>, origin: ClusterId): Promise<number>
  /** Deletes all backups of the shop `origin` but the `keep` that were written last. Another shop's stay. */
  prune(keep: number, origin: ClusterId): Promise<void>
  /** Durably records the erasure of users and orders, so that restoring an older backup erases them again. */
  noteErased(ids: readonly (UserId | OrderId)[]): Promise<void>
}

/** The configuration of scheduled backups: the interval, how many to keep, and where. */
export type ScheduleSettings = {
  readonly everyMs: number
  readonly keep: number
  readonly storage: BackupStorage
}

type ScheduleContext = Core & {
  readonly backups: Pick<BackupService, 'take' | 'isTaking'>
  /** Null if this node takes no scheduled backups. */
  readonly schedule: ScheduleSettings | null
  /** Emitted when a user or an order is erased. */
  readonly erased: Emitter<[id: UserId | OrderId]>
}

/** Takes scheduled backups (`--backup-every`), normally on one member at a time. `shouldTakeBackup` picks the member. */
export class BackupScheduler {
  readonly #context: ScheduleContext
  /** Erasures that the storage does not have yet, oldest first. `#recordErasures` runs while there are any. */
  readonly #unrecorded: (UserId | OrderId)[] = []
  #isTaking = false
  #failedUntilMs = 0
  #newestAtMs = 0
  /** Monotonic time at which this node first saw that a backup is due. */
  #dueSinceMs: number | null = null

  constructor(context: ScheduleContext) {
    this.#context = context
    const { schedule, fields, erased } = context
    if (schedule === null) return
    fields.provide(backupHeartbeat, () => ({ backups: this.#status() }))
    erased.on((id) => {
      if (this.#unrecorded.length < unrecordedMax) this.#unrecorded.push(id)
      else this.#logError('too many are waiting', unrecordedMessage)
      if (this.#unrecorded.length === 1) void this.#recordErasures(schedule.storage)
    })
  }

  start(): void {
    const { schedule, clock } = this.#context
    if (schedule === null) return
    schedule.storage
      .newestAtMs()
      .then((newestAtMs) => (this.#newestAtMs = newestAtMs))
      .catch((error: unknown) => this.#logError(error, 'could not list the backups in --backup-to'))
      .finally(() => every(clock, pollIntervalMs, () => this.#poll(schedule)))
  }

  /** Returns the age of the cluster's newest backup and the interval, or null if this node takes no scheduled backups. */
  age(): { readonly ageMs: number; readonly everyMs: number } | null {
    const { schedule } = this.#context
    return schedule === null ? null : { ageMs: this.#ageMs(), everyMs: schedule.everyMs }
  }

  /** Returns the members whose backups fail, if that leaves a backup overdue. */
  listFailing(): MemberId[] {
    const { schedule } = this.#context
    if (schedule === null) return []
    const failing = this.#candidates().filter(({ isAlive, state }) => isAlive && state === 'failed')
    const isOverdue = failing.length > 0 && this.#ageMs() >= schedule.everyMs
    return isOverdue ? failing.map(({ id }) => id) : []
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
    return { state: this.#isTaking ? 'taking' : isFailed ? 'failed' : 'ready', newestAtMs: this.#newestAtMs }
  }

  /** Returns the members that may take the next backup, in join order, with the primary last because it is the busiest. */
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

  #poll(schedule: ScheduleSettings): void {
    const { selfId, failureDetector, clock } = this.#context
    // Until every member has sent a heartbeat, this node may not know of the newest backup.
    if (this.#isTaking || !failureDetector.isWarmedUp()) return
    const nowMs = clock.monotonicMs()
    const isDue = this.#ageMs() >= schedule.everyMs
    this.#dueSinceMs = isDue ? (this.#dueSinceMs ?? nowMs) : null
    if (this.#dueSinceMs === null) return
    if (!shouldTakeBackup(selfId, this.#candidates(), nowMs - this.#dueSinceMs, schedule.everyMs)) return
    this.#isTaking = true
    this.#take(schedule)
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

  async #take({ storage, keep }: ScheduleSettings): Promise<void> {
    const { backups, clusterTime, clock, metrics, logger, stores } = this.#context
    const beganMs = clock.monotonicMs()
    const atMs = getTrustedMs(clusterTime)
    const pieces = await backups.take()
    // Only a member takes backups, and a member knows its cluster.
    const origin = stores.shop.timelines.origin()!
    const sizeBytes = await storage.write(atMs, pieces, origin)
    this.#newestAtMs = atMs
    metrics.add('backups_taken_total')
    logger.info({ sizeBytes, tookMs: Math.round(clock.monotonicMs() - beganMs) }, 'took a backup')
    try {
      await storage.prune(keep, origin)
    } catch (error) {
      this.#logError(error, 'could not delete an old backup')
    }
  }

  #logError(error: unknown, message: string): void {
    if (this.#context.clock.isStopped) return
    this.#context.logger.error({ reason: error instanceof Error ? error.message : String(error) }, message)
  }
}
