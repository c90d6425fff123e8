import { ClusterClient, clusterFlags } from '#cli/client.ts'
import { defineCommand } from '#cli/command.ts'
import type { ClusterView } from '#node/ops/monitoring/status.ts'

/**
 * `souk upgrade`: shows the progress of a software upgrade, or finalizes it, which enables the new release's
 * features and rules out a downgrade.
 */
export const command = defineCommand({
  summary: 'show where an upgrade stands, or finalize it',
  details:
    'The new features of a release stay off until the upgrade is finalized, ' +
    'which happens automatically a day after ' +
    'the last node was upgraded. After that, no host can be downgraded.',
  examples: ['souk upgrade status', 'souk upgrade finalize'],
  operands: ['status|finalize'],
  flags: clusterFlags,
  async run({ flags, operands: [action] }) {
    const client = ClusterClient.fromFlags(flags)
    if (action === 'status') {
      const { upgrade } = await client.fetchStatus()
      return { json: upgrade, text: upgrade.sentence ?? 'This node is in no cluster.' }
    }
    const upgrade = await client.writeJson<ClusterView['upgrade']>(
      'POST',
      '/api/admin/cluster/upgrade-finalization',
    )
    return { json: upgrade, text: `${upgrade.sentence} The upgrade is finalized.` }
  },
})
