import { ClusterClient, clusterFlags } from '../client.ts'
import { defineCommand } from '../command.ts'

/** `souk primary`: transfers the primary role. */
export const command = defineCommand({
  summary: 'hands the lease to this node, or to the best one',
  details: 'The primary decides orders and changes of the catalog. No request fails meanwhile.',
  examples: ['souk primary n2', 'souk primary'],
  operands: ['[NODE]'],
  flags: clusterFlags,
  async run({ flags, operands: [node] }) {
    const response = await ClusterClient.fromFlags(flags).write('/api/admin/cluster/primary', {
      method: 'POST',
      headers: { 'content-type': 'application/json' },
      body: JSON.stringify(node === undefined ? {} : { node }),
    })
    const primary = (await response.json()) as { readonly node: string; readonly term: number }
    return { json: primary, text: `${primary.node} is the primary.` }
  },
})
