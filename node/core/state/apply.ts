/**
 * Runs one command: checks whether it is a duplicate, calls its `apply` function, and notifies the observers.
 */

import { applyClusterTimeMs } from '#node/core/log/cluster-time.ts'
import type { Command } from '#node/core/log/commands.ts'
import { toSenderCommandId } from '#node/core/log/deduplication.ts'
import { failed, type ApplyOutcome } from '#node/core/log/outcome.ts'
import type { LogRows } from '#node/core/log/rows.ts'
import { isRandomCommandId, type LogIndex } from '#util/ids.ts'
import type { CommandTable } from './commands.ts'

/** Advances the stored cluster time. Runs for every command, including duplicates and rejected ones. */
function advanceClusterTime(tables: LogRows, stampMs: number): void {
  const rowMs = tables.clusterTimeMs()
  const timeMs = applyClusterTimeMs(rowMs, stampMs)
  if (timeMs !== rowMs) tables.setClusterTimeMs(timeMs)
}

/**
 * Runs a command for the log entry `index`, inside the caller's transaction. A duplicate command id returns
 * the stored result and changes nothing. If this throws, the caller must roll the command back.
 */
export function runCommand(
  commands: CommandTable,
  tables: LogRows,
  command: Command,
  index: LogIndex,
): ApplyOutcome {
  advanceClusterTime(tables, command.clusterTimeMs)
  if (command.calendar !== undefined) tables.setCalendar(command.calendar)
  const first = commands.findStoredResult(tables, command)
  if (first !== null) return { result: first }
  const { id, atMs, body } = command
  const definition = commands.get(body)
  const isForDay = definition.isRepeatableForDay === true && !isRandomCommandId(id)
  // Reject the command if the table of results that are retained for 24 hours is full. Don't store the
  // rejection, so that a later retry can succeed.
  if (isForDay && !tables.results.hasDayCapacity(tables.clusterTimeMs()))
    return failed(
      'overloaded',
      'too many changes with an Idempotency-Key within 24 hours: wait, or send none',
    )
  const observations = commands.observers.map((observe) => observe(tables, command))
  const outcome = definition.apply(tables, body as never, { atMs, index })
  const { result } = outcome
  if (result.ok) for (const complete of observations) complete?.(result.value, index)
  if (result.ok && definition.derive !== undefined) return outcome
  const stored = result.ok ? (definition.shrink?.(result.value) ?? result) : result
  const dayId = isForDay && tables.supports({ level: 5 }) ? toSenderCommandId(command) : id
  if (isForDay) tables.results.putForDay(dayId, tables.clusterTimeMs(), stored)
  else tables.results.put(id, index, stored)
  return outcome
}

/** Returns the outcome that the command would have now, by applying it and rolling back. */
export function dryRun(commands: CommandTable, tables: LogRows, command: Command): ApplyOutcome {
  const rollBack = new Error('a dry run is rolled back')
  let outcome!: ApplyOutcome
  try {
    tables.transaction(() => {
      outcome = runCommand(commands, tables, command, tables.applied().index + 1)
      throw rollBack
    })
  } catch (error) {
    if (error !== rollBack) throw error
  }
  return outcome
}
