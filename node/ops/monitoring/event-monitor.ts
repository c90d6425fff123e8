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
/** For how many polls a starting node asks its peers for earlier events, one peer at a time. */
const backfillTurnsMax = 10

type EventMonitorOptions = Core & { clusterEvents: ClusterEvents; statsHistory: StatsHistory }

/**
 * Records what happens to members as cluster events, with causes. Runs on every node and needs no primary.
 */
export function createEventMonitor(options: EventMonitorOptions) {
  const { clock, clusterEvents, failureDetector, members, rpc, selfId, statsHistory } = options
  const downSinceMs = new Map<MemberId, number>()
  const reports = new Map<MemberId, SelfReport>()
  const stalledAtMs = new Map<MemberId, number>()
  const backfill = createBackfill(options)
  const flushPendingChange = watchPrimary(options, stalledAtMs, backfill.restart)
  let before = members.list()

  members.changed.on(() => {
    for (const event of describeMemberChanges(before, members.list())) clusterEvents.record(event)
    before = members.list()
  })
  failureDetector.changed.on((member, isAlive) => (isAlive ? onMemberUp(member) : onMemberDown(member)))
  failureDetector.received.on((_message, from) => checkReport(from))
  rpc.handle(clusterEventsRpc, async () => ({
    events: [...clusterEvents.after()],
    history: statsHistory.read(),
  }))

  function onMemberDown(member: MemberId): void {
    const node = members.get(member)?.node
    if (node === undefined) return
    downSinceMs.set(member, clock.monotonicMs())
    clusterEvents.record(describeDeparture(node, failureDetector.absence(member) ?? 'silent'))
    flushPendingChange()
  }

  function onMemberUp(member: MemberId): void {
    const sinceMs = downSinceMs.get(member)
    const node = members.get(member)?.node
    downSinceMs.delete(member)
    if (sinceMs !== undefined && node !== undefined)
      clusterEvents.record(describeReturn(node, clock.monotonicMs() - sinceMs))
  }

  /** Starts measuring the downtime of members that were already down when this node started. */
  function trackAbsent(): void {
    if (!failureDetector.isWarmedUp()) return
    for (const { id } of members.list())
      if (!failureDetector.alive(id) && !downSinceMs.has(id)) downSinceMs.set(id, clock.monotonicMs())
  }

  function checkReport(member: MemberId): void {
    const report = readSelfReport(failureDetector.lastHeartbeat(member))
    const node = members.get(member)?.node
    if (report === null || node === undefined) return
    const before = reports.get(member)
    reports.set(member, report)
    if (before === undefined) return
    if (report.stalls > before.stalls) stalledAtMs.set(member, clock.monotonicMs())
    for (const event of describeReportChanges(node, before, report)) clusterEvents.record(event)
    flushPendingChange()
  }

  return {
    start(): void {
      every(clock, pollIntervalMs, () => {
        checkReport(selfId)
        trackAbsent()
        flushPendingChange()
      })
      repeatingTask(options, pollIntervalMs, backfill.askNext, 'could not backfill recent events')
    },
  }
}

/**
 * Records each change of primary with its cause. `stalledAtMs` has the monotonic time of each member's last
 * reported pause. Returns a function to call whenever the cause of a pending change may have become known.
 */
function watchPrimary(
  options: EventMonitorOptions,
  stalledAtMs: ReadonlyMap<MemberId, number>,
  restartBackfill: () => void,
) {
  const { clock, clusterEvents, failureDetector, members, nodeConfig, primaryTracker, selfId } = options
  let latest: Primary | null = null
  /** A change of primary whose cause is not known yet. */
  let pendingChange: { primary: Primary; former: Primary; sinceMs: number } | null = null

  primaryTracker.changed.on((primary) => {
    if (primary?.id === selfId) options.metrics.add('terms_won_total')
    if (primary !== null) onNewPrimary(primary)
    else if (primaryTracker.newestTerm() > 0)
      options.logger.info({ term: primaryTracker.newestTerm() }, 'no primary is known')
  })

  function onNewPrimary(primary: Primary): void {
    const former = latest
    latest = primary
    flushPendingChange(true)
    // Record no event for the first primary that this node learns of after its start, unless that is this
    // node. Fetch that event from the peers instead, which know when and why the primary changed. They may
    // have been asked before the election, so ask them again.
    if (former === null && primary.id !== selfId) return restartBackfill()
    if (former === null || former.id === primary.id) return recordPrimary(primary, null)
    pendingChange = { primary, former, sinceMs: clock.monotonicMs() }
    flushPendingChange()
  }

  /** Records the pending change of primary once its cause is known or the wait has timed out. */
  function flushPendingChange(isFinal = false): void {
    if (pendingChange === null) return
    const { primary, former, sinceMs } = pendingChange
    const isLate = clock.monotonicMs() - sinceMs > reasonWaitMs
    const reason = explainPrimaryChange(describe(former), isFinal || isLate)
    if (reason === null) return
    pendingChange = null
    recordPrimary(primary, reason)
  }

  function describe({ id, term }: Primary): FormerPrimary {
    const member = members.get(id)
    return {
      node: member?.node ?? id,
      term,
      absence: failureDetector.absence(id),
      report: readSelfReport(failureDetector.lastHeartbeat(id)),
      hasStalled: clock.monotonicMs() - (stalledAtMs.get(id) ?? -Infinity) < stallRelevanceMs,
      isDraining: member?.draining === true,
      isEligible: member?.eligible === true,
    }
  }

  function recordPrimary({ id }: Primary, reason: string | null): void {
    // Fall back to this node's configured name, because the first primary of a cluster is not in the member
    // list yet.
    const node = members.get(id)?.node ?? (id === selfId ? nodeConfig.node : id)
    const why = reason === null ? '' : `: ${reason}`
    clusterEvents.record({ kind: 'primary', node, sentence: `${node} is the primary${why}.` })
  }

  return flushPendingChange
}

/**
 * Fetches the events and stats from before this node's start. It asks each live member once, because any one
 * of them may have just started too.
 */
function createBackfill(options: EventMonitorOptions) {
  const { clock, clusterEvents, failureDetector, members, rpc, statsHistory } = options
  const asked = new Set<MemberId>()
  let turnsLeft = backfillTurnsMax

  function restart(): void {
    asked.clear()
    turnsLeft = backfillTurnsMax
  }

  async function askNext(): Promise<void> {
    const peers = failureDetector.livePeers()
    if (turnsLeft === 0 || peers.length === 0 || !members.selfIsMember()) return
    turnsLeft -= 1
    const other = peers.find((id) => !asked.has(id))
    if (other === undefined) return
    const response = await rpc.tryRequest(other, clusterEventsRpc, {}, { timeoutMs: backfillTimeoutMs })
    if (response === null || clock.isStopped) return
    asked.add(other)
    clusterEvents.backfill(response.events)
    statsHistory.backfill(response.history)
  }

  return { restart, askNext }
}
