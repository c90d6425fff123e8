import type { Primary } from '#node/core/cluster/primary-tracker.ts'
import type { Core } from '#node/core/core.ts'
import type { MemberId } from '#util/ids.ts'
import { every, repeatingTask } from '#util/timing.ts'
import {
  describeReturn,
  describeDeparture,
  describeMemberChanges,
  describeReportChanges,
  explainPrimaryChange,
  type FormerPrimary,
} from './event-messages.ts'
import type { SelfReport } from './event.ts'
import type { ClusterEvents } from './events.ts'
import { clusterEventsRpc } from './messages.ts'
import { readSelfReport } from './self-report.ts'
import type { StatsHistory } from './stats-history.ts'

const pollIntervalMs = 500
/**
 * How long to wait for the former primary to report why it stepped down. Longer than a typical process pause.
 */
const reasonWaitMs = 3_000
/**
 * A process pause of the former primary is given as the cause of a change of primary if it was reported this
 * recently.
 */
const stallRelevanceMs = 10_000
const backfillTimeoutMs = 2_000
const backfillAttemptsMax = 10

type EventMonitorOptions = Core & { clusterEvents: ClusterEvents; statsHistory: StatsHistory }

/**
 * Records what happens to members as cluster events, with causes. Runs on every node and needs no primary.
 */
export class EventMonitor {
  readonly #options: EventMonitorOptions
  readonly #downSinceMs = new Map<MemberId, number>()
  readonly #reports = new Map<MemberId, SelfReport>()
  readonly #stalledAtMs = new Map<MemberId, number>()
  #primary: Primary | null = null
  /** A change of primary whose cause is not known yet. */
  #pendingChange: { primary: Primary; former: Primary; sinceMs: number } | null = null
  #backfillsLeft = backfillAttemptsMax

  constructor(options: EventMonitorOptions) {
    this.#options = options
    const { members, failureDetector, rpc, clusterEvents, statsHistory } = options
    let before = members.list()
    members.changed.on(() => {
      for (const event of describeMemberChanges(before, members.list())) clusterEvents.record(event)
      before = members.list()
    })
    failureDetector.changed.on((member, isAlive) =>
      isAlive ? this.#onMemberUp(member) : this.#onMemberDown(member),
    )
    options.primaryTracker.changed.on((primary) => this.#onPrimaryChanged(primary))
    failureDetector.received.on((_message, from) => this.#checkReport(from))
    rpc.handle(clusterEventsRpc, async () => ({
      events: [...clusterEvents.after()],
      history: statsHistory.read(),
    }))
  }

  start(): void {
    every(this.#options.clock, pollIntervalMs, () => {
      this.#checkReport(this.#options.selfId)
      this.#trackAbsent()
      this.#flushPendingChange()
    })
    repeatingTask(this.#options, pollIntervalMs, () => this.#backfill(), 'could not backfill recent events')
  }

  #onPrimaryChanged(primary: Primary | null): void {
    const { selfId, primaryTracker, metrics, logger } = this.#options
    if (primary?.id === selfId) metrics.add('terms_won_total')
    if (primary !== null) this.#onNewPrimary(primary)
    else if (primaryTracker.newestTerm() > 0)
      logger.info({ term: primaryTracker.newestTerm() }, 'no primary is known')
  }

  #onNewPrimary(primary: Primary): void {
    const former = this.#primary
    this.#primary = primary
    this.#flushPendingChange(true)
    // Record no event for the first primary that this node learns of after its start, unless that is this
    // node. `#backfill` fetches that event from a peer, whose version also says why the primary changed.
    if (former === null && primary.id !== this.#options.selfId) return
    if (former === null || former.id === primary.id) return this.#recordPrimary(primary, null)
    this.#pendingChange = { primary, former, sinceMs: this.#options.clock.monotonicMs() }
    this.#flushPendingChange()
  }

  /** Records the pending change of primary once its cause is known or the wait has timed out. */
  #flushPendingChange(isFinal = false): void {
    if (this.#pendingChange === null) return
    const { primary, former, sinceMs } = this.#pendingChange
    const isLate = this.#options.clock.monotonicMs() - sinceMs > reasonWaitMs
    const reason = explainPrimaryChange(this.#describe(former), isFinal || isLate)
    if (reason === null) return
    this.#pendingChange = null
    this.#recordPrimary(primary, reason)
  }

  #describe({ id, term }: Primary): FormerPrimary {
    const { clock, members, failureDetector } = this.#options
    const member = members.get(id)
    const stalledAtMs = this.#stalledAtMs.get(id) ?? -Infinity
    return {
      node: member?.node ?? id,
      term,
      absence: failureDetector.absence(id),
      report: readSelfReport(failureDetector.lastHeartbeat(id)),
      hasStalled: clock.monotonicMs() - stalledAtMs < stallRelevanceMs,
      isDraining: member?.draining === true,
      isEligible: member?.eligible === true,
    }
  }

  #recordPrimary({ id }: Primary, reason: string | null): void {
    const { members, selfId, nodeConfig, clusterEvents } = this.#options
    // Fall back to this node's configured name, because the first primary of a cluster is not in the member
    // list yet.
    const node = members.get(id)?.node ?? (id === selfId ? nodeConfig.node : id)
    const why = reason === null ? '' : `: ${reason}`
    clusterEvents.record({ kind: 'primary', node, sentence: `${node} is the primary${why}.` })
  }

