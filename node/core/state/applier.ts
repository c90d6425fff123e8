import type { Environment } from '../../util/environment.ts'
import type { LogIndex } from '../../util/ids.ts'
import { clusterCommands, createCluster } from '../cluster/commands.ts'
import { isDamaged } from '../log/checksums.ts'
import type { AppliedEntry, CommandBody, StateMachine } from '../log/commands.ts'
import type { AppliedState, LogRows } from '../log/rows.ts'
import type { LogStore } from '../log/store.ts'
import type { LogEntry, RaftConfig } from '../raft/types.ts'
import { applyEntry, applyOrReject, rejectEntry } from './apply.ts'
import type { CommandTable } from './commands.ts'
import { isDeterministicError, readEntry, type ReadEntry } from './entries.ts'
import { checkState } from './state-digest.ts'

/** Most log entries applied in one transaction, to avoid blocking the event loop. */
const applyEntriesMax = 256
/** Most bytes of log entries applied in one transaction: about 12 ms of work. */
const applySizeBytesMax = 128 * 1024

/** The commands that an idle cluster runs too, and whose effects no restore keeps. */
const housekeeping = new Set<string>(
  [checkState, ...clusterCommands.filter((command) => command !== createCluster)].map(({ kind }) => kind),
)

/** A log entry and its parsed command. `read` is null for config and no-op entries. */
type ParsedEntry = { readonly entry: LogEntry; readonly read: Exclude<ReadEntry, { kind: 'unknown' }> | null }

type ApplierOptions = Pick<Environment, 'logger' | 'metrics'> & {
  commands: CommandTable
  log: Pick<LogStore, 'damageFound' | 'damagedIndex' | 'snapshotIndex' | 'lastIndex' | 'entries'>
  shop: LogRows
}

/** Applies committed log entries to `shop.db`, in order and exactly once. */
export class Applier implements StateMachine {
  readonly #options: ApplierOptions
  /** The applied index, term and Raft configuration, as stored in `shop.db`. */
  #applied: AppliedState
  /** Why applying has stopped (an unknown command or diverged state), or null. */
  #halted: string | null = null

  constructor(options: ApplierOptions) {
    this.#options = options
    this.#applied = options.shop.applied()
    this.#halted = options.shop.diverged()
    options.log.damageFound.on((index) => {
      const remedy =
        index > this.#applied.index
          ? 'this node waits for a snapshot from the primary'
          : 'it was applied before, and is compacted'
      options.logger.error({ index }, `a log entry fails its checksum, so the disk may be failing; ${remedy}`)
    })
  }

  get applied(): AppliedState {
    return this.#applied
  }

  get halted(): string | null {
    const { log, shop } = this.#options
    const index = log.damagedIndex()
    // A non-voter applies no entries, and starts with a snapshot if it is promoted.
    const isBlocked = index > this.#applied.index && shop.replicationMode() === 'log'
    return (
      this.#halted ?? (isBlocked ? `log entry ${index} is damaged, and another voter must supply it` : null)
    )
  }

  /** Stops applying until the next `reload`. */
  halt(reason: string): void {
    this.#halted ??= reason
  }

  /** Rereads the applied state after a snapshot install, which may also clear a halt. */
  reload(): void {
    this.#applied = this.#options.shop.applied()
    this.#halted = this.#options.shop.diverged()
  }

  /**
   * Applies the next batch of entries up to `commitIndex` and returns their outcomes, or an empty list if there is nothing
   * to do. If the store throws, the whole batch is rolled back.
   */
  applyNext(commitIndex: LogIndex): AppliedEntry[] {
    const { log, shop, metrics } = this.#options
    const from = this.#applied.index + 1
    const through = Math.min(commitIndex, log.lastIndex(), from + applyEntriesMax - 1)
    // Compacted entries can't be applied. Installing a snapshot moves `applied` past them.
    if (this.halted !== null || from > through || from <= log.snapshotIndex()) return []
    const entries = log.entries(from, through, applySizeBytesMax)
    const parsed = entries.some(isDamaged) ? [] : this.#parse(entries)
    if (parsed.length === 0) return []
    const applied = this.#applyAll(parsed)
    this.#applied = shop.applied()
    metrics.add('commands_applied_total', applied.length)
    applied.forEach((one, position) => this.#logFailure(one, parsed[position]?.read ?? null))
    return applied
  }

  /**
   * Applies a batch in one transaction. If a command throws, reruns the batch with savepoints and rejects only that
   * command. Only a batch that changes the members is fsynced, because a restarting node needs them to find its peers.
   * After a crash, other batches are replayed from the log.
   */
  #applyAll(parsed: readonly ParsedEntry[]): AppliedEntry[] {
    const { shop } = this.#options
    const durability = { isFlushed: parsed.some(changesMembers) }
    const withAll = (apply: typeof applyEntry): AppliedEntry[] =>
      shop.transaction(() => {
        const done = parsed.map((one) => this.#applyOne(one, apply))
        shop.setApplied(parsed.reduce(advanceApplied, this.#applied))
        const change = done.findLast(({ command }) => command !== null && !this.#isHousekeeping(command.body))
        if (change?.command) shop.setLastChange(change.index, change.command.atMs)
        return done
      }, durability)
    try {
      return withAll(applyEntry)
    } catch (error) {
      if (!isDeterministicError(error)) throw error
      return withAll(applyOrReject)
    }
  }

  #isHousekeeping(body: CommandBody): boolean {
    return (
      housekeeping.has(body.kind) || this.#options.commands.get(body).isHousekeeping?.(body as never) === true
    )
  }

  #applyOne({ entry: { index, term }, read }: ParsedEntry, apply: typeof applyEntry): AppliedEntry {
    const { commands, shop } = this.#options
    if (read?.kind === 'command')
      return { index, term, command: read.command, outcome: apply(commands, shop, read.command, index) }
    const outcome = read?.kind === 'invalid' ? rejectEntry(shop, read.invalid, index) : null
    return { index, term, command: null, outcome }
  }

  /** Parses entries up to the first command from a newer release, where applying halts. */
  #parse(entries: readonly LogEntry[]): ParsedEntry[] {
    const parsed: ParsedEntry[] = []
    for (const entry of entries) {
      const read = entry.kind === 'command' ? readEntry(this.#options.commands, entry.data) : null
      if (read?.kind === 'unknown') {
        this.#halted = `log entry ${entry.index} is not a command this release knows; run a newer release`
        this.#options.logger.error({ index: entry.index }, this.#halted)
        break
      }
      parsed.push({ entry, read })
    }
    return parsed
  }

  /** Logs why a command failed. Call it after the commit, or a batch that is retried would log a failure twice. */
  #logFailure({ index, command, outcome }: AppliedEntry, read: ParsedEntry['read']): void {
    const failure = read?.kind === 'unreadable' ? read.failure : (outcome?.failure ?? null)
    if (failure === null) return
    const fields = { index, kind: command?.body.kind ?? null, reason: failure.message }
    this.#options.logger.error(
      fields,
      'a command in the log can’t be applied; every voter rejects it, and it has no effect',
    )
  }
}

function advanceApplied(before: AppliedState, { entry }: ParsedEntry): AppliedState {
  const config = entry.kind === 'config' ? (JSON.parse(entry.data) as RaftConfig) : before.config
  return { index: entry.index, term: entry.term, config }
}

function changesMembers({ read }: ParsedEntry): boolean {
  return read?.kind === 'command' && clusterCommands.some(({ kind }) => kind === read.command.body.kind)
}
