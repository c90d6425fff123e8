import { UsageError } from '../../node/process/flags/command-line.ts'
import { ClusterClient, clusterFlags } from '../client.ts'
import { defineCommand } from '../command.ts'

/** `souk skip-entry`: gets the voters past a log entry that fails. */
export const command = defineCommand({
  summary: 'give up the change of a log entry that fails, so that orders go on',
  details:
    'Use it when `souk status` asks for it. If a voter is down, start that first if you can: it may have ' +
    'applied the entry, and told a shopper so.',
  examples: ['souk skip-entry 1234'],
  operands: ['INDEX'],
  flags: clusterFlags,
  async run({ flags, operands: [operand = ''] }) {
    if (!/^[1-9]\d{0,15}$/.test(operand))
      throw new UsageError('INDEX must be the number that souk status names')
    const index = Number(operand)
    await ClusterClient.fromFlags(flags).write('/api/admin/cluster/skipped-entries', {
      method: 'POST',
      body: JSON.stringify({ index }),
    })
    return { json: { index }, text: `Skipped log entry ${index}.` }
  },
})
