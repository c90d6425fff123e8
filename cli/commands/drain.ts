import { ClusterClient, clusterFlags, timeFlag } from '#cli/client.ts'
import { defineCommand } from '#cli/command.ts'
import { CliError } from '#cli/errors.ts'
import { updateMember } from '#cli/members.ts'
import { waitWithProgress } from '#cli/wait.ts'
import type { ClusterView } from '#node/ops/monitoring/status.ts'
import { formatCount } from '#util/format-count.ts'

/** Returns why the node can't be stopped yet, or null if it can. */
function findDrainBlocker({ members, fetching }: ClusterView, node: string): string | null {
  const { users = 0, underReplicatedCarts = 0 } = members.find((member) => member.node === node) ?? {}
  if (users > 0) return `${node} still has ${formatCount(users, 'shopper')}`
  if (underReplicatedCarts > 0)
    return `${node} still has ${formatCount(underReplicatedCarts, 'under-replicated cart')}`
  const others = fetching.filter((other) => other !== node)
  return others.length === 0
    ? null
    : `${node} may have data that is still being copied to ${others.join(', ')}`
}

/** `souk drain`: moves a node's shoppers and primary role to other nodes. */
export const command = defineCommand({
  summary: 'move a node’s shoppers and primary role to other nodes',
  details: 'The node keeps running, and keeps its data and its vote. It stays drained across restarts.',
  examples: ['souk drain n2 --wait 10m', 'souk drain n2 --undo'],
  operands: ['NODE'],
  flags: {
    ...clusterFlags,
    wait: timeFlag('wait up to TIME until the node has no shoppers and its data is replicated'),
    undo: { help: 'stop draining' },
    yes: { help: 'proceed even if no other node can take over its shoppers', typed: true },
  },
  async run({ flags, operands: [node = ''] }) {
    const client = ClusterClient.fromFlags(flags)
    const member = await updateMember(client, node, { draining: !flags.undo }, flags.yes)
    if (flags.undo) {
      const effect = member.alive ? 'accepts shoppers again' : 'is down, and accepts shoppers when it is back'
      return { json: member, text: `${node} ${effect}.` }
    }
    if (flags.wait === null) return { json: member, text: `${node} is draining.` }
    const blocker = await waitWithProgress(
      async () => findDrainBlocker(await client.fetchStatus(), node),
      flags.wait,
    )
    if (blocker !== null) throw new CliError(`${blocker}; draining continues`)
    return { json: { ...member, users: 0 }, text: `${node} is drained.` }
  },
})
