/** Notices what happens to the members, and tells it with its reason. Each node does so for itself, also without a primary. */
import type { Environment } from '../../kit/environment.ts'
import { isFault } from '../../kit/faults.ts'
import type { MemberId, Term } from '../../kit/ids.ts'
import { every, everyTurn } from '../../kit/waits.ts'
import type { Peers } from '../../network/peers.ts'
import type { Members } from '../members.ts'
import type { Presence } from '../presence.ts'
import type { SelfReport } from './event.ts'
import { comeback, departure, memberChanges, reportChanges, successionReason } from './event-rules.ts'
import type { FormerPrimary } from './event-rules.ts'
import type { ClusterEvents } from './events.ts'
import type { History } from './history.ts'

const lookIntervalMs = 500
/** The former primary may say why it is one no more, as soon as it can. Longer than a process stands still as a rule. */
const reasonWaitMs = 3_000
/** A standstill explains an election that was won so shortly before or after its end. */
const standstillCountsMs = 10_000
const recallTimeoutMs = 2_000
/** Members of an earlier release can't answer. */
const recallAttemptsMax = 10

type PrimaryAt = { readonly id: MemberId; readonly term: Term }

type EventWatchOptions = Environment & {
  readonly events: ClusterEvents
  readonly history: History
  readonly members: Pick<Members, 'changed' | 'get' | 'list' | 'selfIsMember'>
  readonly presence: Pick<Presence, 'absence' | 'alive' | 'changed' | 'heard' | 'hasHeardAll' | 'lastSaid'>
  readonly peers: Pick<Peers, 'answer' | 'ask'>
}

export class EventWatch {
  readonly #options: EventWatchOptions
  readonly #awaySinceMs = new Map<MemberId, number>()
  readonly #reports = new Map<MemberId, SelfReport>()
  readonly #stoodStillAtMs = new Map<MemberId, number>()
  #primary: PrimaryAt | null = null
  /** Another primary whose reason is not known yet. */
  #successor: { readonly primary: PrimaryAt; readonly former: PrimaryAt; readonly sinceMs: number } | null =
    null
  #recallsLeft = recallAttemptsMax

  constructor(options: EventWatchOptions) {
    this.#options = options
    const { members, presence, peers, events, history } = options
    let before = members.list()
    members.changed.on(() => {
      for (const told of memberChanges(before, members.list())) events.tell(told)
      before = members.list()
    })
    presence.changed.on((member, isAlive) => (isAlive ? this.#cameBack(member) : this.#left(member)))
    presence.heard.on((_message, from) => this.#hearReport(from))
    peers.answer({
      events: async () => await Promise.resolve({ events: [...events.after()], history: history.read() }),
    })
  }

  start(): void {
    every(this.#options.clock, lookIntervalMs, () => {
      this.#hearReport(this.#options.selfId)
      this.#noticeAbsent()
      this.#explain()
    })
    everyTurn(this.#options, lookIntervalMs, () => this.#recall(), 'recent events could not be recalled')
  }

  /** This node knows another primary. */
  succeeded(primary: PrimaryAt): void {
    const former = this.#primary
    this.#primary = primary
    this.#explain(true)
    // A node that starts recalls how the primary of the others came about.
    if (former === null && primary.id !== this.#options.selfId) return
    if (former === null || former.id === primary.id) return this.#tellPrimary(primary, null)
    this.#successor = { primary, former, sinceMs: this.#options.clock.monotonicMs() }
    this.#explain()
  }

  /** Tells of the new primary as soon as the reason is known, or when the time for that is over. */
  #explain(isOver = false): void {
    if (this.#successor === null) return
    const { primary, former, sinceMs } = this.#successor
    const isLate = this.#options.clock.monotonicMs() - sinceMs > reasonWaitMs
    const reason = successionReason(this.#describe(former), isOver || isLate)
    if (reason === null) return
    this.#successor = null
    this.#tellPrimary(primary, reason)
  }

  #describe({ id, term }: PrimaryAt): FormerPrimary {
    const { clock, members, presence } = this.#options
    const member = members.get(id)
    const stoodStillAtMs = this.#stoodStillAtMs.get(id) ?? Number.NEGATIVE_INFINITY
    return {
      node: member?.node ?? id,
      term,
      absence: presence.absence(id),
      report: presence.lastSaid(id)?.report ?? null,
      stoodStill: clock.monotonicMs() - stoodStillAtMs < standstillCountsMs,
      isDraining: member?.draining === true,
      isEligible: member?.eligible === true,
    }
  }

  #tellPrimary({ id }: PrimaryAt, reason: string | null): void {
    const { members, selfId, settings, events } = this.#options
    // The first primary is not in its own list yet.
    const node = members.get(id)?.node ?? (id === selfId ? settings.node : id)
    const why = reason === null ? '' : `: ${reason}`
    events.tell({ kind: 'primary', node, sentence: `${node} is the primary${why}.` })
  }

  #left(member: MemberId): void {
    const { clock, events, members, presence } = this.#options
    const node = members.get(member)?.node
    if (node === undefined) return
    this.#awaySinceMs.set(member, clock.monotonicMs())
    events.tell(departure(node, presence.absence(member) ?? 'silent'))
    this.#explain()
  }

  #cameBack(member: MemberId): void {
    const { clock, events, members } = this.#options
    const sinceMs = this.#awaySinceMs.get(member)
    const node = members.get(member)?.node
    this.#awaySinceMs.delete(member)
    if (sinceMs !== undefined && node !== undefined)
      events.tell(comeback(node, clock.monotonicMs() - sinceMs))
  }

  /** Some were away already when this node started. */
  #noticeAbsent(): void {
    const { clock, members, presence } = this.#options
    if (!presence.hasHeardAll()) return
    for (const { id } of members.list())
      if (!presence.alive(id) && !this.#awaySinceMs.has(id)) this.#awaySinceMs.set(id, clock.monotonicMs())
  }

  #hearReport(member: MemberId): void {
    const { clock, events, members, presence } = this.#options
    const report = presence.lastSaid(member)?.report
    const node = members.get(member)?.node
    if (report === undefined || node === undefined) return
    const before = this.#reports.get(member)
    this.#reports.set(member, report)
    if (before === undefined) return
    if (report.standstills > before.standstills) this.#stoodStillAtMs.set(member, clock.monotonicMs())
    for (const told of reportChanges(node, before, report)) events.tell(told)
    this.#explain()
  }

  /** A node that starts asks one member what has happened meanwhile. */
  async #recall(): Promise<void> {
    const { members, presence, peers, events, history, selfId, clock, logger } = this.#options
    const other = members.list().find(({ id }) => id !== selfId && presence.alive(id))
    if (this.#recallsLeft === 0 || other === undefined || !members.selfIsMember()) return
    this.#recallsLeft -= 1
    try {
      const answer = await peers.ask(other.id, { kind: 'events' }, { timeoutMs: recallTimeoutMs })
      if (clock.isStopped) return
      this.#recallsLeft = 0
      events.recall(answer.events)
      if (answer.history !== undefined) history.recall(answer.history)
    } catch (error) {
      if (!isFault(error)) throw error
      logger.debug({ from: other.node, reason: error.message }, 'a member did not say what happened lately')
    }
  }
}
