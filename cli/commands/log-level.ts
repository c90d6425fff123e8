import { ClusterClient, clusterFlags } from '#cli/client.ts'
import { defineCommand } from '#cli/command.ts'

/** `souk log-level`: changes a node's log level until it restarts. */
export const command = defineCommand({
  summary: 'set a node’s log level until it restarts',
  examples: ['souk log-level n2 debug'],
  operands: ['NODE', 'debug|info|warn|error'],
  flags: clusterFlags,
  async run({ flags, operands: [node = '', level = ''] }) {
    const path = `/api/admin/cluster/members/${encodeURIComponent(node)}/log-level`
    await ClusterClient.fromFlags(flags).writeJson('PUT', path, { level })
    return { json: { node, level }, text: `${node} logs at level ${level}.` }
  },
})