  #onMemberDown(member: MemberId): void {
    const { clock, clusterEvents, members, failureDetector } = this.#options
    const node = members.get(member)?.node
    if (node === undefined) return
    this.#downSinceMs.set(member, clock.monotonicMs())
    clusterEvents.record(describeDeparture(node, failureDetector.absence(member) ?? 'silent'))
    this.#flushPendingChange()
  }

  #onMemberUp(member: MemberId): void {
    const { clock, clusterEvents, members } = this.#options
    const sinceMs = this.#downSinceMs.get(member)
    const node = members.get(member)?.node
    this.#downSinceMs.delete(member)
    if (sinceMs !== undefined && node !== undefined)
      clusterEvents.record(describeReturn(node, clock.monotonicMs() - sinceMs))
  }

  /** Starts measuring the downtime of members that were already down when this node started. */
  #trackAbsent(): void {
    const { clock, members, failureDetector } = this.#options
    if (!failureDetector.isWarmedUp()) return
    for (const { id } of members.list())
      if (!failureDetector.alive(id) && !this.#downSinceMs.has(id))
        this.#downSinceMs.set(id, clock.monotonicMs())
  }

  #checkReport(member: MemberId): void {
    const { clock, clusterEvents, members, failureDetector } = this.#options
    const report = readSelfReport(failureDetector.lastHeartbeat(member))
    const node = members.get(member)?.node
    if (report === null || node === undefined) return
    const before = this.#reports.get(member)
    this.#reports.set(member, report)
    if (before === undefined) return
    if (report.stalls > before.stalls) this.#stalledAtMs.set(member, clock.monotonicMs())
    for (const event of describeReportChanges(node, before, report)) clusterEvents.record(event)
    this.#flushPendingChange()
  }

  /** Fetches the events and stats from before this node's start from one live member. */
  async #backfill(): Promise<void> {
    const { members, failureDetector, rpc, clusterEvents, statsHistory, clock } = this.#options
    const [other] = failureDetector.livePeers()
    if (this.#backfillsLeft === 0 || other === undefined || !members.selfIsMember()) return
    this.#backfillsLeft -= 1
    const response = await rpc.tryRequest(other, clusterEventsRpc, {}, { timeoutMs: backfillTimeoutMs })
    if (response === null || clock.isStopped) return
    this.#backfillsLeft = 0
    clusterEvents.backfill(response.events)
    statsHistory.backfill(response.history)
  }
}
