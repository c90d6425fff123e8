import { z } from 'zod'
import type { Core } from '#node/core/core.ts'
import { defineRecords } from '#node/shop/records/kind.ts'
import type { RecordService } from '#node/shop/records/records.ts'
import { dayMs, minuteMs } from '#util/durations.ts'
import { isSoukError } from '#util/errors.ts'
import { text } from '#util/id-schemas.ts'
import { LruMap } from '#util/lru.ts'

/** How often a session's use is written to the log. Other nodes may end a session this much too early. */
const writeIntervalMs = 5 * minuteMs
/** How long a node waits before it writes a session's use again, if the log does not have it. */
const retryDelayMs = 10_000
/** Beyond this many in a day, a session's use is known only to the node that saw it. */
const sessionsMax = 20_000
const deletionsPerWriteMax = 100

const useSchema = z.object({
  id: text(),
  /** The claims of the session's token as JSON, without a signature. */
  claims: text(),
  /** In cluster time. */
  usedAtMs: z.number(),
  address: text(),
  browser: text(),
})
/** The last recorded use of a session of the admin. */
export type SessionUse = Readonly<z.infer<typeof useSchema>>

/** The last uses of the admin's sessions. */
export const sessionRecords = defineRecords({
  name: 'staff-sessions',
  noun: 'staff-session',
  schema: useSchema,
  idField: 'id',
  countMax: sessionsMax,
  secretFields: [],
  isHousekeeping: true,
})

/** The longest that any session may be idle. The record of its use is deleted after that. */
const retentionMs = dayMs

/** Tells all nodes which sessions of the admin are in use. No request waits for it. */
export class SessionUses {
  readonly #core: Core
  readonly #records: RecordService
  /** What this node has seen itself, which keeps a session alive without a primary. */
  readonly #local = new LruMap<string, { usedAtMs: number; writtenAtMs: number }>(sessionsMax)

  constructor(core: Core, records: RecordService) {
    this.#core = core
    this.#records = records
  }

  /** Returns the uses of about the last day, also those of sessions that have ended. */
  list(): readonly SessionUse[] {
    return this.#records.list(sessionRecords)
  }

  /** Returns the cluster time of the session's last use that this node knows of, or 0. */
  lastUsedAtMs(id: string): number {
    return Math.max(this.#local.get(id)?.usedAtMs ?? 0, this.#recordedAtMs(id))
  }

  /** Notes a use. It costs one log entry per session in five minutes. */
  record(use: SessionUse): void {
    const { id, usedAtMs } = use
    const writtenAtMs = this.#local.get(id)?.writtenAtMs ?? Number.NEGATIVE_INFINITY
    const isDue =
      usedAtMs - this.#recordedAtMs(id) >= writeIntervalMs && usedAtMs - writtenAtMs >= retryDelayMs
    this.#local.set(id, { usedAtMs, writtenAtMs: isDue ? usedAtMs : writtenAtMs })
    if (isDue) void this.#write(use)
  }

  #recordedAtMs(id: string): number {
    return this.#records.find(sessionRecords, id)?.value.usedAtMs ?? Number.NEGATIVE_INFINITY
  }

  async #write(use: SessionUse): Promise<void> {
    const isOld = ({ id }: SessionUse): boolean => this.#recordedAtMs(id) + retentionMs < use.usedAtMs
    try {
      // The list is read outside the batch, so that the writes of different sessions don't conflict.
      const old = this.list().filter(({ usedAtMs }) => usedAtMs + retentionMs < use.usedAtMs)
      await this.#records.write((batch) => {
        for (const { id } of old.slice(0, deletionsPerWriteMax).filter(isOld))
          batch.delete(sessionRecords, id)
        batch.put(sessionRecords, use)
      })
    } catch (error) {
      const { logger } = this.#core
      if (isSoukError(error))
        logger.debug({ reason: error.message }, 'failed to record a session; retrying at its next use')
      else logger.error({ err: error }, 'failed to record a session')
    }
  }
}
