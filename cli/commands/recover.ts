import { print } from '../terminal.ts'
import { defineCommand } from '../command.ts'

/** `souk recover`: forces a new cluster from a surviving node after a permanent loss of quorum. */
export const command = defineCommand({
  summary: 'makes a survivor a cluster of its own, when a majority is lost for ever',
  details: 'Without --confirm it changes nothing, and says what this node has and what to type.',
  examples: ['souk recover --data /var/lib/souk'],
  operands: [],
  flags: {
    data: { value: 'DIR', help: 'directory of the stopped node' },
    confirm: { value: 'TEXT', help: 'that the others are lost', optional: true, typed: true },
  },
  async run({ flags }) {
    const { recoverNode } = await import('../../node/main.ts')
    print(recoverNode(flags.data, flags.confirm).trimEnd())
  },
})
