import type { Announcer } from '../cluster/announcements.ts'
import type { Voting } from '../cluster/primary.ts'
import type { Environment } from '../kit/environment.ts'
import { isFault } from '../kit/faults.ts'
import type { LogIndex } from '../kit/ids.ts'
import { everyTurn, pause } from '../kit/waits.ts'
import type { Consensus } from '../log/driver.ts'
import type { Stores } from './databases.ts'
import type { Snapshots } from './snapshots/transfer.ts'

const pollIntervalMs = 2_000
/** Lets the outbox and the carts drop what they hold. It also spaces purges out, however many people erase themselves. */
const delayMs = 10_000
/** Between two steps of 4 MiB. */
const stepPauseMs = 100
/** A purge that takes longer is logged as a warning, this often. */
const overdueMs = 600_000

type PurgerOptions = Environment & {
  readonly stores: Stores
  readonly consensus: Pick<Consensus, 'input'>
  readonly announcer: Pick<Announcer, 'hint'>
  readonly voting: Pick<Voting, 'followsLog' | 'primary' | 'voters'>
  readonly snapshots: Pick<Snapshots, 'holdsCatalog' | 'pullCatalog'>
}

/** Removes the bytes of erased personal data from all files of this node. After a restart it begins again. */
export class Purger {
  readonly #options: PurgerOptions
  /** Counts the snapshots that replaced `shop.db`. */
  #replacements = 0
  #warnAtMs = 0

  constructor(options: PurgerOptions) {
    this.#options = options
    options.stores.shop.replaced.on(() => {
      this.#replacements += 1
    })
  }

  start(): void {
    everyTurn(this.#options, pollIntervalMs, () => this.#poll(), 'erased data could not be purged yet')
  }

  async #poll(): Promise<void> {
    const { stores, clock, logger } = this.#options
    const { endedSessions } = stores.local
    const index = Math.max(endedSessions.erasedIndex(), stores.shop.accounts.erasedIndex())
    if (index <= stores.local.purgedIndex()) return
    this.#warnAtMs = clock.monotonicMs() + overdueMs
    await pause(clock, delayMs)
    try {
      await this.#purge(index)
    } catch (error) {
      if (!isFault(error)) throw error
      logger.warn({ reason: error.message }, 'erased data could not be purged yet')
    }
  }

  async #purge(index: LogIndex): Promise<void> {
    const { stores, logger } = this.#options
    while (!(await this.#areRowsGone(index))) await this.#wait(pollIntervalMs)
    const replacements = this.#replacements
    await stores.shop.removeSetAsideFiles()
    for (const store of [stores.shop, stores.log, stores.local])
      await store.wipe(() => this.#wait(stepPauseMs))
    // A snapshot may be older than the erasure.
    if (replacements !== this.#replacements) return
    stores.local.setPurgedIndex(index)
    logger.info({ index }, 'purged erased data from all files')
  }

  /** Whether no table holds what was erased through `index`. The log's driver compacts the log of a voter. */
  async #areRowsGone(index: LogIndex): Promise<boolean> {
    const { stores, voting, snapshots, selfId } = this.#options
    if (stores.local.endedSessions.watermark() < index || snapshots.holdsCatalog()) return false
    if (voting.followsLog()) return Math.min(stores.log.snapshotIndex(), stores.shop.applied().index) >= index
    // A voter that waits for a full snapshot still answers for its log.
    if (voting.voters().includes(selfId)) return false
    if (!this.#compactFormerLog(index)) return false
    if (stores.shop.applied().index === 0) return true
    // A former voter still has orders and accounts, and applies no erasure to them.
    const primary = voting.primary()
    if (primary !== null) await snapshots.pullCatalog(primary.id)
    return false
  }

  /**
   * Starts a former voter's log at the committed entry that the primary announced last, as a snapshot would (Raft, section 7).
   * Its own last entry won't do, because that may never have been committed. It needs no rows for the dropped entries: it follows
   * the log again only after a full snapshot.
   *
   * @returns whether the log holds no entry through `erasedIndex`.
   */
  #compactFormerLog(erasedIndex: LogIndex): boolean {
    const { stores, consensus, announcer } = this.#options
    const { log } = stores
    if (log.snapshotIndex() >= Math.min(erasedIndex, log.lastIndex())) return true
    const hint = announcer.hint()
    if (hint?.configTerm === undefined || hint.configIndex < erasedIndex) return false
    const { configIndex: index, configTerm: term, voters, learners } = hint
    const config = { voters, learners }
    if (log.termAt(index) === term) log.compact(index, term, config)
    else log.resetTo(index, term, config)
    consensus.input({ kind: 'snapshot-installed', index, term, config })
    return true
  }

  async #wait(waitMs: number): Promise<void> {
    const { clock, logger } = this.#options
    await pause(clock, waitMs)
    if (clock.monotonicMs() < this.#warnAtMs) return
    this.#warnAtMs += overdueMs
    logger.warn({}, 'erased data is still on this disk; does another program read the databases?')
  }
}
