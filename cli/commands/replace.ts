import { ClusterClient, clusterFlags, waitFlag } from '#cli/client.ts'
import { defineCommand } from '#cli/command.ts'
import { updateMember, retryWhileReplicating } from '#cli/members.ts'

/** `souk replace`: allows an empty node to join under the name of a dead member. */
export const command = defineCommand({
  summary: 'let an empty node replace a dead member under the same name',
  details: 'Use this when a node has lost its disk. Then start the node with an empty data directory.',
  examples: ['souk replace n3'],
  operands: ['NODE'],
  flags: {
    ...clusterFlags,
    wait: waitFlag('wait up to TIME until another member is known to have all images'),
    yes: { help: 'proceed even if the node may have had the only copies of images', typed: true },
  },
  async run({ flags, operands: [node = ''] }) {
    const client = ClusterClient.fromFlags(flags)
    const member = await retryWhileReplicating(
      () => updateMember(client, node, { replaceable: true }, flags.yes),
      flags.wait,
    )
    return {
      json: member,
      text:
        `Start ${node} with an empty data directory now, ` +
        `or run \`sudo souk join TOKEN --name ${node}\` on an empty host. It rejoins under the same name.`,
    }
  },
})
