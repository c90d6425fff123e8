import { duration } from '../../node/process/flag-values.ts'
import { ClusterClient, clusterFlags } from '../client.ts'
import { updateMember, retryWhileReplicating } from '../members.ts'
import { defineCommand } from '../command.ts'

/** `souk replace`: allows an empty node to join under the name of a dead member. */
export const command = defineCommand({
  summary: 'lets an empty node take the name and the place of a dead one',
  details: 'For a node that lost its disk. Then start it with an empty directory.',
  examples: ['souk replace n3'],
  operands: ['NODE'],
  flags: {
    ...clusterFlags,
    wait: {
      value: 'TIME',
      help: 'waits so long until another member is known to have all images',
      schema: duration,
      fallback: '10m',
    },
    yes: { help: 'also when the node may have had the only copies of images', typed: true },
  },
  async run({ flags, operands: [node = ''] }) {
    const client = ClusterClient.fromFlags(flags)
    const member = await retryWhileReplicating(
      () => updateMember(client, node, { replaceable: true }, flags.yes),
      flags.wait,
    )
    return {
      json: member,
      text: `Start ${node} with an empty directory now: it gets its name and its place.`,
    }
  },
})
