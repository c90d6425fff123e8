import { flushCompileCache } from 'node:module'
import { checkFlags, nodeFlags } from '../../node/process/flags.ts'
import { defineVerb } from '../verb.ts'

export const verb = defineVerb({
  summary: 'runs a node until a signal stops it',
  details:
    'Every node has the same --join and --expect, at its first start and at all later ones.\n' +
    'docs/operating.md says how to run a cluster of several machines.',
  examples: [
    'souk start --name a --data a --http 127.0.0.1:8080 --p2p 127.0.0.1:9080 \\',
    '  --secret-file cluster-secret --admin-token-file admin-token --expect 1',
  ],
  operands: [],
  flags: nodeFlags,
  async run({ flags }) {
    const checked = checkFlags(flags)
    const { runNode } = await import('../../node/main.ts')
    // Node.js would keep the compiled program only at a clean exit: too late for the next nodes, and never after a kill.
    flushCompileCache()
    await runNode(checked)
  },
})
