import type { ClusterTime } from '../../util/clock.ts'
import type { Environment } from '../../util/environment.ts'
import type { Digest, MemberId } from '../../util/ids.ts'
import { every } from '../../util/timing.ts'
import type { LogClient } from '../log/client.ts'
import { clusterTimePersistIntervalMs } from '../log/cluster-clock.ts'
import type { RaftDriver } from '../log/driver.ts'
import { collectEffects } from '../log/outcome.ts'
import type { RpcRouter } from '../network/rpc.ts'
import { agreedByMajority } from '../raft/quorum.ts'
import type { Applier } from './applier.ts'
import { stateDigestRpc, type StateDigest } from './messages.ts'
import type { ShopDatabase } from './shop.ts'
import { checkState, digestMismatch } from './state-digest.ts'

/** Interval at which the primary proposes a consistency check while the state is changing. */
export const stateCheckIntervalMs = 10_000
const requestTimeoutMs = 2_000
/**
 * A voter whose state diverges again this soon after a repair stays halted, because the cause evidently
 * persists.
 */
const repairCooldownMs = 30 * 60_000

type ConsistencyCheckerOptions = Environment & {
  rpc: RpcRouter
  shop: ShopDatabase
  log: Pick<LogClient, 'submit'>
  clusterTime: ClusterTime
  raftDriver: RaftDriver
  applier: Pick<Applier, 'failed'>
  /** Called if a divergence can't be recorded. */
  fatal: (error: unknown) => void
}

/**
 * Detects voters whose state digest differs from the majority's (`state.check`), or that can't store an
 * entry, and repairs them with a snapshot.
 */
export class ConsistencyChecker {
  readonly #options: ConsistencyCheckerOptions
  #isComparing = false
  #repairedAtMs = Number.NEGATIVE_INFINITY

  constructor(options: ConsistencyCheckerOptions) {
    this.#options = options
    options.raftDriver.applied.on((batch) => {
      for (const digest of collectEffects(batch, digestMismatch)) this.#compareDigests(digest)
    })
    // The halt is not stored, because another release may be able to store the entry.
    options.applier.failed.on((reason) => options.raftDriver.halt(reason, this.#planRepair(reason)))
    options.rpc.handle(stateDigestRpc, async (_from, { claim }) => this.#handleDigestRequest(claim))
  }

  start(): void {
    every(this.#options.clock, stateCheckIntervalMs, () => this.#propose())
  }

  #propose(): void {
    const { shop, log, logger, metrics, raftDriver } = this.#options
    if (!raftDriver.isPrimary() || !raftDriver.raft.hasCommittedInTerm || !this.#isDue()) return
    metrics.add('state_checks_total')
    const claim = shop.stateDigests().at(-1) ?? null
    log.submit(checkState, { claim }).catch((error: unknown) => {
      logger.debug({ reason: String(error) }, 'could not propose a consistency check; will retry')
    })
  }

  /**
   * Returns whether to propose a consistency check: the state changed, the last digest is not verified yet,
   * or the cluster time is due to be persisted.
   */
  #isDue(): boolean {
    const { shop, raftDriver, clusterTime } = this.#options
    if (clusterTime.nowMs() - shop.clusterTimeMs() >= clusterTimePersistIntervalMs) return true
    const [last, newest] = shop.stateDigests().slice(-2)
    if (last === undefined || newest === undefined) return true
    return raftDriver.appliedIndex > newest.index || newest.index > last.index + 1
  }

  /**
   * Fetches and compares all voters' state digests. Does nothing if an earlier comparison is still running.
   */
  #compareDigests(own: StateDigest): void {
    const { raftDriver, selfId, fatal } = this.#options
    const { voters } = raftDriver.config
    if (this.#isComparing || raftDriver.halted !== null || !voters.includes(selfId)) return
    this.#isComparing = true
    Promise.all(voters.map(async (voter) => [voter, await this.#fetchDigest(voter, own)] as const))
      .then((responses) => this.#resolveMismatch(own, new Map(responses)))
      .catch(fatal)
      .finally(() => (this.#isComparing = false))
  }

  async #fetchDigest(voter: MemberId, claim: StateDigest): Promise<Digest | null> {
    const { selfId, rpc } = this.#options
    if (voter === selfId) return claim.digest
    const response = await rpc.tryRequest(voter, stateDigestRpc, { claim }, { timeoutMs: requestTimeoutMs })
    return response?.digest ?? null
  }

  #resolveMismatch(own: StateDigest, digests: ReadonlyMap<MemberId, Digest | null>): void {
    const { logger } = this.#options
    const voters = [...digests.keys()]
    const agreed = agreedByMajority(voters, (voter) => digests.get(voter) ?? null)
    if (agreed === null) {
      const states = Object.fromEntries(digests)
      const message =
        'the voters’ states differ and no majority agrees; ' +
        'automatic repair is impossible, an operator must intervene'
      logger.error({ index: own.index, states }, message)
    } else if (agreed === own.digest) {
      const others = voters.filter((voter) => digests.get(voter) !== agreed && digests.get(voter) !== null)
      logger.warn({ index: own.index, others }, 'another voter’s state differs from the majority’s')
    } else {
      this.#onDiverged(own.index)
    }
  }

  #onDiverged(index: number): void {
    const { raftDriver } = this.#options
    const reason = `the state at log index ${index} differs from the majority's`
    if (raftDriver.halted === null) raftDriver.haltDiverged(reason, this.#planRepair(reason))
  }

  #planRepair(reason: string): { repair: boolean } {
    const { logger, metrics, clock } = this.#options
    const nowMs = clock.monotonicMs()
    const repair = nowMs - this.#repairedAtMs >= repairCooldownMs
    this.#repairedAtMs = nowMs
    metrics.add('state_divergences_total')
    const next = repair
      ? 'a snapshot replaces it'
      : 'it diverged again after a repair; restart the node to retry'
    logger.error({ repair }, `${reason}; nothing more is applied; ${next}`)
    return { repair }
  }

  #handleDigestRequest({ index, digest }: StateDigest): { digest: Digest | null } {
    if (this.#options.raftDriver.halted !== null) return { digest: null }
    const own = this.#options.shop.stateDigests().find((each) => each.index === index)
    // If the requester's digest differs from this node's, compare with all voters. A diverged primary has no
    // other way to notice, because `state.check` compares each voter's digest with the primary's own.
    if (own !== undefined && own.digest !== digest) this.#compareDigests(own)
    return { digest: own?.digest ?? null }
  }
}
