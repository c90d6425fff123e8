import type { ClusterView } from '../../node/cluster/view.ts'
import { duration } from '../../node/process/flag-values.ts'
import { ClusterClient, clusterFlags } from '../client.ts'
import { Failure } from '../failure.ts'
import { changeMember } from '../members.ts'
import { Progress } from '../terminal.ts'
import { defineVerb } from '../verb.ts'
import { poll, slowPollIntervalMs } from '../wait.ts'

/** Returns why the node can't be stopped yet; null if it can. A node of an earlier release sends no `fetching`. */
function findObstacle({ members, fetching = [] }: Partial<ClusterView>, node: string): string | null {
  const { users = 0, underReplicatedCarts = 0 } = members?.find((member) => member.node === node) ?? {}
  if (users > 0) return `${node} still has ${users} shoppers`
  if (underReplicatedCarts > 0)
    return `${node} still has ${underReplicatedCarts} carts that are on too few disks`
  const others = fetching.filter((other) => other !== node)
  return others.length === 0
    ? null
    : `${node} may have data that is still being copied to ${others.join(', ')}`
}

/** Throws Failure when the others still depend on the node after that time. */
async function waitEmpty(client: ClusterClient, node: string, timeoutMs: number): Promise<void> {
  const progress = new Progress()
  let last = ''
  const isEmpty = await poll(
    async () => {
      const obstacle = findObstacle(await client.view(), node)
      if (obstacle === null) return true
      last = obstacle
      progress.show(last)
      return null
    },
    timeoutMs,
    slowPollIntervalMs,
  )
  progress.clear()
  if (isEmpty === null) throw new Failure(`${last}; it goes on draining`)
}

export const verb = defineVerb({
  summary: 'gives the shoppers and the lease of a node to others',
  details: 'The node goes on running, with its data and its vote. The wish outlives a restart.',
  examples: ['souk drain n2 --wait 10m', 'souk drain n2 --undo'],
  operands: ['NODE'],
  flags: {
    ...clusterFlags,
    wait: {
      value: 'TIME',
      help: 'waits so long until the node has no shoppers and the others have its data; fails otherwise',
      schema: duration,
      optional: true,
    },
    undo: { help: 'the node takes shoppers again' },
  },
  async run({ flags, operands: [node = ''] }) {
    const client = ClusterClient.of(flags)
    const member = await changeMember(client, node, { draining: !flags.undo })
    if (flags.undo) return { json: member, text: `${node} takes shoppers again.` }
    if (flags.wait === null) return { json: member, text: `${node} gives its shoppers to others.` }
    await waitEmpty(client, node, flags.wait)
    return { json: { ...member, users: 0 }, text: `${node} has no shoppers any more.` }
  },
})
