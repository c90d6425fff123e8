/**
 * Decides when the integrity check of the databases runs. The check reads every page, which takes minutes in
 * a large shop, so a restart must not repeat it.
 */

import { readFile, rm, writeFile } from 'node:fs/promises'
import { join } from 'node:path'
import { z } from 'zod'
import { ownerOnly } from '#node/core/sqlite/open.ts'
import type { Clock } from '#util/clock.ts'

/**
 * The minimum delay before the first check after a start, by the size of the databases. The check saturates
 * the disk, which would block the event loop while a newly started node is still reading its catalog.
 */
const firstDelaysMs = { small: 5_000, large: 120_000 }
/** The pause between checks is at least this, and at least `pauseFactor` times the last check's duration. */
const intervalMs = 60_000
const pauseFactor = 50
/** Databases up to this total size are checked after every start, because that takes only seconds. */
const smallSizeBytesMax = 256 * 1024 * 1024

const recordSchema = z.object({ endedAtMs: z.number(), pauseMs: z.number() })

/** A finished check. It is clean if it read all databases and found no damage. */
export type FinishedCheck = {
  readonly durationMs: number
  readonly sizeBytes: number
  readonly isClean: boolean
}

/**
 * Computes the pauses before integrity checks, and remembers the last clean check of large databases in
 * `checked.json`.
 */
export function openCheckSchedule(clock: Pick<Clock, 'wallMs'>, directory: string) {
  const path = join(directory, 'checked.json')

  return {
    /**
     * Returns the delay before the first integrity check after a start. That is what remains of the pause that
     * was scheduled before the restart, but at least `firstDelaysMs`. `checked.json` is ignored if it is
     * unreadable or dated in the future. `sizeBytes` is the size of all databases.
     */
    async readFirstPauseMs(sizeBytes: number): Promise<number> {
      const firstDelayMs = firstDelaysMs[sizeBytes > smallSizeBytesMax ? 'large' : 'small']
      try {
        const { endedAtMs, pauseMs } = recordSchema.parse(JSON.parse(await readFile(path, 'utf8')))
        const elapsedMs = clock.wallMs() - endedAtMs
        return elapsedMs < 0 ? firstDelayMs : Math.max(firstDelayMs, pauseMs - elapsedMs)
      } catch {
        return firstDelayMs
      }
    },

    /**
     * Records a check, and returns the pause before the next. A failure to write the record is ignored, because
     * it only causes an early check after a restart.
     */
    async record({ durationMs, sizeBytes, isClean }: FinishedCheck): Promise<number> {
      const pauseMs = Math.max(intervalMs, pauseFactor * durationMs)
      const text = JSON.stringify({ endedAtMs: clock.wallMs(), pauseMs })
      const isKept = isClean && sizeBytes > smallSizeBytesMax
      await (isKept ? writeFile(path, text, { mode: ownerOnly }) : rm(path)).catch(() => undefined)
      return pauseMs
    },
  }
}
