import { writeDurably } from '#node/core/sqlite/group-commit.ts'
import type { AccountContext } from '#node/shop/accounts/accounts-table.ts'
import type { RecordService } from '#node/shop/records/records.ts'
import { ignoreExpected, rethrowUnexpected } from '#util/errors.ts'
import type { LogIndex } from '#util/ids.ts'
import { repeatingTask, pause } from '#util/timing.ts'

const pollIntervalMs = 2_000
/**
 * Delay between detecting an erasure and wiping the database files. It gives pending orders and carts time to
 * drop their copies of the data, and lets one wipe cover several erasures.
 */
const delayMs = 10_000
/** Pause after each 4 MiB step of wiping erased data from a database file. */
const stepPauseMs = 100
/** Interval at which a warning is logged while erased personal data is still in this node's files. */
const overdueMs = 600_000

/** Wipes the bytes of erased personal data from all of this node's files. An interrupted wipe starts over. */
export function startPurging(context: AccountContext, records: RecordService): void {
  const { announcer, clock, logger, primaryTracker, raftDriver, selfId, shop, snapshots, stores } = context
  /** Counts the snapshots that replaced `shop.db`. */
  let replacementCount = 0
  let warnAtMs = 0
  shop.replaced.on(() => (replacementCount += 1))

  async function poll(): Promise<void> {
    const { revocations } = stores.local
    const index = Math.max(revocations.erasedIndex(), shop.accounts.erasedIndex())
    if (index <= revocations.purgedIndex()) return
    warnAtMs = clock.monotonicMs() + overdueMs
    await pause(clock, delayMs)
    try {
      await purge(index)
    } catch (error) {
      rethrowUnexpected(error)
      logger.warn({ reason: error.message }, 'failed to purge erased data; retrying')
    }
  }

  async function purge(index: LogIndex): Promise<void> {
    while (!(await areRowsGone(index))) await wait(pollIntervalMs)
    const replacements = replacementCount
    await shop.removeSetAsideFiles()
    for (const store of [shop, stores.log, stores.local]) await store.wipe(() => wait(stepPauseMs))
    // Don't record the purge as done if a snapshot was installed meanwhile: it may still contain the erased
    // data.
    if (replacements !== replacementCount) return
    await writeDurably(stores.local, () => stores.local.revocations.setPurgedIndex(index))
    logger.info({ index }, 'purged erased data from all files')
  }

  /**
   * Returns whether this node's tables and Raft log are free of the data that was erased up to log index
   * `index`.
   */
  async function areRowsGone(index: LogIndex): Promise<boolean> {
    if (stores.local.revocations.watermark() < index || snapshots.holdsCatalog()) return false
    if (primaryTracker.followsLog())
      return Math.min(stores.log.snapshotIndex(), shop.applied().index) >= index
    // Don't discard a voter's Raft log, even while the voter applies no entries because it waits for a
    // snapshot.
    if (primaryTracker.voters().includes(selfId)) return false
    if (!compactFormerLog(index)) return false
    // A node that has never applied the Raft log fetches erasures and changes to the `records` table
    // separately. It may know of the erasure but still store the erased rows, so wait until that table is up
    // to date.
    if (shop.applied().index === 0) return (await records.catchUp().catch(ignoreExpected)) === true
    // A former voter still has orders and accounts, but no longer applies erasures to them. Install a
    // catalog-only snapshot, which deletes all those orders and accounts.
    const primary = primaryTracker.primary()
    if (primary !== null) await snapshots.pullCatalog(primary.id)
    return false
  }

  /**
   * Discards the Raft log of a node that is no longer a voter, because the log may contain erased data. This
   * is safe, because the node needs a full snapshot before it can follow the log again.
   *
   * The log is compacted up to an entry that the primary announced as committed. The log's own last entry is
   * not used, because it may be uncommitted.
   *
   * @returns Whether the log has no entry at or before `erasedIndex`.
   */
  function compactFormerLog(erasedIndex: LogIndex): boolean {
    const { log } = stores
    if (log.snapshotIndex() >= Math.min(erasedIndex, log.lastIndex())) return true
    const hint = announcer.hint()
    if (hint === null || hint.configIndex < erasedIndex) return false
    const { configIndex: index, configTerm: term, voters, learners } = hint
    const config = { voters, learners }
    if (log.termAt(index) === term) log.compact(index, term, config)
    else log.resetTo(index, term, config)
    raftDriver.input({ kind: 'snapshot-installed', index, term, config })
    return true
  }

  async function wait(waitMs: number): Promise<void> {
    await pause(clock, waitMs)
    if (clock.monotonicMs() < warnAtMs) return
    warnAtMs += overdueMs
    logger.warn(
      {},
      'erased personal data is still on this disk; check that no other process is reading the databases',
    )
  }

  repeatingTask(context, pollIntervalMs, poll, 'failed to purge erased data; retrying')
}
