import type { RpcRouter } from '#node/core/network/rpc.ts'
import type { Environment } from '#util/environment.ts'
import { SoukError } from '#util/errors.ts'
import type { MemberId } from '#util/ids.ts'
import { pause } from '#util/timing.ts'
import { findPulling, formatReports, formatUnavailable, type BacklogReport } from './backlog.ts'
import type { FailureDetector } from './failure-detector.ts'
import type { MemberRecord } from './member.ts'
import type { Members } from './members.ts'
import { backlogsRpc } from './messages.ts'
import type { Replication } from './replication.ts'

/**
 * How long the removal of a member waits for the others to copy its data before the removal fails. The time
 * suffices for the failure detector to notice a member that has just died.
 */
const waitMs = 5_000
const pollIntervalMs = 250
const requestTimeoutMs = 2_500

type RemovalGuardContext = Environment & {
  failureDetector: FailureDetector
  members: Members
  replication: Replication
  rpc: RpcRouter
}

/**
 * Asks a member what data it still lacks, because its last heartbeat may be a second old. Returns an empty
 * list if the member is dead.
 */
async function requestReport(
  { rpc, failureDetector, replication }: RemovalGuardContext,
  { id, node }: MemberRecord,
  comparedWith: MemberId | null,
): Promise<BacklogReport[]> {
  const response = await rpc.tryRequest(id, backlogsRpc, { comparedWith }, { timeoutMs: requestTimeoutMs })
  if (response === null) return failureDetector.alive(id) ? [{ node, backlogs: null }] : []
  return [{ node, backlogs: response.backlogs && replication.describe(response.backlogs) }]
}

/**
 * Resolves once `member` can be removed without losing data that exists only on its disk.
 *
 * If `member` is alive, every other live member must have fetched its data, because any of those members may
 * be removed at the same time. If `member` is down, one member that has everything is enough.
 *
 * @throws `conflict`, with member names in `awaitedBy`, if members are still fetching after five seconds.
 * @throws `needs-confirmation` if `member` is down and some data is on no live member, unless
 * `acceptsDataLoss`.
 */
export async function waitUntilDispensable(
  context: RemovalGuardContext,
  member: Pick<MemberRecord, 'id' | 'node'>,
  acceptsDataLoss: boolean,
): Promise<void> {
  const { clock, members, failureDetector } = context
  const deadlineMs = clock.monotonicMs() + waitMs
  for (; ; await pause(clock, pollIntervalMs)) {
    const isAlive = failureDetector.alive(member.id)
    if (!isAlive && acceptsDataLoss) return
    const others = members.list().filter(({ id }) => id !== member.id && failureDetector.alive(id))
    const requests = others.map((other) => requestReport(context, other, isAlive ? member.id : null))
    const reports = (await Promise.all(requests)).flat()
    const pulling = findPulling(reports)
    const complete = reports.filter(({ node }) => pulling.every((other) => other.node !== node))
    const unavailable = isAlive ? null : formatUnavailable(complete)
    if (unavailable === null && (pulling.length === 0 || (!isAlive && complete.length > 0))) return
    if (unavailable !== null && pulling.length === 0) {
      const message =
        `the node ${member.node} is down and may have the only copies of some data ` +
        `(${unavailable}), which would be lost`
      throw new SoukError('needs-confirmation', message, { confirm: 'data-loss' })
    }
    if (clock.monotonicMs() >= deadlineMs) {
      const message =
        `the node ${member.node} may have data that other members are still copying: ` +
        formatReports(pulling)
      throw new SoukError('conflict', message, { awaitedBy: pulling.map(({ node }) => node) })
    }
  }
}
