import { ClusterClient, clusterFlags } from '#cli/client.ts'
import { defineCommand } from '#cli/command.ts'

/** `souk primary`: transfers the primary role. */
export const command = defineCommand({
  summary: 'transfer the primary role to NODE, or to the best voter',
  details:
    'The primary commits orders and catalog changes. No request fails during the transfer.\n' +
    'With several zones, the role then stays at NODE. Without NODE, Souk chooses again by network distance.',
  examples: ['souk primary n2', 'souk primary'],
  operands: ['[NODE]'],
  flags: clusterFlags,
  async run({ flags, operands: [node] }) {
    const client = ClusterClient.fromFlags(flags)
    const primary = await client.writeJson<{ node: string }>('POST', '/api/admin/cluster/primary', { node })
    return { json: primary, text: `${primary.node} is the primary.` }
  },
})
