import { z } from 'zod'
import type { Core } from '#node/core/core.ts'
import { defineRecords } from '#node/shop/records/kind.ts'
import type { RecordService } from '#node/shop/records/records.ts'
import { dayMs, minuteMs } from '#util/durations.ts'
import { isSoukError } from '#util/errors.ts'
import { text } from '#util/id-schemas.ts'
import { LruMap } from '#util/lru.ts'

/**
 * How often a session's use is written to the log. Other nodes learn of uses only from the log, so they may
 * expire an idle session up to this much too early.
 */
const writeIntervalMs = 5 * minuteMs
/** How long a node waits before it retries writing a session's last use to the log. */
const retryDelayMs = 10_000
/**
 * The most sessions whose last use is replicated. If more sessions are active within a day, the last use of
 * each additional session is known only to the node that served it.
 */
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

/**
 * Replicates the time at which each admin session was last used, so that every node can expire idle sessions.
 * The writes happen in the background, so no request waits for them.
 */
export function createSessionUses({ logger }: Core, records: RecordService) {
  /**
   * The uses that this node has seen itself. They keep a session alive here even while there is no primary to
   * record them.
   */
  const local = new LruMap<string, { usedAtMs: number; writtenAtMs: number }>(sessionsMax)

  /**
   * Returns the last use of each session that was used within about the last day, including sessions that
   * have ended.
   */
  function list(): readonly SessionUse[] {
    return records.list(sessionRecords)
  }

  function recordedAtMs(id: string): number {
    return records.find(sessionRecords, id)?.value.usedAtMs ?? -Infinity
  }

  async function write(use: SessionUse): Promise<void> {
    const isOld = ({ id }: SessionUse): boolean => recordedAtMs(id) + retentionMs < use.usedAtMs
    try {
      // Find the expired records before starting the batch. Reading the whole list inside the batch would
      // make the writes of different sessions conflict with each other.
      const old = list().filter(({ usedAtMs }) => usedAtMs + retentionMs < use.usedAtMs)
      await records.write((batch) => {
        for (const { id } of old.slice(0, deletionsPerWriteMax).filter(isOld))
          batch.delete(sessionRecords, id)
        batch.put(sessionRecords, use)
      })
    } catch (error) {
      if (isSoukError(error))
        logger.debug({ reason: error.message }, 'failed to record a session; retrying at its next use')
      else logger.error({ err: error }, 'failed to record a session')
    }
  }

  return {
    list,

    /** Returns the cluster time of the session's last use that this node knows of, or 0. */
    lastUsedAtMs: (id: string): number => Math.max(local.get(id)?.usedAtMs ?? 0, recordedAtMs(id)),

    /**
     * Records that a session was used. The use is written to the replicated log at most once per session every
     * five minutes.
     */
    record(use: SessionUse): void {
      const { id, usedAtMs } = use
      const writtenAtMs = local.get(id)?.writtenAtMs ?? -Infinity
      const isDue = usedAtMs - recordedAtMs(id) >= writeIntervalMs && usedAtMs - writtenAtMs >= retryDelayMs
      local.set(id, { usedAtMs, writtenAtMs: isDue ? usedAtMs : writtenAtMs })
      if (isDue) void write(use)
    },
  }
}
