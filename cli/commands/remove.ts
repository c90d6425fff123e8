import { ClusterClient, clusterFlags, fetchClusterStatus, waitFlag } from '#cli/client.ts'
import { defineCommand } from '#cli/command.ts'
import { CliError } from '#cli/errors.ts'
import { waitForHandOff, removeMember, retryWhileReplicating } from '#cli/members.ts'
import { Progress } from '#cli/terminal.ts'
import { startTimeoutMs, waitUntil } from '#cli/wait.ts'
import type { DnsStatus } from '#node/ops/balancer/balancer.ts'
import type { ClusterView } from '#node/ops/monitoring/status.ts'

/**
 * Says whether the removed host's addresses may be given up. `before` and `after` are from before and after the
 * removal.
 */
function adviseOnAddresses(node: string, before: DnsStatus, after: ClusterView | null): string[] {
  const former = after?.dns?.formerHosts.filter((host) => host.node === node) ?? []
  if (former.length > 0) return former.map(({ sentence }) => sentence)
  // A name server without a known owner may be the removed host, if that died before this node saw it.
  const isKnown =
    after?.dns &&
    after.members.every((member) => member.node !== node) &&
    before.hosts.every((host) => host.node !== null)
  return [
    isKnown
      ? 'No DNS record of the shop has its address, so the host is safe to give up.'
      : 'Keep its address until `souk status` on another host no longer names that address.',
  ]
}

/**
 * `souk remove`: removes a member permanently, and waits until it has passed its carts and orders to other
 * members.
 */
export const command = defineCommand({
  summary: 'remove a node from the cluster permanently',
  details:
    'A live node stays a member until its images are replicated, and then hands off its carts. ' +
    'Stop it when the command has finished.',
  examples: ['souk remove n3'],
  operands: ['NODE'],
  flags: {
    ...clusterFlags,
    wait: waitFlag('wait up to TIME for its images to be replicated, and again for its carts'),
    yes: {
      help:
        'proceed even if orders will have only one replica, ' +
        'or the node is down and may have the only copies of images',
      typed: true,
    },
  },
  async run({ flags, operands: [node = ''] }) {
    const client = ClusterClient.fromFlags(flags)
    const status = await client.fetchStatus()
    const member = status.members.find((known) => known.node === node)
    if (member === undefined) throw new CliError(`there is no member named ${node}`)
    // Checks whether the node to be removed is reachable from here, which a firewall or a loopback URL may
    // prevent. Only that node can confirm that it has handed its carts to other members.
    const isReachable = async (): Promise<boolean> => (await fetchClusterStatus(member.url))?.node === node
    // If the member is alive and draining, wait for its HTTP port to open. A node that is still starting also
    // reports itself as draining, and doesn't serve HTTP yet.
    const responds = await waitUntil(isReachable, member.alive && member.draining ? startTimeoutMs : 0)
    await retryWhileReplicating(() => removeMember(client, node, flags.yes), flags.wait)
    using progress = new Progress()
    progress.show(`${node} is handing off its carts`)
    const isDone = !responds || (await waitForHandOff(member.url, flags.wait))
    if (!isDone)
      throw new CliError(`${node} left the cluster, but still has carts to hand off; keep it running`)
    const next = responds
      ? 'Stop it now.'
      : `It is unreachable from here at ${member.url}, so its cart hand-off can't be verified. ` +
        'Wait a minute, then stop it.'
    const lines = [
      `${node} left the cluster.${member.alive || responds ? ` ${next}` : ''}`,
      ...(status.dns ? adviseOnAddresses(node, status.dns, await client.tryFetchStatus()) : []),
    ]
    return { json: { removed: node }, text: lines.join('\n') }
  },
})
