import type { LogClient } from '#node/core/log/client.ts'
import type { ClusterClock } from '#node/core/log/cluster-clock.ts'
import type { CommandDefinition } from '#node/core/log/commands.ts'
import type { RaftDriver } from '#node/core/log/driver.ts'
import type { RpcRouter } from '#node/core/network/rpc.ts'
import { Emitter } from '#util/emitter.ts'
import type { Environment } from '#util/environment.ts'
import {
  SoukError,
  hasErrorCode,
  isSoukError,
  assert,
  ignoreExpected,
  ignoreNotFound,
  rethrowAfterSideEffect,
  conflict,
  requireFound,
} from '#util/errors.ts'
import type { MemberId, NodeName, Term } from '#util/ids.ts'
import type { LogLevel } from '#util/log-level.ts'
import { pause, noPrimary, repeatingTask, withTimeout } from '#util/timing.ts'
import { preferMember, removeMember, retireMember, updateMember } from './commands.ts'
import type { FailureDetector } from './failure-detector.ts'
import type { Admission } from './joining/admission.ts'
import { removalLevel, type MemberRecord } from './member.ts'
import type { Members } from './members.ts'
import { confirmClocksRpc, joinRpc, logLevelRpc, transferPrimaryRpc } from './messages.ts'
import { checkDrain, checkRetirement, checkTransfer, type ClusterSituation } from './operator-checks.ts'
import type { Primary, PrimaryTracker } from './primary-tracker.ts'
import { waitUntilDispensable } from './removal-guard.ts'
import type { Replication } from './replication.ts'

/** The timeout for transferring the primary role to another voter, which normally takes a few round trips. */
const transferTimeoutMs = 4_000
/**
 * How long a primary transfer waits for this node to learn of the new primary, which normally takes about 10
 * ms.
 */
const successorKnownMs = 1_000
/**
 * How often an operator action checks whether it has taken effect. Such actions are rare, so polling is
 * enough.
 */
const pollIntervalMs = 10
/**
 * How long the removal of a voter waits for another member to take over its vote, before the removal fails.
 */
const retirementTimeoutMs = 10_000
/**
 * How long replacing a member waits for it to be declared dead. If it is still alive then, the request fails.
 */
const failureDetectionMs = 4_000
/** The timeout of the RPC that sets a member's log level. Short, because its handler does no I/O. */
const logLevelTimeoutMs = 2_000

/** How often the primary tries to finish a recorded removal. */
const finishIntervalMs = 2_000

function isAwaitingCopy(error: unknown): error is SoukError {
  return isSoukError(error) && 'awaitedBy' in error.data
}

/** The fields of a member that an operator can change. */
export type MemberPatch = { eligible?: boolean; draining?: boolean; capacity?: number; replaceable?: boolean }

type ClusterControlOptions = Environment & {
  admission: Admission
  clusterTime: ClusterClock
  failureDetector: FailureDetector
  log: LogClient
  members: Members
  primaryTracker: PrimaryTracker
  raftDriver: RaftDriver
  replication: Replication
  rpc: RpcRouter
}

/**
 * Carries out operator actions: transfer the primary role, update or remove a member, and set a member's log
 * level.
 */
export class ClusterControlService {
  readonly #options: ClusterControlOptions
  /** Emitted when an operator sets this node's log level. */
  readonly logLevelRequested = new Emitter<[level: LogLevel]>()
  /** The members whose latest removal at this node has failed with `awaitedBy`. */
  readonly #awaitedRemovals = new Map<NodeName, MemberId>()
  #explainLostQuorum: (() => string | null) | null = null

