import { defineCommand } from '../command.ts'

/** `souk restore`: inspects a backup, or restores it as the first node of a new cluster. */
export const command = defineCommand({
  summary: 'inspect a backup, or restore it as a new cluster',
  details:
    'With --data, it creates the first node of the new cluster. Start that node as usual, and all others with empty data directories.',
  examples: ['souk restore shop.backup', 'souk restore shop.backup --data /var/lib/souk'],
  operands: ['FILE'],
  flags: {
    data: { value: 'DIR', help: 'empty data directory for the first node', optional: true, typed: true },
    json: { help: 'print JSON' },
  },
  async run({ flags, operands: [path = ''] }) {
    const { restoreBackup } = await import('../../node/main.ts')
    const facts = restoreBackup(path, flags.data)
    return { json: { file: path, facts }, text: facts.join('\n') }
  },
})
