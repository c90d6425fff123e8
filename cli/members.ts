import type { MemberPatch } from '#node/core/cluster/control.ts'
import type { MemberStatus } from '#node/ops/monitoring/status.ts'
import { fetchClusterStatus, type ClusterClient } from './client.ts'
import { CliError, ReplicationPendingError } from './errors.ts'
import { Progress } from './terminal.ts'
import { waitUntil } from './wait.ts'

const toMemberPath = (node: string): string => `/api/admin/cluster/members/${encodeURIComponent(node)}`

/**
 * Patches a member and returns its new state.
 * @throws CliError
 */
export async function updateMember(
  client: ClusterClient,
  node: string,
  patch: MemberPatch,
  isConfirmed = false,
): Promise<MemberStatus> {
  const request = { method: 'PATCH', body: JSON.stringify(patch) }
  const response = await client.write(toMemberPath(node), request, isConfirmed)
  return (await response.json()) as MemberStatus
}

/** Returns true if the cluster has a member with this name. */
export async function isMember(client: ClusterClient, name: string): Promise<boolean> {
  return (await client.fetchStatus()).members.some(({ node }) => node === name)
}

/**
 * Removes a member permanently.
 * @throws ConfirmationRequiredError if that reduces fault tolerance and `isConfirmed` is false; otherwise
 * CliError.
 */
export async function removeMember(client: ClusterClient, node: string, isConfirmed: boolean): Promise<void> {
  try {
    await client.write(toMemberPath(node), { method: 'DELETE' }, isConfirmed)
  } catch (error) {
    if (!(error instanceof CliError) || error instanceof ReplicationPendingError) throw error
    const { members, condition } = await client.fetchStatus()
    // Treat the error as success if the member is gone. If the response to the first attempt was lost, the
    // retry fails because the member was already removed.
    if (members.every((member) => member.node !== node)) return
    // A retry's error does not tell that an earlier attempt has taken the member's vote.
    for (const { kind, sentence, remedy } of condition.troubles)
      if (kind === 'unfinished-removal') error.message += `\n${sentence} ${remedy}`
    throw error
  }
}

/**
 * Retries `change` while members are still replicating data, and shows their progress.
 * @throws CliError after `timeoutMs`.
 */
export async function retryWhileReplicating<T>(change: () => Promise<T>, timeoutMs: number): Promise<T> {
  using progress = new Progress()
  const deadlineMs = performance.now() + timeoutMs
  for (;;) {
    try {
      // The loop needs no pause: a node waits several seconds before it responds that replication is still
      // pending.
      return await change()
    } catch (error) {
      if (!(error instanceof ReplicationPendingError)) throw error
      if (performance.now() >= deadlineMs)
        throw new CliError(
          `${error.message}. It is still a member. \`souk status\` shows whether the change goes on; if not, retry later`,
        )
      progress.show(error.message)
    }
  }
}

/**
 * Waits until a removed node has seen its removal and handed off all carts and orders. Returns false on
 * timeout.
 */
export async function waitForHandOff(nodeUrl: string, timeoutMs: number): Promise<boolean> {
  return await waitUntil(async () => {
    const view = await fetchClusterStatus(nodeUrl)
    return view?.settled === true && view.members.every(({ node }) => node !== view.node)
  }, timeoutMs)
}
