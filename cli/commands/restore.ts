import { defineCommand } from '../command.ts'

/** `souk restore`: inspects a backup, or restores it as the first node of a new cluster. */
export const command = defineCommand({
  summary: 'looks into a back-up, or begins a new cluster with it',
  details:
    'With --data it makes the first node of the new cluster, which starts as ever. All other nodes start with empty directories.',
  examples: ['souk restore shop.backup', 'souk restore shop.backup --data /var/lib/souk'],
  operands: ['FILE'],
  flags: {
    data: { value: 'DIR', help: 'empty directory of the first node', optional: true, typed: true },
    json: { help: 'prints JSON, for programs' },
  },
  async run({ flags, operands: [path = ''] }) {
    const { restoreBackup } = await import('../../node/main.ts')
    const facts = restoreBackup(path, flags.data)
    return { json: { file: path, facts }, text: facts.join('\n') }
  },
})