  constructor(options: ClusterControlOptions) {
    this.#options = options
    options.rpc.handle(transferPrimaryRpc, (_from, { to }) => this.#handleTransfer(to))
    options.rpc.handle(logLevelRpc, async (_from, { level }) => {
      this.logLevelRequested.emit(level)
      return {}
    })
    options.rpc.handle(confirmClocksRpc, async () => {
      if (!options.raftDriver.isPrimary()) throw noPrimary('this node is not the primary')
      options.clusterTime.checkClocks(true)
      return { calendarMs: options.clusterTime.calendarMs() }
    })
    // Add advice for the operator to a `no-primary` error, because the joining node displays this error.
    options.rpc.handle(joinRpc, (from, request) =>
      this.#withRemedy(() => options.admission.admit(from, request)),
    )
  }

  /**
   * Adds advice for the operator to the `no-primary` errors of this service. `explain` must return the advice
   * if the quorum is lost, and otherwise null.
   */
  attachAdvice(explain: () => string | null): void {
    assert(this.#explainLostQuorum === null, 'only one module can attach advice')
    this.#explainLostQuorum = explain
  }

  /**
   * Transfers the primary role to the voter `to`, or to any other voter if `to` is null. Returns the new
   * primary. If the members are in several zones, `to` is also stored as the preferred primary, so that
   * automatic placement does not move the role away again.
   */
  async handOver(to: NodeName | null): Promise<{ node: NodeName; term: number }> {
    const { members, clock } = this.#options
    const target = to === null ? null : this.#memberId(to)
    if (target !== null) checkTransfer(this.#situation(), target)
    const deadlineMs = clock.monotonicMs() + transferTimeoutMs
    const response = await this.#requestTransfer(target, deadlineMs)
    // Wait until this node knows the new primary, so that the operator's next command reaches it. A non-voter
    // learns of the new primary slightly after the transfer.
    await this.#waitForPrimary(({ term }) => term >= response.term, clock.monotonicMs() + successorKnownMs)
    const node = members.get(response.primary)?.node
    if (node === undefined) throw new SoukError('internal', 'the new primary is not in the member list')
    const chosen = new Set(members.list().map(({ zone }) => zone)).size > 1 ? target : null
    if (chosen !== (members.list().find(({ preferred }) => preferred)?.id ?? null))
      await this.#propose(preferMember, { id: chosen }, { waitLocal: true }).catch((error: unknown) =>
        rethrowAfterSideEffect(`${node} became the primary`, error),
      )
    return { node, term: response.term }
  }

  /** Sends the request to the primary. Retries at its successor if the primary has just stepped down. */
  async #requestTransfer(
    to: MemberId | null,
    deadlineMs: number,
  ): Promise<{ primary: MemberId; term: Term }> {
    const { clock, rpc } = this.#options
    let refusedBy: Primary | null = null
    const isDifferent = ({ id, term }: Primary): boolean => id !== refusedBy?.id || term !== refusedBy.term
    for (;;) {
      const primary = await this.#waitForPrimary(isDifferent, deadlineMs)
      if (primary === null) throw noPrimary('there is no primary to transfer the role from')
      const timeoutMs = Math.max(1, deadlineMs - clock.monotonicMs())
      try {
        return await rpc.request(primary.id, transferPrimaryRpc, { to }, { timeoutMs })
      } catch (error) {
        if (!isSoukError(error) || error.data['notPrimary'] !== true) throw error
        refusedBy = primary
      }
    }
  }

  /** Waits until the known primary satisfies `test` and returns it, or null at the deadline. */
  async #waitForPrimary(test: (primary: Primary) => boolean, deadlineMs: number): Promise<Primary | null> {
    const { clock, log } = this.#options
    for (;;) {
      const primary = log.primary()
      if (primary !== null && test(primary)) return primary
      if (clock.monotonicMs() >= deadlineMs) return null
      await pause(clock, pollIntervalMs)
    }
  }

  /**
   * Updates a member. `confirmed` allows a change that leaves only one copy of the Raft log, or only drained
   * members.
   * `acceptsDataLoss` allows replacing a dead member that may hold the only copy of some data.
   *
   * @throws `needs-confirmation` if a needed flag is missing; `conflict` with `awaitedBy` while other members
   * are still copying this member's data, and without it if the change needs a member that is down.
   */
  async patchMember(
    node: NodeName,
    patch: MemberPatch,
    confirmed = false,
    acceptsDataLoss = false,
  ): Promise<void> {
    const id = this.#memberId(node)
    const { admission, members } = this.#options
    const version = members.version()
    if (patch.eligible === false) checkRetirement(this.#situation(), id)
    if (patch.draining === true && !confirmed) checkDrain(this.#situation(), id)
    if (patch.replaceable === true) {
      await this.#waitUntilDead(id, node)
      await waitUntilDispensable(this.#options, { id, node }, acceptsDataLoss)
    }
    if (patch.eligible === false) await this.#propose(retireMember, { id, confirmed })
    await this.#propose(updateMember, { id, ...patch }, { waitLocal: true }).catch((error: unknown) => {
      if (patch.eligible === false) rethrowAfterSideEffect(`${node} was made ineligible`, error)
      throw error
    })
    if (members.version() <= version) await admission.fetchFromPrimary(transferTimeoutMs)
  }

  /**
   * Sets the log level of a member.
   * @throws `not-found`, `outcome-unknown`, or `conflict` if the member is unreachable.
   */
  async setLogLevel(node: NodeName, level: LogLevel): Promise<void> {
    const id = this.#memberId(node)
    try {
      await this.#options.rpc.request(id, logLevelRpc, { level }, { timeoutMs: logLevelTimeoutMs })
    } catch (error) {
      if (isSoukError(error) && error.data['notSent'] === true)
        throw conflict(`the node ${node} can't be reached`)
      throw error
    }
  }

  /**
   * Sets the cluster's calendar (the clock for dates that people see) to the time of the members' wall
   * clocks, even if that is a large jump. Returns the new time in Unix milliseconds.
   *
   * @throws `no-primary`
   */
  async confirmClocks(): Promise<number> {
    const { primaryTracker, rpc } = this.#options
    const primary = primaryTracker.primary()
    if (primary === null) throw noPrimary('there is no primary now')
    return (await rpc.request(primary.id, confirmClocksRpc, {}, { timeoutMs: transferTimeoutMs })).calendarMs
  }

  /**
   * Waits for the failure detector to declare the member dead, because only a dead member may be replaced.
   */
  async #waitUntilDead(id: MemberId, node: NodeName): Promise<void> {
    const { clock, failureDetector } = this.#options
    const deadlineMs = clock.monotonicMs() + failureDetectionMs
    while (failureDetector.alive(id)) {
      if (clock.monotonicMs() >= deadlineMs) throw conflict(`the node ${node} is alive; stop it first`)
      await pause(clock, pollIntervalMs)
    }
  }

