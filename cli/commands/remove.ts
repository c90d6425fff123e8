import { duration } from '../../node/process/flag-values.ts'
import { ClusterClient, clusterFlags, fetchClusterStatus } from '../client.ts'
import { CliError } from '../errors.ts'
import { waitForHandOff, removeMember, retryWhileReplicating } from '../members.ts'
import { Progress } from '../terminal.ts'
import { defineCommand } from '../command.ts'

/** `souk remove`: removes a member permanently and waits for its hand-off. */
export const command = defineCommand({
  summary: 'takes a node out of the cluster for good',
  details:
    'A node that is alive stays a member until the others have its images, and then hands its carts over. Stop it when this has ended.',
  examples: ['souk remove n3'],
  operands: ['NODE'],
  flags: {
    ...clusterFlags,
    wait: {
      value: 'TIME',
      help: 'waits so long until the others have its images, and again for its carts; fails when some are left',
      schema: duration,
      fallback: '10m',
    },
    yes: {
      help: 'also when orders are on one disk from then on, or the node is down and may have the only copies of images',
      typed: true,
    },
  },
  async run({ flags, operands: [node = ''] }) {
    const client = ClusterClient.fromFlags(flags)
    const member = (await client.fetchStatus()).members.find((known) => known.node === node)
    if (member === undefined) throw new CliError(`no member is called ${node}`)
    // A firewall may block the node's HTTP port from this machine even though the node is alive.
    const responds = (await fetchClusterStatus(member.url)) !== null
    const canVerifyHandOff = !member.alive || responds
    await retryWhileReplicating(() => removeMember(client, node, flags.yes), flags.wait)
    const progress = new Progress()
    progress.show(`${node} hands its carts to the others`)
    const isDone = !responds || (await waitForHandOff(member.url, flags.wait))
    progress.clear()
    if (!isDone)
      throw new CliError(`${node} left the cluster, but still has carts to hand over; keep it running`)
    const next = canVerifyHandOff
      ? 'Stop it now.'
      : `It gives no answer here at ${member.url}, so nobody can see whether the others have its carts: stop it in a minute.`
    return { json: { removed: node }, text: `${node} left the cluster. ${next}` }
  },
})
