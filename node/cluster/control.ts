/** Commands of operators: hand the lease over, change members or their log level, remove them. */
import type { Environment } from '../kit/environment.ts'
import { pause, noPrimary, withTimeout } from '../kit/waits.ts'
import type { Admission } from './joining/admission.ts'
import type { Voting } from './primary.ts'
import type { LogClient } from '../log/client.ts'
import { clusterCommands } from './commands.ts'
import type { Members } from './members.ts'
import { lowestLevel } from '../log/commands.ts'
import type { CommandBody } from '../log/commands.ts'
import type { PeerRequestOf, PeerResponseOf } from '../network/messages.ts'
import type { Peers } from '../network/peers.ts'
import { Fault, isFault } from '../kit/faults.ts'
import type { MemberId, NodeName, Term } from '../kit/ids.ts'
import type { LogLevel } from '../kit/log-level.ts'
import { Signal } from '../kit/signal.ts'
import type { ClusterReads, ClusterView, MemberView } from './view.ts'
import type { Presence } from './presence.ts'
import { waitUntilDispensable } from './removal-guard.ts'
import type { Consensus } from '../log/driver.ts'

/** A hand-over takes a few round trips; after this it is undone by the consensus core itself. */
const handOverTimeoutMs = 4_000
/** How long an answer waits until this node knows the new primary itself; an announcement takes some 10 ms. */
const successorKnownMs = 1_000
/** How often a change of primary is looked for; operators hand over now and then, not all the time. */
const primaryPollMs = 10
/** Time for another voter to take the place of a removed one: it catches up, the voters change twice, and gossip tells it. */
const retirementTimeoutMs = 10_000
const retirementLookMs = 20
/** A machine that is gone without a word counts as dead after three missed heartbeats. */
const deathKnownMs = 4_000
/** A member answers this at once, from memory. */
const logLevelTimeoutMs = 2_000

export type MemberPatch = {
  eligible?: boolean
  draining?: boolean
  capacity?: number
  replaceable?: boolean
}

type ClusterControlOptions = Environment & {
  members: Pick<Members, 'byName' | 'get' | 'list' | 'take' | 'version'>
  log: LogClient
  peers: Pick<Peers, 'answer' | 'ask'>
  presence: Pick<Presence, 'alive'>
  reads: ClusterReads
  consensus: Consensus
  voting: Pick<Voting, 'followsLog' | 'voters'>
  admission: Pick<Admission, 'admit'>
}

export class ClusterControlService {
  readonly #options: ClusterControlOptions
  /** An operator asked for this log level at this node. */
  readonly logLevelAsked = new Signal<[level: LogLevel]>()

  constructor(options: ClusterControlOptions) {
    this.#options = options
    options.peers.answer({
      'hand-over': (_from, { to }) => this.#handOverHere(to),
      'log-level': async (_from, { level }) => {
        this.logLevelAsked.tell(level)
        return {}
      },
      // The new node shows the answer to its operator, so it says what helps.
      join: (from, { member, currency = null }) =>
        this.#explained(() => options.admission.admit(from, member, currency)),
    })
  }

  view(): ClusterView {
    return this.#options.reads.view()
  }

  ready(): { ready: boolean; reason: string } {
    return this.#options.reads.ready()
  }

  async handOver(to: NodeName | null): Promise<{ node: NodeName; term: number }> {
    const { members, clock, voting } = this.#options
    const target = to === null ? null : this.#memberId(to)
    if (target !== null && !voting.voters().includes(target))
      throw new Fault('conflict', `${to} is not a voter`)
    const deadlineMs = clock.monotonicMs() + handOverTimeoutMs
    const answer = await this.#askPrimary({ kind: 'hand-over', to: target }, deadlineMs)
    // A node off the log hears of the new primary a moment later. The operator's next command must find it.
    await this.#primaryWhen(({ term }) => term >= answer.term, clock.monotonicMs() + successorKnownMs)
    const node = members.get(answer.primary)?.node
    if (node === undefined) throw new Fault('internal', 'the new primary is not in the member list')
    return { node, term: answer.term }
  }

