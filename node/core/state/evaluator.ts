/**
 * Runs commands on the primary, and turns each into the data of a log entry. See "Evaluating" in README.md.
 */

import { clusterCommands, createCluster, finalizeUpgrade } from '#node/core/cluster/commands.ts'
import type {
  Command,
  CommandEvaluator,
  CommandRequest,
  Evaluation,
  LogView,
} from '#node/core/log/commands.ts'
import { failed, ruleFailed, type ApplyOutcome } from '#node/core/log/outcome.ts'
import type { LogPosition } from '#node/core/log/pending.ts'
import type { Changeset } from '#node/core/sqlite/changesets.ts'
import type { Environment } from '#util/environment.ts'
import { hasErrorCode, isSoukError, isStorageFailure } from '#util/errors.ts'
import { isRandomCommandId } from '#util/ids.ts'
import { runCommand } from './apply.ts'
import type { CommandTable } from './commands.ts'
import type { CrashGuard } from './crash-guard.ts'
import {
  decodeEntry,
  encodeEntry,
  extendChecksum,
  isLargeEntry,
  readChangeset,
  type EntryData,
} from './entry.ts'
import type { ShopDatabase } from './shop.ts'

/** A batch ends once its entries have this many characters: about 30 ms of work. */
const batchLengthMax = 192 * 1024
/**
 * A batch of commands must see the effects of log entries that are not yet applied, so the evaluator first
 * writes those entries in a transaction that it rolls back. If the entries have more characters than this, it
 * waits until they are applied instead.
 */
const unappliedLengthMax = 48 * 1024

/**
 * The kinds of housekeeping commands: those that even an idle cluster runs, and whose effects a restore
 * discards.
 */
const housekeeping = new Set<string>(clusterCommands.map((command) => command.kind)).difference(
  new Set([createCluster.kind, finalizeUpgrade.kind]),
)

type EvaluatorOptions = Pick<Environment, 'logger'> & {
  readonly commands: CommandTable
  readonly shop: ShopDatabase
  readonly crashGuard: Pick<CrashGuard, 'run'>
}

/** Computes what commands write, without changing `shop.db`. */
export class Evaluator implements CommandEvaluator {
  readonly #options: EvaluatorOptions
  /**
   * The error that a request's command has thrown. The next batch records this error instead of running the
   * command again.
   */
  readonly #errors = new WeakMap<CommandRequest, unknown>()

  constructor(options: EvaluatorOptions) {
    this.#options = options
  }

  evaluate(requests: readonly CommandRequest[], log: LogView): Evaluation[] {
    const { changesets, droppedFields } = this.#options.shop
    const evaluations: Evaluation[] = []
    const written: Changeset = []
    let earlier: Changeset[] = []
    let running: CommandRequest | undefined
    try {
      const unapplied = this.readUnapplied(log)
      if (unapplied === null) return []
      earlier = unapplied.entries.map(readChangeset)
      changesets.tentatively(() => {
        changesets.store(...earlier)
        let previousChecksum = unapplied.checksum
        let length = 0
        for (running of requests) {
          const position = { index: log.lastIndex + evaluations.length + 1, term: log.term, previousChecksum }
          const { isLarge, changeset, ...evaluation } = this.#evaluateOne(running, position)
          evaluations.push(evaluation)
          written.push(...changeset)
          previousChecksum = extendChecksum(previousChecksum, evaluation.data)
          length += evaluation.data.length
          if (isLarge || length >= batchLengthMax) break
        }
      })
    } catch (error) {
      if (isStorageFailure(error)) throw error
      // No request has run yet, so the error came from storing an earlier log entry. Evaluate nothing; the
      // applier reports the error when it reaches that entry.
      if (running === undefined) return []
      if (this.#errors.has(running)) throw error
      // Remember the error for the next batch. The rollback has undone the failed command, and the
      // evaluations before it remain valid, so commands need no savepoints of their own.
      this.#noteError(running, error)
      if (evaluations.length === 0) return this.evaluate(requests, log)
    }
    const replacing = written.filter(({ table }) => changesets.overwrittenTables.has(table))
    for (const dropped of droppedFields.find(earlier.flat(), replacing))
      this.#options.logger.warn(dropped, 'a write drops a field of another release')
    return evaluations
  }

  /**
   * Returns the log's command entries that are not yet applied to `shop.db`, and the checksum at the end of
   * the log. Returns null if the entries are too large.
   */
  readUnapplied(log: LogView): { entries: EntryData[]; checksum: number } | null {
    const { shop } = this.#options
    const appliedIndex = shop.applied().index
    if (appliedIndex === log.lastIndex) return { entries: [], checksum: shop.logChecksum() }
    const entries = log.entries(appliedIndex + 1, log.lastIndex, unappliedLengthMax)
    if (appliedIndex + entries.length !== log.lastIndex) return null
    if (entries[0]!.data.length > unappliedLengthMax) return null
    const commands = entries.filter(({ kind }) => kind === 'command')
    const decoded = commands.map(decodeEntry)
    const checksum = commands.reduce((before, { data }) => extendChecksum(before, data), shop.logChecksum())
    return decoded.some(isLargeEntry) ? null : { entries: decoded, checksum }
  }

  #evaluateOne(request: CommandRequest, position: LogPosition & { previousChecksum: number }) {
    const { commands, crashGuard, shop } = this.#options
    const { command } = request
    const hasFailed = this.#errors.has(request)
    let outcome!: ApplyOutcome
    const changeset = shop.changesets.capture(shop.clusterLevel()?.level ?? commands.featureLevel, () => {
      outcome = hasFailed
        ? this.#recordFailure(command, this.#errors.get(request), position)
        : crashGuard.run(request, () => runCommand(commands, shop, command, position.index))
    })
    const { id, atMs, body } = command
    const isHousekeeping = hasFailed || this.#isHousekeeping(command) || undefined
    const header = { ...position, id, kind: body.kind, atMs, isHousekeeping, effect: outcome.effect }
    return { ...encodeEntry(header, changeset), changeset, result: outcome.result }
  }

  #isHousekeeping({ body }: Command): boolean {
    return (
      housekeeping.has(body.kind) || this.#options.commands.get(body).isHousekeeping?.(body as never) === true
    )
  }

  #noteError(request: CommandRequest, error: unknown): void {
    this.#errors.set(request, error)
    if (isTooLarge(error)) return
    const details =
      error instanceof Error ? { reason: error.message, stack: error.stack } : { reason: typeof error }
    const { kind } = request.command.body
    this.#options.logger.error({ kind, ...details }, 'a command has failed, and has changed nothing')
  }

  /**
   * Builds the outcome of a command that threw. The failure gets a log entry too, because only the commit of
   * that entry proves that no other primary has run the command.
   */
  #recordFailure({ id, body }: Command, error: unknown, { index }: LogPosition): ApplyOutcome {
    const { shop } = this.#options
    const isRefusal = isSoukError(error) && (isTooLarge(error) || error.code === 'conflict')
    const outcome = isRefusal ? failed(error.code, error.source.message) : ruleFailed()
    if (!isTooLarge(error)) shop.setFailedCommand(body.kind)
    // Store the failure only for a random command id. A deterministic id, such as a payment's, is submitted
    // again later, and that command must be able to succeed once the bug is fixed.
    if (isRandomCommandId(id) && shop.results.get(id) === null) shop.results.put(id, index, outcome.result)
    return outcome
  }
}

function isTooLarge(error: unknown): boolean {
  return hasErrorCode(error, 'too-large')
}
