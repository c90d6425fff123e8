import { Emitter } from '../../util/emitter.ts'
import type { Environment } from '../../util/environment.ts'
import { InvariantError } from '../../util/errors.ts'
import type { LogIndex } from '../../util/ids.ts'
import { tryParseJson } from '../../util/json.ts'
import { clusterCommands, createCluster, finalizeUpgrade } from '../cluster/commands.ts'
import { isDamaged } from '../log/checksums.ts'
import type { AppliedEntry, Command, EntryFailure, StateMachine } from '../log/commands.ts'
import { findLevelRefusal } from '../log/feature-level.ts'
import type { AppliedState, LogRows } from '../log/rows.ts'
import type { LogStore } from '../log/store.ts'
import type { LogEntry, RaftConfig } from '../raft/types.ts'
import { ignoreDiskFull } from '../sqlite/disk-full.ts'
import { applyEntry, skipEntry } from './apply.ts'
import type { CommandTable } from './commands.ts'
import { inspectEntry, isStorageFailure } from './entries.ts'
import type { ApplyAttempt, LocalDatabase } from './local.ts'
import { checkState } from './state-digest.ts'

/** Most log entries applied in one transaction, to avoid blocking the event loop. */
const applyEntriesMax = 256
/** Most bytes of log entries applied in one transaction: about 12 ms of work. */
const applySizeBytesMax = 128 * 1024

/** The commands that an idle cluster runs too, and whose effects no restore keeps. */
const housekeeping = new Set<string>([checkState, ...clusterCommands].map(({ kind }) => kind)).difference(
  new Set([createCluster.kind, finalizeUpgrade.kind]),
)

/** A log entry and its command, which is null for config and no-op entries. */
type ParsedEntry = { readonly entry: LogEntry; readonly command: Command | null }

type ApplierOptions = Pick<Environment, 'logger' | 'metrics'> & {
  commands: CommandTable
  log: Pick<LogStore, 'damageFound' | 'damagedIndex' | 'snapshotIndex' | 'lastIndex' | 'entries'>
  shop: LogRows
  /** Tells a node what its previous process did with an entry. An offline replay needs none. */
  local?: Pick<LocalDatabase, 'applyAttempt' | 'setApplyAttempt' | 'unappliedEntry' | 'setUnappliedEntry'>
  /** The number of this run of the node. It goes with `local`. */
  starts?: number
}

/** Applies committed log entries to `shop.db`, in order and exactly once. */
export class Applier implements StateMachine {
  /** Emitted when an entry fails. */
  readonly failed = new Emitter()
  readonly #options: ApplierOptions
  /** The applied index, term and Raft configuration, as stored in `shop.db`. */
  #applied: AppliedState
  /** Why applying has stopped until a snapshot or a restart, or null. */
  #halted: string | null = null
  #failure: EntryFailure | null = null
  /** The index of the failed entry that is to be skipped. */
  #skipIndex: LogIndex = 0
  /** Entries through this index are applied one by one, to find the one that made their batch fail. */
  #isolatedThrough: LogIndex = 0
  /** The entry that the previous process was applying by itself when it ended. */
  #crashIndex: LogIndex = 0
  /** The end of the log when this process started. An earlier one may have applied the entries through it. */
  readonly #inheritedThrough: LogIndex
  #hasApplied = false

  constructor(options: ApplierOptions) {
    this.#options = options
    this.#applied = options.shop.applied()
    this.#halted = options.shop.diverged()
    this.#inheritedThrough = options.log.lastIndex()
    const attempt = options.local?.applyAttempt() ?? null
    if (attempt !== null) this.#isolatedThrough = attempt.index + applyEntriesMax - 1
    if (attempt?.isAlone === true) this.#crashIndex = attempt.index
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
    const { commands, log, shop } = this.#options
    const index = log.damagedIndex()
    // A non-voter applies no entries, and starts with a snapshot if it is promoted.
    const isBlocked = index > this.#applied.index && shop.replicationMode() === 'log'
    return (
      this.#halted ??
      findLevelRefusal(commands.featureLevel, shop.clusterLevel()) ??
      (isBlocked ? `log entry ${index} is damaged, and another voter must supply it` : null)
    )
  }

  get failure(): EntryFailure | null {
    return this.#failure
  }

  /** Stops applying until the next `reload`. */
  halt(reason: string): void {
    this.#halted ??= reason
    this.#failure = null
  }

  /** Rereads the applied state after a snapshot install, which may also clear a halt. */
  reload(): void {
    this.#applied = this.#options.shop.applied()
    this.#halted = this.#options.shop.diverged()
    this.#failure = null
  }

  /** Makes the next `applyNext` pass the failed entry, which then has no effect. */
  skip(): void {
    this.#skipIndex = this.#failure?.index ?? this.#skipIndex
  }

