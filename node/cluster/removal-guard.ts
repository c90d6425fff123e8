/** Keeps operators from giving up a disk that has the only copy of some data. */
import type { Environment } from '../kit/environment.ts'
import { Fault, isFault } from '../kit/faults.ts'
import type { MemberId } from '../kit/ids.ts'
import { pause } from '../kit/waits.ts'
import type { Peers } from '../network/peers.ts'
import type { MemberRecord } from './member.ts'
import type { Members } from './members.ts'
import { findPulling, formatReports, formatUnavailable } from './operators/replication-rules.ts'
import type { BacklogReport } from './operators/replication-rules.ts'
import type { Presence } from './presence.ts'

/** Longer than it takes to notice that a member is dead. After this the caller gets the progress, and asks again. */
const waitMs = 5_000
const pollIntervalMs = 250
const requestTimeoutMs = 2_500

/** What `waitUntilDispensable` needs of a node. */
export type RemovalGuardContext = Environment & {
  readonly members: Pick<Members, 'list'>
  readonly peers: Pick<Peers, 'ask'>
  readonly presence: Pick<Presence, 'alive'>
}

/** Heartbeats are a second old, so this asks. Returns nothing for a member that has died, or whose release keeps no backlogs. */
async function requestReport(
  { peers, presence }: RemovalGuardContext,
  { id, node }: MemberRecord,
  comparedWith: MemberId | null,
): Promise<BacklogReport[]> {
  try {
    const options = { timeoutMs: requestTimeoutMs }
    return [{ node, ...(await peers.ask(id, { kind: 'backlogs', comparedWith }, options)) }]
  } catch (error) {
    if (!isFault(error)) throw error
    return error.code === 'invalid-request' || !presence.alive(id) ? [] : [{ node, backlogs: null }]
  }
}

/**
 * Resolves when the cluster needs nothing that only `member` holds.
 *
 * If `member` is alive, all other live members must have fetched its data. Fewer would not do, because those that have it may be
 * removed at the same time. If it is down, one member that has everything is proof enough.
 *
 * @throws Fault `conflict`, with the names of the members in `awaitedBy`, if they are still fetching after five seconds.
 * @throws Fault `needs-confirmation` if `member` is down and some data is on no live member, unless `acceptsDataLoss`.
 */
export async function waitUntilDispensable(
  context: RemovalGuardContext,
  member: Pick<MemberRecord, 'id' | 'node'>,
  acceptsDataLoss: boolean,
): Promise<void> {
  const { clock, members, presence } = context
  const deadlineMs = clock.monotonicMs() + waitMs
  for (; ; await pause(clock, pollIntervalMs)) {
    const isAlive = presence.alive(member.id)
    if (!isAlive && acceptsDataLoss) return
    const others = members.list().filter(({ id }) => id !== member.id && presence.alive(id))
    const requests = others.map((other) => requestReport(context, other, isAlive ? member.id : null))
    const reports = (await Promise.all(requests)).flat()
    const pulling = findPulling(reports)
    const complete = reports.filter(({ node }) => pulling.every((other) => other.node !== node))
    const unavailable = isAlive ? null : formatUnavailable(complete)
    if (unavailable === null && (pulling.length === 0 || (!isAlive && complete.length > 0))) return
    if (unavailable !== null && pulling.length === 0) {
      const message = `${member.node} is down and may have the only copies of some data (${unavailable}), which would be lost`
      throw new Fault('needs-confirmation', message, { confirm: 'data-loss' })
    }
    if (clock.monotonicMs() >= deadlineMs) {
      const message = `${member.node} may have data that other members are still copying: ${formatReports(pulling)}`
      throw new Fault('conflict', message, { awaitedBy: pulling.map(({ node }) => node) })
    }
  }
}
