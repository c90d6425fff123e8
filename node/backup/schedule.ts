/** `--backup-every`: one member at a time takes back-ups by itself. schedule-rules.ts says who. */
import type { Context } from '../cluster/context.ts'
import { isFault } from '../kit/faults.ts'
import type { OrderId, UserId } from '../kit/ids.ts'
import type { Signal } from '../kit/signal.ts'
import { every } from '../kit/waits.ts'
import type { Backups } from './backups.ts'
import type { BeaconStore } from './beacons.ts'
import { isTurnOf, newestOf } from './schedule-rules.ts'
import type { Keeper, Keeping } from './schedule-rules.ts'

/** As often as members tell each other of their back-ups. */
const lookIntervalMs = 1_000
/** A member that failed leaves the back-ups to others for so long. Its disk is seldom mended sooner. */
const failedForMs = 10 * 60_000

/** Where back-ups are kept, by the log time at which they were begun. */
export interface BackupPlace extends BeaconStore {
  /** Newest first. */
  times(): Promise<number[]>
  /** Resolves with the size once the file is whole. Leaves nothing behind when it fails. */
  write(atMs: number, pieces: AsyncIterable<Uint8Array>): Promise<number>
  delete(atMs: number): Promise<void>
  /** Remembers a user or an order that was erased, for whoever restores an older back-up. */
  noteErased(id: UserId | OrderId): Promise<void>
}

export type ScheduleSettings = {
  readonly everyMs: number
  readonly keep: number
  readonly place: BackupPlace
}

type ScheduleContext = Context<unknown> & {
  readonly backups: Pick<Backups, 'take'>
  /** Null: this node takes none by itself. */
  readonly schedule: ScheduleSettings | null
  /** A user or an order was erased. */
  readonly erased: Signal<[id: UserId | OrderId]>
}

export class BackupSchedule {
  readonly #context: ScheduleContext
  #isTaking = false
  #failedUntilMs = 0
  #newestAtMs = 0
  /** Since when this node knows that a back-up is due, by the monotonic clock. */
  #dueSinceMs: number | null = null

  constructor(context: ScheduleContext) {
    this.#context = context
    const { schedule, presence, erased } = context
    if (schedule === null) return
    presence.says(() => ({ backups: this.#own() }))
    erased.on((id) => {
      const why =
        'an erasure could not be noted beside the back-ups; the data would come back with an older one'
      schedule.place.noteErased(id).catch((error: unknown) => this.#complain(error, why))
    })
  }

  start(): void {
    const { schedule, clock } = this.#context
    if (schedule === null) return
    const begin = (): void => every(clock, lookIntervalMs, () => this.#look(schedule))
    this.#readPlace(schedule).then(begin, (error: unknown) => {
      this.#complain(error, 'the back-ups of --backup-to can’t be read')
      begin()
    })
  }

  /** The age of the newest one, and how old it should get; null when this node takes none by itself. */
  age(): { readonly ageMs: number; readonly everyMs: number } | null {
    const { schedule } = this.#context
    return schedule === null ? null : { ageMs: this.#ageMs(), everyMs: schedule.everyMs }
  }

  #ageMs(): number {
    return Math.max(0, this.#context.logTime.nowMs() - newestOf(this.#keepers()))
  }

  #own(): Keeping {
    const isFailed = this.#context.clock.monotonicMs() < this.#failedUntilMs
    return { state: this.#isTaking ? 'taking' : isFailed ? 'failed' : 'ready', newestAtMs: this.#newestAtMs }
  }

  /** In the order in which they joined, the primary last, because it has most to do. */
  #keepers(): Keeper[] {
    const { members, presence, log } = this.#context
    const keepers = members.list().flatMap(({ id }) => {
      const keeping = presence.get(id)?.backups
      return keeping === undefined ? [] : [{ ...keeping, id, isAlive: presence.alive(id) }]
    })
    const primary = log.primary()?.id
    return keepers.toSorted((one, other) => Number(one.id === primary) - Number(other.id === primary))
  }

  #look(schedule: ScheduleSettings): void {
    const { selfId, presence, clock } = this.#context
    // Before that this node has not heard of the back-ups of others.
    if (this.#isTaking || !presence.hasHeardAll()) return
    const nowMs = clock.monotonicMs()
    const isDue = this.#ageMs() >= schedule.everyMs
    this.#dueSinceMs = isDue ? (this.#dueSinceMs ?? nowMs) : null
    if (this.#dueSinceMs === null) return
    if (!isTurnOf(selfId, this.#keepers(), nowMs - this.#dueSinceMs, schedule.everyMs)) return
    this.#isTaking = true
    this.#take(schedule)
      .catch((error: unknown) => {
        // Orders wait as well, which is told elsewhere. So this node tries again at once.
        if (isFault(error) && error.code === 'no-primary') return
        this.#context.counters.add('backups_failed_total')
        this.#failedUntilMs = this.#context.clock.monotonicMs() + failedForMs
        this.#complain(
          error,
          'a back-up failed; another node takes it, or this one tries again in ten minutes',
        )
      })
      .finally(() => {
        this.#isTaking = false
      })
  }

  async #take(schedule: ScheduleSettings): Promise<void> {
    const { backups, logTime, clock, counters, logger } = this.#context
    const { place, keep } = schedule
    const beganMs = clock.monotonicMs()
    const atMs = logTime.nowMs()
    const sizeBytes = await place.write(atMs, await backups.take())
    this.#newestAtMs = atMs
    counters.add('backups_taken_total')
    logger.info({ sizeBytes, tookMs: Math.round(clock.monotonicMs() - beganMs) }, 'took a back-up')
    try {
      for (const old of (await place.times()).slice(keep)) await place.delete(old)
    } catch (error) {
      this.#complain(error, 'an old back-up can’t be deleted')
    }
  }

  async #readPlace({ place }: ScheduleSettings): Promise<void> {
    this.#newestAtMs = (await place.times())[0] ?? 0
  }

  #complain(error: unknown, message: string): void {
    if (this.#context.clock.isStopped) return
    this.#context.logger.error({ reason: error instanceof Error ? error.message : String(error) }, message)
  }
}
