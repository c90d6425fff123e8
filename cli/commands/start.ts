import { defineCommand } from '#cli/command.ts'
import { checkFlags, nodeFlags } from '#server/flags/flags.ts'
import { seePage } from '#util/pages.ts'

/** `souk start`: runs a node. */
export const command = defineCommand({
  summary: 'run a node',
  details: 'Pass the same --join and --expect to every node, at every start.\n' + seePage('load-balancer'),
  examples: [
    'souk start --name a --data a --http 127.0.0.1:8080 --p2p 127.0.0.1:9080 \\',
    '  --secret-file cluster-secret --admin-token-file admin-token --expect 1',
  ],
  operands: [],
  flags: nodeFlags,
  async run({ flags, variables, unknownVariables = [] }) {
    const checked = checkFlags(flags)
    const { runNode } = await import('#server/main.ts')
    await runNode(checked, variables, unknownVariables)
  },
})
