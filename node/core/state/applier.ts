import type { Logger } from '../../util/clock.ts'
import type { LogIndex } from '../../util/ids.ts'
import type { Metrics } from '../../util/metrics.ts'
import { clusterCommands } from '../cluster/commands.ts'
import type { AppliedEntry, StateMachine } from '../log/commands.ts'
import type { AppliedState, LogRows } from '../log/rows.ts'
import type { LogStore } from '../log/store.ts'
import type { LogEntry, RaftConfig } from '../raft/types.ts'
import { applyEntry, applyOrReject, rejectEntry } from './apply.ts'
import type { CommandTable } from './commands.ts'
import { isDeterministicError, readEntry, type ReadEntry } from './entries.ts'

/** Maximum entries per transaction, to avoid blocking the event loop. */
const applyEntriesMax = 256
/** Maximum bytes per transaction: about 12 ms of work. */
const applySizeBytesMax = 128 * 1024

/** `read` is null for config and no-op entries. */
type ParsedEntry = { readonly entry: LogEntry; readonly read: Exclude<ReadEntry, { kind: 'unknown' }> | null }

/** Applies committed log entries to `shop.db`, in order and exactly once. */
export class Applier implements StateMachine {
  readonly #commands: CommandTable
  readonly #log: LogStore
  readonly #shop: LogRows
  readonly #logger: Logger
  readonly #metrics: Metrics
  /** The applied index, term and Raft configuration, as stored in `shop.db`. */
  #applied: AppliedState
  /** Why applying has stopped (an unknown command or diverged state), or null. */
  #halted: string | null = null

  constructor(options: {
    commands: CommandTable
    log: LogStore
    shop: LogRows
    logger: Logger
    metrics: Metrics
  }) {
    this.#commands = options.commands
    this.#log = options.log
    this.#shop = options.shop
    this.#logger = options.logger
    this.#metrics = options.metrics
    this.#applied = this.#shop.applied()
    this.#halted = this.#shop.diverged()
  }

  get applied(): AppliedState {
    return this.#applied
  }

  get halted(): string | null {
    return this.#halted
  }

  /** Stops applying until the next `reload`. */
  halt(reason: string): void {
    this.#halted ??= reason
  }

  /** Rereads the applied state after a snapshot install, which may also clear a halt. */
  reload(): void {
    this.#applied = this.#shop.applied()
    this.#halted = this.#shop.diverged()
  }

  /**
   * Applies the next batch of entries up to `commitIndex` and returns their outcomes, or an empty list if there is nothing
   * to do. If the store throws, the whole batch is rolled back.
   */
  applyNext(commitIndex: LogIndex): AppliedEntry[] {
    const from = this.#applied.index + 1
    const through = Math.min(commitIndex, this.#log.lastIndex(), from + applyEntriesMax - 1)
    // Compacted entries can't be applied. Installing a snapshot moves `applied` past them.
    if (this.#halted !== null || from > through || from <= this.#log.snapshotIndex()) return []
    const entries = this.#log.entries(from, through, applySizeBytesMax)
    const parsed = this.#parse(entries)
    if (parsed.length === 0) return []
    const applied = this.#applyAll(parsed)
    this.#applied = this.#shop.applied()
    this.#metrics.add('commands_applied_total', applied.length)
    applied.forEach((one, position) => this.#logFailure(one, parsed[position]?.read ?? null))
    return applied
  }

  /**
   * Applies a batch in one transaction. If a command throws, reruns the batch with savepoints and rejects only that
   * command. Only membership changes are fsynced: the log can replay everything, but a restarting node needs the member
   * rows to find its peers.
   */
  #applyAll(parsed: readonly ParsedEntry[]): AppliedEntry[] {
    const isFlushed = parsed.some(changesMembers)
    const withAll = (apply: typeof applyEntry): AppliedEntry[] =>
      this.#shop.transaction(
        () => {
          const done = parsed.map((one) => this.#applyOne(one, apply))
          this.#shop.setApplied(this.#stateAfter(parsed.map(({ entry }) => entry)))
          return done
        },
        { isFlushed },
      )
    try {
      return withAll(applyEntry)
    } catch (error) {
      if (!isDeterministicError(error)) throw error
      return withAll(applyOrReject)
    }
  }

  #applyOne({ entry: { index, term }, read }: ParsedEntry, apply: typeof applyEntry): AppliedEntry {
    if (read?.kind === 'command')
      return {
        index,
        term,
        command: read.command,
        outcome: apply(this.#commands, this.#shop, read.command, index),
      }
    const outcome = read?.kind === 'invalid' ? rejectEntry(this.#shop, read.invalid, index) : null
    return { index, term, command: null, outcome }
  }

  /** Parses entries up to the first command from a newer release, where applying halts. */
  #parse(entries: readonly LogEntry[]): ParsedEntry[] {
    const parsed: ParsedEntry[] = []
    for (const entry of entries) {
      const read = entry.kind === 'command' ? readEntry(this.#commands, entry.data) : null
      if (read?.kind === 'unknown') {
        this.#halted = `log entry ${entry.index} is not a command this release knows; run a newer release`
        this.#logger.error({ index: entry.index }, this.#halted)
        break
      }
      parsed.push({ entry, read })
    }
    return parsed
  }

  /** Called after the transaction, so that each failure is logged once. */
  #logFailure({ index, command, outcome }: AppliedEntry, read: ParsedEntry['read']): void {
    const failure = read?.kind === 'unreadable' ? read.failure : (outcome?.failure ?? null)
    if (failure === null) return
    const fields = { index, kind: command?.body.kind ?? null, reason: failure.message }
    this.#logger.error(
      fields,
      'a command in the log can’t be applied; every voter rejects it, and it has no effect',
    )
  }

  #stateAfter(entries: readonly LogEntry[]): AppliedState {
    let state = this.#applied
    for (const entry of entries) {
      const config = entry.kind === 'config' ? (JSON.parse(entry.data) as RaftConfig) : state.config
      state = { index: entry.index, term: entry.term, config }
    }
    return state
  }
}

function changesMembers({ read }: ParsedEntry): boolean {
  return read?.kind === 'command' && clusterCommands.some(({ kind }) => kind === read.command.body.kind)
}
