import type { Connection } from '#node/core/sqlite/connection.ts'
import type { Actor } from '#util/actor.ts'
import { dayMs } from '#util/durations.ts'
import type { CommandId, LogIndex } from '#util/ids.ts'

/**
 * A command's result is kept for this many log entries, so that a retry is recognized as a duplicate. That is
 * two minutes at 1,600 entries per second, and nodes retry for one minute.
 */
const entriesMax = 200_000
/** The maximum number of command results kept for 24 hours: 100 per second all day, which takes 2 GB. */
const dayRowsMax = 10_000_000
/**
 * How many expired rows each insert deletes: more than one so that the table shrinks, but few enough to keep
 * commands fast.
 */
const pruneRowsMax = 8

/**
 * Returns the id of a command together with its sender. Clients choose their idempotency keys, so two of them
 * may choose the same one. The sender's name counts, and not its id, so that a retry outlasts a rotated key.
 */
export function toSenderCommandId({ id, actor }: { id: CommandId; actor?: Actor | undefined }): CommandId {
  return actor === undefined ? id : (`${id} ${actor.kind} ${actor.name}` as CommandId)
}

/**
 * Stores command results for deduplication (Raft dissertation, 6.3). Rows expire by log index
 * (`command_results`) or cluster time (`idempotency_results`).
 */
export class DeduplicationTable {
  readonly #connection: Connection
  readonly #dayRowsMax: number

  constructor(connection: Connection, rowsMax = dayRowsMax) {
    this.#connection = connection
    this.#dayRowsMax = rowsMax
  }

  /** Returns the stored, possibly shrunk result of a command, or null. */
  get(id: CommandId): unknown {
    const sql = `SELECT json FROM command_results WHERE id = ?
      UNION ALL SELECT json FROM idempotency_results WHERE id = ?`
    return this.#connection.oneJson(sql, id, id)
  }

  put(id: CommandId, index: LogIndex, result: unknown): void {
    const sql = 'INSERT OR REPLACE INTO command_results (id, "index", json) VALUES (?, ?, ?)'
    this.#connection.run(sql, id, index, JSON.stringify(result))
    if (index <= entriesMax) return
    this.#connection.run(
      `DELETE FROM command_results WHERE id IN
         (SELECT id FROM command_results WHERE "index" <= ? ORDER BY "index" LIMIT ?)`,
      index - entriesMax,
      pruneRowsMax,
    )
  }

  /**
   * Returns whether the table `idempotency_results`, which retains results for 24 hours, has room for another
   * row. The row count is computed from the first and last row numbers, which avoids a scan.
   */
  hasDayCapacity(clusterTimeMs: number): boolean {
    const sql =
      'SELECT number, cluster_time_ms AS clusterTimeMs FROM idempotency_results ORDER BY number LIMIT 1'
    const oldest = this.#connection.one<{ number: number; clusterTimeMs: number }>(sql)
    if (oldest === undefined || oldest.clusterTimeMs <= clusterTimeMs - dayMs) return true
    const newest = this.#connection.one<{ number: number }>(
      'SELECT max(number) AS number FROM idempotency_results',
    )
    return (newest?.number ?? 0) - oldest.number + 1 < this.#dayRowsMax
  }

  putForDay(id: CommandId, clusterTimeMs: number, result: unknown): void {
    const sql = 'INSERT INTO idempotency_results (id, cluster_time_ms, json) VALUES (?, ?, ?)'
    this.#connection.run(sql, id, clusterTimeMs, JSON.stringify(result))
    this.#connection.run(
      `DELETE FROM idempotency_results WHERE cluster_time_ms <= ? AND number IN
         (SELECT number FROM idempotency_results ORDER BY number LIMIT ?)`,
      clusterTimeMs - dayMs,
      pruneRowsMax,
    )
  }
}
