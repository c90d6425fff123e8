import { SoukError, ignoreExpected } from '../../util/errors.ts'
import type { LogIndex, MemberId } from '../../util/ids.ts'
import { exponentialDelayMs, outcomeUnknown, pause } from '../../util/timing.ts'
import type { Dependencies } from '../cluster/dependencies.ts'
import type { EntryFailure } from '../log/commands.ts'
import { quorumSize } from '../raft/quorum.ts'
import type { Applier } from './applier.ts'
import { repairCooldownMs } from './consistency-check.ts'
import { entryStateRpc, type EntryState } from './messages.ts'

const requestTimeoutMs = 500
/** The other voters normally reach the entry within a round trip, so the first polls are quick. */
const pollBackoff = { minMs: 10, maxMs: 1_000 }
/**
 * A node that has no verdict after this time gives up the primary role, so that writes fail or wait at once.
 */
const blockAfterMs = 2_000

const failureStates: ReadonlySet<EntryState> = new Set(['failed', 'failed-replay', 'crashed'])

/** `repair` means to pass the entry by a snapshot from a voter that has applied it. */
type Verdict = 'skip' | 'repair' | 'wait'

/**
 * Decides what becomes of an entry that has failed on this node, from its state on every voter. Any voter may
 * tell a client that an entry succeeded. So the entry is skipped only if a majority has failed, and no other
 * voter can have applied it: `absent` stands for one that never got it. Only an operator skips an entry after
 * a crash, which may be no fault of the entry, or after a failed replay, because that voter may have applied
 * it earlier.
 */
export function judgeFailure(states: readonly (EntryState | 'absent')[]): Verdict {
  if (states.includes('skipped')) return 'skip'
  if (states.includes('applied')) return 'repair'
  const present = states.filter((state) => state !== 'absent')
  const isUnanimous = present.every((state) => state === 'failed')
  return isUnanimous && present.length >= quorumSize(states.length) ? 'skip' : 'wait'
}

type FailedEntriesOptions = Dependencies<
  'failureDetector' | 'primaryTracker' | 'raftDriver' | 'rpc' | 'shop'
> & {
  readonly applier: Applier
  readonly fatal: (error: unknown) => void
}

/** Gets this node past a log entry that it can't apply. See "Entries that fail" in README.md. */
export class FailedEntries {
  readonly #options: FailedEntriesOptions
  #repairedAtMs = -Infinity

  constructor(options: FailedEntriesOptions) {
    this.#options = options
    options.applier.failed.on(() => void this.#resolve(options.applier.failure!).catch(options.fatal))
    options.rpc.handle(entryStateRpc, async (_from, request) => ({ state: this.#respond(request) }))
  }

  /** Returns the entry that has blocked this node, or null. */
  blocking(): EntryFailure | null {
    const { applier, raftDriver } = this.#options
    return raftDriver.block === null ? null : applier.failure
  }

  /**
   * Makes the voters skip an entry that has failed, although some of them can't be asked.
   *
   * @throws `conflict` if a voter has applied the entry, or still may; `not-found` if it has failed on no
   * voter that responds; `outcome-unknown`.
   */
  async skip(index: LogIndex): Promise<void> {
    const states = await this.#poll(index, false)
    if (states.includes('skipped')) return
    if (states.includes('applied'))
      throw new SoukError('conflict', `a voter has applied log entry ${index}, so it can't be skipped`)
    if (!states.some((state) => failureStates.has(state)))
      throw new SoukError('not-found', `log entry ${index} has failed on no voter that responds`)
    if (states.includes('behind'))
      throw new SoukError('conflict', `a voter has yet to reach log entry ${index}; wait for it, or stop it`)
    const after = await this.#poll(index, true)
    if (after.every((state) => state === 'unknown')) throw outcomeUnknown()
  }

  #respond({ index, shouldSkip }: { index: LogIndex; shouldSkip: boolean }): EntryState {
    const { applier, shop } = this.#options
    const { failure } = applier
    if (failure?.index === index) {
      if (shouldSkip) this.#skip(failure)
      if (failure.isCrash) return 'crashed'
      return failure.isReplay ? 'failed-replay' : 'failed'
    }
    if (shop.skippedEntries().some((entry) => entry.index === index)) return 'skipped'
    if (applier.applied.index >= index) return 'applied'
    return applier.halted === null ? 'behind' : 'unknown'
  }

  /** Returns the entry's state on each voter, in the order of `primaryTracker.voters`. */
  #poll(index: LogIndex, shouldSkip: boolean): Promise<EntryState[]> {
    const { primaryTracker, rpc, selfId } = this.#options
    const request = { index, shouldSkip }
    const fetchState = async (voter: MemberId): Promise<EntryState> => {
      if (voter === selfId) return this.#respond(request)
      const response = await rpc.tryRequest(voter, entryStateRpc, request, { timeoutMs: requestTimeoutMs })
      return response?.state ?? 'unknown'
    }
    return Promise.all(primaryTracker.voters().map(fetchState))
  }

  /**
   * Returns the voters that have not got an entry. Only the primary that appended it can know: they are down
   * as it commits the entry, and have not acknowledged it.
   */
  #listAbsent({ index, term }: EntryFailure): MemberId[] {
    const { failureDetector, raftDriver, selfId } = this.#options
    const { raft } = raftDriver
    if (raft.role !== 'primary' || raft.term !== term) return []
    return [...raft.progress()].flatMap(([id, { matchIndex }]) =>
      id !== selfId && matchIndex < index && !failureDetector.alive(id) ? [id] : [],
    )
  }

  async #resolve(failure: EntryFailure): Promise<void> {
    const { applier, clock, primaryTracker, raftDriver } = this.#options
    const { index, kind } = failure
    const startMs = clock.monotonicMs()
    // A node that keeps failing has a faulty release, and more snapshots would only burden the primary.
    const mayRepair = startMs - this.#repairedAtMs >= repairCooldownMs
    let absent = this.#listAbsent(failure)
    for (let round = 1; ; round += 1) {
      const voters = primaryTracker.voters()
      const states = await this.#poll(index, false)
      if (applier.failure !== failure) return
      absent = this.#listAbsent(failure).filter((voter) => absent.includes(voter))
      const verdict = judgeFailure(
        states.map((state, at) => (state === 'unknown' && absent.includes(voters[at]!) ? 'absent' : state)),
      )
      if (verdict === 'skip') return this.#skip(failure)
      if (verdict === 'repair') {
        if (mayRepair) this.#repairedAtMs = clock.monotonicMs()
        const haltReason = `log entry ${index} (${kind}) fails on this node, but another voter has applied it`
        // That voter may have a shorter log. Then only a transfer makes it primary.
        raftDriver.block = { index, haltReason, wantsSnapshot: mayRepair, mayLead: true }
        const successor = voters[states.indexOf('applied')]!
        if (raftDriver.raft.role === 'primary') raftDriver.transfer(successor).catch(ignoreExpected)
      } else if (clock.monotonicMs() - startMs >= blockAfterMs) {
        // A voter that is behind needs a primary to learn that the entry is committed.
        const mayLead = states.includes('behind')
        raftDriver.block = { index, haltReason: null, wantsSnapshot: false, mayLead }
      }
      await pause(clock, exponentialDelayMs(round, pollBackoff))
    }
  }

  #skip({ index, kind }: EntryFailure): void {
    const { applier, logger, raftDriver } = this.#options
    logger.warn({ index, kind }, 'skipping a log entry; its change is not made')
    applier.skip()
    raftDriver.wakeUp()
  }
}