  /** Asks the primary, and the next one when the first has just handed the lease over. */
  async #askPrimary(
    request: PeerRequestOf<'hand-over'>,
    deadlineMs: number,
  ): Promise<PeerResponseOf<'hand-over'>> {
    const { clock, peers } = this.#options
    let refusedBy: { id: MemberId; term: Term } | null = null
    for (;;) {
      const before: { id: MemberId; term: Term } | null = refusedBy
      const isNews = (primary: { id: MemberId; term: Term }): boolean =>
        before === null || primary.id !== before.id || primary.term !== before.term
      const primary = await this.#primaryWhen(isNews, deadlineMs)
      if (primary === null) throw noPrimary('there is no primary to hand the lease over')
      const timeoutMs = Math.max(1, deadlineMs - clock.monotonicMs())
      try {
        return await peers.ask(primary.id, request, { timeoutMs })
      } catch (error) {
        if (!isFault(error) || error.data['notPrimary'] !== true) throw error
        refusedBy = primary
      }
    }
  }

  /** The primary as this node knows it, as soon as it passes `test`; null when the time is over. */
  async #primaryWhen(
    test: (primary: { id: MemberId; term: Term }) => boolean,
    deadlineMs: number,
  ): Promise<{ id: MemberId; term: Term } | null> {
    const { clock, log } = this.#options
    for (;;) {
      const primary = log.primary()
      if (primary !== null && test(primary)) return primary
      if (clock.monotonicMs() >= deadlineMs) return null
      await pause(clock, primaryPollMs)
    }
  }

  /**
   * `confirmed`: also when orders are on one disk then. `acceptsDataLoss`: also when the member is down and may have the only copy
   * of some data. Else Fault `needs-confirmation`. Fault `conflict` with `awaitedBy` while other members are still copying.
   */
  async patchMember(
    node: NodeName,
    patch: MemberPatch,
    confirmed = false,
    acceptsDataLoss = false,
  ): Promise<MemberView> {
    const id = this.#memberId(node)
    const { reads, members } = this.#options
    const version = members.version()
    if (patch.replaceable === true) {
      await this.#gone(id, node)
      await waitUntilDispensable(this.#options, { id, node }, acceptsDataLoss)
    }
    if (patch.eligible === false) await this.#retire(id, confirmed)
    await this.#decide({ kind: 'member.update', id, ...patch }, { waitLocal: true })
    await this.#listNewerThan(version)
    const view = reads.member(id)
    if (view === null) throw new Fault('not-found', `${node} is not a member any more`)
    return view
  }

  /** Faults `not-found`, `outcome-unknown`, and `conflict` when the member can't be asked. */
  async setLogLevel(node: NodeName, level: LogLevel): Promise<void> {
    const id = this.#memberId(node)
    try {
      await this.#options.peers.ask(id, { kind: 'log-level', level }, { timeoutMs: logLevelTimeoutMs })
    } catch (error) {
      if (!isFault(error)) throw error
      if (error.data['notSent'] === true) throw new Fault('conflict', `${node} can't be reached`)
      if (error.code !== 'invalid-request') throw error
      throw new Fault('conflict', `${node} runs an earlier release; PUT /api/admin/log-level there does it`)
    }
  }

  /** Only a member that is down can have lost its disk. After a kill the cluster needs a moment to see that. */
  async #gone(id: MemberId, node: NodeName): Promise<void> {
    const { clock, reads } = this.#options
    const deadlineMs = clock.monotonicMs() + deathKnownMs
    while (reads.member(id)?.alive === true) {
      if (clock.monotonicMs() >= deadlineMs) throw new Fault('conflict', `${node} is alive; stop it first`)
      await pause(clock, retirementLookMs)
    }
  }

  /** `confirmed`, `acceptsDataLoss` and the faults are those of `patchMember`. */
  async removeMember(node: NodeName, confirmed = false, acceptsDataLoss = false): Promise<void> {
    const id = this.#memberId(node)
    const { members } = this.#options
    await waitUntilDispensable(this.#options, { id, node }, acceptsDataLoss)
    await this.#retire(id, confirmed)
    await this.#replaced(id)
    // The member has gone on taking uploads while its vote moved.
    await waitUntilDispensable(this.#options, { id, node }, acceptsDataLoss)
    const version = members.version()
    await this.#decide({ kind: 'member.remove', id }, { waitLocal: true })
    await this.#listNewerThan(version)
  }

  async #decide(body: CommandBody, options: { waitLocal?: boolean } = {}): Promise<void> {
    const { log } = this.#options
    await this.#explained(() => log.run(log.freshCommandId(), body, options))
  }

  /** When a majority is lost, asking again does not help. Then the answer says what does, and names no time to come back. */
  async #explained<T>(work: () => Promise<T>): Promise<T> {
    try {
      return await work()
    } catch (error) {
      const { troubles, sentence, remedy } = this.#options.reads.condition()
      if (!isFault(error) || error.code !== 'no-primary' || troubles[0]?.kind !== 'no-majority') throw error
      throw new Fault('no-primary', `${sentence} ${remedy}`)
    }
  }

  /** `member.retire` asks for a confirmation. While a member runs an older program, `member.update` has to do. */
  async #retire(id: MemberId, confirmed: boolean): Promise<void> {
    const { members } = this.#options
    const canAsk = lowestLevel(members.list()) >= clusterCommands['member.retire'].level
    await this.#decide(
      canAsk ? { kind: 'member.retire', id, confirmed } : { kind: 'member.update', id, eligible: false },
    )
  }

  /**
   * Waits until another voter has taken this one's place. After the removal nobody takes its log any more, and the operator
   * may empty its disk at once.
   */
  async #replaced(id: MemberId): Promise<void> {
    const { clock, voting, consensus } = this.#options
    const deadlineMs = clock.monotonicMs() + retirementTimeoutMs
    // A change that is not committed may be taken back.
    const isChanging = (): boolean => voting.followsLog() && consensus.raft.pendingConfigIndex > 0
    while (voting.voters().length === 0 || voting.voters().includes(id) || isChanging()) {
      if (clock.monotonicMs() >= deadlineMs) throw this.#notReplaced()
      await pause(clock, retirementLookMs)
    }
  }

  #notReplaced(): Fault {
    const absent = this.#options.reads
      .view()
      .members.filter(({ eligible, alive }) => eligible && !alive)
      .map(({ node }) => node)
    const how = absent.length === 0 ? 'ask again' : `start or remove ${absent.join(' and ')} first`
    return noPrimary(`no other member has taken its place as a voter yet, so it stays one; ${how}`)
  }

  #memberId(node: NodeName): MemberId {
    // A node that has no member list yet must not say that a member does not exist.
    if (this.#options.members.version() === 0) throw noPrimary('this node is not in a cluster yet')
    const member = this.#options.members.byName(node)
    if (member === null) throw new Fault('not-found', `no member is called ${node}`)
    return member.id
  }

  /** The answer shows the change also at a node that gets the member list by gossip. */
  async #listNewerThan(version: number): Promise<void> {
    const { members, log, peers, selfId } = this.#options
    const primary = log.primary()
    if (members.version() > version || primary === null || primary.id === selfId) return
    const list = await peers.ask(primary.id, { kind: 'members' }, { timeoutMs: handOverTimeoutMs })
    members.take(list)
  }

  async #handOverHere(to: MemberId | null): Promise<{ primary: MemberId; term: Term }> {
    const { clock, selfId, counters } = this.#options
    const consensus = this.#options.consensus
    if (!consensus.isPrimary())
      throw new Fault(
        'no-primary',
        'this node is not the primary',
        { notPrimary: true },
        { retryAfterSeconds: 1 },
      )
    if (to === selfId) return { primary: selfId, term: consensus.raft.term }
    if (consensus.config.voters.length < 2)
      throw new Fault('conflict', 'there is no other voter to hand the lease to')
    const termBefore = consensus.raft.term
    const done = await withTimeout(clock, consensus.transfer(to), handOverTimeoutMs, () =>
      noPrimary('the lease was not taken over in time'),
    )
    if (!done) throw noPrimary('the other voter did not take the lease; this node keeps it')
    counters.add('hand_overs_total')
    return this.#successor(termBefore)
  }

  /** The member that took the lease. This node knows it from the new primary's first message. */
  async #successor(termBefore: Term): Promise<{ primary: MemberId; term: Term }> {
    const deadlineMs = this.#options.clock.monotonicMs() + handOverTimeoutMs
    const primary = await this.#primaryWhen(({ term }) => term > termBefore, deadlineMs)
    if (primary === null) throw noPrimary('the lease was given away, but no successor was heard of in time')
    return { primary: primary.id, term: primary.term }
  }
}