  /**
   * Removes a member permanently, once it is no longer a voter. Flags and errors are as for `patchMember`.
   * Only after `outcome-unknown`, or `conflict` with `awaitedBy`, may the removal be left unfinished. The
   * primary then finishes it, unless the cluster's feature level is too low to record it.
   */
  async removeMember(node: NodeName, confirmed = false, acceptsDataLoss = false): Promise<void> {
    const { admission, log, members } = this.#options
    // A caller repeats its request after `awaitedBy`, and the primary may have finished the removal meanwhile.
    const awaited = this.#awaitedRemovals.get(node)
    this.#awaitedRemovals.delete(node)
    if (awaited !== undefined && members.isRemoved(awaited) && members.byName(node) === null) return
    const id = this.#memberId(node)
    const isRecorded = log.supports({ level: removalLevel })
    // This wait asks every member, so the check after it also knows of a member that has only just died.
    const copying = await waitUntilDispensable(this.#options, { id, node }, acceptsDataLoss).catch(
      (error: unknown) => (isRecorded && isAwaitingCopy(error) ? error : Promise.reject(error)),
    )
    const before = members.get(id)
    if (before === null) return
    checkRetirement(this.#situation(), id)
    const version = members.version()
    try {
      const removal = isRecorded ? { removal: { acceptsDataLoss } } : {}
      await this.#propose(retireMember, { id, confirmed, ...removal }, { waitLocal: isRecorded })
      if (copying) throw copying
      await this.#finishRemoval(before, { acceptsDataLoss, isRecorded })
    } catch (error) {
      if (isAwaitingCopy(error)) this.#awaitedRemovals.set(node, id)
      // The primary, or a second request, may have been faster.
      ignoreNotFound(error)
    }
    if (members.get(id) !== null || members.version() <= version)
      await admission.fetchFromPrimary(transferTimeoutMs)
  }

  /** Waits until the retired member can be spared, and removes it. `before` is its record before this request. */
  async #finishRemoval(
    before: MemberRecord,
    { acceptsDataLoss, isRecorded }: { readonly acceptsDataLoss: boolean; readonly isRecorded: boolean },
  ): Promise<void> {
    const { id, node, eligible } = before
    const failUnfinished = (error: unknown): never => {
      if (hasErrorCode(error, 'not-found')) throw error
      return rethrowAfterSideEffect(`the removal of ${node} has begun`, error)
    }
    try {
      await this.#waitUntilReplaced(id)
      // Check again for data that only this member has. The member has kept accepting uploads while another
      // member took over its vote.
      await waitUntilDispensable(this.#options, before, acceptsDataLoss)
    } catch (error) {
      // Undo this request's first step, unless members are still copying data. The removal then goes on, and
      // undoing would throw the progress away.
      const hasBegunIt = eligible || (isRecorded && before.removal === undefined)
      if (hasBegunIt && !isAwaitingCopy(error))
        await this.#propose(updateMember, { id, eligible }).catch(failUnfinished)
      throw error
    }
    // A failure of this step is not undone, because the command may yet commit, and would then remove a
    // voter.
    await this.#propose(removeMember, { id, ...(isRecorded && { isRecorded }) }, { waitLocal: true }).catch(
      failUnfinished,
    )
  }

  /** Cancels a removal that has not finished. The member may vote again, if it could before. */
  async cancelRemoval(node: NodeName): Promise<void> {
    const { removal } = this.#options.members.get(this.#memberId(node))!
    await this.patchMember(node, { eligible: removal?.wasEligible ?? true })
  }