  /**
   * Applies the next batch of entries up to `commitIndex` and returns their outcomes. Returns an empty list
   * if there is nothing to do, or if the next entry has failed.
   *
   * @throws A failure of the storage, after rolling back the whole batch.
   */
  applyNext(commitIndex: LogIndex): AppliedEntry[] {
    const { log, metrics } = this.#options
    const from = this.#applied.index + 1
    const isAlone = from <= this.#isolatedThrough
    const through = Math.min(commitIndex, log.lastIndex(), isAlone ? from : from + applyEntriesMax - 1)
    // Compacted entries can't be applied. Installing a snapshot moves `applied` past them.
    if (this.halted !== null || from > through || from <= log.snapshotIndex()) return []
    if (this.#failure !== null && this.#skipIndex !== from) return []
    const entries = log.entries(from, through, applySizeBytesMax)
    const [first] = entries
    if (first === undefined || entries.some(isDamaged)) return []
    if (this.#failure !== null) return this.#skip(first)
    // A crash in a later batch makes that batch the first one of the next process.
    const isRecorded = isAlone || !this.#hasApplied
    if (isRecorded) this.#recordAttempt({ index: from, isAlone })
    try {
      if (from === this.#crashIndex) throw new InvariantError('the process ended while applying this entry')
      const applied = this.#applyAll(this.#parse(entries))
      this.#hasApplied = true
      metrics.add('commands_applied_total', applied.length)
      return applied
    } catch (error) {
      if (isStorageFailure(error)) throw error
      if (isAlone) return this.#fail(first, error)
      this.#isolatedThrough = entries.at(-1)!.index
      return this.applyNext(commitIndex)
    } finally {
      if (isRecorded) this.#recordAttempt(null)
    }
  }

  #recordAttempt(attempt: ApplyAttempt | null): void {
    const { local, logger } = this.#options
    ignoreDiskFull(logger, 'an entry that ends the process may go unnoticed', () =>
      local?.setApplyAttempt(attempt),
    )
  }

  /**
   * Applies the log through `index` without asking other voters, as a restore or a recovery must. It skips
   * the entries that fail, and ends early if it halts.
   */
  *replay(index: LogIndex): Generator<AppliedEntry> {
    for (;;) {
      const batch = this.applyNext(index)
      yield* batch
      if (batch.length > 0) continue
      if (this.#failure === null || this.#failure.index === this.#skipIndex) return
      this.skip()
    }
  }

  /** Parses entries up to the first rise of the feature level, after which this release may have to halt. */
  #parse(entries: readonly LogEntry[]): ParsedEntry[] {
    const parsed: ParsedEntry[] = []
    for (const entry of entries) {
      const read =
        entry.kind === 'command' ? this.#options.commands.parse(tryParseJson(entry.data)) : { command: null }
      if ('reason' in read) throw new InvariantError(read.reason)
      parsed.push({ entry, command: read.command })
      if (read.command?.body.kind === finalizeUpgrade.kind) break
    }
    return parsed
  }

  /**
   * Applies a batch in one transaction. Only a batch that changes the members is fsynced, because a
   * restarting node needs them to find its peers. After a crash, other batches are replayed from the log.
   */
  #applyAll(parsed: readonly ParsedEntry[]): AppliedEntry[] {
    const { commands, shop } = this.#options
    const applyAll = (): AppliedEntry[] => {
      const done = parsed.map(({ entry: { index, term }, command }) => {
        const outcome = command && applyEntry(commands, shop, command, index)
        return { index, term, command, outcome }
      })
      shop.setApplied(parsed.reduce(advanceApplied, this.#applied))
      const change = done.findLast(({ command }) => command !== null && !this.#isHousekeeping(command))
      if (change?.command) shop.setLastChange(change.index, change.command.atMs)
      return done
    }
    const applied = shop.transaction(applyAll, { isFlushed: parsed.some(changesMembers) })
    this.#applied = shop.applied()
    return applied
  }

  #isHousekeeping({ body }: Command): boolean {
    return (
      housekeeping.has(body.kind) || this.#options.commands.get(body).isHousekeeping?.(body as never) === true
    )
  }

  #fail({ index, term, data }: LogEntry, error: unknown): [] {
    const { commands, logger } = this.#options
    const { kind, isNewer } = inspectEntry(commands, data)
    if (isNewer) {
      this.#halted = `log entry ${index} is not a command this release knows; run a newer release`
      logger.error({ index }, this.#halted)
      return []
    }
    const isReplay = this.#mayHaveApplied(index)
    if (!isReplay) this.#recordUnapplied(index)
    this.#failure = { index, term, kind, isCrash: index === this.#crashIndex, isReplay }
    const details =
      error instanceof Error ? { reason: error.message, stack: error.stack } : { reason: typeof error }
    logger.error({ index, kind, isReplay, ...details }, 'a log entry can’t be applied')
    this.failed.emit()
    return []
  }

  /**
   * Returns whether an earlier process may have applied the entry. `shop.db` can't tell, because a power
   * failure or a rebuild sets it back. Only the previous process can rule it out: one after it may have run
   * another release.
   */
  #mayHaveApplied(index: LogIndex): boolean {
    const { local, starts = 0 } = this.#options
    const unapplied = local?.unappliedEntry()
    const isRuledOut = unapplied?.index === index && unapplied.starts === starts - 1
    return index <= this.#inheritedThrough && !isRuledOut
  }

  #recordUnapplied(index: LogIndex): void {
    const { local, logger, starts = 0 } = this.#options
    ignoreDiskFull(logger, 'after a restart, only an operator can skip the failed entry', () =>
      local?.setUnappliedEntry({ index, starts }),
    )
  }

  /** The skip is fsynced, because the other voters may not be there to agree to it again. */
  #skip(entry: LogEntry): AppliedEntry[] {
    const { commands, shop } = this.#options
    const { index, term } = entry
    const outcome = shop.transaction(() => {
      shop.setApplied({ ...this.#applied, index, term })
      return skipEntry(commands, shop, entry)
    })
    this.#applied = shop.applied()
    this.#failure = null
    return [{ index, term, command: null, outcome }]
  }
}

function advanceApplied(before: AppliedState, { entry }: ParsedEntry): AppliedState {
  const config = entry.kind === 'config' ? (JSON.parse(entry.data) as RaftConfig) : before.config
  return { index: entry.index, term: entry.term, config }
}

function changesMembers({ command }: ParsedEntry): boolean {
  return clusterCommands.some(({ kind }) => kind === command?.body.kind)
}
