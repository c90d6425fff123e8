import type { Raft } from '#node/core/raft/raft.ts'
import type { RaftInput } from '#node/core/raft/types.ts'
import { isDiskFull } from '#node/core/sqlite/disk-full.ts'
import type { Clock, Logger } from '#util/clock.ts'
import type { SoukError } from '#util/errors.ts'
import type { MemberId, Term } from '#util/ids.ts'
import { exponentialDelayMs } from '#util/timing.ts'
import type { LogStore } from './store.ts'

/**
 * The maximum delay between attempts to write to a full disk. Each failed write forces a reload of the log.
 */
const retryDelayMaxMs = 4_000
/** The delay before applying is retried. Each failed attempt applies and rolls back a whole batch. */
const applyRetryDelayMs = 500

/**
 * Handles a full disk for the Raft driver: filters the inputs of the core, and retries writes with backoff.
 */
export class DiskFullGuard {
  readonly #ports: { log: LogStore; clock: Clock; logger: Logger }
  readonly #backoff: { minMs: number; maxMs: number }
  #error: SoukError | null = null
  #failures = 0
  #retryAtMs = 0
  #isApplyBlocked = false

  /**
   * `electionTimeoutMs` is the maximum election timeout. After a failed write, log writes pause for at least
   * that long. The reason is that the failure resets the Raft core, which forgets when it last heard from the
   * primary. This node must therefore not vote until the primary's lease has expired (Raft dissertation,
   * 6.4.1).
   */
  constructor(ports: { log: LogStore; clock: Clock; logger: Logger }, electionTimeoutMs: number) {
    this.#ports = ports
    this.#backoff = { minMs: electionTimeoutMs, maxMs: Math.max(electionTimeoutMs, retryDelayMaxMs) }
  }

  /** The error that blocks log writes, or null while the disk accepts them. */
  get error(): SoukError | null {
    return this.#error
  }

  /** Whether applying is waiting for disk space for `shop.db`. */
  get isApplyBlocked(): boolean {
    return this.#isApplyBlocked
  }

  /** Runs `work`, which applies entries. If the disk is full, returns null and calls `retry` later. */
  tryApply<T>(work: () => T, retry: () => void): T | null {
    if (this.#isApplyBlocked) return null
    try {
      return work()
    } catch (error) {
      if (!isDiskFull(error)) throw error
      this.#ports.logger.error({ reason: error.message }, 'the disk is full; applying is paused')
      this.#isApplyBlocked = true
      this.#ports.clock.timer(applyRetryDelayMs, () => {
        this.#isApplyBlocked = false
        retry()
      })
      return null
    }
  }

  /**
   * Records a log write that failed on a full disk. Returns true if the disk was considered usable until now.
   */
  recordFailure(error: SoukError): boolean {
    const isFirstFailure = this.#error === null
    this.#error = error
    this.#failures += 1
    this.#retryAtMs = this.#ports.clock.monotonicMs() + exponentialDelayMs(this.#failures, this.#backoff)
    return isFirstFailure
  }

  recordSuccess(): void {
    this.#failures = 0
  }

  /**
   * Returns the inputs that the core may process, after probing the disk if due. While the disk is full,
   * inputs that need a write are removed: messages are dropped (Raft retransmits) and proposals are rejected.
   */
  admit(
    inputs: RaftInput[],
    term: Term,
    refuse: (ref: number, error: SoukError) => void,
  ): readonly RaftInput[] {
    if (this.#error !== null && this.#ports.clock.monotonicMs() >= this.#retryAtMs) this.#probe()
    const error = this.#error
    if (error === null) return inputs
    return inputs.filter((input) => {
      const isAdmitted = needsNoWrite(input, term)
      if (!isAdmitted && 'ref' in input) refuse(input.ref, error)
      return isAdmitted
    })
  }

  /** Tests for free disk space by rewriting the term and vote. Success does not reset the retry backoff. */
  #probe(): void {
    const { log, logger } = this.#ports
    try {
      log.persist({ hardState: log.hardState(), truncateFrom: null, append: [] })
    } catch (error) {
      if (!isDiskFull(error)) throw error
      this.recordFailure(error)
      return
    }
    this.#error = null
    logger.info({}, 'the disk has space again; log writes have resumed')
  }
}

function needsNoWrite(input: RaftInput, term: Term): boolean {
  switch (input.kind) {
    case 'message':
      return input.message.kind === 'heartbeat' && input.message.term === term
    case 'read':
    case 'transfer':
    case 'persisted':
    case 'snapshot-sent':
    case 'snapshot-installed':
    case 'can-lead':
    case 'peer-connected':
    case 'peer-disconnected':
      return true
    case 'tick':
    case 'propose':
    case 'change-config':
    case 'peer-gone':
      return false
    default:
      return input satisfies never
  }
}

/**
 * Returns the responsive voter with the highest match index, or null if there is none or this node is not
 * primary.
 */
export function chooseSuccessor(raft: Raft): MemberId | null {
  if (raft.role !== 'primary') return null
  let best: { id: MemberId; matchIndex: number } | null = null
  for (const [id, { recentActive, matchIndex }] of raft.progress()) {
    if (!recentActive || !raft.config.voters.includes(id)) continue
    if (best === null || matchIndex > best.matchIndex) best = { id, matchIndex }
  }
  return best?.id ?? null
}