  start(): void {
    repeatingTask(this.#options, finishIntervalMs, () => this.#finishRecorded(), 'finishing a removal failed')
  }

  /** Lets the primary finish the recorded removals that no request is waiting for any more. */
  async #finishRecorded(): Promise<void> {
    const { members, raftDriver } = this.#options
    for (const member of raftDriver.isPrimary() ? members.list() : [])
      if (member.removal !== undefined && !member.eligible)
        await this.#finishRemoval(member, { ...member.removal, isRecorded: true }).catch(ignoreExpected)
  }

  #situation(): ClusterSituation {
    const { failureDetector, members, primaryTracker } = this.#options
    return {
      // A member counts as alive until this node has been up long enough to tell.
      members: members
        .list()
        .map((member) => ({ ...member, alive: failureDetector.absence(member.id) === null })),
      voters: primaryTracker.voters(),
    }
  }

  async #propose<Body extends object>(
    command: CommandDefinition<never, Body, unknown>,
    body: NoInfer<Body>,
    options: { waitLocal?: boolean } = {},
  ): Promise<void> {
    await this.#withRemedy(() => this.#options.log.submit(command, body, options))
  }

  /**
   * Runs `work`. If it fails with `no-primary` because the quorum is lost, the error gets advice for the
   * operator and no retry delay, since retrying is futile.
   */
  async #withRemedy<T>(work: () => Promise<T>): Promise<T> {
    try {
      return await work()
    } catch (error) {
      const remedy = isSoukError(error) && error.code === 'no-primary' ? this.#explainLostQuorum?.() : null
      throw remedy ? new SoukError('no-primary', remedy) : error
    }
  }

  /**
   * Waits until the member is no longer a voter. A voter must not be removed earlier, because peers reject a
   * removed member's Raft messages, and the operator may wipe its disk at once.
   *
   * @throws on timeout: `conflict` with `awaitedBy` if a live member is still catching up to take over the
   * vote; otherwise `no-primary`.
   */
  async #waitUntilReplaced(id: MemberId): Promise<void> {
    const { clock, primaryTracker, raftDriver } = this.#options
    const deadlineMs = clock.monotonicMs() + retirementTimeoutMs
    // Also wait until the change of voters is committed, because an uncommitted change may still be reverted.
    const isChanging = (): boolean => primaryTracker.followsLog() && raftDriver.raft.pendingConfigIndex > 0
    while (primaryTracker.voters().length === 0 || primaryTracker.voters().includes(id) || isChanging()) {
      if (clock.monotonicMs() >= deadlineMs) throw this.#notReplacedError()
      await pause(clock, pollIntervalMs)
    }
  }

  #notReplacedError(): SoukError {
    const { members, failureDetector, primaryTracker } = this.#options
    const eligible = members.list().filter((member) => member.eligible)
    const absent = eligible.flatMap(({ id, node }) => (failureDetector.alive(id) ? [] : [node]))
    const awaitedBy = eligible.flatMap(({ id, node }) => (primaryTracker.voters().includes(id) ? [] : [node]))
    const why = 'the member was not removed, because no other member has taken over its vote yet'
    if (absent.length > 0) return noPrimary(`${why}; start or remove ${absent.join(' and ')} first`)
    if (awaitedBy.length === 0 || primaryTracker.primary() === null) return noPrimary(`${why}; try again`)
    // The replacement is alive and still catching up. Sending it the snapshot of a large database can take
    // minutes.
    return new SoukError('conflict', `${why}; the next voter is still copying the data`, { awaitedBy })
  }

  #memberId(node: NodeName): MemberId {
    // Fail with a retryable error, not `not-found`, while this node has no member list: the member may well
    // exist.
    if (this.#options.members.version() === 0) throw noPrimary('this node is not in a cluster yet')
    const member = requireFound(this.#options.members.byName(node), `no member is called ${node}`)
    return member.id
  }

  async #handleTransfer(to: MemberId | null): Promise<{ primary: MemberId; term: Term }> {
    const { clock, selfId, metrics, raftDriver } = this.#options
    if (!raftDriver.isPrimary())
      throw new SoukError('no-primary', 'not the primary', { notPrimary: true }, { retryAfterSeconds: 1 })
    if (to === selfId) return { primary: selfId, term: raftDriver.raft.term }
    if (raftDriver.config.voters.length < 2)
      throw conflict('there is no other voter to transfer the primary role to')
    const termBefore = raftDriver.raft.term
    const done = await withTimeout(clock, raftDriver.transfer(to), transferTimeoutMs, () =>
      noPrimary('the primary transfer timed out'),
    )
    if (!done) throw noPrimary('the primary transfer failed; this node remains the primary')
    metrics.add('hand_overs_total')
    const deadlineMs = clock.monotonicMs() + transferTimeoutMs
    const primary = await this.#waitForPrimary(({ term }) => term > termBefore, deadlineMs)
    if (primary === null) throw noPrimary('this node stepped down, but no new primary is known yet')
    return { primary: primary.id, term: primary.term }
  }
}
