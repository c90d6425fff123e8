import { ClusterClient, clusterFlags, waitFlag } from '#cli/client.ts'
import { defineCommand } from '#cli/command.ts'
import { CliError } from '#cli/errors.ts'
import { readDataDirectory } from '#cli/host/settings-file.ts'
import { restartNode } from '#cli/restart.ts'

/** `souk restart`: restarts this host's service when the other nodes can spare it. */
export const command = defineCommand({
  summary: 'restart this host’s node once the cluster can do without it',
  details:
    'Hosts that run it at the same time take turns. It ends when the node is ready again.\n' +
    'Installing another Debian package runs it for you. ' +
    'If the node does not start, the previous release runs again.',
  examples: ['souk restart', 'souk restart --yes'],
  operands: [],
  flags: {
    ...clusterFlags,
    url: { ...clusterFlags.url, help: 'URL of this host’s node' },
    wait: waitFlag('wait up to TIME for the other nodes, and again for this one', '2m'),
    yes: { help: 'restart now, even if that interrupts the shop', typed: true },
    check: {
      help: 'only check that this release can use this host’s settings and data directory',
      typed: true,
    },
  },
  async run({ flags }) {
    if (flags.check) {
      const { findDirectoryRefusal } = await import('#server/offline.ts')
      const directory = readDataDirectory()
      const refusal = findDirectoryRefusal(directory)
      if (refusal !== null) throw new CliError(`${directory}: ${refusal}`)
      return { json: { directory }, text: `This release can use ${directory}.` }
    }
    const node = await restartNode(ClusterClient.fromFlags(flags), {
      timeoutMs: flags.wait,
      isForced: flags.yes,
    })
    return { json: { restarted: node }, text: `${node} has restarted and is ready.` }
  },
})
