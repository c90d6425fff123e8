import { duration } from '../../node/process/flag-values.ts'
import { ClusterClient, clusterFlags } from '../client.ts'
import { defineCommand } from '../command.ts'
import { restartNode } from '../restart.ts'

/** `souk restart`: restarts this host's service when the other nodes can spare it. */
export const command = defineCommand({
  summary: 'restart this host’s node when the others can spare it',
  details:
    'Hosts that run it at the same time take turns. It ends when the node is ready again.\n' +
    'Installing a newer Debian package runs it for you.',
  examples: ['souk restart', 'souk restart --yes'],
  operands: [],
  flags: {
    ...clusterFlags,
    url: { ...clusterFlags.url, help: 'URL of this host’s node' },
    wait: {
      value: 'TIME',
      help: 'wait up to TIME for the other nodes, and again for this one',
      schema: duration,
      fallback: '2m',
    },
    yes: { help: 'restart now, even if that interrupts the shop', typed: true },
  },
  async run({ flags }) {
    const node = await restartNode(ClusterClient.fromFlags(flags), {
      timeoutMs: flags.wait,
      isForced: flags.yes,
    })
    return { json: { restarted: node }, text: `${node} has restarted and is ready.` }
  },
})
